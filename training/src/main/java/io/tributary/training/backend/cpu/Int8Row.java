package io.tributary.training.backend.cpu;

import io.tributary.training.kernels.Simd;

/** One thread's row on its way between float32 and integers. */
final class Int8Row {
  /** The rotation stops here, because a step over less would not fill a vector. */
  private static final int MIN_DISTANCE = 8;

  /** A row with only smaller values counts as zero, so that the inverse of its scale is finite. */
  private static final float NEGLIGIBLE = 1e-30f;

  final byte[] bytes;
  float[] values;
  private float[] spare;

  Int8Row(int length) {
    bytes = new byte[length];
    values = new float[length];
    spare = new float[length];
  }

  /**
   * Spreads outliers over many values by a Hadamard matrix, so that they do not set the scale alone
   * (Ashkboos et al., "HALO", 2025). It keeps scalar products, and a second call undoes it.
   */
  void rotate() {
    for (int run = values.length; run % 4 == 0 && run / 4 >= MIN_DISTANCE; run /= 4) {
      float[] before = values;
      values = spare;
      spare = before;
      Simd.KERNELS.hadamard(before, values, run / 4, values.length);
    }
  }

  /**
   * Writes the bytes, within zero ± limit. Returns the value of 1, which is not finite if the row
   * is not.
   */
  float quantize(int limit, int zero) {
    float max = Simd.KERNELS.maxAbs(values, values.length);
    Simd.KERNELS.quantize(values, max < NEGLIGIBLE ? 0 : limit / max, zero, bytes, values.length);
    return max / limit;
  }
}
