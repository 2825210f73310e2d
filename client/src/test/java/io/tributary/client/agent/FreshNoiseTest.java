package io.tributary.client.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.train.ProgramFile;
import io.tributary.common.job.JobSpec;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Envelope.MessageCase;
import io.tributary.common.wire.v1.EvaluationReport;
import io.tributary.common.wire.v1.Farewell;
import io.tributary.common.wire.v1.OutcomeCode;
import io.tributary.common.wire.v1.UploadOffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A real site whose trainer's process sends nothing but noise. */
@Tag("slow")
@Timeout(120)
final class FreshNoiseTest extends AskedSite {
  private JobSpec job;
  private String child = "noisy";

  private void startWith(String trainerKeys, String jobKeys) throws Exception {
    Path program = Files.writeString(directory.resolve("program"), "noise");
    job =
        JobSpec.fromYaml(
            "{name: a, rounds: 3, model: {external: {program: '%s', tensors: [{name: w, shape: [4]}]}}, local: {learning-rate: 0.1, batch-size: 2, steps: 5}, round: {cohort: 1}, %s}"
                .formatted(ProgramFile.of(program).digest(), jobKeys));
    start(
        "trainers: [{program: program, kind: process, command: ['%s', -Xmx32m, -cp, '%s', io.tributary.client.process.StrangeChild, %s], %s}]"
            .formatted(
                Path.of(System.getProperty("java.home"), "bin", "java"),
                Path.of(getClass().getProtectionDomain().getCodeSource().getLocation().toURI()),
                child,
                trainerKeys));
  }

  private static TaskId training(int run, int round, int attempt) {
    return new TaskId("a.0000000" + run, round, attempt, TaskId.Kind.TRAIN);
  }

  private UploadOffer offered(TaskId task) throws Exception {
    peer.give(task, job, model(job));
    return peer.expect(MessageCase.UPLOAD_OFFER).getUploadOffer();
  }

  /** Returns the offer of an update that then leaves the outbox, because its attempt has failed. */
  private UploadOffer withdrawn(TaskId task) throws Exception {
    UploadOffer offer = offered(task);
    peer.sendOutcome(task, OutcomeCode.OUTCOME_CODE_WITHDRAWN);
    catalogue();
    return offer.toBuilder().clearKey().build();
  }

  private EvaluationReport evaluated(int run, int attempt) throws Exception {
    peer.give(new TaskId("a.0000000" + run, 0, attempt, TaskId.Kind.EVALUATE), job, model(job));
    return peer.expect(MessageCase.EVALUATION_REPORT).getEvaluationReport().toBuilder()
        .clearKey()
        .build();
  }

  @Test
  void aRepeatedTaskGetsTheStoredAnswerAfterARestartAndAnotherRunGetsOtherNoise() throws Exception {
    startWith("", "");
    EvaluationReport loss = evaluated(1, 1);
    UploadOffer update = withdrawn(training(1, 1, 1));
    assertThat(evaluated(2, 1)).isNotEqualTo(loss);
    assertThat(withdrawn(training(2, 1, 1))).isNotEqualTo(update);
    startWith("", "");
    assertThat(evaluated(1, 2)).isEqualTo(loss);
    assertThat(withdrawn(training(1, 1, 2))).isEqualTo(update);
  }

  @Test
  void aRoundWhoseUpdateIsGoneOrDamagedIsNotTrainedAgain() throws Exception {
    startWith("", "");
    assertThat(withdrawn(training(1, 1, 1))).isNotEqualTo(withdrawn(training(1, 2, 1)));
    Path results = directory.resolve("home/results/a.00000001");
    assertThat(results.toFile().list()).containsOnly("2.update", "2.f32", "secret");
    peer.give(training(1, 1, 2), job, model(job));
    assertThat(peer.expectRefused()).contains("never trains an earlier one");
    Files.write(results.resolve("2.f32"), new byte[16]);
    peer.give(training(1, 2, 2), job, model(job));
    assertThat(peer.expectRefused()).contains("damaged");

    peer.send(
        Envelope.newBuilder()
            .setFarewell(Farewell.newBuilder().setRunId("a.00000001").setReason("stopped")));
    catalogue();
    assertThat(results).doesNotExist();
  }

  @Test
  void theStateOfAnUpdateThatIsSentAgainCounts() throws Exception {
    startWith("", "update: {encoding: int8}");
    withdrawn(training(1, 1, 1));
    Path state = directory.resolve("home/state/a.00000001");
    byte[] leftOver = Files.readAllBytes(state.resolve("1.late"));
    offered(training(1, 1, 2));
    assertThat(state.resolve("1.next")).hasBinaryContent(leftOver);
  }

  @Test
  void aPublicSeedRepeatsInAnotherRunAndNothingIsStored() throws Exception {
    startWith("public-seed: true", "");
    assertThat(withdrawn(training(1, 1, 1))).isEqualTo(withdrawn(training(2, 1, 1)));
    assertThat(directory.resolve("home/results")).doesNotExist();
  }

  @Test
  void aRunsDataIsDrawnAlikeInEveryRoundAndAfterARestartButNotInAnotherRun() throws Exception {
    child = "noisy-data";
    startWith("", "");
    UploadOffer first = withdrawn(training(1, 1, 1));
    assertThat(withdrawn(training(2, 1, 1))).isNotEqualTo(first);
    assertThat(withdrawn(training(1, 2, 1))).isEqualTo(first);
    startWith("", "");
    assertThat(withdrawn(training(1, 3, 1))).isEqualTo(first);
  }
}
