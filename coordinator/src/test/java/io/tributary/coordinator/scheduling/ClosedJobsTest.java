package io.tributary.coordinator.scheduling;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelSpec;
import io.tributary.common.job.RoundRules;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.v1.LogRequest;
import io.tributary.common.wire.v1.OutcomeCode;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.common.wire.v1.TaskOutcome;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.MemoryLedger;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.ledger.TaskRow;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.coordinator.sites.ConnectedSites;
import io.tributary.coordinator.store.DeletedJobs;
import io.tributary.coordinator.store.EjectedSites;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClosedJobsTest {
  private static final SiteName NORTH = new SiteName("north");
  private static final SiteName SOUTH = new SiteName("south");
  private static final String RUN = "job.00000001";
  private static final String DIGEST = "ab".repeat(32);
  private static final SignedStatement RECEIPT = statement("receipt");
  private static final SignedStatement ENTRY = statement("entry");

  private final MemoryLedger ledger = new MemoryLedger();
  private final ClosedJobs closed =
      new ClosedJobs(
          ledger,
          WireLimits.DEFAULT,
          new ConnectedSites(new EjectedSites(Path.of("no-home"))),
          new DeletedJobs(Path.of("no-home")));

  private static SignedStatement statement(String body) {
    return SignedStatement.newBuilder().setBody(ByteString.copyFromUtf8(body)).build();
  }

  private static TaskId task(int round, int attempt) {
    return new TaskId(RUN, round, attempt, TaskId.Kind.TRAIN);
  }

  @BeforeEach
  void commitOneUpdate() {
    JobSpec job =
        JobSpec.builder()
            .name("job")
            .seed(3L)
            .rounds(2)
            .model(
                ModelSpec.builder()
                    .vocabularySize(256)
                    .width(4)
                    .layers(1)
                    .heads(2)
                    .feedForwardWidth(8)
                    .contextLength(4)
                    .build())
            .local(LocalTraining.builder().learningRate(0.1).batchSize(4).epochs(1).build())
            .round(new RoundRules(2, 1.0, 1, null, null, null, null, null))
            .update(new UpdateRules(2.0, 1_000L, null))
            .build();
    assertThat(
            ledger.addJob(
                new JobRow(
                    RUN,
                    "job",
                    job,
                    JobState.QUEUED,
                    "",
                    ByteString.copyFrom(new byte[32]),
                    Instant.EPOCH)))
        .isTrue();
    ledger.setJobState(RUN, JobState.RUNNING, "");
    ledger.publishInitial(RUN, new ModelRow(0, DIGEST, Optional.empty()), ENTRY);
    ledger.openAttempt(
        RUN,
        1,
        1,
        DIGEST,
        List.of(
            new TaskRow(NORTH, 1, TaskRow.WORKING, "", 0),
            new TaskRow(SOUTH, 1, TaskRow.WORKING, "", 0)));
    var unused =
        ledger.commitUpload(
            new UploadRow(
                RUN,
                1,
                NORTH,
                1,
                DIGEST,
                40,
                40,
                7,
                Map.of(),
                UploadRow.State.COMMITTED,
                "",
                RECEIPT));
  }

  private TaskOutcome outcome(SiteName site, TaskId task) {
    return closed.outcome(site, task).orElseThrow().getTaskOutcome();
  }

  @Test
  void aSiteWhoseUpdateIsDurableGetsItsReceiptAlsoWhileItsRunIsPaused() {
    ledger.setJobState(RUN, JobState.PAUSED, "held");
    TaskOutcome told = outcome(NORTH, task(1, 1));
    assertThat(told.getCode()).isEqualTo(OutcomeCode.OUTCOME_CODE_ACCEPTED);
    assertThat(told.getReceipt()).isEqualTo(RECEIPT);
    assertThat(told.getWeight()).isEqualTo(7);
    assertThat(told.getKey()).isEqualTo(task(1, 1).toProto());
  }

  @Test
  void aSiteWithoutOneIsToldToStopAndWhy() {
    ledger.setJobState(RUN, JobState.PAUSED, "held");
    TaskOutcome told = outcome(SOUTH, task(1, 1));
    assertThat(told.getCode()).isEqualTo(OutcomeCode.OUTCOME_CODE_WITHDRAWN);
    assertThat(told.getReason()).isEqualTo("the job is paused");
    assertThat(outcome(NORTH, task(1, 2)).hasReceipt()).as("of another attempt").isFalse();
  }

  @Test
  void theReasonOfADiscardedUpdateIsTold() {
    ledger.setJobState(RUN, JobState.STOPPED, "stopped by its operator");
    TaskOutcome told = outcome(NORTH, task(1, 1));
    assertThat(told.getCode()).isEqualTo(OutcomeCode.OUTCOME_CODE_WITHDRAWN);
    assertThat(told.getReason()).isEqualTo("stopped by its operator");
    assertThat(told.hasReceipt()).isFalse();
    assertThat(outcome(SOUTH, task(1, 1)).getCode()).isEqualTo(OutcomeCode.OUTCOME_CODE_LATE);
  }

  @Test
  void nothingOfARunThatGoesOnIsLate() {
    assertThat(closed.goesOn(RUN)).isTrue();
    assertThat(closed.outcome(NORTH, task(1, 1))).isEmpty();
    assertThat(closed.outcome(SOUTH, task(1, 1))).isEmpty();
    assertThat(closed.newestEntries()).isEmpty();
  }

  @Test
  void aSiteThatConnectsGetsTheNewestEntryOfWhatEndedWhileItWasAway() {
    ledger.setJobState(RUN, JobState.STOPPED, "stopped by its operator");
    assertThat(closed.newestEntries())
        .singleElement()
        .satisfies(
            told -> assertThat(told.getLogEntries().getEntriesList()).containsExactly(ENTRY));
  }

  @Test
  void aRunOfAnotherHomeIsAnsweredToo() {
    TaskOutcome told = outcome(NORTH, new TaskId("other.00000009", 0, 1, TaskId.Kind.EVALUATE));
    assertThat(told.getCode()).isEqualTo(OutcomeCode.OUTCOME_CODE_LATE);
    assertThat(told.getReason()).isEqualTo("this coordinator has no such job");
  }

  @Test
  void entriesAreSentAndNothingWhereThereAreNone() {
    LogRequest request = LogRequest.newBuilder().setRunId(RUN).build();
    assertThat(closed.entries(request).orElseThrow().getLogEntries().getEntriesList())
        .containsExactly(ENTRY);
    assertThat(closed.entries(request.toBuilder().setFromSequence(1).build())).isEmpty();
    assertThat(closed.entries(request.toBuilder().setRunId("other.0").build())).isEmpty();
    assertThatThrownBy(() -> closed.entries(request.toBuilder().setRunId("../etc").build()))
        .isInstanceOf(ProtocolException.class);
  }

  @Test
  void aSiteGetsItsOwnReceiptAgainOnceItsUpdateIsFolded() {
    LogRequest request = ClientMessages.logRequest(RUN, 2, List.of(-1, 0, 1, 1, 2)).getLogRequest();
    assertThat(closed.receipts(NORTH, request)).as("the round is open").isEmpty();
    ledger.closeAttempt(RUN, 1, 1, "", Set.of(NORTH), List.of());
    ledger.publish(RUN, 1, new ModelRow(1, DIGEST, Optional.empty()), ENTRY);

    assertThat(closed.receipts(NORTH, request))
        .singleElement()
        .satisfies(told -> {
          assertThat(told.getTaskOutcome().getKey()).isEqualTo(task(1, 1).toProto());
          assertThat(told.getTaskOutcome().getReceipt()).isEqualTo(RECEIPT);
        });
    assertThat(closed.receipts(SOUTH, request)).isEmpty();
    assertThat(closed.receipts(NORTH, request.toBuilder().setRunId("../etc").build())).isEmpty();
    LogRequest many = ClientMessages.logRequest(RUN, 2, Collections.nCopies(65, 1)).getLogRequest();
    assertThatThrownBy(() -> closed.receipts(NORTH, many))
        .isInstanceOf(ProtocolException.class)
        .hasMessageContaining("65 receipt_rounds: ask for at most 64");
  }

  @Test
  void aSiteThatConnectsHearsTheNewestEntryOfRunsThatHaveEndedOnly() {
    assertThat(closed.newestEntries()).isEmpty();
    ledger.setJobState(RUN, JobState.STOPPED, "stopped by its operator");
    assertThat(closed.newestEntries())
        .singleElement()
        .satisfies(message -> {
          assertThat(message.getLogEntries().getRunId()).isEqualTo(RUN);
          assertThat(message.getLogEntries().getEntriesList()).containsExactly(ENTRY);
        });
  }

  @Test
  void aSiteThatWasAwayGetsTheLogOfADeletedJobButIsNotOfferedItsModel(@TempDir Path home)
      throws IOException {
    DeletedJobs deleted = new DeletedJobs(home);
    ClosedJobs jobs =
        new ClosedJobs(
            ledger, WireLimits.DEFAULT, new ConnectedSites(new EjectedSites(home)), deleted);
    ledger.setJobState(RUN, JobState.COMPLETED, "");
    var before = jobs.newestEntries().get(0).getLogEntries();
    assertThat(before.getCompleted()).isTrue();
    deleted.add(ledger.job(RUN).orElseThrow());
    jobs.tellDeleted(ledger.job(RUN).orElseThrow());
    assertThat(jobs.newestEntries().get(0).getLogEntries())
        .isEqualTo(before.toBuilder().setCompleted(false).setDeleted(true).build());
  }
}
