package io.tributary.coordinator.store;

import io.netty.buffer.ByteBuf;
import io.tributary.common.algorithm.Algorithm;
import io.tributary.common.algorithm.UpdateRules;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ChunkInspector;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.ChunkSpool;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.SpoolCipher;
import io.tributary.common.wire.TaskId;
import io.tributary.coordinator.job.UploadStore;
import io.tributary.coordinator.job.UploadStore.Commit;
import io.tributary.coordinator.job.UploadStore.UploadFacts;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.UploadRow;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One site's update on its way to disk. Confined to its lane.
 *
 * <p>Whether it is committed is only ever asked of the ledger. After an error of the disk the file
 * is closed: the next open hashes it again, so a write that was cut in the middle counts for
 * nothing.
 */
@NullMarked
final class SpoolUpload {
  private static final Logger LOG = LoggerFactory.getLogger(SpoolUpload.class);

  /** So much of an update is written to disk at a time while the rest arrives. */
  private static final long EARLY_BYTES = 8L << 20;

  private final SiteName site;
  private final TaskId task;
  private final JobRow job;
  private final Layout layout;
  private final SpoolDirectory directory;
  private final RoundKeys keys;
  private final UploadReceipts receipts;
  private final SerialExecutor lane;
  private final Executor writing;
  private final CrashPoint crash;
  private final AtomicBoolean forcing = new AtomicBoolean(); // early, and has not begun
  private @Nullable ChunkSpool spool; // null: not open
  private @Nullable ValueCheck checked; // of what the spool has
  private long checksum; // of the same
  private volatile OptionalLong committedChecksum = OptionalLong.empty(); // for any thread
  private @Nullable Manifest manifest;
  private long verifiedBytes;
  private Optional<Commit> refused = Optional.empty();

  SpoolUpload(
      SiteName site,
      TaskId task,
      JobRow job,
      Layout layout,
      SpoolDirectory directory,
      RoundKeys keys,
      UploadReceipts receipts,
      SerialExecutor lane,
      Executor writing,
      CrashPoint crash) {
    this.site = site;
    this.task = task;
    this.job = job;
    this.layout = layout;
    this.directory = directory;
    this.keys = keys;
    this.receipts = receipts;
    this.lane = lane;
    this.writing = writing;
    this.crash = crash;
  }

  SerialExecutor lane() {
    return lane;
  }

  long verifiedBytes() {
    return verifiedBytes;
  }

  /** The manifest with which it was last opened. */
  Manifest manifest() {
    return Objects.requireNonNull(manifest);
  }

  /** The checksum of the file, once this upload has committed it. Safe on any thread. */
  OptionalLong committedChecksum() {
    return committedChecksum;
  }

  /** Prepares for a manifest, or goes on with it. */
  ChunkSet open(Manifest offered, UploadStore.Content kind) throws IOException {
    Optional<UploadRow> standing = receipts.standing(site, task);
    if (standing.isPresent() || refused.isPresent()) {
      String had = standing.map(UploadRow::digest).orElseGet(() -> manifest().digest().hex());
      if (!offered.digest().hex().equals(had)) {
        throw new IOException("another update of this task was settled before");
      }
      return ChunkSet.none(offered.chunkCount());
    }
    if (spool == null || !offered.equals(manifest)) {
      close();
      spool = openSpool(offered, kind);
      manifest = offered;
      verifiedBytes = offered.totalBytes() - bytesOf(spool.lacking());
    }
    return spool.lacking();
  }

  private ChunkSpool openSpool(Manifest offered, UploadStore.Content kind) throws IOException {
    Path file = directory.file(task.round(), task.attempt(), site);
    SpoolCipher cipher;
    try {
      cipher = keys.forWriting(task.round(), task.attempt(), site, offered.digest());
    } catch (UserErrorException e) {
      throw new IOException(e.getMessage(), e); // its operator's matter, not the site's
    }
    UpdateRules rules = job.spec().update();
    checked = new ValueCheck(layout, rules.maxAbs(), rules.encoding());
    ChunkInspector values = kind == UploadStore.Content.VALUES ? checked : ChunkInspector.NONE;
    checksum = 0;
    ChunkInspector inspector =
        (offset, content) -> {
          CRC32C crc = new CRC32C();
          crc.update(content.duplicate());
          checksum += checksum(offset, crc);
          values.inspect(offset, content);
        };
    directory.prepare(task.round(), task.attempt());
    try {
      return ChunkSpool.open(file, offered, cipher, inspector);
    } catch (NoSuchFileException e) { // the last other update was erased, its directory with it
      directory.prepare(task.round(), task.attempt());
      return ChunkSpool.open(file, offered, cipher, inspector);
    }
  }

  private long bytesOf(ChunkSet chunks) {
    long bytes = 0;
    for (int i = chunks.next(0); i >= 0; i = chunks.next(i + 1)) {
      bytes += manifest().chunkLength(i);
    }
    return bytes;
  }

  /**
   * Takes a chunk.
   *
   * @return whether it was new
   * @throws ProtocolException when it is not what the manifest says
   */
  boolean accept(int index, ByteBuf data) throws IOException {
    if (spool == null) {
      return false; // not opened, or settled: a chunk too many
    }
    try {
      if (spool.accept(index, data) == ChunkSpool.Result.DUPLICATE) {
        return false;
      }
    } catch (IOException e) {
      closeAfter(e);
      throw e;
    }
    long before = verifiedBytes;
    verifiedBytes += manifest().chunkLength(index);
    if (before / EARLY_BYTES != verifiedBytes / EARLY_BYTES) {
      forceEarly(spool);
    }
    crash.reached(CrashMoment.CHUNK_SPOOLED);
    return true;
  }

  /** At most one of an upload waits: on a slow disk, the next writes what this one would have. */
  private void forceEarly(ChunkSpool filling) {
    if (forcing.compareAndSet(false, true)) {
      try {
        writing.execute(() -> {
          forcing.set(false);
          filling.forceEarly();
        });
      } catch (RejectedExecutionException e) {
        LOG.debug("the coordinator is closing: spools are not written ahead any more");
      }
    }
  }

  /** Checks and settles; the same answer when asked again, also by another process. */
  Commit commit(UploadFacts facts) throws IOException {
    Optional<UploadRow> standing = receipts.standing(site, task);
    if (standing.isPresent()) {
      return UploadReceipts.again(standing.get(), facts);
    }
    if (refused.isPresent()) {
      return refused.get();
    }
    if (spool == null || !manifest().equals(facts.manifest())) {
      throw new IOException("the upload was not opened");
    }
    if (!spool.complete()) {
      return new Commit.Incomplete(spool.lacking());
    }
    ValueCheck values = Objects.requireNonNull(checked);
    Optional<String> violation =
        values
            .violation()
            .or(() ->
                job.spec().needs(Algorithm.Need.NOTE)
                    ? job.spec().algorithmUsed().objection(values.note(), task.round())
                    : Optional.empty());
    if (violation.isPresent()) {
      refused = Optional.of(new Commit.Refused(violation.get()));
      close();
      directory.release(task.round(), task.attempt(), site);
      return refused.get();
    }
    crash.reached(CrashMoment.UPDATE_CHECKED);
    force(spool);
    crash.reached(CrashMoment.SPOOL_FORCED);
    Commit commit = receipts.settle(site, task, facts);
    if (commit instanceof Commit.Durable durable
        && durable.receipt().updateDigest().equals(manifest().digest().hex())) {
      committedChecksum = OptionalLong.of(checksum);
    }
    close();
    return commit;
  }

  /**
   * After a failed fsync the pages may read back as if they were on disk, and the next fsync may
   * succeed without having written them: the file goes, and every chunk is taken again.
   */
  private void force(ChunkSpool complete) throws IOException {
    try {
      complete.force();
    } catch (IOException e) {
      closeAfter(e);
      directory.release(task.round(), task.attempt(), site);
      throw e;
    }
  }

  private void closeAfter(IOException failure) {
    try {
      close();
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
  }

  /** Closes the file; it stays. */
  void close() throws IOException {
    if (spool != null) {
      ChunkSpool closing = spool;
      spool = null;
      closing.close();
    }
  }

  /** One chunk's part of a file's checksum. The parts add up to the same in any order. */
  static long checksum(long offset, CRC32C crc) {
    return crc.getValue() * (2 * offset + 1);
  }
}
