package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.process.PretrainedEngines;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.NewModelDirectory;
import io.tributary.common.model.TransformerConfig;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.training.jobs.JobFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** Jobs with {@code model.from} over TLS, by the commands that people give. */
@Timeout(300)
class FineTuningTest extends ExampleFederation {
  private static final String FED = " --config ~coordinator.yaml";

  private BaseModel base;

  @BeforeEach
  void federate() throws IOException {
    federate("messages");
    // Many positions make a base of several pieces and chunks that costs nothing to compute.
    TransformerConfig tiny = new TransformerConfig(256, 16, 1, 2, 32, 20_000);
    String unusedDigest =
        NewModelDirectory.write(
            directory.resolve("tiny"),
            "tiny",
            0,
            tiny,
            InitialWeights.create(tiny.layout(), 1),
            Map.of());
    base = JobFiles.read(job("first", 2, "")).model().base();
  }

  private Path job(String name, int sites, String more) throws IOException {
    return Files.writeString(
        directory.resolve("job.yaml"),
        "{name: %s, rounds: 2, model: {from: tiny, context-length: 48}, data: {classes: [visit, bill]}, local: {steps: 3}, round: {cohort: %d, max-attempts: 1}%s}"
            .formatted(name, sites, more));
  }

  private JobSummary submit(String name, String where) throws Exception {
    run(0, "job submit --job ~job.yaml" + where);
    return coordinator.jobs().ended(name).get();
  }

  private long transfers(String site) {
    return run(0, "audit show --output json --config ~" + site + ".yaml --with offered-base")
        .lines()
        .count();
  }

  @Test
  void theBaseTravelsOnceAndTheModelIsThatOfASimulation() throws Exception {
    start("north", "south");
    run(0, "certs issue --dir ~pki --operator lead");
    // What a cut upload of other bytes has left.
    Files.write(
        Files.createDirectory(directory.resolve("coordinator-home/bases"))
            .resolve(base.digest() + ".part"),
        new byte[1_000]);
    JobSummary first =
        submit(
            "first",
            " --coordinator 127.0.0.1:" + coordinator.port() + " --identity ~pki/people/lead");
    assertThat(first.outcome()).as(first.reason()).isEqualTo("completed");
    Path atSite = finished.get("north").take();
    assertThat(BaseFiles.holds(base.in(atSite), base)).isTrue();
    assertThat(Files.size(new ModelDirectory(atSite).weightsFile(first.modelDigest())))
        .isLessThan(base.bytes() / 100);

    Path sites = Files.createDirectory(directory.resolve("sites"));
    for (String file : List.of("north.csv", "south.csv")) {
      Files.copy(directory.resolve(file), sites.resolve(file));
    }
    assertThat(
            json("simulate --job ~job.yaml --data ~sites --label topic --out ~run")
                .path("modelDigest")
                .asText())
        .isEqualTo(first.modelDigest());
    String answers = run(0, "predict --data ~new.csv --model " + atSite);
    assertThat(run(0, "predict --data ~new.csv --model ~run"))
        .contains("probability of bill")
        .isEqualTo(answers);
    run(0, "model merge --model ~run --out ~merged");
    assertThat(run(0, "predict --data ~new.csv --model ~merged")).isEqualTo(answers);
    run(0, "model export --model ~run --format peft --out ~adapter");
    assertThat(directory.resolve("adapter/base_config.json"))
        .content()
        .contains("\"1\" : \"bill\"");
    assertThat(run(0, "model show --model ~run")).contains(base.digest());

    run(0, "job clone first --name second --from-head" + FED);
    assertThat(coordinator.jobs().ended("second").get().heldOutLossInitial())
        .isEqualTo(first.heldOutLossFinal());
    closeAll();
    assertThat(transfers("north")).isEqualTo(1);
  }

  @Test
  @Tag("slow")
  void sitesWithDifferentBackEndsTrainOneJobAndNameThemInTheirLogs() throws Exception {
    change("north.yaml", "training: \\{", "training: {backend: nd4j, ");
    Logger engines = (Logger) LoggerFactory.getLogger(PretrainedEngines.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    Level before = engines.getLevel();
    log.start();
    engines.setLevel(Level.INFO);
    engines.addAppender(log);
    JobSummary mixed;
    try {
      start("north", "south");
      mixed = submit("first", FED);
    } finally {
      engines.detachAppender(log);
      engines.setLevel(before);
    }
    assertThat(mixed.outcome()).as(mixed.reason()).isEqualTo("completed");
    assertThat(log.list)
        .map(ILoggingEvent::getFormattedMessage)
        .anyMatch(line -> line.contains("backend=nd4j"))
        .anyMatch(line -> line.contains("backend=cpu"));

    Path sites = Files.createDirectory(directory.resolve("sites"));
    for (String file : List.of("north.csv", "south.csv")) {
      Files.copy(directory.resolve(file), sites.resolve(file));
    }
    JsonNode onCpu = json("simulate --job ~job.yaml --data ~sites --label topic");
    assertThat(onCpu.path("backend").asText()).isEqualTo("cpu");
    assertThat(mixed.modelDigest()).isNotEqualTo(onCpu.path("modelDigest").asText());
    assertThat(mixed.heldOutLossFinal())
        .isCloseTo(onCpu.path("finalLoss").asDouble(), within(1e-4));
  }

  private <T> T onBackend(String name, Callable<T> command) throws Exception {
    System.setProperty("tributary.backend", name);
    try {
      return command.call();
    } finally {
      System.clearProperty("tributary.backend");
    }
  }

  @Test
  @Tag("slow")
  void simulatingWithDpSgdPredictingAndGeneratingWorkOnNd4j() throws Exception {
    Path sites = Files.createDirectory(directory.resolve("sites"));
    for (String file : List.of("north.csv", "south.csv")) {
      Files.copy(directory.resolve(file), sites.resolve(file));
    }
    job("private", 2, ", privacy: {protect: record, epsilon: 8, delta: 1.0e-5}");
    change("job.yaml", "classes:", "held-out-share: 0.5, classes:");
    String simulate = "simulate --job ~job.yaml --data ~sites --label topic --out ~run";
    assertThat(onBackend("cuda", () -> run(2, simulate)))
        .contains("TRIBUTARY_BACKEND is cuda but must be cpu or nd4j");
    assertThat(onBackend("nd4j", () -> json(simulate)).path("backend").asText()).isEqualTo("nd4j");
    assertThat(directory.resolve("run/report.html")).content().contains("back end nd4j");
    assertThat(onBackend("nd4j", () -> run(0, "doctor"))).contains("back end nd4j, on the CPU");
    assertThat(run(Kind.REFUSED.exitCode(), simulate))
        .contains("TRIBUTARY_BACKEND is absent but was nd4j there");
    String predict = "predict --data ~new.csv --model ~run";
    List<Double> expected = numbers(run(0, predict));
    assertThat(numbers(onBackend("nd4j", () -> run(0, predict))))
        .isNotEmpty()
        .zipSatisfy(expected, (found, each) -> assertThat(found).isCloseTo(each, within(2e-3)));

    Files.writeString(
        directory.resolve("job.yaml"),
        "{name: texts, rounds: 1, model: {from: tiny, context-length: 16}, local: {steps: 2}}");
    Files.writeString(directory.resolve("notes.txt"), "The wound heals well. ".repeat(200));
    onBackend(
        "nd4j", () -> json("simulate --job ~job.yaml --data ~notes.txt --sites 2 --out ~texts"));
    String generate =
        "generate --model ~texts --prompt The --max-tokens 8 --temperature 0 --output json";
    assertThat(onBackend("nd4j", () -> printedBy(generate)))
        .contains("\"tokens\":8")
        .isEqualTo(printedBy(generate));
  }

  /** {@code generate} writes its bytes past the command line's writer. */
  private String printedBy(String command) {
    PrintStream before = System.out;
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    System.setOut(new PrintStream(bytes, true, StandardCharsets.UTF_8));
    try {
      run(0, command);
    } finally {
      System.setOut(before);
    }
    return bytes.toString(StandardCharsets.UTF_8).lines().reduce("", (a, b) -> b);
  }

  private static List<Double> numbers(String text) {
    return Pattern.compile("0\\.\\d+")
        .matcher(text)
        .results()
        .map(found -> Double.valueOf(found.group()))
        .toList();
  }

  @Test
  @Tag("slow")
  void aCutOrDamagedBaseLacksOnlyItsMissingChunks() throws Exception {
    byte[] bytes = Files.readAllBytes(BaseFiles.locate(base));
    Files.write(
        Files.createDirectories(directory.resolve("north-home/bases"))
            .resolve(base.digest() + ".part"),
        Arrays.copyOf(bytes, bytes.length - 100_000));
    bytes[500_000] ^= 1;
    Files.write(base.in(Files.createDirectories(directory.resolve("south-home/bases"))), bytes);
    start("north", "south");

    assertThat(submit("first", FED).isCompleted()).isTrue();
    assertThat(coordinator.jobs().status().get().bytesDown()).isBetween(100_000L, base.bytes() / 2);
    for (String site : List.of("north", "south")) {
      assertThat(base.in(directory.resolve(site + "-home/bases")))
          .hasSameBinaryContentAs(base.in(BaseFiles.cache()));
    }
  }

  @Test
  @Tag("slow")
  void aSiteGetsOnlyTheBasesThatItsPolicyAccepts() throws Exception {
    change("north.yaml", "training:", "policy: {models: ['" + base.digest() + "']}\ntraining:");
    change("south.yaml", "training:", "policy: {models: [tiny]}\ntraining:");
    start("north", "south");

    assertThat(run(3, "job submit --job ~job.yaml" + FED)).containsPattern("south.*policy.models");
    assertThat(directory.resolve("north-home/bases")).doesNotExist();
    job("alone", 1, "");
    assertThat(submit("alone", FED).isCompleted()).isTrue();
    assertThat(base.in(directory.resolve("north-home/bases"))).exists();
    assertThat(directory.resolve("south-home/bases")).doesNotExist();
  }

  @Test
  @Tag("slow")
  void aJobWithDpSgdAndSecureAggregationReplaysWithoutItsBase() throws Exception {
    run(0, "certs issue --dir ~pki --site west");
    Files.writeString(
        directory.resolve("west.yaml"),
        Files.readString(directory.resolve("north.yaml")).replaceAll("north(?!.csv)", "west"));
    change("coordinator.yaml", "home:", "spool: {keep: true}\nhome:");
    coordinator.close();
    serve();
    start("north", "south", "west");
    job("private", 3, ", privacy: {masked: true, protect: record, epsilon: 8, delta: 1.0e-5}");
    // Each site's secret draws its validation set, and a tenth of these few texts may be none.
    change("job.yaml", "classes:", "held-out-share: 0.5, classes:");

    JobSummary summary = submit("private", FED);
    assertThat(summary.outcome()).as(summary.reason()).isEqualTo("completed");
    closeAll();
    Files.delete(base.in(directory.resolve("coordinator-home/bases")));
    Files.delete(base.in(Path.of(summary.modelDirectory())));
    assertThat(run(0, "log replay private" + FED)).contains(summary.modelDigest().substring(0, 12));
  }

  @Test
  @Tag("slow")
  void aJobWithoutACohortTakesAllSitesAndKeepsThatNumberAfterARestart() throws Exception {
    Files.writeString(directory.resolve("job.yaml"), "{name: a, rounds: 1, model: {from: tiny}}");
    run(0, "certs issue --dir ~pki --site west");
    assertThat(run(0, "job submit --job ~job.yaml" + FED)).contains("for 3 sites");
    closeAll();
    run(0, "certs issue --dir ~pki --site east");
    assertThat(run(0, "coordinator start --print-config --job ~job.yaml" + FED))
        .contains("cohort: 3", "quorum: 2");
  }
}
