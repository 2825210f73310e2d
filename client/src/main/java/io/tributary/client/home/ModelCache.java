package io.tributary.client.home;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.tributary.common.store.FloatFile;
import io.tributary.common.store.Sha256;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.ChunkSource;
import io.tributary.common.wire.ChunkSpool;
import io.tributary.common.wire.Manifest;
import java.io.IOException;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.MessageDigest;
import java.time.Clock;
import java.util.List;
import java.util.Optional;

/**
 * The models that this site has received, whole or in part, by digest.
 *
 * <p>A file here is the spool itself: opening it hashes what is there, so a model that was received
 * before lacks nothing, one whose download was cut lacks the rest (also after the process died),
 * and a spoilt one is repaired. At most {@link #MAX_MODELS} are kept: the one in use and the one
 * before.
 */
public final class ModelCache {
  public static final int MAX_MODELS = 2;

  private static final String SUFFIX = ".model";

  private final Path directory;
  private final Clock clock;

  public ModelCache(Path directory, Clock clock) {
    this.directory = directory;
    this.clock = clock;
  }

  /**
   * Starts to receive a model, or finds it received already: see {@link #open}.
   *
   * @param whole called when chunks have made it complete; not if it was so before
   */
  public ModelDownload receive(Manifest model, boolean likeTheLast, Runnable whole)
      throws IOException {
    return new Download(open(model, likeTheLast), whole);
  }

  /**
   * Opens the spool of a model, and deletes the models used longest ago.
   *
   * @param likeTheLast whether much of it stays from round to round, because only some tensors are
   *     trained: then a new model's spool begins as the last one's, and lacks only the chunks in
   *     which they differ. The last one is gone with that: a copy of 90 MB a round and site would
   *     cost more than the rare download of a few chunks for which it would have been kept
   */
  ChunkSpool open(Manifest model, boolean likeTheLast) throws IOException {
    Path file = directory.resolve(model.digest().hex() + SUFFIX);
    evictAllBut(file);
    if (likeTheLast && !Files.exists(file)) {
      List<Path> kept = newestFirst();
      if (!kept.isEmpty() && Files.size(kept.get(0)) == model.totalBytes()) {
        // Work that still reads it was cancelled when this model was offered, and counts for
        // nothing.
        Files.move(kept.get(0), file);
      }
    }
    ChunkSpool spool = ChunkSpool.open(file, model);
    Files.setLastModifiedTime(file, FileTime.fromMillis(clock.millis()));
    return spool;
  }

  /** The file in a cache's directory that begins with weights of this length and SHA-256. */
  public static Optional<Path> find(Path directory, String digest, long bytes) throws IOException {
    float[] piece = new float[FloatFile.PIECE_VALUES];
    long values = bytes / Float.BYTES;
    for (Path file : SiteHome.newestFirst(directory, "*" + SUFFIX)) {
      MessageDigest sha256 = Sha256.begin();
      try (FloatFile in = FloatFile.open(file)) {
        for (long at = 0; at < values && in.sizeBytes() >= bytes; at += piece.length) {
          in.read(at, piece, 0, (int) Math.min(piece.length, values - at), sha256);
        }
      }
      if (Sha256.hex(sha256).equals(digest)) {
        return Optional.of(file);
      }
    }
    return Optional.empty();
  }

  private List<Path> newestFirst() throws IOException {
    return SiteHome.newestFirst(directory, "*" + SUFFIX);
  }

  private void evictAllBut(Path file) throws IOException {
    List<Path> others = newestFirst().stream().filter(other -> !other.equals(file)).toList();
    for (Path old : others.subList(Math.min(MAX_MODELS - 1, others.size()), others.size())) {
      Files.delete(old);
    }
  }

  /** A model that is received into its file here. */
  static final class Download implements ModelDownload {
    private final ChunkSpool spool;
    private final Runnable whole;
    private boolean open = true; // guarded by this

    Download(ChunkSpool spool, Runnable whole) {
      this.spool = spool;
      this.whole = whole;
    }

    @Override
    public synchronized boolean accept(int index, ByteBuf data) throws IOException {
      if (!open || spool.accept(index, data) == ChunkSpool.Result.DUPLICATE) {
        return false;
      }
      if (spool.complete()) {
        whole.run();
      }
      return true;
    }

    @Override
    public ChunkSet lacking() {
      return spool.lacking();
    }

    @Override
    public boolean complete() {
      return spool.complete();
    }

    @Override
    public float[] weights() throws IOException {
      Manifest model = spool.manifest();
      ChunkSource file = new Outbox.Checked(spool.file(), model);
      FloatBuffer weights = FloatBuffer.allocate(Math.toIntExact(model.totalBytes() / Float.BYTES));
      ByteBuf bytes = Unpooled.buffer(model.chunkLength(0));
      for (int chunk = 0; chunk < model.chunkCount(); chunk++) {
        file.read(chunk, bytes);
        FloatBuffer values = bytes.nioBuffer().order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer();
        int read = values.remaining() * Float.BYTES; // a chunk may end inside a value
        weights.put(values);
        bytes.skipBytes(read).discardReadBytes();
      }
      return weights.array();
    }

    @Override
    public synchronized void close() throws IOException {
      open = false;
      spool.close();
    }
  }
}
