package io.tributary.client.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.tributary.client.consent.ApprovalFiles;
import io.tributary.client.consent.Approvals;
import io.tributary.client.history.JobHistory;
import io.tributary.client.history.JobRecord;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.wire.v1.CheckRequest;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Farewell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Clock;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a real site's page and {@code client jobs} say of its jobs. */
@NullMarked
@Tag("slow")
@Timeout(120)
final class JobHistoryTest extends AskedSite {
  private static final String BUDGET = "data: t.csv\nprivacy: {epsilon: 5, delta: 1.0e-6}\n";
  private static final String STEWARD =
      "data: t.csv\npolicy: {require: nothing, approval: steward}";

  @BeforeEach
  void writeTable() throws IOException {
    table("t.csv", 200, 1);
  }

  private List<JobRecord> jobs() {
    return new JobHistory(config, config.approvals()).list(config.readAccount());
  }

  private JobRecord row(String name) {
    return jobs().stream().filter(job -> job.name().equals(name)).findFirst().orElseThrow();
  }

  private static JobSpec withEpsilon(String name, double epsilon) {
    return job(name, "privacy: {protect: record, epsilon: %s, delta: 1.0e-6}".formatted(epsilon));
  }

  private void stopByOperator(JobSpec job) throws InterruptedException {
    peer.send(
        Envelope.newBuilder()
            .setFarewell(Farewell.newBuilder().setRunId(run(job)).setStopped(true)));
    var _ = catalogue();
  }

  @Test
  void everyOfferHasOneRowThatARestartLeavesAlone() throws Exception {
    String keys = BUDGET + "policy: {max-rounds: 3}";
    start(keys);
    JobSpec taken = privateJob("taken", "purpose: Find risks");
    assertThat(ask(taken)).isEqualTo("AGREES");
    train(taken, 1);
    train(taken, 2);
    stopByOperator(taken);
    assertThat(ask(withEpsilon("greedy", 6))).startsWith("REFUSES");
    assertThat(ask(job("plain", ""))).startsWith("REFUSES");

    List<JobRecord> before = jobs();
    assertThat(before).extracting(JobRecord::name).containsExactly("plain", "greedy", "taken");
    assertThat(row("greedy").decided()).contains("declined by this site", "budget");
    assertThat(row("plain").decided()).contains("requires differential privacy");
    assertThat(row("plain").whatLeft()).isEqualTo("no results");
    JobRecord row = row("taken");
    assertThat(row.asked()).matches("\\d{4}-.*Z, by ada: Find risks");
    assertThat(List.of(row.decided(), row.whatLeft(), row.progress()))
        .containsExactly(
            "taken by this site's policy",
            "model updates with noise, 2 times; its number of records",
            "stopped");
    assertThat(row.epsilon()).isEqualTo(config.readAccount().statement().spent());

    String page = agent.page(config).sheet(null).html();
    start(keys);
    assertThat(jobs()).isEqualTo(before);
    assertThat(withoutStatus(agent.page(config).sheet(null).html())).isEqualTo(withoutStatus(page));
  }

  /**
   * The first line says what the process does, and each start here has a new port and certificate.
   */
  private static String withoutStatus(String html) {
    return html.replaceAll("<p role=status.*?</p>|<h2>Connection.*", "");
  }

  @ParameterizedTest
  @ValueSource(doubles = {1, 2.5, 4})
  void noisySumsOfTheShownEpsilonFitAndLargerOnesDoNot(double first) throws Exception {
    start(BUDGET);
    assertThat(config.readAccount().largestJobThatFits("")).isEqualTo(5);
    train(withEpsilon("first", first), 1);
    double fits = config.readAccount().largestJobThatFits("");
    assertThat(ask(noisySums("larger", fits + 0.05))).contains("budget");
    assertThat(ask(noisySums("fitting", fits))).isEqualTo("AGREES");
  }

  private static JobSpec noisySums(String name, double epsilon) {
    return JobSpec.fromYaml(
        """
        name: %s
        model: {preset: logistic-regression}
        data: {features: [{name: x, range: [0, 9]}], label: {name: kind, classes: [a, b]}}
        privacy: {protect: record, epsilon: %s, delta: 1.0e-6}
        round: {cohort: 1}
        """
            .formatted(name, epsilon));
  }

  @Test
  void aWithdrawalKeepsWhatHasLeftAndAStoppedJobWaitsForNobody() throws Exception {
    start(STEWARD);
    JobSpec job = job("first", "");
    assertThat(ask(job)).startsWith("WAITS");
    Approvals steward = config.approvals();
    steward.shown(job, row("first").digest());
    steward.decide(steward.find("first"), true, null);
    assertThat(answer()).startsWith("AGREES");
    train(job, 1);
    steward.decide(steward.find("first"), false, "consent withdrawn");
    assertThat(answer()).startsWith("REFUSES");
    assertThat(row("first").decided())
        .matches("approved by user .*Z; withdrawn by user .*Z: consent withdrawn");
    assertThat(row("first").whatLeft())
        .isEqualTo("model updates without noise; its number of records");

    JobSpec second = job("second", "");
    assertThat(ask(second)).startsWith("WAITS");
    steward.shown(second, row("second").digest());
    assertThat(row("second").waits()).isTrue();
    stopByOperator(second);
    assertThat(List.of(row("second").state(), row("second").progress()))
        .containsExactly("undecided", "stopped");
  }

  @Test
  void nobodyOverridesARefusalThatTheyHaveNotSeen() throws Exception {
    start(STEWARD);
    JobSpec job = job("first", "");
    assertThat(ask(job)).startsWith("WAITS");
    ApprovalFiles files = new ApprovalFiles(config.homePath(), config.audit(Clock.systemUTC()));
    Approvals.Entry entry = files.find("first");
    files.shownTo("eve", job, entry.digest());
    files.shownTo("bob", job, entry.digest());
    files.decideAs("bob", entry, false, "no consent");
    assertThatThrownBy(() -> files.decideAs("eve", entry, true, null))
        .hasMessageContaining("bob has refused it (no consent)");
    files.shownTo("eve", job, entry.digest());
    files.decideAs("eve", entry, true, null);
    assertThat(row("first").state()).isEqualTo("approved");
  }

  @Test
  void aDraftShowsWhyItIsDeclinedEvenWithMasks() throws Exception {
    start("data: t.csv\npolicy: {require: secure-aggregation, max-rounds: 2}");
    JobSpec plain = Kinds.with(job("draft", ""), "rounds", 2);
    JobSpec masked =
        JobSpec.fromYaml(
            ConfigReader.toYaml(job("draft", ""))
                .replaceAll("(cohort|quorum): 1", "$1: 3")
                .replaceAll("(?m)^privacy:\\n( .*\\n)*", "")
                .concat("privacy: {masked: true, least-cell: 10}"));
    for (JobSpec form : List.of(plain, masked, plain)) {
      peer.send(
          Envelope.newBuilder()
              .setCheckRequest(
                  CheckRequest.newBuilder().setJobJson(ByteString.copyFrom(form.toJson()))));
      assertThat(peer.expect(Envelope.MessageCase.CHECK_ANSWER).getCheckAnswer().getReason())
          .isNotEmpty();
    }
    assertThat(jobs()).hasSize(1);
    assertThat(row("draft").progress()).isEqualTo("not submitted");
    assertThat(row("draft").decided()).contains("policy.max-rounds is 2");
  }

  @Test
  void anAuditOfAnEarlierReleaseIsReadAndItsDamageIsNamed() throws Exception {
    start("data: t.csv");
    agent.close();
    Audit audit = config.audit(Clock.systemUTC());
    audit.note("coordinator", "announced", "run", "old.01", "state", "running", "job", "ab");
    for (int round : List.of(1, 1, 2)) {
      audit.note("site", "offered-update", "run", "old.01", "round", round, "digest", round);
    }
    JobHistory history = new JobHistory(config, config.approvals());
    assertThat(history.list(config.readAccount()).getFirst().whatLeft())
        .isEqualTo("uploads, 2 times");

    Path file = config.homePath().resolve("audit/000001.jsonl");
    Files.writeString(file, "{\"at\":", StandardOpenOption.APPEND);
    assertThat(history.list(config.readAccount())).hasSize(1);
    assertThat(history.damage()).as("the line may still be written").isEmpty();
    audit.note("coordinator", "ended-job", "run", "old.01", "completed", true);
    JobRecord old = history.list(config.readAccount()).getFirst();
    assertThat(List.of(old.progress(), old.whatLeft()))
        .containsExactly("completed", "uploads, 2 times");
    assertThat(history.damage()).get().asString().contains("audit verify");
  }
}
