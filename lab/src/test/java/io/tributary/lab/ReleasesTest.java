package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.cli.Main;
import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.common.history.EmbeddedHistory;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.TaskJobs;
import io.tributary.common.store.Json;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.coordinator.job.RoundRecord;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Today's build against what each release offered, stored and answered. The releases themselves are
 * the oracle.
 */
@Timeout(120)
class ReleasesTest {
  /** Keys whose values are of the process that answers, or of its moment. */
  private static final Pattern PASSING =
      Pattern.compile(
          "(?i).*(second|millis|resident|bytesUp|bytesDown|workers|overhead|submittedAt).*|GET /v1/status \\.(state|round)");

  @TempDir Path directory;

  static List<Release> releases() throws IOException {
    return Release.all();
  }

  private void unpack(Release release) throws IOException {
    release.unpack(directory);
    change("coordinator.yaml", "port: \\d+", "port: 0");
  }

  private void change(String file, String from, String to) throws IOException {
    String text = Files.readString(directory.resolve(file));
    assertThat(text).containsPattern(from);
    Files.writeString(directory.resolve(file), text.replaceAll(from, to));
  }

  /** As if in the directory; returns standard output, or of a failure standard error. */
  private String run(int exitCode, String command) {
    String[] words = command.split(" ", -1);
    for (int i = 1; i < words.length; i++) {
      if (words[i - 1].equals("--out") || Files.exists(directory.resolve(words[i]))) {
        words[i] = directory.resolve(words[i]).toString();
      }
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    PrintStream standard = System.out; // which generate writes to

    StringWriter err = new StringWriter();
    try (PrintWriter printed = new PrintWriter(out, true, StandardCharsets.UTF_8)) {
      System.setOut(new PrintStream(out, true, StandardCharsets.UTF_8));
      assertThat(
              (words[0].equals("bench") ? LabMain.commandLine() : Main.commandLine(words))
                  .setOut(printed)
                  .setErr(new PrintWriter(err))
                  .execute(words))
          .as(() -> command + ": " + err)
          .isEqualTo(exitCode);
    } finally {
      System.setOut(standard);
    }
    return exitCode == 0 ? out.toString(StandardCharsets.UTF_8) : err.toString();
  }

  private JsonNode json(String command) throws IOException {
    return Json.MAPPER.readTree(run(0, command + " --output json").lines().reduce("", (a, b) -> b));
  }

  private JsonNode stored(String file) throws IOException {
    return Json.MAPPER.readTree(directory.resolve(file).toFile());
  }

  private CoordinatorServer serve() {
    return CoordinatorServer.start(CoordinatorConfig.read(directory.resolve("coordinator.yaml")));
  }

  private ClientAgent site(String name, int port) throws IOException {
    change(name + ".yaml", "port: \\d+", "port: " + port);
    return ClientAgent.open(
        SiteConfig.read(directory.resolve(name + ".yaml")), AgentOptions.standard());
  }

  private JsonNode get(String route) throws IOException {
    HttpURLConnection http =
        (HttpURLConnection)
            URI.create("http://127.0.0.1:" + stored("home/endpoint.json").get("adminPort") + route)
                .toURL()
                .openConnection(Proxy.NO_PROXY);
    http.setRequestProperty(
        "Authorization",
        "Bearer " + Files.readString(directory.resolve("home/admin-token")).strip());
    try (InputStream in = http.getInputStream()) {
      return Json.MAPPER.readTree(in);
    }
  }

  /**
   * Every key must be there. Numbers, digests and single words must be the same; sentences and
   * paths need not.
   */
  private static void compare(String where, JsonNode then, JsonNode now, List<String> lost) {
    if (where.endsWith(" .messages")) {
      assertThat(now.findValuesAsText("name")).containsAll(then.findValuesAsText("name"));
    } else if (then.getNodeType() != now.getNodeType()) {
      if (!where.matches(".*(ResidentBytes|SecondsMedian)")) { // not every process can tell
        lost.add(where + " was " + then.getNodeType() + ", is " + now.getNodeType());
      }
    } else if (then.isObject()) {
      then.properties()
          .forEach(
              key ->
                  compare(
                      where + "." + key.getKey(), key.getValue(), now.path(key.getKey()), lost));
    } else if (then.isArray()) {
      for (int i = 0; i < then.size(); i++) {
        compare(where + "[" + i + "]", then.get(i), now.path(i), lost);
      }
    } else if (!PASSING.matcher(where).matches()
        && (then.isFloatingPointNumber()
            ? Math.abs(then.asDouble() - now.asDouble()) > 1e-4
            : !TaskJobs.metric(then.asText()).equals(TaskJobs.metric(now.asText()))
                && (then.asText() + now.asText()).matches("[^ /]*"))) {
      lost.add(where + " was " + then + ", is " + now);
    }
  }

  @ParameterizedTest
  @MethodSource("releases")
  void everyCommandFlagAndKeyIsStillThere(Release release) throws Exception {
    List<String> lost = new ArrayList<>(Files.readAllLines(release.recorded(".surface")));
    assertThat(lost).hasSizeGreaterThan(500);
    lost.removeAll(Surface.ofClassPath());
    assertThat(lost).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("releases")
  void storedThingsGiveTheAnswersThatTheReleaseGave(Release release) throws Exception {
    unpack(release);
    Map<Boolean, List<String[]>> byServed =
        Files.readAllLines(directory.resolve("answers.tsv")).stream()
            .map(line -> line.split("\t", 2))
            .collect(Collectors.partitioningBy(line -> line[0].matches("(GET|job) .*")));
    assertThat(byServed.values()).allSatisfy(answers -> assertThat(answers).hasSizeGreaterThan(4));
    List<String> lost = new ArrayList<>();
    String columns = Files.readAllLines(directory.resolve("simulated/rounds.csv")).get(0);
    JsonNode line = stored("home/runs/half/rounds.jsonl");
    for (String[] answer : byServed.get(false)) {
      compare(
          answer[0] + " ",
          Json.MAPPER.readTree(answer[1]),
          withoutNewFiles(release, json(answer[0])),
          lost);
    }
    try (CoordinatorServer coordinator = serve()) {
      compare(
          "summary ",
          stored("summary.json"),
          Json.MAPPER.valueToTree(coordinator.jobs().ended("done").get()),
          lost);
      while (!get("/v1/status").has("phase")) {
        Thread.onSpinWait();
      }
      for (String[] answer : byServed.get(true)) {
        compare(
            answer[0] + " ",
            Json.MAPPER.readTree(answer[1]),
            answer[0].startsWith("GET") ? get(answer[0].substring(4)) : json(answer[0]),
            lost);
      }
    }
    compare("rounds.jsonl ", line, stored("home/runs/half/rounds.jsonl"), lost);
    assertThat(lost).isEmpty();
    assertThat(Files.readAllLines(directory.resolve("simulated/rounds.csv")).get(0).split(",", -1))
        .contains(columns.split(",", -1));
  }

  /**
   * An export counts the bytes of all its files. Releases before f0be87fc wrote no card and no
   * history, and f0be87fc had no copy of that in the configuration.
   */
  private JsonNode withoutNewFiles(Release release, JsonNode answer) throws IOException {
    if (!release.isBefore("e80562da")
        || !answer.has("bytes")
        || !answer.path("format").asText().equals("safetensors")) {
      return answer;
    }
    Path export = directory.resolve(answer.get("out").asText());
    byte[] config = Files.readAllBytes(export.resolve("config.json"));
    long added = (long) config.length - EmbeddedHistory.removedFrom(config).length;
    if (release.isBefore("f0be87fc")) {
      added +=
          Files.size(export.resolve("README.md")) + Files.size(export.resolve(HistoryFile.NAME));
    }
    return ((ObjectNode) answer).put("bytes", answer.get("bytes").asLong() - added);
  }

  @ParameterizedTest
  @MethodSource("releases")
  void aKilledJobGoesOnWithTheSameHomesCertificatesAndDigest(Release release) throws Exception {
    unpack(release);
    JsonNode before = json("log show half --config coordinator.yaml");
    run(0, "certs issue --dir pki --site east");
    try (CoordinatorServer coordinator = serve();
        ClientAgent north = site("north", coordinator.port());
        ClientAgent south = site("south", coordinator.port())) {
      coordinator.jobs().submitOrGoOn(JobSpec.read(directory.resolve("half.yaml"))).get();
      CompletableFuture<JobSummary> end = coordinator.jobs().ended("half");
      north.start();
      south.start();
      assertThat(end.get().outcome()).as(end.get().reason()).isEqualTo("completed");
      assertThat(end.get().rounds()).isEqualTo(20);
    }
    JsonNode after = json("log show half --config coordinator.yaml");
    assertThat(after.findValuesAsText("jobDigest"))
        .isNotEmpty()
        .isEqualTo(before.findValuesAsText("jobDigest"));
    assertThat(after.findValuesAsText("modelDigest"))
        .hasSizeGreaterThan(20)
        .containsAll(before.findValuesAsText("modelDigest"));
    run(0, "log verify half --config coordinator.yaml");
    run(0, "client receipts verify --config south.yaml");
  }

  @ParameterizedTest
  @MethodSource("releases")
  void aKilledSimulationGoesOnButNotWithAnotherJob(Release release) throws Exception {
    unpack(release);
    JsonNode first = stored("half-simulated/rounds.jsonl");
    String command = "simulate --job half.yaml --data texts --sites 4 --out half-simulated";
    assertThat(json(command).get("rounds").asInt()).isEqualTo(20);
    assertThat(stored("half-simulated/rounds.jsonl").get("wallSeconds"))
        .isNotNull()
        .isEqualTo(first.get("wallSeconds"));
    change("half.yaml", "rounds: 20", "rounds: 20\naggregation: {max-share: 0.4}");
    assertThat(run(3, command)).contains("max-share is 0.4");
  }

  @Test
  void whatANewerVersionStoredIsRefusedAsNewerAndLeftAlone() throws Exception {
    unpack(Release.all().get(0));
    Path ledger = directory.resolve("home/ledger.db");
    try (Connection database = DriverManager.getConnection("jdbc:sqlite:" + ledger);
        Statement statement = database.createStatement()) {
      statement.execute("PRAGMA user_version = 99");
    }
    byte[] bytes = Files.readAllBytes(ledger);
    change("simulated/simulation.json", "\"format\":1", "\"format\":99");
    change("imported/model.json", "\"format-version\":1", "\"format-version\":99,\"new\":1");
    change("north-home/layout", "\\d+", "10");
    List<String> said =
        new ArrayList<>(
            List.of(
                run(3, "job list --config coordinator.yaml"),
                run(3, "coordinator start --config coordinator.yaml"),
                run(3, "simulate --job done.yaml --data texts --sites 4 --out simulated"),
                run(2, "model show --model imported")));
    change("home/home.json", ": ?2", ":99");
    said.add(run(3, "coordinator start --config coordinator.yaml"));
    assertThat(said)
        .allSatisfy(
            line -> assertThat(line).contains("use the newer program").doesNotContain("damaged"));
    assertThatThrownBy(() -> site("north", 1)).hasMessageContaining("use the newer program");
    assertThat(ledger).hasBinaryContent(bytes);
  }

  @Test
  @Tag("slow")
  void benchAttackShowsThatALiarBreaksTheMeanButNotTheMedian() throws Exception {
    unpack(Release.all().get(0));
    Path csv = Files.createFile(directory.resolve("attack.csv"));
    run(
        0,
        "bench attack --job done.yaml --data texts --sites 4 --attackers 1 --rules weighted-mean,median --csv attack.csv");
    List<Double> rises =
        Files.readAllLines(csv).stream()
            .skip(1)
            .map(row -> Double.valueOf(row.split(",", -1)[5]))
            .toList();
    assertThat(rises.get(0)).isGreaterThan(3 * Math.abs(rises.get(1)));
  }

  @Test
  void aProgramsOwnMapperReadsAnAnswerWithBothKeys() throws IOException {
    RoundRecord.SitePace pace = new RoundRecord.SitePace("north", 1, 1, 1, 1, "slow");
    RoundRecord whole =
        new RoundRecord(
            "job",
            1,
            1,
            "committed",
            "why",
            "now",
            List.of(),
            List.of(),
            "a",
            "b",
            new RoundRecord.HeldOut(0.5, 1, 2, "why", List.of()),
            1,
            2,
            3,
            4,
            List.of(pace));
    assertThat(Json.of(whole)).contains("\"run\":\"job\"", "\"natsPerByte\":0.5");
    assertThat(new ObjectMapper().readValue(Json.of(whole), RoundRecord.class)).isEqualTo(whole);
  }
}
