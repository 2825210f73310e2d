package io.tributary.coordinator.views;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tributary.common.audit.Audit;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.ModelPrivacy;
import io.tributary.common.history.Origin;
import io.tributary.common.history.TrainingJob;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.UnresolvedJob;
import io.tributary.coordinator.Successors;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.SqliteLedger;
import io.tributary.coordinator.store.StoredHistories;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class JobHistoriesTest {
  private static final String PRIVATE_JOB =
      "{name: %s, rounds: 40, model: {%s}, round: {cohort: 2}, local: {learning-rate: 1, steps: 1}, privacy: {protect: record, epsilon: 3, delta: 1.0e-5}}";
  private static final String RUN = "a.00000000";
  private static final BaseModel LOCAL = new BaseModel("a", null, "1".repeat(64), 1, false, false);
  private static final ModelHistory OUTSIDE = ModelHistory.of(Origin.of(LOCAL));

  @TempDir Path home;
  private SqliteLedger ledger;

  @BeforeEach
  void open() {
    ledger = SqliteLedger.open(home.resolve("ledger.db"), home.resolve("native"));
  }

  @AfterEach
  void close() {
    ledger.close();
  }

  private JobRow queued(JobSpec spec) {
    JobRow job =
        new JobRow(
            spec.name() + ".00000000",
            spec.name(),
            spec,
            JobState.QUEUED,
            "",
            ByteString.copyFrom(new byte[32]),
            Instant.EPOCH);
    assertThat(ledger.addJob(job)).isTrue();
    new JobHistories(ledger, home).keepStart(job);
    return job;
  }

  private JobRow tuning(String name, BaseModel base) {
    return queued(
        UnresolvedJob.of(PRIVATE_JOB.formatted(name, "from: a").getBytes(UTF_8), "the job")
            .orElseThrow()
            .resolved(
                new TransformerConfig(256, 16, 1, 2, 24, 16).edit().base(base).build(),
                null,
                () -> 2));
  }

  private void submitBase(ModelHistory history) {
    new StoredHistories(home).keepOfBase(new HistoryFile(LOCAL.digest(), history));
  }

  private ModelPrivacy privacy(JobRow job) {
    return new JobHistories(ledger, home).planned(job).privacy();
  }

  private JobRow successor(Map<String, Integer> shown) {
    JobRow lost = queued(JobSpec.fromYaml(PRIVATE_JOB.formatted("a", "preset: gpt-tiny")));
    Instant now = Instant.ofEpochSecond(1);
    return new Successors(home, ledger, Audit.NONE, now, shown)
        .queue(lost, now)
        .flatMap(ledger::jobNamed)
        .orElseThrow();
  }

  @Test
  void aModelOnALocalBaseIsPrivateOnlyIfThatWasRecordedAtItsSubmission() {
    JobRow old = tuning("old", LOCAL);
    submitBase(OUTSIDE);
    assertThat(privacy(old).status()).isEqualTo(ModelPrivacy.Status.UNKNOWN);
    assertThat(ModelHistory.statedBy(old.spec(), 1).privacy().epsilon()).isNull();
    assertThat(privacy(tuning("new", LOCAL)).epsilon()).isEqualTo(3);
    BaseModel hub = new BaseModel("a/b", "2".repeat(40), "2".repeat(64), 1, false, false);
    assertThat(privacy(tuning("hub", hub)).epsilon()).isEqualTo(3);
  }

  @Test
  void aCopyOfABaseWithoutItsHistoryErasesNothing() {
    submitBase(OUTSIDE.then(TrainingJob.of(tuning("a", LOCAL).spec(), RUN, false)));
    submitBase(OUTSIDE);
    assertThat(privacy(tuning("b", LOCAL)).epsilon()).isEqualTo(6);
  }

  @Test
  void oneMoreLostRoundRaisesTheSuccessorsEpsilon() {
    JobRow successor = successor(Map.of(RUN, 10));
    Successors.noteLateEvidence(home, Map.of(RUN, 10));
    assertThat(privacy(successor).epsilon()).isEqualTo(3);
    Successors.noteLateEvidence(home, Map.of(RUN, 11));
    assertThat(privacy(successor).epsilon()).isGreaterThan(3);
  }

  @Test
  void lateEvidenceCountsForAJobThatWasQueuedAtTheBackup() {
    JobRow successor = successor(Map.of());
    assertThat(privacy(successor).epsilon()).isEqualTo(3);
    Successors.noteLateEvidence(home, Map.of(RUN, 1));
    assertThat(privacy(successor).epsilon()).isEqualTo(6);
  }
}
