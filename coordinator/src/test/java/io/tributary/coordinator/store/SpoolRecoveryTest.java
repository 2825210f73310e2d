package io.tributary.coordinator.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.coordinator.job.UploadStore.Commit;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.UploadRow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a new process finds: damaged, missing, stale and kept spools. */
class SpoolRecoveryTest {
  private static final String RUN_ID = Samples.RUN.runId();
  private static final TaskId TASK = Samples.task(1, 1);

  @TempDir Path home;
  private final Ledger ledger = Samples.ledgerAtRound(0);
  private JobDirectory directory;
  private Optional<Path> kept = Optional.empty();

  @BeforeEach
  void makeRun() throws IOException {
    directory = new JobDirectory(home.resolve("run"));
    directory.create();
    Samples.openAttempt(ledger, 1, 1);
  }

  private SpoolUploadStore newStore() {
    return new SpoolUploadStore(
        directory.spool(),
        kept,
        Samples.RUN,
        ledger,
        new Samples.CountingReceiptSigner(),
        Samples.CLOCK,
        Runnable::run,
        CrashPoint.NONE,
        (site, task, done, total) -> {});
  }

  private static void upload(SpoolUploadStore store, SiteName site, ByteBuffer update) {
    Manifest manifest = Samples.manifest(update);
    ChunkSet lacking = store.open(site, TASK, manifest).join();
    for (int i = lacking.next(0); i >= 0; i = lacking.next(i + 1)) {
      store
          .chunk(
              site,
              TASK,
              i,
              Unpooled.wrappedBuffer(
                  update.slice((int) manifest.chunkOffset(i), manifest.chunkLength(i))))
          .join();
    }
    assertThat(store.commit(site, TASK, Samples.facts(update, 7)).join())
        .isInstanceOf(Commit.Durable.class);
  }

  private List<UploadRow> committed() {
    return ledger.uploads(RUN_ID, 1).stream()
        .filter(row -> row.state() == UploadRow.State.COMMITTED)
        .toList();
  }

  private Path spooled(SiteName site) {
    return directory.spool().resolve("1.1").resolve(site + ".part");
  }

  private static void damage(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.wrap(new byte[] {77}), 100);
    }
  }

  private UserErrorException refusal() {
    Throwable thrown =
        org.assertj.core.api.Assertions.catchThrowable(() -> newStore().reopen(committed()).join());
    assertThat(thrown).isInstanceOf(CompletionException.class);
    assertThat(thrown.getCause()).isInstanceOf(UserErrorException.class);
    UserErrorException refusal = (UserErrorException) thrown.getCause();
    assertThat(refusal.kind()).isEqualTo(UserErrorException.Kind.REFUSED);
    return refusal;
  }

  @Test
  void committedUpdatesAreFoundWholeAndReadable() throws IOException {
    upload(newStore(), Samples.NORTH, Samples.update(0.5f));
    SpoolUploadStore next = newStore();
    next.reopen(committed()).join();
    ByteBuffer read = ByteBuffer.allocate(Samples.update(0).limit());
    try (var reader = next.source(Samples.NORTH, TASK).open()) {
      reader.read(0, read);
    }
    assertThat(read.array()).isEqualTo(Samples.content(Samples.update(0.5f)));
  }

  @Test
  void namesEveryDamagedUpdateWithBothDigestsAndWhatIsSafeAndDeletesNothing() throws IOException {
    SpoolUploadStore store = newStore();
    upload(store, Samples.NORTH, Samples.update(0.5f));
    upload(store, Samples.SOUTH, Samples.update(0.25f));
    damage(spooled(Samples.NORTH));
    Files.delete(spooled(Samples.SOUTH));
    String actual = Manifest.of(spooled(Samples.NORTH), 512).digest().hex();
    assertThat(refusal())
        .hasMessageContaining("site north, round 1: " + spooled(Samples.NORTH))
        .hasMessageContaining("has digest " + actual)
        .hasMessageContaining("says " + Samples.manifest(Samples.update(0.5f)).digest().hex())
        .hasMessageContaining("site south, round 1: " + spooled(Samples.SOUTH) + " is missing")
        .hasMessageContaining("back from a backup")
        .hasMessageContaining("--discard-damaged-updates");
    assertThat(spooled(Samples.NORTH)).exists();
    assertThat(committed()).hasSize(2);
  }

  @Test
  void theStoreThatTookAnUpdateFindsABitFlippedInAnyByteAndAByteTooMany() throws IOException {
    SpoolUploadStore store = newStore();
    upload(store, Samples.NORTH, Samples.update(0.5f));
    Path file = spooled(Samples.NORTH);
    byte[] sound = Files.readAllBytes(file);
    for (int at = 0; at < sound.length; at += 61) { // several places in each chunk
      byte[] flipped = sound.clone();
      flipped[at] ^= (byte) (1 << (at % 8));
      Files.write(file, flipped);
      assertThat(store.verify()).as("byte %d", at).isCompletedExceptionally();
    }
    Files.write(file, Arrays.copyOf(sound, sound.length + 1));
    assertThat(store.verify()).isCompletedExceptionally();
    Files.write(file, sound);
    assertThat(store.verify()).isCompleted().isNotCompletedExceptionally();
  }

  @Test
  void namesAnUpdateThatWasCut() throws IOException {
    upload(newStore(), Samples.NORTH, Samples.update(0.5f));
    try (FileChannel channel = FileChannel.open(spooled(Samples.NORTH), StandardOpenOption.WRITE)) {
      channel.truncate(10);
    }
    assertThat(refusal()).hasMessageContaining("has 10 bytes but had");
  }

  @Test
  void discardingTakesOnlyDamagedUpdatesOutAndTheSiteMaySendAgain() throws IOException {
    SpoolUploadStore store = newStore();
    upload(store, Samples.SOUTH, Samples.update(0.25f));
    upload(store, Samples.NORTH, Samples.update(0.5f)); // the second signature of its notary
    SignedStatement receipt = ledger.upload(RUN_ID, 1, Samples.NORTH).orElseThrow().receipt();
    damage(spooled(Samples.NORTH));
    SpoolUploadStore next = newStore();
    assertThat(next.discardDamaged().join()).containsExactly(Samples.NORTH);
    next.reopen(committed()).join();
    assertThat(committed()).extracting(UploadRow::site).containsExactly(Samples.SOUTH);
    assertThat(ledger.upload(RUN_ID, 1, Samples.NORTH).orElseThrow().reason())
        .contains("damaged on the coordinator's disk");
    upload(next, Samples.NORTH, Samples.update(0.5f));
    assertThat(committed()).hasSize(2);
    assertThat(ledger.upload(RUN_ID, 1, Samples.NORTH).orElseThrow().receipt())
        .as("the site has it: a second one would look like a second promise")
        .isEqualTo(receipt);
    newStore().reopen(committed()).join();
  }

  @Test
  void anotherUpdateAfterADiscardedOneGetsAReceiptOfItsOwn() throws IOException {
    upload(newStore(), Samples.NORTH, Samples.update(0.5f));
    UploadRow first = committed().get(0);
    Files.delete(spooled(Samples.NORTH));
    assertThat(newStore().discardDamaged().join()).containsExactly(Samples.NORTH);
    upload(newStore(), Samples.NORTH, Samples.update(0.25f));
    assertThat(committed()).hasSize(1).doesNotContain(first);
    assertThat(committed().get(0).receipt().getBody()).isNotEqualTo(first.receipt().getBody());
  }

  @Test
  void aDamageIsSaidInOneLine() {
    upload(newStore(), Samples.NORTH, Samples.update(0.5f));
    assertThat(new SpoolUploadStore.Damage(committed().get(0), "FILE is missing"))
        .hasToString("site north, round 1: FILE is missing");
  }

  @Test
  void erasesWhatAKillLeftOfPublishedRounds() throws IOException {
    upload(newStore(), Samples.NORTH, Samples.update(0.5f));
    Samples.publish(ledger, 1, 1); // and dies before it erases
    Samples.openAttempt(ledger, 2, 1);
    newStore().reopen(List.of()).join();
    assertThat(directory.spool()).isEmptyDirectory();
  }

  @Test
  void theEndOfARunLeavesNoSpool() throws IOException {
    SpoolUploadStore store = newStore();
    upload(store, Samples.NORTH, Samples.update(0.5f));
    ledger.setJobState(
        RUN_ID, io.tributary.coordinator.ledger.JobState.STOPPED, "its operator ended it");
    store.jobEnded().join();
    assertThat(directory.spool()).isEmptyDirectory();
  }

  @Test
  void keepsFoldedUpdatesForReplayAndNothingElse() throws IOException {
    kept = Optional.of(directory.kept());
    SpoolUploadStore store = newStore();
    upload(store, Samples.NORTH, Samples.update(0.5f));
    var unusedLacking = store.open(Samples.SOUTH, TASK, Samples.manifest(Samples.update(1))).join();
    Samples.publish(ledger, 1, 1);
    store.erase(Samples.NORTH, TASK);
    store.erase(Samples.SOUTH, TASK);
    for (int i = 0; i < 2; i++) { // the second time as after a kill
      newStore().roundEnded(1);
      assertThat(directory.spool()).isEmptyDirectory();
      List<String> names = new ArrayList<>();
      try (var files = Files.list(directory.kept().resolve("1"))) {
        files.forEach(file -> names.add(file.getFileName().toString()));
      }
      assertThat(names).containsExactly("north.part");
    }
  }
}
