package io.tributary.client.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.agent.FakeCoordinator;
import io.tributary.client.agent.LogCapture;
import io.tributary.client.agent.SiteWorld;
import io.tributary.client.agent.Statements;
import io.tributary.client.agent.TestFederation;
import io.tributary.client.agent.TestJobs;
import io.tributary.common.job.JobSpec;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.receipts.ReceiptSigner;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Envelope.MessageCase;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A site's log over a connection: complete, asked for no more than needed, and never forked. */
final class LogFollowerTest {
  @TempDir private Path directory;

  private final JobSpec job = TestJobs.job();
  private final byte[] model = TestJobs.bytes(TestJobs.weights(1));
  private final TaskId id = FakeCoordinator.train(1, 1);
  private SiteWorld world;

  @BeforeEach
  void open() {
    world = new SiteWorld(directory);
  }

  private ReceiptSigner notary() {
    return world.coordinator.notary;
  }

  @Test
  void fetchesTheLogEntriesThatItMissed() throws Exception {
    publish(130);
    world.start();
    world.run(() -> Files.exists(log()));
    world.settle();

    var audit = new SiteLog(world.home().resolve("log"), world.verifier());
    assertThat(audit.next(TestJobs.RUN)).isEqualTo(130);
    assertThat(world.coordinator.times(MessageCase.LOG_REQUEST)).isEqualTo(3);
  }

  @Test
  void asksForTheEntryOfItsReceiptAlthoughTheRunEndedWhileItWasAway() throws Exception {
    world.untilDone();
    world.coordinator.offer(id, job, model);
    world.start();
    world.run(() -> Files.exists(world.home().resolve("receipts/" + TestJobs.RUN + "/1.receipt")));
    world.coordinator.siteIsGone();
    world.coordinator.announcesLog = false;
    publish(2);

    world.start();
    world.run(() -> world.coordinator.isConnected());
    world.coordinator.farewell(TestJobs.RUN); // on its way before the site's question has come
    world.run(() -> world.core().ending().isDone());

    var kept = new SiteLog(world.home().resolve("log"), world.verifier());
    assertThat(kept.next(TestJobs.RUN)).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void fetchesTheReceiptOfAnUpdateThatItsOutboxHasLost(int lost) throws Exception {
    world.start();
    world.coordinator.publish(Statements.first());
    for (int round = 1; round <= 2; round++) {
      int commits = round;
      world.coordinator.losesOutcome = round == lost;
      world.coordinator.offer(FakeCoordinator.train(round, 2), job, model);
      world.run(() -> world.coordinator.times(MessageCase.UPLOAD_COMMIT) == commits);
      if (round == lost) {
        Files.delete(world.home().resolve("outbox/entry"));
        world.start();
      }
      world.settle();
      assertThat(Files.exists(receipt(round))).isEqualTo(round != lost);
      publishRound(round, Statements.PSEUDONYM);
      world.settle();
    }
    publishRound(3, "f".repeat(32)); // of another site
    world.settle();

    assertThat(Files.readAllBytes(receipt(lost)))
        .isEqualTo(
            world.coordinator.uploads.get(FakeCoordinator.train(lost, 2)).receipt.toByteArray());
    assertThat(askedReceipts()).containsExactly(lost);
    assertThat(world.trainer.trained()).hasSize(2);
  }

  @Test
  void asksForFewReceiptsOnceOnAConnectionAndAgainOnTheNext() throws Exception {
    world.coordinator.givesReceiptsAgain = false;
    world.coordinator.offer(id, job, model);
    world.start();
    world.run(() -> Files.exists(receipt(1)));
    publish(70);
    world.coordinator.sendEntries(TestJobs.RUN, 2, 4);
    world.settle();
    List<Integer> first = IntStream.range(2, 66).boxed().toList();
    assertThat(askedReceipts()).isEqualTo(first);

    world.coordinator.received.clear();
    Files.writeString(receipt(99), "damaged"); // the newest one need not tell the pseudonym
    Files.setLastModifiedTime(receipt(1), FileTime.fromMillis(0));
    world.start();
    world.settle();
    assertThat(askedReceipts()).isEqualTo(first);
  }

  @Test
  void tellsADiskThatFailsOnConnectingInOneLine() throws Exception {
    world.coordinator.offer(id, job, model);
    world.start();
    world.run(() -> Files.exists(world.home().resolve("receipts/" + TestJobs.RUN + "/1.receipt")));
    Files.createDirectories(log());

    try (LogCapture lines = new LogCapture(LogFollower.class.getName())) {
      world.start();
      world.run(() -> !lines.lines().isEmpty());

      assertThat(lines.linesWithTrace()).isEmpty();
      assertThat(lines.lines()).anyMatch(line -> line.contains("make room"));
    }
  }

  @Test
  void doesNotWaitForEverForEntriesThatNeverCome() throws Exception {
    world.untilDone();
    world.coordinator.offer(id, job, model);
    world.start();
    world.run(() -> Files.exists(world.home().resolve("receipts/" + TestJobs.RUN + "/1.receipt")));

    world.start();
    world.run(() -> world.coordinator.times(MessageCase.LOG_REQUEST) == 1);
    world.coordinator.farewell(TestJobs.RUN);
    long before = world.clock.millis();
    world.run(() -> world.core().ending().isDone());

    assertThat(world.clock.millis() - before).isBetween(3_000L, 5_000L);
  }

  @Test
  void asksACoordinatorThatCannotGiveAnEntryOnceOnly() throws Exception {
    publish(3);
    var newest = world.coordinator.log.get(2);
    world.coordinator.log.clear();
    world.start();
    world.settle();
    world.coordinator.log.add(newest);
    for (int i = 0; i < 5; i++) {
      world.coordinator.sendEntries(TestJobs.RUN, 0, 1);
      world.settle();
    }

    assertThat(world.coordinator.times(MessageCase.LOG_REQUEST)).isEqualTo(1);
    assertThat(world.coordinator.connections).isEqualTo(1);
  }

  @Test
  void doesNoMoreTasksOfARunWithTwoHistories() throws Exception {
    publish(2);
    world.start();
    world.run(() -> Files.exists(log()));
    world.settle();
    world.coordinator.log.set(
        1,
        notary()
            .sign(
                Statements.round(
                    1,
                    Statements.digest("another history"),
                    new LogEntry.Folded(
                        Statements.PSEUDONYM, Statements.digest("x"), 1, Optional.empty()))));
    world.coordinator.sendEntries(TestJobs.RUN, 1, 2);
    world.coordinator.offer(id, job, model);
    world.run(() -> world.coordinator.times(MessageCase.TASK_ANSWER) == 1);

    assertThat(refusal()).contains("two histories of this run");
    world.start(); // nor after a restart
    world.run(() -> world.coordinator.times(MessageCase.TASK_ANSWER) == 2);
    assertThat(refusal()).contains("two histories of this run");
    assertThat(world.trainer.trained()).isEmpty();
  }

  @Test
  void closesAConnectionOverWhichAForgedEntryCame() throws Exception {
    ReceiptSigner foreign = new TestFederation(directory.resolve("foreign")).notary();
    world.start();
    world.run(() -> world.coordinator.isConnected());
    world.coordinator.log.add(foreign.sign(Statements.first()));
    world.coordinator.sendEntries(TestJobs.RUN, 0, 1);
    world.settle();

    assertThat(world.coordinator.isConnected()).isFalse();
    assertThat(log()).doesNotExist();
  }

  private Path log() {
    return world.home().resolve("log/" + TestJobs.RUN + ".tlog");
  }

  private String refusal() {
    var answers =
        world.coordinator.received.stream().filter(message -> message.hasTaskAnswer()).toList();
    return answers.get(answers.size() - 1).getTaskAnswer().getRefused().getReason();
  }

  private void publish(int entries) {
    world.coordinator.publish(Statements.first());
    for (int round = 1; round < entries; round++) {
      publishRound(round, Statements.PSEUDONYM);
    }
  }

  private void publishRound(int round, String pseudonym) {
    Digest update = Manifest.of(ByteBuffer.wrap(model), 1024).digest();
    world.coordinator.publish(
        Statements.round(
            round,
            world.coordinator.headHash(),
            new LogEntry.Folded(pseudonym, update, 1, Optional.empty())));
  }

  private Path receipt(int round) {
    return world.home().resolve("receipts/" + TestJobs.RUN + "/" + round + ".receipt");
  }

  private List<Integer> askedReceipts() {
    return world.coordinator.received.stream()
        .flatMap(message -> message.getLogRequest().getReceiptRoundsList().stream())
        .toList();
  }
}
