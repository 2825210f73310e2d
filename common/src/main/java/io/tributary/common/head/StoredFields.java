package io.tributary.common.head;

import io.tributary.common.algorithm.AggregationRefusedException;
import io.tributary.common.store.FloatFile;
import java.io.IOException;

/**
 * Writes the fields of a solver, or reads them. Each class lists its fields once for both
 * directions, so the two cannot disagree. All are finite floats, as a job's state files must be.
 */
@FunctionalInterface
public interface StoredFields {
  /** A float holds any integer of so many bits exactly. */
  int PIECE_BITS = 22;

  /** Writes the values, or overwrites them with the stored ones. */
  void floats(float[] values) throws IOException;

  /** Writes the vector and returns it. A reader overrides this, and returns the stored one. */
  default Coefficients vector(Coefficients values) throws IOException {
    for (int block = 0; block < values.shape.blocks(); block++) {
      floats(values.block(block));
    }
    return values;
  }

  /** Writes the number and returns it, or returns the stored one. */
  default long whole(long value) throws IOException {
    float[] pieces = new float[3];
    for (int i = 0; i < pieces.length; i++) {
      pieces[i] = (float) ((value >>> (i * PIECE_BITS)) & ((1 << PIECE_BITS) - 1));
    }
    floats(pieces);
    return (long) pieces[0]
        | ((long) pieces[1] << PIECE_BITS)
        | ((long) pieces[2] << (2 * PIECE_BITS));
  }

  default int count(int value) throws IOException {
    return (int) whole(value);
  }

  default double real(double value) throws IOException {
    return Double.longBitsToDouble(whole(Double.doubleToLongBits(value)));
  }

  /** The order of the constants is part of the format. */
  @SuppressWarnings("EnumOrdinal")
  default <E extends Enum<E>> E choice(E value) throws IOException {
    return value.getDeclaringClass().getEnumConstants()[count(value.ordinal())];
  }

  static void requireFinite(float[] values) {
    if (FloatFile.firstNotFinite(values, 0, values.length) >= 0) {
      throw new AggregationRefusedException(
          "the sites' sums give no head, so a site has sent wrong numbers: set aggregation.max-share to train the head within bounds");
    }
  }
}
