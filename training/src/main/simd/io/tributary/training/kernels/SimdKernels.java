package io.tributary.training.kernels;

import static jdk.incubator.vector.FloatVector.broadcast;
import static jdk.incubator.vector.FloatVector.fromArray;
import static jdk.incubator.vector.VectorOperators.ASHR;
import static jdk.incubator.vector.VectorOperators.I2B;
import static jdk.incubator.vector.VectorOperators.I2F;
import static jdk.incubator.vector.VectorOperators.I2S;
import static jdk.incubator.vector.VectorOperators.LSHL;
import static jdk.incubator.vector.VectorOperators.LSHR;
import static jdk.incubator.vector.VectorOperators.MAX;
import static jdk.incubator.vector.VectorOperators.S2I;
import static jdk.incubator.vector.VectorOperators.XOR;

import java.nio.IntBuffer;
import jdk.incubator.vector.ByteVector;
import jdk.incubator.vector.FloatVector;
import jdk.incubator.vector.IntVector;
import jdk.incubator.vector.ShortVector;
import jdk.incubator.vector.VectorShape;
import jdk.incubator.vector.VectorSpecies;

/**
 * The kernels in the Vector API; {@link Simd} loads them by name.
 *
 * <p>Two rules explain the repetitions. No vector is passed to a method of ours: unless that is
 * inlined, each vector becomes an object. And the API's own sums and exponentials are not used:
 * their bits may change when the method is compiled.
 *
 * <p>Sums start from a broadcast 0. From {@code FloatVector.zero}, Java 17 may box every step. And
 * bits are reinterpreted by {@code reinterpretShape}, because Java 27 boxes in {@code
 * reinterpretAsFloats} and {@code reinterpretAsInts}. The test {@code WarmSteps} finds boxes.
 */
final class SimdKernels extends PlainKernels {
  private static final VectorSpecies<Float> FLOATS = FloatVector.SPECIES_PREFERRED;
  private static final VectorSpecies<Integer> INTS = IntVector.SPECIES_PREFERRED;
  private static final VectorSpecies<Short> SHORTS =
      VectorSpecies.of(short.class, VectorShape.forBitSize(INTS.vectorBitSize() / 2));
  private static final int LANES = FLOATS.length();
  private static final int WIDTH = 2 * LANES;
  private static final VectorSpecies<Byte> BYTES =
      LANES == 16 ? ByteVector.SPECIES_128 : ByteVector.SPECIES_64;

  /** Values that are added as floats before their sum joins a double. */
  private static final int RUN = 512;

  /** Adding it rounds to a whole number, and leaves that as a biased exponent in the low bits. */
  private static final float ROUNDER = 0x1.8p23f + 127;

  private static final float LOG2_E = 1.442695f;
  private static final float LN2_HIGH = 0x1.63p-1f;
  private static final float LN2_LOW = (float) (StrictMath.log(2) - LN2_HIGH);

  private static final ThreadLocal<int[]> FOUR_ROWS = ThreadLocal.withInitial(() -> new int[0]);

  @Override
  public int panelWidth() {
    return WIDTH;
  }

  /**
   * The loop fills all registers of AVX2. With one more float alive across it, or on Java 25
   * without reading the panel a row ahead, a sum goes to the stack and the speed halves.
   */
  @Override
  public void tile(float[][] a, int row, float[] panel, int depth, float[][] c, int column) {
    float[] a0 = a[row];
    float[] a1 = a[row + 1];
    float[] a2 = a[row + 2];
    float[] a3 = a[row + 3];
    float[] a4 = a[row + 4];
    float[] a5 = a[row + 5];
    FloatVector left0 = fromArray(FLOATS, c[row], column);
    FloatVector right0 = fromArray(FLOATS, c[row], column + LANES);
    FloatVector left1 = fromArray(FLOATS, c[row + 1], column);
    FloatVector right1 = fromArray(FLOATS, c[row + 1], column + LANES);
    FloatVector left2 = fromArray(FLOATS, c[row + 2], column);
    FloatVector right2 = fromArray(FLOATS, c[row + 2], column + LANES);
    FloatVector left3 = fromArray(FLOATS, c[row + 3], column);
    FloatVector right3 = fromArray(FLOATS, c[row + 3], column + LANES);
    FloatVector left4 = fromArray(FLOATS, c[row + 4], column);
    FloatVector right4 = fromArray(FLOATS, c[row + 4], column + LANES);
    FloatVector left5 = fromArray(FLOATS, c[row + 5], column);
    FloatVector right5 = fromArray(FLOATS, c[row + 5], column + LANES);
    FloatVector left = fromArray(FLOATS, panel, 0);
    FloatVector right = fromArray(FLOATS, panel, LANES);
    for (int k = 0; k < depth; k++) {
      FloatVector x = broadcast(FLOATS, a0[k]);
      left0 = x.fma(left, left0);
      right0 = x.fma(right, right0);
      x = broadcast(FLOATS, a1[k]);
      left1 = x.fma(left, left1);
      right1 = x.fma(right, right1);
      x = broadcast(FLOATS, a2[k]);
      left2 = x.fma(left, left2);
      right2 = x.fma(right, right2);
      x = broadcast(FLOATS, a3[k]);
      left3 = x.fma(left, left3);
      right3 = x.fma(right, right3);
      x = broadcast(FLOATS, a4[k]);
      left4 = x.fma(left, left4);
      right4 = x.fma(right, right4);
      x = broadcast(FLOATS, a5[k]);
      left5 = x.fma(left, left5);
      right5 = x.fma(right, right5);
      left = fromArray(FLOATS, panel, k * WIDTH + WIDTH);
      right = fromArray(FLOATS, panel, k * WIDTH + WIDTH + LANES);
    }
    left0.intoArray(c[row], column);
    right0.intoArray(c[row], column + LANES);
    left1.intoArray(c[row + 1], column);
    right1.intoArray(c[row + 1], column + LANES);
    left2.intoArray(c[row + 2], column);
    right2.intoArray(c[row + 2], column + LANES);
    left3.intoArray(c[row + 3], column);
    right3.intoArray(c[row + 3], column + LANES);
    left4.intoArray(c[row + 4], column);
    right4.intoArray(c[row + 4], column + LANES);
    left5.intoArray(c[row + 5], column);
    right5.intoArray(c[row + 5], column + LANES);
  }

  @Override
  public void spread(float[] values, float[][] panels, int count, int k) {
    for (int p = 0; p < count; p++) {
      float[] panel = panels[p];
      fromArray(FLOATS, values, p * WIDTH).intoArray(panel, k * WIDTH);
      fromArray(FLOATS, values, p * WIDTH + LANES).intoArray(panel, k * WIDTH + LANES);
    }
  }

  @Override
  public double sum(float[] x, int n) {
    int whole = n & -LANES;
    double sum = 0;
    for (int first = 0; first < whole; first += RUN) {
      // The sums stay in memory. In a variable, Java 17 boxed them in about every second process.
      // Each trip through memory is slow, so it takes four vectors.
      float[] lanes = new float[LANES];
      int end = Math.min(whole, first + RUN);
      int i = first;
      for (; i + 4 * LANES <= end; i += 4 * LANES) {
        fromArray(FLOATS, x, i)
            .add(fromArray(FLOATS, x, i + LANES))
            .add(fromArray(FLOATS, x, i + 2 * LANES).add(fromArray(FLOATS, x, i + 3 * LANES)))
            .add(fromArray(FLOATS, lanes, 0))
            .intoArray(lanes, 0);
      }
      for (; i < end; i += LANES) {
        fromArray(FLOATS, lanes, 0).add(fromArray(FLOATS, x, i)).intoArray(lanes, 0);
      }
      sum += total(lanes, 0, LANES);
    }
    for (int i = whole; i < n; i++) {
      sum += x[i];
    }
    return sum;
  }

  /** Integers compare in one instruction, and floats with their NaN in five. */
  @Override
  public float max(float[] x, int n) {
    if (n < LANES) {
      return super.max(x, n);
    }
    IntVector max = IntVector.broadcast(INTS, Integer.MIN_VALUE);
    for (int i = 0; i < n; i += LANES) {
      IntVector bits =
          (IntVector) fromArray(FLOATS, x, Math.min(i, n - LANES)).reinterpretShape(INTS, 0);
      // With the lower bits of negative floats flipped, the bits have the order of the floats.
      max = max.max(bits.lanewise(ASHR, 31).and(Integer.MAX_VALUE).lanewise(XOR, bits));
    }
    int ordered = max.reduceLanes(MAX);
    return Float.intBitsToFloat(ordered ^ ((ordered >> 31) & Integer.MAX_VALUE));
  }

  @Override
  public float dot(float[] x, float[] y, int n) {
    FloatVector even = broadcast(FLOATS, 0f);
    FloatVector odd = even;
    int end = n & -WIDTH;
    for (int i = 0; i < end; i += WIDTH) {
      even = fromArray(FLOATS, x, i).fma(fromArray(FLOATS, y, i), even);
      odd = fromArray(FLOATS, x, i + LANES).fma(fromArray(FLOATS, y, i + LANES), odd);
    }
    float sum = total(even.add(odd).toArray(), 0, LANES);
    for (int i = end; i < n; i++) {
      sum += x[i] * y[i];
    }
    return sum;
  }

  /**
   * Copies four rows at a time to an array, where all of x meet them in the first-level cache. Java
   * 17 loads vectors from an array several times faster than from native memory.
   */
  @Override
  public void dots(float[][] x, NativeRows rows, float[][] into) {
    int length = x[0].length;
    int words = rows.bfloat16() ? length / 2 : length;
    if (length % (rows.bfloat16() ? WIDTH : LANES) != 0
        || rows.count() < 4
        || (rows.first() | rows.step()) % Integer.BYTES != 0) {
      super.dots(x, rows, into);
      return;
    }
    float[][] low = new float[x.length][words];
    float[][] high = rows.bfloat16() ? new float[x.length][words] : x;
    for (int each = 0; rows.bfloat16() && each < x.length; each++) {
      for (int i = 0; i < words; i++) {
        low[each][i] = x[each][2 * i];
        high[each][i] = x[each][2 * i + 1];
      }
    }
    IntBuffer memory = rows.memory().asIntBuffer();
    if (FOUR_ROWS.get().length < 4 * words) {
      FOUR_ROWS.set(new int[4 * words]);
    }
    int[] four = FOUR_ROWS.get();
    float[] lanes = new float[4 * LANES];
    for (int done = 0; done < rows.count(); done += 4) {
      int row = Math.min(done, rows.count() - 4);
      for (int i = 0; i < 4; i++) {
        memory.get(
            (rows.first() + (row + i) * rows.step()) / Integer.BYTES, four, i * words, words);
      }
      for (int each = 0; each < x.length; each++) {
        fourDots(low[each], high[each], four, rows.bfloat16() ? 16 : 0, lanes);
        for (int i = 0; i < 4; i++) {
          into[each][row + i] = total(lanes, i * LANES, LANES);
        }
      }
    }
  }

  /** A word holds two bfloat16 values, or with the shift 0 one float, whose low factor is 0. */
  private static void fourDots(float[] low, float[] high, int[] four, int shift, float[] lanes) {
    IntVector upper = IntVector.broadcast(INTS, -1 << shift);
    FloatVector sum0 = broadcast(FLOATS, 0f);
    FloatVector sum1 = broadcast(FLOATS, 0f);
    FloatVector sum2 = broadcast(FLOATS, 0f);
    FloatVector sum3 = broadcast(FLOATS, 0f);
    int apart = low.length;
    for (int i = 0; i < apart; i += LANES) {
      FloatVector a = fromArray(FLOATS, low, i);
      FloatVector b = fromArray(FLOATS, high, i);
      IntVector words = IntVector.fromArray(INTS, four, i);
      sum0 = ((FloatVector) words.lanewise(LSHL, shift).reinterpretShape(FLOATS, 0)).fma(a, sum0);
      sum0 = ((FloatVector) words.and(upper).reinterpretShape(FLOATS, 0)).fma(b, sum0);
      words = IntVector.fromArray(INTS, four, i + apart);
      sum1 = ((FloatVector) words.lanewise(LSHL, shift).reinterpretShape(FLOATS, 0)).fma(a, sum1);
      sum1 = ((FloatVector) words.and(upper).reinterpretShape(FLOATS, 0)).fma(b, sum1);
      words = IntVector.fromArray(INTS, four, i + 2 * apart);
      sum2 = ((FloatVector) words.lanewise(LSHL, shift).reinterpretShape(FLOATS, 0)).fma(a, sum2);
      sum2 = ((FloatVector) words.and(upper).reinterpretShape(FLOATS, 0)).fma(b, sum2);
      words = IntVector.fromArray(INTS, four, i + 3 * apart);
      sum3 = ((FloatVector) words.lanewise(LSHL, shift).reinterpretShape(FLOATS, 0)).fma(a, sum3);
      sum3 = ((FloatVector) words.and(upper).reinterpretShape(FLOATS, 0)).fma(b, sum3);
    }
    sum0.intoArray(lanes, 0);
    sum1.intoArray(lanes, LANES);
    sum2.intoArray(lanes, 2 * LANES);
    sum3.intoArray(lanes, 3 * LANES);
  }

  /** As 2^k · e^r for t = k · ln 2 + r, where r is small enough for a short series. */
  @Override
  public void exp(float[] x, float shift, float scale, int n) {
    int whole = n & -LANES;
    for (int i = 0; i < whole; i += LANES) {
      FloatVector t = fromArray(FLOATS, x, i).sub(shift).mul(scale);
      t = t.blend(-EDGE, t.lt(-EDGE)).blend(EDGE, broadcast(FLOATS, EDGE).lt(t));
      FloatVector biased = t.fma(LOG2_E, ROUNDER);
      FloatVector k = biased.sub(ROUNDER);
      FloatVector r = k.fma(broadcast(FLOATS, -LN2_LOW), k.fma(broadcast(FLOATS, -LN2_HIGH), t));
      r.fma(1f / 720, 1f / 120)
          .fma(r, broadcast(FLOATS, 1f / 24))
          .fma(r, broadcast(FLOATS, 1f / 6))
          .fma(r, broadcast(FLOATS, 1f / 2))
          .fma(r, broadcast(FLOATS, 1f))
          .fma(r, broadcast(FLOATS, 1f))
          .mul(
              ((IntVector) biased.reinterpretShape(INTS, 0))
                  .lanewise(LSHL, 23)
                  .reinterpretShape(FLOATS, 0))
          .intoArray(x, i);
    }
    for (int i = whole; i < n; i++) {
      x[i] = (float) StrictMath.exp(Math.max(-EDGE, Math.min(EDGE, (x[i] - shift) * scale)));
    }
  }

  @Override
  public void shiftAndScale(float[] x, float shift, float scale, int n) {
    int whole = n & -LANES;
    for (int i = 0; i < whole; i += LANES) {
      fromArray(FLOATS, x, i).sub(shift).mul(scale).intoArray(x, i);
    }
    for (int i = whole; i < n; i++) {
      x[i] = (x[i] - shift) * scale;
    }
  }

  @Override
  public void add(float[] x, int at, float[] y, int from, int n) {
    int whole = n & -LANES;
    for (int i = 0; i < whole; i += LANES) {
      fromArray(FLOATS, x, at + i).add(fromArray(FLOATS, y, from + i)).intoArray(x, at + i);
    }
    super.add(x, at + whole, y, from + whole, n - whole);
  }

  @Override
  public void widen(short[] bits, float[] into, int at, int n) {
    int whole = n & -LANES;
    for (int i = 0; i < whole; i += LANES) {
      IntVector wide =
          ((IntVector) ShortVector.fromArray(SHORTS, bits, i).convertShape(S2I, INTS, 0))
              .lanewise(LSHL, 16);
      ((FloatVector) wide.reinterpretShape(FLOATS, 0)).intoArray(into, at + i);
    }
    for (int i = whole; i < n; i++) {
      into[at + i] = widened(bits[i]);
    }
  }

  @Override
  public void rotate(float[] x, int at, float[] angles, float sign) {
    int half = angles.length / 2;
    if (half % LANES != 0) {
      super.rotate(x, at, angles, sign);
      return;
    }
    for (int i = 0; i < half; i += LANES) {
      FloatVector a = fromArray(FLOATS, x, at + i);
      FloatVector b = fromArray(FLOATS, x, at + half + i);
      FloatVector cosine = fromArray(FLOATS, angles, i);
      FloatVector sine = fromArray(FLOATS, angles, half + i).mul(sign);
      a.mul(cosine).sub(b.mul(sine)).intoArray(x, at + i);
      b.mul(cosine).add(a.mul(sine)).intoArray(x, at + half + i);
    }
  }

  @Override
  public void narrow(float[] values, int from, short[] bits, int n) {
    int whole = n & -LANES;
    for (int i = 0; i < whole; i += LANES) {
      FloatVector x = fromArray(FLOATS, values, from + i);
      IntVector all =
          (IntVector) broadcast(FLOATS, Float.NaN).blend(x, x.eq(x)).reinterpretShape(INTS, 0);
      IntVector rounded = all.lanewise(LSHR, 16).and(1).add(0x7fff).add(all).lanewise(LSHR, 16);
      ((ShortVector) rounded.convertShape(I2S, SHORTS, 0)).intoArray(bits, i);
    }
    for (int i = whole; i < n; i++) {
      bits[i] = narrowed(values[from + i]);
    }
  }

  /** The last vector of each run may overlap the one before it. */
  @Override
  public void hadamard(float[] x, float[] y, int distance, int n) {
    if (distance < LANES) {
      super.hadamard(x, y, distance, n);
      return;
    }
    for (int first = 0; first < n; first += 4 * distance) {
      for (int done = 0; done < distance; done += LANES) {
        int i = first + Math.min(done, distance - LANES);
        FloatVector a = fromArray(FLOATS, x, i);
        FloatVector b = fromArray(FLOATS, x, i + distance);
        FloatVector c = fromArray(FLOATS, x, i + 2 * distance);
        FloatVector d = fromArray(FLOATS, x, i + 3 * distance);
        FloatVector half = a.add(b).add(c.add(d)).mul(0.5f);
        half.sub(a).intoArray(y, i);
        half.sub(b).intoArray(y, i + distance);
        half.sub(c).intoArray(y, i + 2 * distance);
        half.sub(d).intoArray(y, i + 3 * distance);
      }
    }
  }

  /** Without their signs, floats have the order of their bits, and NaN comes last. */
  @Override
  public float maxAbs(float[] x, int n) {
    if (n % LANES != 0) {
      return super.maxAbs(x, n);
    }
    IntVector max = IntVector.broadcast(INTS, 0);
    for (int i = 0; i < n; i += LANES) {
      max =
          max.max(
              ((IntVector) fromArray(FLOATS, x, i).reinterpretShape(INTS, 0))
                  .and(Integer.MAX_VALUE));
    }
    return Float.intBitsToFloat(max.reduceLanes(MAX));
  }

  @Override
  public void quantize(float[] x, float scale, int zero, byte[] into, int n) {
    if (n % LANES != 0 || BYTES.length() != LANES) {
      super.quantize(x, scale, zero, into, n);
      return;
    }
    for (int i = 0; i < n; i += LANES) {
      IntVector bits =
          (IntVector)
              fromArray(FLOATS, x, i).mul(scale).add(TO_INTEGER + zero).reinterpretShape(INTS, 0);
      ((ByteVector) bits.convertShape(I2B, BYTES, 0)).intoArray(into, i);
    }
  }

  @Override
  public void dequantize(float[] x, int[] offsets, float scale, int n) {
    if (n % LANES != 0) {
      super.dequantize(x, offsets, scale, n);
      return;
    }
    for (int i = 0; i < n; i += LANES) {
      IntVector exact =
          ((IntVector) fromArray(FLOATS, x, i).reinterpretShape(INTS, 0))
              .sub(IntVector.fromArray(INTS, offsets, i));
      ((FloatVector) exact.convertShape(I2F, FLOATS, 0)).mul(scale).intoArray(x, i);
    }
  }
}
