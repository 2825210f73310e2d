package io.tributary.common.head;

import io.tributary.common.store.FloatFile;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Holds the large vectors of one step of a solver, so that none is computed twice. */
public final class SolverScratch implements UnaryOperator<Coefficients>, Closeable {
  /** For a process whose heap has room for them. */
  public static final UnaryOperator<Coefficients> IN_MEMORY =
      vector -> Coefficients.of(vector.shape, vector.toArray());

  private final Path path;
  private @Nullable FloatFile file;
  private long end;

  /** The first large vector creates the file, and closing deletes it. */
  public SolverScratch(Path path) {
    this.path = path;
  }

  @Override
  public Coefficients apply(Coefficients vector) {
    if (!vector.shape.isLarge()) {
      return vector;
    }
    try {
      if (file == null) {
        file =
            FloatFile.open(
                path,
                StandardOpenOption.CREATE,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
      }
      for (int block = 0; block < vector.shape.blocks(); block++) {
        float[] values = vector.block(block);
        file.write(end, values, 0, values.length);
        end += values.length;
      }
      return vector.readFrom(file, end - vector.size());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() throws IOException {
    if (file != null) {
      file.close();
    }
  }
}
