package io.tributary.common.exchange;

import io.tributary.common.algorithm.AggregationRefusedException;
import io.tributary.common.head.StoredFields;
import io.tributary.common.store.FloatFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/** A solver's fields as a job's state file. */
@FunctionalInterface
public interface SolverState {
  /** Writes or reads all fields. */
  void store(StoredFields fields) throws IOException;

  /** Returns the file's length in floats. */
  default long length() {
    AtomicLong count = new AtomicLong();
    try {
      store(values -> count.addAndGet(values.length));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return count.get();
  }

  /** Reads the file. There is none before the first exchange. */
  default void load(Optional<Path> path) throws IOException {
    if (path.isPresent()) {
      try (FloatFile file = FloatFile.open(path.get())) {
        AtomicLong at = new AtomicLong();
        store(values -> file.read(at.getAndAdd(values.length), values, 0, values.length));
      }
    }
  }

  /** Writes a state file, and returns its {@link FloatFile#checksum}. */
  default long write(Path path) throws IOException {
    AtomicLong at = new AtomicLong();
    AtomicLong checksum = new AtomicLong();
    try (FloatFile file = FloatFile.create(path)) {
      store(
          values -> {
            requireFinite(values);
            checksum.addAndGet(FloatFile.checksum(at.get(), values, 0, values.length));
            file.write(at.getAndAdd(values.length), values, 0, values.length);
          });
    }
    return checksum.get();
  }

  static void requireFinite(float[] values) {
    if (FloatFile.firstNotFinite(values, 0, values.length) >= 0) {
      throw new AggregationRefusedException(
          "the sites' sums give no head, so a site has sent wrong numbers: state aggregation.max-share to train the head within bounds");
    }
  }
}
