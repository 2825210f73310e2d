package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * What scripts read of a job's result keeps its keys, its columns and its lines. More may follow at
 * the end of a line. A new kind of job is recorded by -Dtributary.outputs.write=true.
 */
@NullMarked
@Tag("slow")
class ScriptOutputsTest {
  private static final String TABLE =
      "data: {features: [{name: x, range: [0, 100]}], label: {name: %s}}, model: {preset: %s-regression}";
  private static final String CLASSES = TABLE.formatted("ill, classes: [a, b]", "logistic");

  enum Kind {
    SOLVED_CLASSIFIER(CLASSES),
    TRAINED_REGRESSION(TABLE.formatted("cost, range: [0, 200]", "linear") + ", rounds: 3"),
    PRIVATE_CLASSIFIER(CLASSES + ", privacy: {protect: record, epsilon: 90, delta: 1.0e-5}"),
    CHAT("model: {from: tiny}, rounds: 3, local: {steps: 30, batch-size: 2, learning-rate: 0.01}");

    private final String keys;

    Kind(String keys) {
      this.keys = keys;
    }
  }

  private final Path directory;
  private final Workspace here;

  ScriptOutputsTest(@TempDir Path directory) {
    this.directory = directory;
    here = new Workspace(directory);
  }

  private static String rows(int count, IntFunction<String> row) {
    return IntStream.range(0, count).mapToObj(row).collect(Collectors.joining("\n", "", "\n"));
  }

  private void writeSites(Kind kind) throws IOException {
    TinyChatModel.write(directory.resolve("tiny"), TinyChatModel.TEMPLATE);
    for (String site : List.of("north", "south")) {
      if (kind == Kind.CHAT) {
        here.write(
            "sites/" + site + ".jsonl",
            rows(20, i -> Json.of(Map.of("prompt", site + i, "completion", "go"))));
      } else {
        here.write(
            "sites/" + site + ".csv",
            "x,ill,cost\n"
                + rows(
                    1_000,
                    i ->
                        "%d.%d,%s,%d"
                            .formatted(
                                i % 100,
                                i + site.length(),
                                i % 100 + i * 7 % 41 < 70 ? "a" : "b",
                                i % 100 + i * 7 % 41)));
      }
    }
    here.write("job.yaml", "{name: job, %s}".formatted(kind.keys));
    here.write("coordinator.yaml", "{home: run/coordinator, tls: {directory: run/certs}}");
  }

  private static void addKeys(String path, JsonNode node, Set<String> keys) {
    node.forEachEntry((key, value) -> keys.add(path + "/" + key));
    node.forEachEntry((key, value) -> addKeys(path + "/" + key, value, keys));
    if (node.isArray()) {
      node.forEach(item -> addKeys(path + "[]", item, keys));
    }
  }

  /** Numbers, digests and spaces differ from run to run, and so do lines about the machine. */
  private Stream<String> lines(String command, String text) {
    return text.replace(directory.toString(), "~")
        .lines()
        .filter(line -> !line.isBlank() && !line.matches("The (steps were|simulation took).*"))
        .map(line ->
            command
                + ": "
                + line.strip()
                    .replaceAll("\\b[0-9a-f]{8,64}\\b|-?\\b\\d[\\d.,e:TZ-]*", "0")
                    .replaceAll("\\s+", " "));
  }

  private List<String> outputs() throws IOException {
    String simulate = "simulate --job ~job.yaml --data ~sites --workers 1 --out ~run";
    String show = "job show job --config ~coordinator.yaml";
    List<String> found = new ArrayList<>();
    lines("simulate", here.run(0, simulate)).forEach(found::add);
    lines("job show", here.run(0, show)).forEach(found::add);
    Set<String> keys = new TreeSet<>();
    addKeys("simulate ", here.json(simulate), keys);
    addKeys("job show ", here.json(show), keys);
    for (String line : Files.readAllLines(directory.resolve("run/rounds.jsonl"))) {
      addKeys("rounds.jsonl ", Json.MAPPER.readTree(line), keys);
    }
    try (Stream<Path> files = Files.list(directory.resolve("run"))) {
      for (Path file : files.filter(each -> each.toString().endsWith(".csv")).sorted().toList()) {
        found.add(file.getFileName() + ": " + Files.readAllLines(file).get(0));
      }
    }
    keys.stream().filter(key -> !key.contains("/pace")).map(key -> key + " .").forEach(found::add);
    return found.stream().distinct().toList();
  }

  @ParameterizedTest
  @EnumSource
  void everyRecordedKeyColumnAndLineIsStillThere(Kind kind) throws IOException {
    writeSites(kind);
    Path recorded = Path.of("src/test/resources/script-outputs", kind + ".txt");

    List<String> now = outputs();

    if (Boolean.getBoolean("tributary.outputs.write") && Files.notExists(recorded)) {
      Files.createDirectories(recorded.getParent());
      Files.write(recorded, now);
    }
    assertThat(Files.readAllLines(recorded))
        .isNotEmpty()
        .filteredOn(line -> now.stream().noneMatch(each -> each.startsWith(line)))
        .as("among %s", String.join("\n", now))
        .isEmpty();
  }
}
