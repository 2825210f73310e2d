package io.tributary.training.kernels;

/**
 * Loops that Java does not compute with vector instructions by itself. Any thread may call them.
 */
public interface Kernels {
  /** Most inputs, and most outputs, of one call of {@link #multiply}. */
  int MAX_LENGTH = 1_024;

  /**
   * From a row to the next in the arrays of {@link #multiply}. As a constant it needs no register.
   * It has room for spare panels, and is no power of two, which would crowd the cache.
   */
  int STRIDE = MAX_LENGTH + 112;

  /** A multiple of every processor's {@link #tileRows}. */
  int MAX_TILE_ROWS = 8;

  /**
   * Beyond it an exponential counts for nothing, and its products would be slow subnormal numbers.
   */
  float EDGE = 40;

  /** Floats in a vector: a power of two, at most 16. */
  int lanes();

  /** Rows that share one pass over a panel, so that two take as long as this many. */
  int tileRows();

  /**
   * Adds inputs · panels to the sums, from a column on. Each value is one chain of fused
   * multiply-adds, so its bits do not depend on its place or its neighbours. The sums need {@link
   * #MAX_TILE_ROWS} spare rows. Those and their spare columns become undefined.
   */
  void multiply(float[] inputs, int rows, Panels panels, float[] sums, int column);

  /** The sum of the first n values. */
  double sum(float[] x, int n);

  /** The largest of the first n values; any of them if one is NaN. */
  float max(float[] x, int n);

  /** The scalar product of the first n values. */
  float dot(float[] x, float[] y, int n);

  /** Computes x = e^((x − shift) · scale), with exponents cut to ±{@link #EDGE}. */
  void exp(float[] x, float shift, float scale, int n);

  /** Rotates the pairs (at + i, at + half + i) by the angles, whose cosines come first. */
  void rotate(float[] x, int at, float[] angles, float sign);

  /** Computes x = (x − shift) · scale. */
  void shiftAndScale(float[] x, float shift, float scale, int n);

  /** Adds n values of y to as many of x. */
  void add(float[] x, int at, float[] y, int from, int n);

  /** From bfloat16, without loss. */
  void widen(short[] bits, float[] into, int at, int n);

  /** To the nearest bfloat16, and to the even one of two, as processors round. */
  void narrow(float[] values, int from, short[] bits, int n);

  /**
   * One step of a Hadamard transform, from x into y: it mixes the values that lie a distance apart,
   * four at a time. The step keeps lengths, and is its own inverse.
   *
   * @param n a multiple of four times the distance
   */
  void hadamard(float[] x, float[] y, int distance, int n);

  /** The largest absolute value of the first n; NaN if one is NaN. */
  float maxAbs(float[] x, int n);

  /** Writes the lowest byte of x · scale + zero, rounded to the nearest integer. */
  void quantize(float[] x, float scale, int zero, byte[] into, int n);

  /** Computes x = (x − offsets) · scale, where x holds the bits of integers at first. */
  void dequantize(float[] x, int[] offsets, float scale, int n);
}
