package io.tributary.common.program;

import io.tributary.common.head.Coefficients;
import io.tributary.common.head.StoredFields;
import io.tributary.common.store.FloatFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.atomic.AtomicLong;

/** A solver's fields as a job's state file. */
@FunctionalInterface
public interface SolverState {
  /** Writes or reads all fields. */
  void store(StoredFields fields) throws IOException;

  /** Returns their length in floats. */
  default long length() {
    AtomicLong count = new AtomicLong();
    try {
      store(values -> count.addAndGet(values.length));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return count.get();
  }

  /** Reads the fields from a place on. Large vectors stay in the file. */
  default void read(FloatFile file, long first) throws IOException {
    AtomicLong at = new AtomicLong(first);
    store(
        new StoredFields() {
          @Override
          public void floats(float[] values) throws IOException {
            file.read(at.getAndAdd(values.length), values, 0, values.length);
          }

          @Override
          public Coefficients vector(Coefficients values) {
            return values.readFrom(file, at.getAndAdd(values.size()));
          }
        });
  }

  /** Writes the fields from a place on, and returns their {@link FloatFile#checksum}. */
  default long write(FloatFile file, long first) throws IOException {
    AtomicLong at = new AtomicLong(first);
    AtomicLong checksum = new AtomicLong();
    store(values -> {
      StoredFields.requireFinite(values);
      checksum.addAndGet(FloatFile.checksum(at.get(), values, 0, values.length));
      file.write(at.getAndAdd(values.length), values, 0, values.length);
    });
    return checksum.get();
  }
}
