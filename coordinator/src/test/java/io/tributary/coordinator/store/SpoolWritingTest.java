package io.tributary.coordinator.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.wire.Manifest;
import io.tributary.coordinator.job.UploadStore;
import io.tributary.coordinator.ledger.Ledger;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What {@link SpoolUploadStoreTest} does not see: work in the background. */
class SpoolWritingTest {
  private static final int CHUNK_BYTES = 1 << 20;
  private static final int CHUNKS = 25;

  @TempDir Path home;
  private final Queue<Runnable> background = new ArrayDeque<>();

  private SpoolUploadStore store() throws IOException {
    JobDirectory directory = new JobDirectory(home.resolve("job"));
    directory.create();
    Ledger ledger = Samples.ledgerAtRound(3);
    Samples.openAttempt(ledger, 4, 1);
    return new SpoolUploadStore(
        directory.spool(),
        directory.keys(),
        Optional.empty(),
        Samples.RUN,
        ledger,
        new Samples.CountingReceiptSigner(),
        Samples.CLOCK,
        SpoolEncryption.NONE,
        Runnable::run,
        background::add,
        CrashPoint.NONE,
        (site, task, done, total) -> {});
  }

  @Test
  void writesALargeUpdateToDiskAheadOfItsCommitAndNeverQueuesThatTwice() throws IOException {
    byte[] content = new byte[CHUNKS * CHUNK_BYTES];
    new Random(1).nextBytes(content);
    Manifest manifest = Manifest.of(ByteBuffer.wrap(content), CHUNK_BYTES);
    SpoolUpload upload = store().newUpload(Samples.NORTH, Samples.task(4, 1));
    assertThat(upload.open(manifest, UploadStore.Content.VALUES).cardinality()).isEqualTo(CHUNKS);
    for (int i = 0; i < CHUNKS; i++) {
      ByteBuf chunk = Unpooled.wrappedBuffer(content, i * CHUNK_BYTES, CHUNK_BYTES);
      assertThat(upload.accept(i, chunk)).isTrue();
      chunk.release();
      if (i == 15) { // 16 MiB: due twice, asked for once
        assertThat(background).hasSize(1);
        background.remove().run();
      }
    }
    assertThat(background).hasSize(1); // of 24 MiB
    upload.close();
    background.remove().run(); // too late, and harmless
  }

  @Test
  @Tag("slow")
  void theDiskIsAskedForAnAttemptsDirectoryOnceAndAgainWhenItWasErased() throws IOException {
    JobDirectory job = new JobDirectory(home.resolve("job"));
    job.create();
    Path spool = job.spool();
    RoundKeys keys = new RoundKeys(job.keys(), Samples.RUN.runId(), SpoolEncryption.NONE);
    SpoolDirectory files =
        new SpoolDirectory(Samples.RUN, Samples.ledgerAtRound(3), keys, spool, Optional.empty());
    assertThat(forced(spool, () -> files.prepare(4, 1))).isPositive();
    assertThat(forced(spool, () -> files.prepare(4, 1))).isZero();
    files.release(4, 1, Samples.NORTH); // the last update's file: the directory goes with it
    assertThat(spool).isEmptyDirectory();
    assertThat(forced(spool, () -> files.prepare(4, 1))).isPositive();
    assertThat(spool.resolve("4.1")).isDirectory();
  }

  private interface Action {
    void run() throws IOException;
  }

  /** How often an action has the disk write a directory or file. */
  private long forced(Path path, Action action) throws IOException {
    Path events = home.resolve("events.jfr");
    try (Recording recording = new Recording()) {
      recording.enable("jdk.FileForce").withThreshold(Duration.ZERO);
      recording.start();
      action.run();
      recording.stop();
      recording.dump(events);
    }
    return RecordingFile.readAllEvents(events).stream()
        .filter(event -> path.toString().equals(event.getString("path")))
        .count();
  }
}
