package io.tributary.common.store;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.DigestOutputStream;
import java.security.MessageDigest;

/**
 * An open file of little-endian floats, as models, updates and optimizer states are kept and sent.
 * It is read and written by position, a piece at a time, and never mapped: mapped pages count as
 * resident, and who cuts a mapped file short ends the process that reads it.
 */
public final class FloatFile implements Closeable {
  /** Values that one read or write of the file moves at most. */
  public static final int PIECE_VALUES = 64 * 1024;

  /** One for each thread, because only the garbage collector gives direct memory back. */
  private static final ThreadLocal<ByteBuffer> PIECE =
      ThreadLocal.withInitial(() ->
          ByteBuffer.allocateDirect(PIECE_VALUES * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN));

  private final Path path;
  private final FileChannel channel;

  private FloatFile(Path path, FileChannel channel) {
    this.path = path;
    this.channel = channel;
  }

  /** Opens a file to read it. */
  public static FloatFile open(Path path) throws IOException {
    return open(path, StandardOpenOption.READ);
  }

  /** Opens a new file, or one whose content is replaced, to write it. */
  public static FloatFile create(Path path) throws IOException {
    return open(
        path,
        StandardOpenOption.CREATE,
        StandardOpenOption.TRUNCATE_EXISTING,
        StandardOpenOption.WRITE);
  }

  /** Opens a file as the options say. */
  public static FloatFile open(Path path, OpenOption... options) throws IOException {
    return new FloatFile(path, FileChannel.open(path, options));
  }

  /** Returns the file's length in bytes: one that was cut need not hold whole values. */
  public long sizeBytes() throws IOException {
    return channel.size();
  }

  /** Cuts what lies behind so many values. */
  public void truncate(long values) throws IOException {
    channel.truncate(values * Float.BYTES);
  }

  /**
   * Reads values.
   *
   * @param at first value in the file
   * @param into gets them from its element {@code from} on
   * @throws EOFException if the file ends before them
   */
  public void read(long at, float[] into, int from, int count) throws IOException {
    read(at, into, from, count, null);
  }

  /**
   * Reads values, and hashes them as they lie in the file.
   *
   * @param digest is updated with their bytes; null: with nothing
   */
  public void read(long at, float[] into, int from, int count, MessageDigest digest)
      throws IOException {
    ByteBuffer piece = PIECE.get();
    for (int done = 0; done < count; done += PIECE_VALUES) {
      int values = Math.min(PIECE_VALUES, count - done);
      long position = (at + done) * Float.BYTES;
      piece.clear().limit(values * Float.BYTES);
      while (piece.hasRemaining()) {
        if (channel.read(piece, position + piece.position()) < 0) {
          throw new EOFException(path + " ends before value " + (at + count));
        }
      }
      piece.flip().asFloatBuffer().get(into, from + done, values);
      if (digest != null) {
        digest.update(piece);
      }
    }
  }

  /**
   * Writes values.
   *
   * @param at place in the file of the first
   * @param from first element of the array that is written
   */
  public void write(long at, float[] values, int from, int count) throws IOException {
    ByteBuffer piece = PIECE.get();
    for (int done = 0; done < count; done += PIECE_VALUES) {
      fill(piece, values, from + done, Math.min(PIECE_VALUES, count - done));
      long position = (at + done) * Float.BYTES;
      while (piece.hasRemaining()) {
        channel.write(piece, position + piece.position());
      }
    }
  }

  /**
   * Returns a checksum of values at their place in a file. Those of a file's pieces add up to the
   * same in any order, and one flipped bit always changes that sum. It is no defence against a
   * liar.
   */
  public static long checksum(long at, float[] values, int from, int count) {
    long sum = 0;
    for (int i = 0; i < count; i++) {
      sum += Float.floatToRawIntBits(values[from + i]) * (2 * (at + i) + 1);
    }
    return sum;
  }

  /** Copies so many of the first values, and returns their {@link #checksum}. */
  public long copyTo(FloatFile other, long values) throws IOException {
    float[] piece = new float[PIECE_VALUES];
    long checksum = 0;
    for (long at = 0; at < values; at += piece.length) {
      int count = (int) Math.min(piece.length, values - at);
      read(at, piece, 0, count);
      other.write(at, piece, 0, count);
      checksum += checksum(at, piece, 0, count);
    }
    return checksum;
  }

  /** Writes an array to a stream as it would lie in a file. */
  public static void write(float[] values, OutputStream out) throws IOException {
    ByteBuffer piece = ByteBuffer.allocate(PIECE_VALUES * Float.BYTES);
    piece.order(ByteOrder.LITTLE_ENDIAN);
    for (int done = 0; done < values.length; done += PIECE_VALUES) {
      fill(piece, values, done, Math.min(PIECE_VALUES, values.length - done));
      out.write(piece.array(), 0, piece.limit());
    }
  }

  private static void fill(ByteBuffer piece, float[] values, int from, int count) {
    piece.clear().limit(count * Float.BYTES);
    piece.asFloatBuffer().put(values, from, count);
  }

  /** Returns the bytes of an array as they would lie in a file. */
  public static ByteBuffer bytes(float... values) {
    ByteBuffer bytes =
        ByteBuffer.allocate(values.length * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    bytes.asFloatBuffer().put(values);
    return bytes;
  }

  /** Returns the values of a file's bytes; the buffer's position stays. */
  public static float[] values(ByteBuffer bytes) {
    float[] values = new float[bytes.remaining() / Float.BYTES];
    bytes.duplicate().order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer().get(values);
    return values;
  }

  /**
   * Returns the first element that is NaN or infinite.
   *
   * @param to the element after the last that is looked at
   * @return its index, or −1 if all are finite
   */
  public static int firstNotFinite(float[] values, int from, int to) {
    // x · 0 is 0 or NaN, and NaN stays. Two sums, because one would wait for each addition.
    float even = 0;
    float odd = 0;
    for (int i = from; i + 1 < to; i += 2) {
      even += values[i] * 0f;
      odd += values[i + 1] * 0f;
    }
    if (to <= from || (even + odd == 0 && Float.isFinite(values[to - 1]))) {
      return -1;
    }
    int first = from;
    while (Float.isFinite(values[first])) {
      first++;
    }
    return first;
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }

  /** The SHA-256 of the file that these values would make. */
  public static byte[] sha256(float[] values) {
    MessageDigest sha256 = Sha256.begin();
    try {
      write(values, new DigestOutputStream(OutputStream.nullOutputStream(), sha256));
    } catch (IOException e) {
      throw new IllegalStateException("a null stream cannot fail", e);
    }
    return sha256.digest();
  }
}
