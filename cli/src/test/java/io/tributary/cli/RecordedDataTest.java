package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.data.Records;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TableConfig;
import io.tributary.common.store.Json;
import io.tributary.common.store.Sha256;
import io.tributary.simulation.virtual.Deal;
import io.tributary.simulation.virtual.SimulationOptions;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;
import io.tributary.training.table.ScaledRows;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A run resumes only if its data has the stored digest, and is dealt and split as before. Release
 * d3dfaffe computed the values in {@code recorded-data.txt}: add lines there, but change none. That
 * release parted a person's records. Where it did, a line "by person" holds for data that names
 * persons, and the release's line for the same data without them.
 */
@Tag("slow")
class RecordedDataTest {
  @TempDir Path directory;

  @ParameterizedTest
  @EnumSource
  void aRunOfAReleaseKeepsItsDigestsPartitionsAndSplits(DataKind kind) throws IOException {
    Workspace here = new Workspace(directory);
    kind.write(here);
    JsonNode stored = begin(kind, here);
    assertThat(stored.get("format").asInt()).isEqualTo(1);
    List<String> found = new ArrayList<>();
    found.add(kind + " data: " + stored.get("texts").asText());
    found.add(kind + " test: " + stored.get("the SHA-256 of --test").asText());
    for (String partition : DataKind.PARTITIONS) {
      found.add(kind + " " + partition + ": " + dealt(kind, here, partition, ""));
    }
    for (String partition : List.of("iid", "by-file")) {
      found.add(
          kind + " private " + partition + ": " + dealt(kind, here, partition, DataKind.PRIVATE));
    }
    Map<String, String> released = recorded(kind + " ");
    Map<String, String> expected = new LinkedHashMap<>(released);
    expected.putAll(recorded("by person: " + kind + " "));
    assertThat(found)
        .containsExactlyElementsOf(
            expected.entrySet().stream()
                .map(line -> kind + " " + line.getKey() + ": " + line.getValue())
                .toList());

    if (!kind.hasImages()) { // their validation sets were of whole persons then too
      here.write(
          "reading.yaml", "data: {" + kind.columns().replaceFirst("person: who,?", "") + "}");
      for (String partition : DataKind.PARTITIONS) {
        assertThat(dealt(kind, here, partition, ""))
            .as(partition)
            .isEqualTo(released.get(partition));
      }
    }
  }

  private static Map<String, String> recorded(String prefix) throws IOException {
    Map<String, String> values = new LinkedHashMap<>();
    for (String line : Files.readAllLines(Path.of("src/test/resources/recorded-data.txt"))) {
      if (line.startsWith(prefix)) {
        String[] parts = line.substring(prefix.length()).split(": ", 2);
        values.put(parts[0], parts[1]);
      }
    }
    return values;
  }

  private JsonNode begin(DataKind kind, Workspace here) throws IOException {
    SimulationOptions options =
        DataKind.prepare(
            kind.scenario(here, "iid").test(kind.write(here, "test/new", 200, 220, 100)),
            kind.job(here, "evaluate: {on: test}"),
            directory.resolve("run"),
            warning -> {});
    return DataKind.begin(options);
  }

  /** Describes the table of shares, and each site's training and validation set. */
  private String dealt(DataKind kind, Workspace here, String partition, String keys)
      throws IOException {
    try {
      SimulationOptions options =
          DataKind.prepare(
              kind.scenario(here, partition),
              kind.job(here, keys),
              directory.resolve("run"),
              warning -> {});
      StringJoiner all =
          new StringJoiner(", ")
              .add(digest(List.of(Json.MAPPER.writeValueAsString(Deal.of(options)))));
      DataKind.sites(options)
          .forEach((name, data) -> all.add(name.value() + " " + split(options.job(), data)));
      return all.toString();
    } catch (UserErrorException e) {
      return "refused";
    }
  }

  private static String split(JobSpec job, SiteData data) {
    try (ModelTrainer trainer = new ModelTrainer(null, data)) {
      if (job.protectsRecords()) {
        Records.Split split = trainer.records(job).records().split(new byte[32], job);
        return sides(
            Stream.of(split.training()).map(Arrays::toString).toList(),
            Stream.of(split.heldOut()).map(Arrays::toString).toList());
      }
      if (job.modelConfig() instanceof TableConfig model) {
        return sides(
            contents(model, trainer.trainingRows(job, model)),
            contents(model, trainer.heldOutRows(job)));
      }
      ExampleSource examples = trainer.examples(job);
      return sides(contents(job, examples.training(1, 0)), contents(job, examples.heldOut()));
    }
  }

  private static String sides(List<String> training, List<String> validation) {
    return training.size() + "+" + validation.size() + " " + digest(List.of(training, validation));
  }

  private static List<String> contents(TableConfig model, ScaledRows rows) {
    List<String> all = new ArrayList<>();
    float[] values = new float[model.inputs() + 1];
    for (int row = 0; row < rows.count(); row++) {
      rows.source().read(row, values);
      all.add(Integer.toString(Arrays.hashCode(values)));
    }
    return all;
  }

  private static List<String> contents(JobSpec job, Examples examples) {
    List<String> all = new ArrayList<>();
    for (int example = 0; example < examples.count(); example++) {
      TokenBatch one = TokenBatch.of(job.model().textConfig(), 1);
      examples.fill(example, one, 0);
      all.add(
          List.of(
                  IntStream.range(0, one.rows()).mapToObj(one::input).toList(),
                  IntStream.range(0, one.slots()).mapToObj(one::target).toList(),
                  job.model().textConfig().head().realTargets()
                      ? Float.floatToIntBits(one.value(0, 0))
                      : 0,
                  one.image(0) == null ? 0 : Arrays.hashCode(one.image(0).pixels().get()))
              .toString());
    }
    return all;
  }

  private static String digest(List<?> values) {
    return Sha256.hex(values.toString().getBytes(StandardCharsets.UTF_8)).substring(0, 10);
  }
}
