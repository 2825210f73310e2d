package io.tributary.client.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.job.JobSpec;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Farewell;
import io.tributary.common.wire.v1.LogEntries;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A site's one answer to a job. */
@Timeout(300)
final class SiteAnswersTest extends AskedSite {
  private static final String BUDGET = "data: t.csv\nprivacy: {epsilon: 3, delta: 1.0e-5}";

  @BeforeEach
  void write() throws IOException {
    table("t.csv", 100, 1);
  }

  @Test
  @Tag("slow")
  void theStewardIsCalledOnlyForAJobThatCouldRunHere() throws Exception {
    Path file = directory.resolve("t.csv");
    Path mended = table("mended.csv", 100, 1);
    Files.writeString(file, Files.readString(file).replace("x,", "y,"));
    start("data: t.csv\npolicy: {approval: steward}");
    assertThat(ask(job("others", "sites: [south]")))
        .isEqualTo("REFUSES the job's sites do not name this site");
    assertThat(ask(job("ours", ""))).startsWith("REFUSES").contains("no column for x");
    assertThat(config.approvals().list()).isEmpty();

    Files.move(mended, file, StandardCopyOption.ATOMIC_MOVE);
    assertThat(answer()).startsWith("WAITS");
    assertThat(config.approvals().list())
        .extracting(job -> job.name() + " by " + job.submittedBy())
        .containsExactly("ours by ada");
  }

  @Test
  void whatRecordsHoldIsNoReasonUnderDpSgdAndIsNotToldWithoutTheSteward() throws Exception {
    Files.writeString(
        directory.resolve("t.csv"), "1.5,rare\n".repeat(10), StandardOpenOption.APPEND);
    start("data: t.csv\ndatasets: {guarded: {path: t.csv, policy: {approval: steward}}}");
    assertThat(ask(job("plain", ""))).contains("REFUSES", "does not know in kind");
    assertThat(ask(job("probe", "dataset: guarded")))
        .isEqualTo("WAITS its steward has not decided yet");
    assertThat(ask(privateJob("private", ""))).isEqualTo("AGREES");
  }

  @Test
  void theNumberOfRecordsIsNotToldWithoutTheSteward() throws Exception {
    table("t.csv", 1_234, 1);
    start("data: t.csv\npolicy: {approval: steward}");
    assertThat(ask(job("probe", "privacy: {protect: record, epsilon: 3, delta: 0.001}")))
        .isEqualTo("WAITS its steward has not decided yet");
  }

  @Test
  void aCauseInWhichNoRecordHasAPartIsToldWithoutTheSteward() throws Exception {
    Files.writeString(directory.resolve("notes.txt"), "Some words. ".repeat(100));
    start("datasets: {notes: notes.txt, rows: t.csv}\npolicy: {approval: steward}");
    assertThat(ask(job("kind", "dataset: notes"))).contains("REFUSES", "reads a table");
    Files.delete(directory.resolve("t.csv"));
    assertThat(ask(job("gone", "dataset: rows"))).contains("REFUSES", "is gone");
    assertThat(config.approvals().list()).isEmpty();
  }

  @Test
  void theLogOfAJobThatEndedWhileTheSiteWasAwayFreesItsReservation() throws Exception {
    start(BUDGET);
    JobSpec first = privateJob("first", "");
    train(first, 1);
    peer.send(
        Envelope.newBuilder()
            .setLogEntries(LogEntries.newBuilder().setRunId(run(first)).setEnded(true)));
    catalogue();
    assertThat(config.readAccount().statement().runs().get(0).underWay()).isFalse();
  }

  @Test
  void aRunIsNotDeclinedForItsOwnReservationWhichOutlastsAnEndThatMayBeResumed() throws Exception {
    start(BUDGET);
    JobSpec first = privateJob("first", "");
    train(first, 1);
    Farewell.Builder end = Farewell.newBuilder().setRunId(run(first));
    peer.send(Envelope.newBuilder().setFarewell(end.setMayResume(true)));
    assertThat(ask(privateJob("second", ""))).contains("REFUSES", "budget");
    assertThat(config.readAccount().statement().runs().get(0).underWay()).isTrue();

    start(BUDGET);
    peer.expect(Envelope.MessageCase.LOG_REQUEST);
    assertThat(ask(first)).isEqualTo("AGREES");
    peer.send(Envelope.newBuilder().setFarewell(end.setMayResume(false)));
    catalogue();
    assertThat(config.readAccount().statement().runs().get(0).underWay()).isFalse();
  }

  @Test
  void aBudgetEndsASiteThatRunsUntilDoneOnlyForAJobOfItsOwn() throws Exception {
    untilDone = true;
    start(BUDGET);
    assertThat(ask(job("others", "sites: [south]"))).startsWith("REFUSES");
    assertThat(ask(job("plain", ""))).contains("REFUSES", "requires differential privacy");
    assertThat(agent.ending().get().kind().exitCode()).isEqualTo(3);
  }

  @Test
  void aBoundThatIsUsedUpDeclinesTheJobButARefusedEvaluationDoesNot() throws Exception {
    start("data: t.csv\npolicy: {max-rounds: 3, metrics: []}");
    JobSpec job = job("job", "");
    assertThat(ask(job)).isEqualTo("AGREES");
    peer.give(new TaskId(run(job), 0, 1, TaskId.Kind.EVALUATE), job, model(job));
    assertThat(peer.expectRefused()).contains("policy.metrics");
    for (int round = 1; round <= 3; round++) {
      train(job, round);
    }
    peer.give(new TaskId(run(job), 3, 2, TaskId.Kind.TRAIN), job, model(job));
    assertThat(answer()).contains("REFUSES", "max-rounds");
    assertThat(peer.expectRefused()).contains("max-rounds");
  }

  @Test
  @Tag("slow")
  void aHundredJobsMayWait() throws Exception {
    start("data: t.csv");
    for (int i = 0; i < 100; i++) {
      assertThat(ask(job("job" + i, ""))).isEqualTo("AGREES");
    }
  }
}
