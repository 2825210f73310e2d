package io.tributary.client.home;

import io.netty.buffer.ByteBuf;
import io.tributary.client.terms.ReadyUpdate;
import io.tributary.client.terms.TaskOrder;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Sha256;
import io.tributary.common.wire.ChunkSource;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireLimits;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The one update of this site that has not got its receipt yet; it survives any crash.
 *
 * <pre>
 *   outbox/update   the bytes that leave, after every stage of the pipeline, noise included
 *   outbox/entry    what they are: {@link Descriptor}; written last, deleted first
 * </pre>
 *
 * <p>So an update without an entry is one that was never finished, or is finished with: it is
 * dropped at the next start, like one whose bytes are not those of its entry. It is never sent, for
 * what left before a crash and what leaves after it must be the same bytes.
 *
 * <p>A private run has an outbox of its own. There the entry is {@code entry.prepared} until the
 * spend file has the update's line.
 *
 * <p>Holds at most one update; its bounds are those of the wire. Written by the task executor, read
 * and erased on the agent's thread.
 */
public final class Outbox {
  private static final Logger LOG = LoggerFactory.getLogger(Outbox.class);

  private static final int SEAL_BYTES = 2 * Digest.BYTES + 1; // hexadecimal digits, end of line

  private final Path directory;
  private final Path update;
  private final Path entry;
  private final Path prepared;
  private final WireLimits limits;
  private ReadyUpdate held; // guarded by this
  private boolean damaged; // likewise

  /** Writes the line of a private update. */
  public interface Charge {
    void charge(ReadyUpdate update) throws IOException;
  }

  public Outbox(Path directory, WireLimits limits) {
    this.directory = directory;
    this.update = directory.resolve("update");
    this.entry = directory.resolve("entry");
    this.prepared = directory.resolve("entry.prepared");
    this.limits = limits;
  }

  /**
   * Finds the update that an earlier process left, and drops what is not whole.
   *
   * @throws UserErrorException of kind FAILED when the disk does not say what it holds: then
   *     nothing is deleted
   */
  public synchronized Optional<ReadyUpdate> restore() {
    return restore(any -> true);
  }

  /** The same where an update counts only if it was charged. */
  public synchronized Optional<ReadyUpdate> restore(Predicate<ReadyUpdate> charged) {
    try {
      SiteHome.deleteUnfinished(directory);
      held = null;
      Path found = Files.exists(prepared) ? prepared : entry;
      if (Files.exists(found)) {
        try {
          ReadyUpdate read = read(found);
          if (!charged.test(read)) {
            throw new DamagedException("the spend file has no line of it");
          }
          if (found.equals(prepared)) {
            DurableFiles.publish(prepared, entry);
          }
          held = read;
          LOG.info("task={} update {} is in the outbox", held.task(), held.manifest());
        } catch (DamagedException e) {
          damaged = true;
          drop(e.getMessage());
        }
      } else if (Files.exists(update)) {
        drop("it was not finished: it has no descriptor");
      }
    } catch (IOException e) {
      throw new UserErrorException(
          UserErrorException.Kind.FAILED,
          ("the outbox %s cannot be read (%s): check the disk and its permissions; nothing in it"
                  + " was sent")
              .formatted(directory, OneLine.of(e)),
          e);
    }
    return Optional.ofNullable(held);
  }

  /** Whether {@link #restore} has dropped an update that an earlier process may have sent. */
  public synchronized boolean wasDamaged() {
    return damaged;
  }

  private ReadyUpdate read(Path entry) throws IOException, DamagedException {
    if (Files.size(entry) > Descriptor.MAX_BYTES) {
      throw new DamagedException("its descriptor has " + Files.size(entry) + " bytes");
    }
    Descriptor descriptor =
        Descriptor.decode(BoundedFile.read(entry, Descriptor.MAX_BYTES), limits);
    Manifest manifest;
    try {
      long bytes = Files.size(update);
      if (bytes != descriptor.updateBytes()) {
        throw new DamagedException(
            "it has " + bytes + " bytes but its descriptor says " + descriptor.updateBytes());
      }
      manifest = Manifest.of(update, descriptor.chunkBytes());
    } catch (NoSuchFileException | EOFException e) {
      throw new DamagedException("its bytes are not there", e);
    }
    if (!manifest.digest().equals(Digest.fromHex(descriptor.updateDigest()))) {
      throw new DamagedException("its bytes are not those that its descriptor names");
    }
    return new ReadyUpdate(
        descriptor.task(),
        Digest.fromHex(descriptor.jobDigest()),
        Digest.fromHex(descriptor.modelDigest()),
        new Checked(update, manifest),
        descriptor.weight(),
        descriptor.metrics(),
        descriptor.context());
  }

  /**
   * Takes an update in, in the place of any other; durable on return.
   *
   * @throws IOException if it cannot be written; then the outbox is empty
   */
  public synchronized ReadyUpdate put(
      TaskOrder order, DurableFiles.Content content, Map<String, Double> metrics)
      throws IOException {
    if (held != null) {
      LOG.warn("task={} update dropped: that of {} takes its place", held.task(), order.id());
    }
    delete();
    try {
      ReadyUpdate ready = ReadyUpdate.of(order, write(order, content), metrics);
      DurableFiles.writeOwnerOnly(entry, Descriptor.of(ready).encode());
      held = ready;
      return ready;
    } catch (IOException | RuntimeException failure) {
      try {
        delete();
      } catch (IOException e) {
        failure.addSuppressed(e);
      }
      throw failure;
    }
  }

  /**
   * Takes a private update in. After a failure, {@link #restore} finds out whether it was charged.
   */
  public synchronized ReadyUpdate put(TaskOrder order, DurableFiles.Content content, Charge charge)
      throws IOException {
    DurableFiles.createOwnerOnlyDirectories(directory);
    delete();
    ReadyUpdate ready = ReadyUpdate.of(order, write(order, content), Map.of());
    DurableFiles.writeOwnerOnly(prepared, Descriptor.of(ready).encode());
    charge.charge(ready);
    DurableFiles.publish(prepared, entry);
    held = ready;
    return ready;
  }

  private ChunkSource write(TaskOrder order, DurableFiles.Content content) throws IOException {
    return new Checked(update, Manifest.write(update, content, order.terms().chunkBytes()));
  }

  /** Hands out no chunk that has changed on the disk. */
  record Checked(Path file, Manifest manifest) implements ChunkSource {
    @Override
    public void read(int index, ByteBuf into) throws IOException {
      int start = into.writerIndex();
      ChunkSource.ofFile(file, manifest).read(index, into);
      if (!manifest.verifies(index, into.slice(start, into.writerIndex() - start))) {
        throw new ChangedException(file);
      }
    }
  }

  /** The bytes of an update or a model are not those that were written. */
  public static final class ChangedException extends IOException {
    private static final long serialVersionUID = 1L;

    ChangedException(Path file) {
      super(file + " has changed since it was written: check the disk");
    }
  }

  /** The private update that answers an order, under the order's attempt from now on. */
  public synchronized Optional<ReadyUpdate> again(TaskOrder order, Predicate<ReadyUpdate> charged)
      throws IOException {
    Optional<ReadyUpdate> same =
        Files.exists(directory)
            ? restore(charged).flatMap(kept -> kept.answering(order))
            : Optional.empty();
    if (same.isPresent()) {
      DurableFiles.writeOwnerOnly(entry, Descriptor.of(same.get()).encode());
      held = same.get();
    }
    return same;
  }

  /** The update that is held, under another task from now on. */
  public synchronized ReadyUpdate rename(ReadyUpdate renamed) throws IOException {
    DurableFiles.writeOwnerOnly(entry, Descriptor.of(renamed).encode());
    held = renamed;
    return renamed;
  }

  /** Removes a private run's outbox if its update is of an earlier round. */
  public synchronized void removeBefore(int round) throws IOException {
    if (round == Integer.MAX_VALUE || (held != null && held.task().round() < round)) {
      delete();
      Files.deleteIfExists(directory);
    }
  }

  /** One line with the SHA-256 of some JSON, and then that. */
  public static byte[] sealed(byte[] json) {
    return ByteBuffer.allocate(SEAL_BYTES + json.length)
        .put((Sha256.hex(json) + "\n").getBytes(StandardCharsets.US_ASCII))
        .put(json)
        .array();
  }

  public static byte[] unsealed(byte[] bytes) throws DamagedException {
    byte[] json = Arrays.copyOfRange(bytes, Math.min(SEAL_BYTES, bytes.length), bytes.length);
    if (!Arrays.equals(sealed(json), bytes)) {
      throw new DamagedException("its descriptor does not match its checksum");
    }
    return json;
  }

  /**
   * Forgets an update, durably; does nothing if another has taken its place.
   *
   * @throws IOException if it cannot be deleted: it is found again at the next start
   */
  @SuppressWarnings("ReferenceEquality") // the same task trained again may give an equal update
  public synchronized void erase(ReadyUpdate erased) throws IOException {
    if (held == erased) {
      delete();
    }
  }

  private void drop(String reason) throws IOException {
    LOG.warn("an update in {} is dropped, and is not sent: {}", directory, reason);
    delete();
  }

  /** The entry first: an update without one is nothing, an entry without its update a puzzle. */
  private void delete() throws IOException {
    held = null;
    for (Path file : List.of(entry, prepared, update)) {
      if (Files.deleteIfExists(file)) {
        DurableFiles.syncDirectory(directory);
      }
    }
  }

  /** An entry of the outbox is invalid; the message says why. */
  public static final class DamagedException extends Exception {
    private static final long serialVersionUID = 1L;

    DamagedException(String message) {
      super(message);
    }

    DamagedException(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /**
   * What stands beside an update in the outbox: everything that its upload needs, so that a site
   * that starts again need not train again.
   *
   * <p>On disk it is one line with the SHA-256 of the rest, then canonical JSON: a descriptor in
   * which one bit has turned is refused.
   *
   * @param format 1
   * @param run run id of the task
   * @param round of the task
   * @param attempt of the task
   * @param jobDigest SHA-256 of the job's JSON as it was offered
   * @param modelDigest digest of the model's manifest
   * @param updateBytes length of the update
   * @param chunkBytes of the update's manifest
   * @param updateDigest digest of the update's manifest
   * @param weight examples it stands for
   * @param metrics the declared ones
   * @param context of its masks; absent without masks
   */
  record Descriptor(
      int format,
      String run,
      int round,
      int attempt,
      String jobDigest,
      String modelDigest,
      long updateBytes,
      int chunkBytes,
      String updateDigest,
      long weight,
      Map<String, Double> metrics,
      String context) {
    /** Longest descriptor that is read; real ones have half a kilobyte. */
    static final int MAX_BYTES = 64 * 1024;

    private static final int FORMAT = 1;

    /** Checks every part. */
    Descriptor {
      if (format != FORMAT) {
        throw new IllegalArgumentException("format is " + format + ", not " + FORMAT);
      }
      var unused = new TaskId(run, round, attempt, TaskId.Kind.TRAIN);
      Digest.fromHex(jobDigest);
      Digest.fromHex(modelDigest);
      Digest.fromHex(updateDigest);
      if (updateBytes < 1 || chunkBytes < 1 || weight < 1) {
        throw new IllegalArgumentException("update-bytes, chunk-bytes and weight are at least 1");
      }
      for (Map.Entry<String, Double> metric : metrics.entrySet()) {
        if (metric.getValue() == null || !Double.isFinite(metric.getValue())) {
          throw new IllegalArgumentException("metric " + metric.getKey() + " is not a number");
        }
      }
    }

    static Descriptor of(ReadyUpdate update) {
      return new Descriptor(
          FORMAT,
          update.task().runId(),
          update.task().round(),
          update.task().attempt(),
          update.job().hex(),
          update.model().hex(),
          update.manifest().totalBytes(),
          update.manifest().chunkBytes(),
          update.manifest().digest().hex(),
          update.weight(),
          update.metrics(),
          update.context());
    }

    TaskId task() {
      return new TaskId(run, round, attempt, TaskId.Kind.TRAIN);
    }

    byte[] encode() {
      return sealed(ConfigReader.toCanonicalJson(this));
    }

    /**
     * Reads a descriptor.
     *
     * @throws DamagedException if these bytes are not one, or not one that this site could have
     *     sent within the bounds of the wire
     */
    static Descriptor decode(byte[] bytes, WireLimits limits) throws DamagedException {
      if (bytes.length <= SEAL_BYTES || bytes.length > MAX_BYTES) {
        throw new DamagedException("its descriptor has " + bytes.length + " bytes");
      }
      byte[] json = unsealed(bytes);
      Descriptor read;
      try {
        read = ConfigReader.readJson(json, Descriptor.class, "its descriptor");
      } catch (UserErrorException e) {
        throw new DamagedException(e.getMessage(), e);
      }
      long chunks = (read.updateBytes - 1) / read.chunkBytes + 1;
      if (read.updateBytes > limits.maxBlobBytes()
          || read.chunkBytes > limits.maxChunkBytes()
          || chunks > limits.maxChunksPerBlob()) {
        throw new DamagedException("its update is beyond the bounds of the wire");
      }
      return read;
    }
  }
}
