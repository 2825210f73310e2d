package io.tributary.client.home;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.agent.FakeCoordinator;
import io.tributary.client.agent.SiteWorld;
import io.tributary.client.agent.TestJobs;
import io.tributary.common.algorithm.TopKEncoding;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Envelope.MessageCase;
import io.tributary.common.wire.v1.OutcomeCode;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Error feedback at a site whose every update is (1, 0.75, 0, …), and of which one value leaves.
 */
final class LocalStateTest {
  @TempDir private Path directory;

  private final JobSpec job =
      TestJobs.job(new UpdateRules(null, null, null, new TopKEncoding(1e-6)));
  private SiteWorld world;

  @BeforeEach
  void open() {
    world = new SiteWorld(directory);
    world.trainer.changing(delta -> {
      float[] two = new float[delta.length];
      two[0] = 1;
      two[1] = 0.75f;
      return two;
    });
  }

  private TaskId offer(int round, int attempt) {
    TaskId id = FakeCoordinator.train(round, attempt);
    world.coordinator.offer(id, job, TestJobs.bytes(TestJobs.weights(round)));
    return id;
  }

  /** Plays a round to its receipt, and says which value left. */
  private String sent(int round, int attempt) {
    TaskId id = offer(round, attempt);
    world.run(() ->
        Files.exists(
            world.home().resolve("receipts/%s/%d.receipt".formatted(TestJobs.RUN, round))));
    world.settle();
    ByteBuffer entry =
        ByteBuffer.wrap(world.coordinator.uploads.get(id).bytes()).order(ByteOrder.LITTLE_ENDIAN);
    return entry.getInt() + ": " + entry.getFloat();
  }

  private void firstUpdateEnds(OutcomeCode code) {
    world.start();
    world.coordinator.answersOffers = false;
    TaskId id = offer(1, 1);
    world.run(() -> world.coordinator.times(MessageCase.UPLOAD_OFFER) == 1);
    world.coordinator.outcome(id, code);
    world.coordinator.answersOffers = true;
  }

  @ParameterizedTest
  @EnumSource(
      names = {
        "UPDATE_TRAINED",
        "OUTBOX_WRITTEN",
        "UPLOAD_SENT",
        "RECEIPT_RECEIVED",
        "RECEIPT_STORED",
        "OUTBOX_ERASED"
      })
  void whatIsLeftOverMovesOnOnceWithEachReceiptWheneverTheSiteIsKilled(CrashMoment moment) {
    world.start();
    assertThat(sent(1, 1)).isEqualTo("0: 1.0");
    world.killAt(moment);

    assertThat(sent(2, 1)).isEqualTo("1: 1.5");
    assertThat(sent(3, 1)).isEqualTo("0: 2.0");
    assertThat(world.starts()).isEqualTo(2);
    assertThat(world.home().resolve("state/" + TestJobs.RUN).toFile().list())
        .containsExactlyInAnyOrder("2.next", "3.next");
  }

  @ParameterizedTest
  @CsvSource({
    "OUTCOME_CODE_LATE, 0: 2.0",
    "OUTCOME_CODE_WITHDRAWN, 0: 2.0",
    "OUTCOME_CODE_REFUSED, 0: 1.0"
  })
  void aSoundUpdateThatDoesNotCountIsTakenBackWhole(OutcomeCode code, String next) {
    firstUpdateEnds(code);

    assertThat(sent(2, 1)).isEqualTo(next);
  }

  @Test
  void aRoundThatIsTrainedAgainDoesNotTakeItsOwnUpdateBack() {
    firstUpdateEnds(OutcomeCode.OUTCOME_CODE_WITHDRAWN);

    assertThat(sent(1, 2)).isEqualTo("0: 1.0");
    assertThat(sent(2, 1)).isEqualTo("1: 1.5");
  }

  @Test
  void anOlderStateDoesNotStandInForALostOneButWithoutAnyTheSiteBeginsAnew() throws Exception {
    world.start();
    assertThat(sent(1, 1)).isEqualTo("0: 1.0");
    assertThat(sent(2, 1)).isEqualTo("1: 1.5");
    Path state = world.home().resolve("state/" + TestJobs.RUN);
    Files.delete(state.resolve("2.next"));

    TaskId unused = offer(3, 1);
    world.run(() ->
        world.coordinator.received.stream()
            .anyMatch(message ->
                message.getTaskAnswer().getRefused().getReason().contains("is missing")));
    assertThat(world.trainer.trained()).hasSize(2);

    Files.delete(state.resolve("1.next"));
    Files.delete(state);
    assertThat(sent(3, 2)).isEqualTo("0: 1.0");
  }

  @Test
  void aStoppedJobsStateStaysUntilTheJobIsDeleted() {
    world.start();
    assertThat(sent(1, 1)).isEqualTo("0: 1.0");
    Path state = world.home().resolve("state/" + TestJobs.RUN);
    world.coordinator.stop(TestJobs.RUN, false);
    world.settle();
    assertThat(state.resolve("1.next")).exists();

    world.coordinator.stop(TestJobs.RUN, true);
    world.settle();
    assertThat(state).doesNotExist();
  }

  @Test
  void aReceiptThatComesBackAfterTheNextTrainingFindsItsState() throws Exception {
    world.start();
    assertThat(sent(1, 1)).isEqualTo("0: 1.0");
    assertThat(sent(2, 1)).isEqualTo("1: 1.5");
    Path receipt = world.home().resolve("receipts/" + TestJobs.RUN + "/2.receipt");
    Path away = Files.move(receipt, directory.resolve("away"));
    world.coordinator.answersOffers = false;
    TaskId id = offer(3, 1);
    world.run(() -> world.coordinator.times(MessageCase.UPLOAD_OFFER) == 3);
    world.coordinator.outcome(id, OutcomeCode.OUTCOME_CODE_WITHDRAWN);
    world.coordinator.answersOffers = true;
    Files.move(away, receipt);

    assertThat(sent(3, 2)).isEqualTo("0: 2.0");
  }

  @Test
  void aFlippedBitInTheStateIsNeverTrainedOn() throws Exception {
    world.start();
    assertThat(sent(1, 1)).isEqualTo("0: 1.0");
    Path file = world.home().resolve("state/" + TestJobs.RUN + "/1.next");
    byte[] bytes = Files.readAllBytes(file);
    bytes[5] ^= 1;
    Files.write(file, bytes);

    TaskId unused = offer(2, 1);
    world.run(() ->
        world.coordinator.received.stream()
            .anyMatch(message ->
                message.getTaskAnswer().getRefused().getReason().contains("is damaged")));

    assertThat(world.trainer.trained()).hasSize(1);
    assertThat(file).hasBinaryContent(bytes);
  }
}
