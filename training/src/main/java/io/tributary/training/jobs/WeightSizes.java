package io.tributary.training.jobs;

import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.training.pretrained.formats.SourceFiles;
import io.tributary.training.pretrained.formats.TensorFile;
import java.math.BigDecimal;
import java.math.MathContext;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Measures how large a base's weights are, for {@link io.tributary.common.stated.DefaultRates}. It
 * reads only the stored values, so every machine, engine and precision finds the same size.
 */
@NullMarked
final class WeightSizes {
  private static final int PIECES = 16;
  private static final int PIECE_VALUES = 1_024;

  private WeightSizes() {}

  static @Nullable Double of(BaseModel base) {
    try (TensorFile file = SourceFiles.packedIn(BaseFiles.locate(base)).tensors()) {
      return of(file);
    }
  }

  /**
   * Returns the median of the matrices' root mean squares, to two digits; null if all are zero. The
   * median needs no names: most matrices of any architecture are the blocks' linear layers.
   */
  static @Nullable Double of(TensorFile file) {
    double[] sizes =
        file.tensors().entrySet().stream()
            .filter(each -> each.getValue().type().readable())
            .filter(each -> each.getValue().shape().size() == 2)
            .mapToDouble(each -> rootMeanSquare(file, each.getKey(), each.getValue().size()))
            .filter(size -> size > 0)
            .sorted()
            .toArray();
    return sizes.length == 0
        ? null
        : new BigDecimal(sizes[sizes.length / 2]).round(new MathContext(2)).doubleValue();
  }

  /** The pieces are evenly spaced, because one matrix may hold several layers of unlike sizes. */
  private static double rootMeanSquare(TensorFile file, String name, long size) {
    float[] piece = new float[PIECE_VALUES];
    double squares = 0;
    long read = 0;
    for (int i = 0; i < PIECES; i++) {
      long first = size * i / PIECES;
      int count = (int) Math.min(PIECE_VALUES, size * (i + 1) / PIECES - first);
      file.readValues(name, first, piece, count);
      for (int at = 0; at < count; at++) {
        squares += (double) piece[at] * piece[at];
      }
      read += count;
    }
    return Math.sqrt(squares / Math.max(1, read));
  }
}
