package io.tributary.client.agent;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.tributary.client.SiteConfig;
import io.tributary.client.config.SiteBudget;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.Requirement;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.CheckAnswer;
import io.tributary.common.wire.v1.CheckRequest;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Envelope.MessageCase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A real site holds announcements, tasks and checks to its {@code policy.require}. */
@NullMarked
@Timeout(120)
final class RequirementTest extends AskedSite {
  private static final String TABLE =
      "model: {preset: logistic-regression}, data: {features: [{name: x, range: [0, 9]}], label: {name: kind, classes: [a, b]}, held-out-share: 0.2}";
  private static final String STEPS = "local: {learning-rate: 0.1, batch-size: 16, steps: 2}";
  private static final String TRAINED = "rounds: 2, " + TABLE + ", " + STEPS;
  private static final String SOLVED = "rounds: 1, " + TABLE + ", local: {head: solved}";
  private static final String EVALUATED =
      "rounds: 0, "
          + TABLE.replace("regression}", "regression, initial-weights: " + "a".repeat(64) + "}")
          + ", "
          + STEPS;
  private static final String TEXTS =
      "rounds: 2, model: {vocabulary-size: 256, width: 4, layers: 1, heads: 1, feed-forward-width: 8, context-length: 16}, "
          + STEPS;
  private static final String STATISTICS = "objective: statistics, data: {columns: [x]}";
  private static final String ANALYSIS = "analysis: {method: table-one, columns: [x]}";
  private static final String TREES =
      "analysis: {method: trees, outcome: {name: kind, values: [a, b]}, covariates: [x]}";
  private static final String MASKS = ", privacy: {masked: true}";
  private static final String CELLS = ", privacy: {masked: true, least-cell: 10}";
  private static final String MASKED_SITE = "data: t.csv\npolicy: {require: secure-aggregation}";

  private int jobs;

  /** Prints a site file's policy, in a process that has its own variable. */
  static final class PrintedPolicy {
    private PrintedPolicy() {}

    public static void main(String[] words) {
      try {
        System.out.write(ConfigReader.toCanonicalJson(SiteConfig.read(Path.of(words[0])).policy()));
      } catch (UserErrorException | IOException e) {
        System.out.print(e.getMessage());
      }
    }
  }

  @BeforeEach
  void writeTable() throws IOException {
    table("t.csv", 200, 1);
  }

  private String policyUnder(List<String> variable) throws IOException {
    read("data: t.csv");
    ProcessBuilder builder =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            PrintedPolicy.class.getName(),
            directory.resolve("site.yaml").toString());
    builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
    builder.environment().remove(Requirement.VARIABLE);
    variable.forEach(word -> builder.environment().put(Requirement.VARIABLE, word));
    try (var printed = builder.start().getInputStream()) {
      return new String(printed.readAllBytes(), UTF_8);
    }
  }

  private JobSpec atThree(String keys) {
    return JobSpec.fromYaml(
        "{name: j%d, round: {cohort: 3, quorum: 3}, %s}".formatted(jobs++, keys));
  }

  private CheckAnswer check(JobSpec job) throws InterruptedException {
    peer.send(
        Envelope.newBuilder()
            .setCheckRequest(
                CheckRequest.newBuilder()
                    .setWantsValues(true)
                    .setJobJson(ByteString.copyFrom(job.toJson()))));
    return peer.expect(MessageCase.CHECK_ANSWER).getCheckAnswer();
  }

  /** Returns what an answer holds beside its verdict and the site's policy. */
  private static CheckAnswer ofRecords(CheckAnswer answer) {
    return answer.toBuilder().clearReason().clearObstacle().clearLacking().clearLeastCell().build();
  }

  private String objection(String keys) {
    return PolicyChecks.objectionToModel(config.policy(), atThree(keys)).orElse("");
  }

  @Test
  void aSiteWithoutAChoiceSendsNothingWithoutNoise() throws Exception {
    start("data: t.csv\npolicy: " + policyUnder(List.of()));
    List<JobSpec> plain =
        Stream.concat(
                Stream.of(STATISTICS, TRAINED + CELLS, SOLVED + CELLS),
                Stream.of(TRAINED, SOLVED, EVALUATED, TEXTS, ANALYSIS, TREES)
                    .flatMap(keys -> Stream.of(keys, keys + MASKS)))
            .map(this::atThree)
            .toList();
    assertThat(plain)
        .map(JobSpec::method)
        .contains(Method.ANALYSIS, Method.LOCAL_STEPS, Method.SOLVED_HEAD, Method.POOLED_TABLE);
    for (JobSpec job : plain) {
      String reason = check(job).getReason();
      assertThat(reason).containsAnyOf("policy: {require:", "policy.statistics", "policy.analyses");
      assertThat(ofRecords(check(job))).isEqualTo(CheckAnswer.getDefaultInstance());
      // A coordinator need not announce a job.
      peer.offer(new TaskId(run(job), 0, 1, TaskId.Kind.EVALUATE), job, model(job));
      assertThat(peer.expectRefused()).isEqualTo(reason);
      if (!RoundProgram.of(job).releases().isEmpty()) {
        peer.offer(task(job, 1), job, model(job));
        assertThat(peer.expectRefused()).isEqualTo(reason);
      }
      assertThat(ask(job)).isEqualTo("REFUSES " + reason);
    }

    JobSpec noisy = privateJob("noisy", "");
    assertThat(ofRecords(check(noisy)))
        .isEqualTo(CheckAnswer.newBuilder().setUsableRows(200).build());
    assertThat(ask(noisy)).isEqualTo("AGREES");
    assertThat(ask(job("costly", "privacy: {protect: record, epsilon: 9, delta: 1.0e-6}")))
        .startsWith("REFUSES")
        .contains("budget");
  }

  @Test
  void theVariableStandsForTheKeyAndAWrongOneIsNamed() throws IOException {
    assertThat(policyUnder(List.of("secure-aggregation"))).contains("\"secure-aggregation\"");
    assertThat(policyUnder(List.of("masks"))).startsWith("TRIBUTARY_REQUIRE is 'masks' but");
  }

  @Test
  void secureAggregationTakesMaskedTotalsAndNoise() throws IOException {
    config = read(MASKED_SITE);
    assertThat(
            List.of(
                TRAINED + CELLS,
                SOLVED + CELLS,
                TEXTS + MASKS,
                ANALYSIS + MASKS,
                TREES + MASKS,
                EVALUATED,
                TRAINED + ", privacy: {protect: record, epsilon: 3, delta: 1.0e-5}"))
        .allSatisfy(keys -> assertThat(objection(keys)).isEmpty());
    assertThat(List.of(TEXTS, ANALYSIS, TREES))
        .allSatisfy(keys -> assertThat(objection(keys)).contains("`privacy: {masked: true}`"));
    assertThat(List.of(TRAINED, SOLVED, TRAINED + MASKS, TRAINED + CELLS.replace("10", "9")))
        .allSatisfy(keys -> assertThat(objection(keys)).contains("masked: true, least-cell: 10"));
    assertThat(objection(ANALYSIS.replace("[x]", "[x], by-site: true") + MASKS))
        .contains("leave out analysis.site-effects and analysis.by-site");
    assertThat(objection(STATISTICS)).contains("policy.statistics: true");
    assertThat(config.budgets().covering("")).isEqualTo(SiteBudget.DEFAULT);
  }

  @Test
  void underSecureAggregationACheckTellsOnlyTheNumberOfRecords() throws Exception {
    Files.writeString(directory.resolve("t.csv"), "x,kind\n" + "900,a\n800,b\n".repeat(100));
    start(MASKED_SITE);
    assertThat(ofRecords(check(atThree(TRAINED + CELLS))))
        .isEqualTo(CheckAnswer.newBuilder().setUsableRows(200).build());

    CheckAnswer unfit = check(atThree(TRAINED.replace("[a, b]", "[a, c]") + CELLS));
    assertThat(unfit.getReason()).contains("do not fit").doesNotContain("kind");
    assertThat(ofRecords(unfit)).isEqualTo(CheckAnswer.getDefaultInstance());
  }

  @Test
  void aBudgetMeansDifferentialPrivacyUnlessARequirementStandsBesideIt() throws IOException {
    String budget = "privacy: {epsilon: 2, delta: 1.0e-6}";
    assertThat(read("data: t.csv\n" + budget).policy().require())
        .isEqualTo(Requirement.DIFFERENTIAL_PRIVACY);
    SiteConfig site =
        read(
            MASKED_SITE
                + """

                %s
                datasets:
                  same: {path: a.csv, policy: {max-rounds: 3}}
                  open: {path: b.csv, policy: {require: nothing}}
                  own: {path: c.csv, %1$s}
                  both: {path: d.csv, %1$s, policy: {require: nothing}}
                """
                    .formatted(budget));
    assertThat(Stream.of("", "same", "open", "own", "both"))
        .map(name -> site.forDataset(name).policy().require().toString())
        .containsExactly(
            "secure-aggregation",
            "secure-aggregation",
            "nothing",
            "differential-privacy",
            "nothing");
    assertThat(site.budgets().covering("open")).isEqualTo(new SiteBudget(2.0, 1e-6, false));
  }

  @Test
  void aRetiredKeyIsAnErrorWithTheUpgradeStep() {
    assertThatThrownBy(() -> read("data: t.csv\npolicy: {least-sum: 3}"))
        .hasMessageContainingAll("policy.least-sum", "policy.require decides");
  }
}
