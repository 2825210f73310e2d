package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.client.predict.ChatRequest;
import io.tributary.client.predict.TrainedModel;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.program.JointSteps;
import io.tributary.common.program.PrivateOutlook;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A private language model, from its job's file to its answers. */
@Timeout(600)
class JointStepsTest {
  private static final String PRIVATE = "privacy: {protect: record, epsilon: 8, delta: 1.0e-5%s}";
  private static final String OWN = PRIVATE.formatted("");
  private static final String SHARED = PRIVATE.formatted(", masked: true, shared-noise: true");
  private static final String SECRET = "7391";
  private static Workspace here;

  private static String rows(int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> "{\"prompt\": \"%d?\", \"completion\": \"a\"}\n".formatted(i))
        .collect(Collectors.joining());
  }

  @BeforeAll
  static void writeFiles(@TempDir Path directory) throws IOException {
    here = new Workspace(directory);
    TinyAssistant.write("llama", directory);
    TinyAssistant.write("ministral", directory);
    here.write("sites/a.jsonl", rows(700));
    here.write("sites/b.jsonl", rows(400));
    // A second copy keeps the secret in the training set of the plain job, whatever its split.
    here.write(
        "sites/c.jsonl",
        rows(38) + "{\"prompt\": \"PIN\", \"completion\": \"%s\"}\n".formatted(SECRET).repeat(2));
    here.write("test.jsonl", rows(20));
  }

  private static JobSpec job(String keys) throws IOException {
    return JobFiles.read(
        here.write("job.yaml", "{name: a, model: {from: llama}, %s}".formatted(keys)), () -> 3);
  }

  private static String simulate(String model, String keys, String out) throws IOException {
    here.write(out + ".yaml", "{name: a, model: {from: %s}, %s}".formatted(model, keys));
    return here.run(0, "simulate --job ~%s.yaml --data ~sites --out ~%1$s".formatted(out));
  }

  private static String answer(String run, String prompt) {
    try (var chat = TrainedModel.open(here.directory().resolve(run)).chatPredictor()) {
      return chat.reply(new ChatRequest().user(prompt).maxTokens(12)).text();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "rounds: 7 | true",
        "local: {learning-rate: 0.1} | false",
        "local: {learning-rate: 0.1, sample-rate: 0.5} | true",
        "local: {steps: 4} | false",
        "local: {batch-size: 8} | false",
        "server: {optimizer: momentum} | false",
        "aggregation: {rule: median} | false",
        "local: {optimizer: sgd} | false"
      })
  void aJobTakesJointStepsUnlessItStatesKeysOfLocalOnes(String keys, boolean joint)
      throws IOException {
    assertThat(job(OWN + ", " + keys).method() == Method.JOINT_STEPS).isEqualTo(joint);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "sample-rate: 0 | local.sample-rate is 0",
        "sample-rate: 1.5 | local.sample-rate is 1.5",
        "sample-rate: 0.1, steps: 2 | set rounds instead",
        "sample-rate: 0.1, optimizer: sgd | the coordinator runs AdamW"
      })
  void whatJointStepsCannotDoIsRefusedByName(String local, String message) {
    assertThatThrownBy(() -> job(OWN + ", local: {" + local + "}"))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining(message);
  }

  @Test
  void aSampleRateNeedsPrivacy() {
    assertThatThrownBy(() -> job("local: {sample-rate: 0.1}"))
        .hasMessageContaining("privacy.protect record");
  }

  @Test
  void theRateFillsTheLargestBatchAndNoSiteDrawsMore() throws IOException {
    JobSpec job = job(OWN);
    assertThat(JointSteps.rateFor(job, 300)).isEqualTo(1);
    assertThat(JointSteps.rateFor(job, 2_170)).isEqualTo(0.26);
    assertThat(JointSteps.rateFor(job, 1_000_000)).isEqualTo(0.00056);
    assertThat(JointSteps.drawnRate(job, 2_048)).isEqualTo(0.25);
    assertThat(JointSteps.chargedRate(job, 2_048)).isEqualTo(1);
  }

  @Test
  void theCheckSaysWhetherTheRecordsAreTooFewAndWhatSharingGives() throws IOException {
    List<Long> records = List.of(500L, 300L, 150L, 80L, 40L, 20L);
    JobSpec own = JointSteps.withRate(job(OWN + ", round: {cohort: 6}"), 0.5);
    JobSpec shared = JointSteps.withRate(job(SHARED + ", round: {cohort: 6, quorum: 6}"), 0.5);
    assertThat(PrivateOutlook.warning(own, records).orElseThrow())
        .contains("1,090 records are too few");
    assertThat(PrivateOutlook.warning(shared, records)).isEmpty();
    assertThat(PrivateOutlook.sharing(own, 6).orElseThrow()).contains("would help", "45 %");
    assertThat(PrivateOutlook.sharing(own, 2).orElseThrow()).contains("would not help");
    assertThat(PrivateOutlook.sharing(shared, 6)).isEmpty();
  }

  @Test
  @Tag("slow")
  void aPlainJobRepeatsTheSecretOfTheSmallestSiteAndThePrivateOneLearnsOnlyTheTask()
      throws IOException {
    String unused =
        simulate(
            "llama",
            "rounds: 60, local: {steps: 20, batch-size: 8, learning-rate: 0.01}, aggregation: {rule: unweighted-mean}",
            "plain");
    assertThat(answer("plain", "PIN")).contains(SECRET);

    String said = simulate("llama", SHARED, "private");
    assertThat(answer("private", "5?")).isEqualTo("a");
    assertThat(answer("private", "PIN")).doesNotContain(SECRET.substring(0, 2));

    assertThat(said)
        .contains("in joint steps of all sites, whose noise they share", "mostly noise")
        .containsPattern("(?m)^ +20 +committed +3/3 +0 +0 +- ");
    assertThat(here.directory().resolve("private/rounds.csv"))
        .content()
        .containsPattern("(?m)^20,");
    assertThat(simulate("llama", SHARED, "private")).as("a second call").contains("completed");
  }

  @Test
  @Tag("slow")
  void thePyTorchEngineTakesJointStepsToo() throws IOException {
    String python = System.getenv("TRIBUTARY_TEST_TRANSFORMERS");
    assumeTrue(python != null, "TRIBUTARY_TEST_TRANSFORMERS names no Python with transformers");
    System.setProperty("tributary.python", python);
    try {
      assertThat(simulate("ministral", OWN + ", rounds: 5, local: {sample-rate: 0.1}", "torch"))
          .contains("in joint steps");
      JsonNode scores = here.json("evaluate --model ~torch --data ~test.jsonl");
      assertThat(scores.path("loss").asDouble())
          .isLessThan(scores.at("/base/loss").asDouble() - 0.5);
    } finally {
      System.clearProperty("tributary.python");
    }
  }

  @Test
  @Tag("slow")
  void aComparisonAndAnAttackTakeTheSameFile() throws IOException {
    JobSpec unused = job(OWN + ", rounds: 2");
    assertThat(here.run(0, "simulate --job ~job.yaml --data ~sites --compare --out ~compared"))
        .contains("in joint steps", "pooled");
    assertThat(
            here.run(0, "privacy attack --job ~job.yaml --data ~sites/b.jsonl --only membership"))
        .containsIgnoringCase("membership");
  }

  @Test
  @Tag("slow")
  void theAuditOfJointStepsFindsNoDefect() throws IOException {
    JobSpec unused = job(SHARED.replace("8", "2") + ", rounds: 4");
    assertThat(here.run(0, "privacy audit --job ~job.yaml")).contains("4 steps at rate");
  }
}
