package io.tributary.training.pretrained.formats;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import org.jspecify.annotations.NullMarked;

/** Bytes that are read by their position. They lie in a file, or are computed from one. */
@NullMarked
interface ByteSource extends Closeable {
  /** Fills what remains of a buffer. */
  void read(long from, ByteBuffer into) throws IOException;

  /** Returns some bytes in a new little-endian buffer. */
  default ByteBuffer read(long from, int count) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(count).order(ByteOrder.LITTLE_ENDIAN);
    read(from, bytes);
    return bytes.flip();
  }

  /** Takes over an open channel. */
  static ByteSource of(FileChannel channel) {
    return new ByteSource() {
      @Override
      public void read(long from, ByteBuffer into) throws IOException {
        long start = from - into.position();
        while (into.hasRemaining()) {
          if (channel.read(into, start + into.position()) < 0) {
            throw new EOFException("it was cut while it was read");
          }
        }
      }

      @Override
      public void close() throws IOException {
        channel.close();
      }
    };
  }
}
