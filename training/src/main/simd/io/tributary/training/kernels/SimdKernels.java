package io.tributary.training.kernels;

import static jdk.incubator.vector.FloatVector.broadcast;
import static jdk.incubator.vector.FloatVector.fromArray;
import static jdk.incubator.vector.VectorOperators.ASHR;
import static jdk.incubator.vector.VectorOperators.B2F;
import static jdk.incubator.vector.VectorOperators.I2B;
import static jdk.incubator.vector.VectorOperators.I2F;
import static jdk.incubator.vector.VectorOperators.I2S;
import static jdk.incubator.vector.VectorOperators.LSHL;
import static jdk.incubator.vector.VectorOperators.LSHR;
import static jdk.incubator.vector.VectorOperators.MAX;
import static jdk.incubator.vector.VectorOperators.S2I;
import static jdk.incubator.vector.VectorOperators.XOR;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteOrder;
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

  /** Each row has two vectors of sums. AVX-512 has 32 registers, and AVX2 has 16. */
  private static final int TILE_ROWS = LANES == 16 ? 8 : 4;

  private static final ByteOrder ORDER = ByteOrder.LITTLE_ENDIAN;

  private static final ThreadLocal<MemorySegment> WIDENED =
      ThreadLocal.withInitial(() -> Arena.ofAuto().allocate(2L * WIDTH * MAX_LENGTH, 64));

  @Override
  public int lanes() {
    return LANES;
  }

  @Override
  public int tileRows() {
    return TILE_ROWS;
  }

  @Override
  public void multiply(float[] inputs, int rows, Panels panels, float[] sums, int column) {
    boolean bytes = panels.type() == Panels.Type.INT8;
    if (bytes && BYTES.length() != LANES) {
      super.multiply(inputs, rows, panels, sums, column);
      return;
    }
    for (int panel = 0; panel < panels.count(); panel += rows == 1 ? 4 : 1) {
      int at = column + panel * WIDTH;
      if (rows > 1) {
        Panels floats = bytes ? widened(panels, panel) : panels;
        for (int first = 0; first < rows * STRIDE; first += TILE_ROWS * STRIDE) {
          tile(inputs, first, floats, bytes ? 0 : panel, sums, first + at);
        }
      } else if (bytes) {
        rowOfBytes(inputs, panels, panel, sums, at);
      } else {
        row(inputs, panels, panel, sums, at);
      }
    }
  }

  /**
   * A tile of rows by one panel. Both types take the same loop, since a branch in it would halve
   * the speed: bfloat16 reads one word for both vectors, and float32 two words that stay whole.
   */
  private static void tile(float[] inputs, int first, Panels panels, int panel, float[] sums, int at) {
    MemorySegment memory = panels.memory().asSlice(panel * panels.step());
    boolean halves = panels.type() == Panels.Type.BFLOAT16;
    IntVector shift = IntVector.broadcast(INTS, halves ? 16 : 0);
    IntVector mask = IntVector.broadcast(INTS, halves ? -1 << 16 : -1);
    long second = halves ? 0 : Float.BYTES * LANES;
    long inputBytes = panels.inputBytes();
    int depth = panels.depth();
    FloatVector left0 = fromArray(FLOATS, sums, at);
    FloatVector right0 = fromArray(FLOATS, sums, at + LANES);
    FloatVector left1 = fromArray(FLOATS, sums, at + STRIDE);
    FloatVector right1 = fromArray(FLOATS, sums, at + STRIDE + LANES);
    FloatVector left2 = fromArray(FLOATS, sums, at + 2 * STRIDE);
    FloatVector right2 = fromArray(FLOATS, sums, at + 2 * STRIDE + LANES);
    FloatVector left3 = fromArray(FLOATS, sums, at + 3 * STRIDE);
    FloatVector right3 = fromArray(FLOATS, sums, at + 3 * STRIDE + LANES);
    FloatVector left4 = fromArray(FLOATS, sums, at + 4 * STRIDE);
    FloatVector right4 = fromArray(FLOATS, sums, at + 4 * STRIDE + LANES);
    FloatVector left5 = fromArray(FLOATS, sums, at + 5 * STRIDE);
    FloatVector right5 = fromArray(FLOATS, sums, at + 5 * STRIDE + LANES);
    FloatVector left6 = fromArray(FLOATS, sums, at + 6 * STRIDE);
    FloatVector right6 = fromArray(FLOATS, sums, at + 6 * STRIDE + LANES);
    FloatVector left7 = fromArray(FLOATS, sums, at + 7 * STRIDE);
    FloatVector right7 = fromArray(FLOATS, sums, at + 7 * STRIDE + LANES);
    for (int k = 0; k < depth; k++) {
      FloatVector left = (FloatVector) IntVector.fromMemorySegment(INTS, memory, k * inputBytes, ORDER).lanewise(LSHL, shift).reinterpretShape(FLOATS, 0);
      FloatVector right = (FloatVector) IntVector.fromMemorySegment(INTS, memory, k * inputBytes + second, ORDER).and(mask).reinterpretShape(FLOATS, 0);
      FloatVector x = broadcast(FLOATS, inputs[first + k]);
      left0 = x.fma(left, left0);
      right0 = x.fma(right, right0);
      x = broadcast(FLOATS, inputs[first + k + STRIDE]);
      left1 = x.fma(left, left1);
      right1 = x.fma(right, right1);
      x = broadcast(FLOATS, inputs[first + k + 2 * STRIDE]);
      left2 = x.fma(left, left2);
      right2 = x.fma(right, right2);
      x = broadcast(FLOATS, inputs[first + k + 3 * STRIDE]);
      left3 = x.fma(left, left3);
      right3 = x.fma(right, right3);
      if (TILE_ROWS == 8) {
      x = broadcast(FLOATS, inputs[first + k + 4 * STRIDE]);
      left4 = x.fma(left, left4);
      right4 = x.fma(right, right4);
      x = broadcast(FLOATS, inputs[first + k + 5 * STRIDE]);
      left5 = x.fma(left, left5);
      right5 = x.fma(right, right5);
      x = broadcast(FLOATS, inputs[first + k + 6 * STRIDE]);
      left6 = x.fma(left, left6);
      right6 = x.fma(right, right6);
      x = broadcast(FLOATS, inputs[first + k + 7 * STRIDE]);
      left7 = x.fma(left, left7);
      right7 = x.fma(right, right7);
      }
    }
    left0.intoArray(sums, at);
    right0.intoArray(sums, at + LANES);
    left1.intoArray(sums, at + STRIDE);
    right1.intoArray(sums, at + STRIDE + LANES);
    left2.intoArray(sums, at + 2 * STRIDE);
    right2.intoArray(sums, at + 2 * STRIDE + LANES);
    left3.intoArray(sums, at + 3 * STRIDE);
    right3.intoArray(sums, at + 3 * STRIDE + LANES);
    if (TILE_ROWS == 8) {
    left4.intoArray(sums, at + 4 * STRIDE);
    right4.intoArray(sums, at + 4 * STRIDE + LANES);
    left5.intoArray(sums, at + 5 * STRIDE);
    right5.intoArray(sums, at + 5 * STRIDE + LANES);
    left6.intoArray(sums, at + 6 * STRIDE);
    right6.intoArray(sums, at + 6 * STRIDE + LANES);
    left7.intoArray(sums, at + 7 * STRIDE);
    right7.intoArray(sums, at + 7 * STRIDE + LANES);
    }
  }

  /**
   * One row by four panels, or by the last one again. It waits for the memory, which delivers four
   * streams half as fast again as one.
   */
  private static void row(float[] inputs, Panels panels, int panel, float[] sums, int at) {
    MemorySegment memory = panels.memory().asSlice(panel * panels.step());
    boolean halves = panels.type() == Panels.Type.BFLOAT16;
    IntVector shift = IntVector.broadcast(INTS, halves ? 16 : 0);
    IntVector mask = IntVector.broadcast(INTS, halves ? -1 << 16 : -1);
    long second = halves ? 0 : Float.BYTES * LANES;
    long inputBytes = panels.inputBytes();
    int depth = panels.depth();
    long start1 = Math.min(1, panels.count() - 1 - panel) * panels.step();
    long start2 = Math.min(2, panels.count() - 1 - panel) * panels.step();
    long start3 = Math.min(3, panels.count() - 1 - panel) * panels.step();
    FloatVector left0 = fromArray(FLOATS, sums, at);
    FloatVector right0 = fromArray(FLOATS, sums, at + LANES);
    FloatVector left1 = fromArray(FLOATS, sums, at + WIDTH);
    FloatVector right1 = fromArray(FLOATS, sums, at + WIDTH + LANES);
    FloatVector left2 = fromArray(FLOATS, sums, at + 2 * WIDTH);
    FloatVector right2 = fromArray(FLOATS, sums, at + 2 * WIDTH + LANES);
    FloatVector left3 = fromArray(FLOATS, sums, at + 3 * WIDTH);
    FloatVector right3 = fromArray(FLOATS, sums, at + 3 * WIDTH + LANES);
    for (int k = 0; k < depth; k++) {
      FloatVector x = broadcast(FLOATS, inputs[k]);
      long place = k * inputBytes;
      left0 = x.fma(IntVector.fromMemorySegment(INTS, memory, place, ORDER).lanewise(LSHL, shift).reinterpretShape(FLOATS, 0), left0);
      right0 = x.fma(IntVector.fromMemorySegment(INTS, memory, place + second, ORDER).and(mask).reinterpretShape(FLOATS, 0), right0);
      place = start1 + k * inputBytes;
      left1 = x.fma(IntVector.fromMemorySegment(INTS, memory, place, ORDER).lanewise(LSHL, shift).reinterpretShape(FLOATS, 0), left1);
      right1 = x.fma(IntVector.fromMemorySegment(INTS, memory, place + second, ORDER).and(mask).reinterpretShape(FLOATS, 0), right1);
      place = start2 + k * inputBytes;
      left2 = x.fma(IntVector.fromMemorySegment(INTS, memory, place, ORDER).lanewise(LSHL, shift).reinterpretShape(FLOATS, 0), left2);
      right2 = x.fma(IntVector.fromMemorySegment(INTS, memory, place + second, ORDER).and(mask).reinterpretShape(FLOATS, 0), right2);
      place = start3 + k * inputBytes;
      left3 = x.fma(IntVector.fromMemorySegment(INTS, memory, place, ORDER).lanewise(LSHL, shift).reinterpretShape(FLOATS, 0), left3);
      right3 = x.fma(IntVector.fromMemorySegment(INTS, memory, place + second, ORDER).and(mask).reinterpretShape(FLOATS, 0), right3);
    }
    left0.intoArray(sums, at);
    right0.intoArray(sums, at + LANES);
    left1.intoArray(sums, at + WIDTH);
    right1.intoArray(sums, at + WIDTH + LANES);
    left2.intoArray(sums, at + 2 * WIDTH);
    right2.intoArray(sums, at + 2 * WIDTH + LANES);
    left3.intoArray(sums, at + 3 * WIDTH);
    right3.intoArray(sums, at + 3 * WIDTH + LANES);
  }

  /** As {@link #row}, for int8. */
  private static void rowOfBytes(float[] inputs, Panels panels, int panel, float[] sums, int at) {
    MemorySegment memory = panels.memory().asSlice(panel * panels.step());
    int depth = panels.depth();
    long start1 = Math.min(1, panels.count() - 1 - panel) * panels.step();
    long start2 = Math.min(2, panels.count() - 1 - panel) * panels.step();
    long start3 = Math.min(3, panels.count() - 1 - panel) * panels.step();
    FloatVector left0 = fromArray(FLOATS, sums, at);
    FloatVector right0 = fromArray(FLOATS, sums, at + LANES);
    FloatVector left1 = fromArray(FLOATS, sums, at + WIDTH);
    FloatVector right1 = fromArray(FLOATS, sums, at + WIDTH + LANES);
    FloatVector left2 = fromArray(FLOATS, sums, at + 2 * WIDTH);
    FloatVector right2 = fromArray(FLOATS, sums, at + 2 * WIDTH + LANES);
    FloatVector left3 = fromArray(FLOATS, sums, at + 3 * WIDTH);
    FloatVector right3 = fromArray(FLOATS, sums, at + 3 * WIDTH + LANES);
    for (int k = 0; k < depth; k++) {
      FloatVector x = broadcast(FLOATS, inputs[k]);
      long place = (long) k * WIDTH;
      left0 = x.fma(ByteVector.fromMemorySegment(BYTES, memory, place, ORDER).convertShape(B2F, FLOATS, 0), left0);
      right0 = x.fma(ByteVector.fromMemorySegment(BYTES, memory, place + LANES, ORDER).convertShape(B2F, FLOATS, 0), right0);
      place = start1 + (long) k * WIDTH;
      left1 = x.fma(ByteVector.fromMemorySegment(BYTES, memory, place, ORDER).convertShape(B2F, FLOATS, 0), left1);
      right1 = x.fma(ByteVector.fromMemorySegment(BYTES, memory, place + LANES, ORDER).convertShape(B2F, FLOATS, 0), right1);
      place = start2 + (long) k * WIDTH;
      left2 = x.fma(ByteVector.fromMemorySegment(BYTES, memory, place, ORDER).convertShape(B2F, FLOATS, 0), left2);
      right2 = x.fma(ByteVector.fromMemorySegment(BYTES, memory, place + LANES, ORDER).convertShape(B2F, FLOATS, 0), right2);
      place = start3 + (long) k * WIDTH;
      left3 = x.fma(ByteVector.fromMemorySegment(BYTES, memory, place, ORDER).convertShape(B2F, FLOATS, 0), left3);
      right3 = x.fma(ByteVector.fromMemorySegment(BYTES, memory, place + LANES, ORDER).convertShape(B2F, FLOATS, 0), right3);
    }
    left0.intoArray(sums, at);
    right0.intoArray(sums, at + LANES);
    left1.intoArray(sums, at + WIDTH);
    right1.intoArray(sums, at + WIDTH + LANES);
    left2.intoArray(sums, at + 2 * WIDTH);
    right2.intoArray(sums, at + 2 * WIDTH + LANES);
    left3.intoArray(sums, at + 3 * WIDTH);
    right3.intoArray(sums, at + 3 * WIDTH + LANES);
  }

  /** One panel of int8 in bfloat16, which holds these integers exactly. */
  private static Panels widened(Panels panels, int panel) {
    MemorySegment memory = panels.memory().asSlice(panel * panels.step());
    MemorySegment wide = WIDENED.get();
    int depth = panels.depth();
    for (int k = 0; k < depth; k++) {
      long place = (long) k * WIDTH;
      IntVector left = (IntVector) ByteVector.fromMemorySegment(BYTES, memory, place, ORDER).convertShape(B2F, FLOATS, 0).reinterpretShape(INTS, 0);
      IntVector right = (IntVector) ByteVector.fromMemorySegment(BYTES, memory, place + LANES, ORDER).convertShape(B2F, FLOATS, 0).reinterpretShape(INTS, 0);
      left.lanewise(LSHR, 16).or(right).intoMemorySegment(wide, 2 * place, ORDER);
    }
    return new Panels(wide, Panels.Type.BFLOAT16, 0, 1, depth);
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
