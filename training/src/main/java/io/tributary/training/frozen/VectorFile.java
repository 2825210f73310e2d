package io.tributary.training.frozen;

import io.tributary.common.privacy.SecretStream;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.security.SecureRandom;
import org.jspecify.annotations.Nullable;

/**
 * Vectors in a temporary file, which the first write creates. A vector betrays its record, so it is
 * encrypted by a key that exists only in memory. Different vectors need different nonces.
 */
class VectorFile implements AutoCloseable {
  private final int width;
  private final SecretStream keystream;
  private @Nullable RandomAccessFile file; // one interrupted task would close a channel for all

  VectorFile(int width) {
    byte[] key = new byte[SecretStream.KEY_BYTES];
    new SecureRandom().nextBytes(key);
    this.width = width;
    this.keystream = new SecretStream(key);
  }

  synchronized void write(int place, long nonce, float[] vector) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(width * Float.BYTES);
    keystream.at(nonce);
    for (float value : vector) {
      bytes.putInt(Float.floatToRawIntBits(value) ^ keystream.nextInt());
    }
    at(place).write(bytes.array());
  }

  synchronized float[] read(int place, long nonce) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(width * Float.BYTES);
    at(place).readFully(bytes.array());
    keystream.at(nonce);
    float[] vector = new float[width];
    for (int i = 0; i < width; i++) {
      vector[i] = Float.intBitsToFloat(bytes.getInt() ^ keystream.nextInt());
    }
    return vector;
  }

  RandomAccessFile at(int place) throws IOException {
    if (file == null) {
      File name = Files.createTempFile("tributary-vectors-", null).toFile();
      file = new RandomAccessFile(name, "rw");
      if (!name.delete()) { // Windows deletes no open file, not even at exit
        Runtime.getRuntime().addShutdownHook(new Thread(this::close));
        name.deleteOnExit();
      }
    }
    file.seek((long) place * width * Float.BYTES);
    return file;
  }

  @Override
  public synchronized void close() {
    try (RandomAccessFile open = file) {
      if (open != null && open.getFD().valid()) {
        open.setLength(0);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
