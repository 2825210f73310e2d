package io.tributary.training.kernels;

/**
 * Loops that Java does not compute with vector instructions by itself. Any thread may call them.
 */
public interface Kernels {
  /** Rows of a {@link #tile}. */
  int TILE_ROWS = 6;

  /**
   * Beyond it an exponential counts for nothing, and its products would be slow subnormal numbers.
   */
  float EDGE = 40;

  /** Columns of a panel: a power of two, at most 32. */
  int panelWidth();

  /**
   * Adds a · panel to six rows of c. Each value is one chain of fused multiply-adds, so its bits do
   * not depend on its place or its neighbours.
   *
   * @param panel {@code depth} rows, one behind the other, and room for one more
   */
  void tile(float[][] a, int row, float[] panel, int depth, float[][] c, int column);

  /** Cuts values into the pieces that are row k of the first {@code count} panels. */
  void spread(float[] values, float[][] panels, int count, int k);

  /** The sum of the first n values. */
  double sum(float[] x, int n);

  /** The largest of the first n values; any of them if one is NaN. */
  float max(float[] x, int n);

  /** The scalar product of the first n values. */
  float dot(float[] x, float[] y, int n);

  /** The scalar products of a few x with each row, which is fetched only once. */
  void dots(float[][] x, NativeRows rows, float[][] into);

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
