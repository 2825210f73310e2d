package io.tributary.training.kernels;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

/**
 * This process's kernels, which in the build are those of the Vector API, against the plain ones
 * and against doubles.
 */
class KernelsTest {
  private static final List<Kernels> BOTH = List.of(Simd.KERNELS, new PlainKernels());

  private static float[] draw(Random random, int n) {
    float[] values = new float[n];
    for (int i = 0; i < n; i++) {
      values[i] = (float) random.nextGaussian();
    }
    return values;
  }

  @Property(seed = "1")
  void sumsAndExponentialsAreThoseOfDoubles(@ForAll @IntRange(min = 1, max = 600) int n) {
    Random random = new Random(n);
    float[] x = draw(random, n + 1);
    float[] y = draw(random, n);
    for (Kernels kernels : BOTH) {
      assertThat(kernels.sum(x, n))
          .isCloseTo(IntStream.range(0, n).mapToDouble(i -> x[i]).sum(), within(1e-4));
      assertThat((double) kernels.dot(x, y, n))
          .isCloseTo(IntStream.range(0, n).mapToDouble(i -> x[i] * y[i]).sum(), within(1e-4));
      assertThat((double) kernels.max(x, n))
          .isEqualTo(IntStream.range(0, n).mapToDouble(i -> x[i]).max().orElseThrow());
      float[] powers = x.clone();
      kernels.exp(powers, 1, -3, n);
      assertThat(IntStream.range(0, n).mapToDouble(i -> powers[i] / Math.exp(3 - 3.0 * x[i])))
          .allMatch(ratio -> Math.abs(ratio - 1) < 1e-5);
      assertThat(powers[n]).isEqualTo(x[n]);
    }
  }

  @Test
  void bfloat16RoundsToTheNearestAndTiesToEven() {
    float[] given = {
      1 + 0x1p-8f, 1 + 0x3p-8f, -1 - 0x1.1p-8f, Float.MAX_VALUE, Float.intBitsToFloat(-1), -0f
    };
    float[] wanted = {1, 1 + 0x1p-6f, -1 - 0x1p-7f, Float.POSITIVE_INFINITY, Float.NaN, -0f};
    for (Kernels kernels : BOTH) {
      for (int n : new int[] {6, 35}) {
        short[] bits = new short[n];
        float[] values = Arrays.copyOf(given, n);
        kernels.narrow(values, 0, bits, n);
        kernels.widen(bits, values, 0, n);
        assertThat(values).isEqualTo(Arrays.copyOf(wanted, n));
      }
    }
  }

  @Property(seed = "1")
  void eachValueOfAMatmulIsOneChainOfFusedMultiplyAdds(
      @ForAll @IntRange(min = 1, max = 17) int rows,
      @ForAll @IntRange(min = 1, max = 6) int count,
      @ForAll @IntRange(min = 1, max = 40) int depth,
      @ForAll Panels.Type type) {
    Random random = new Random(rows);
    int step = (depth + 1) * Panels.WIDTH * type.bytes;
    ByteBuffer memory = ByteBuffer.allocateDirect(count * step).order(ByteOrder.LITTLE_ENDIAN);
    float[] inputs = draw(random, 24 * Kernels.STRIDE);
    float[] before = draw(random, 24 * Kernels.STRIDE);
    float[] expected = before.clone();
    int columns = count * Panels.WIDTH;
    for (int column = 0; column < columns; column++) {
      for (int k = 0; k < depth; k++) {
        int integer = random.nextInt(-127, 128); // each type holds it exactly
        int at =
            column / Panels.WIDTH * step
                + (k * Panels.WIDTH + type.place(column % Panels.WIDTH)) * type.bytes;
        switch (type) {
          case FLOAT32 -> memory.putFloat(at, (float) integer);
          case BFLOAT16 ->
              memory.putShort(at, (short) (Float.floatToIntBits((float) integer) >> 16));
          case INT8 -> memory.put(at, (byte) integer);
        }
        for (int first = 0; first < rows * Kernels.STRIDE; first += Kernels.STRIDE) {
          expected[first + 3 + column] =
              Math.fma(inputs[first + k], (float) integer, expected[first + 3 + column]);
        }
      }
    }
    Panels panels = new Panels(MemorySegment.ofBuffer(memory), type, step, count, depth);
    for (Kernels kernels : BOTH) {
      float[] sums = before.clone();
      kernels.multiply(inputs, rows, panels, sums, 3);
      for (int first = 0; first < rows * Kernels.STRIDE; first += Kernels.STRIDE) {
        assertThat(Arrays.copyOfRange(sums, first, first + 3 + columns))
            .isEqualTo(Arrays.copyOfRange(expected, first, first + 3 + columns));
      }
    }
  }

  @Property(seed = "1")
  void aRotationIsThatOfComplexNumbers(@ForAll @IntRange(min = 1, max = 64) int half) {
    Random random = new Random(half);
    float[] x = draw(random, 3 + 2 * half);
    float[] angles = draw(random, 2 * half);
    for (Kernels kernels : BOTH) {
      float[] rotated = x.clone();
      kernels.rotate(rotated, 3, angles, -1);
      for (int i = 0; i < half; i++) {
        double a = x[3 + i];
        double b = x[3 + half + i];
        assertThat((double) rotated[3 + i])
            .isCloseTo(a * angles[i] + b * angles[half + i], within(1e-5));
        assertThat((double) rotated[3 + half + i])
            .isCloseTo(b * angles[i] - a * angles[half + i], within(1e-5));
      }
    }
  }

  @Property(seed = "1")
  void aHadamardStepKeepsLengthsAndUndoesItselfAndIntegersAreTheNearest(
      @ForAll @IntRange(min = 1, max = 40) int distance) {
    int n = 12 * distance;
    float[] x = draw(new Random(n), n);
    int[] sums =
        new Random(n).ints(n, -9999, 9999).toArray(); // as floats, the negative ones are NaN
    for (Kernels kernels : BOTH) {
      float[] mixed = new float[n];
      float[] back = new float[n];
      kernels.hadamard(x, mixed, distance, n);
      kernels.hadamard(mixed, back, distance, n);
      assertThat(back).containsExactly(x, within(1e-5f));
      assertThat(mixed[0])
          .isCloseTo((x[distance] + x[2 * distance] + x[3 * distance] - x[0]) / 2, within(1e-5f));
      assertThat(kernels.dot(mixed, mixed, n)).isCloseTo(kernels.dot(x, x, n), within(1e-2f));

      byte[] bytes = new byte[n];
      kernels.quantize(x, 20, 128, bytes, n);
      IntStream.range(0, n).forEach(i -> back[i] = Float.intBitsToFloat(sums[i]));
      kernels.dequantize(back, IntStream.range(0, n).toArray(), 0.5f, n);
      assertThat(IntStream.range(0, n))
          .allMatch(i -> Byte.toUnsignedInt(bytes[i]) == 128 + Math.rint(20 * x[i]))
          .allMatch(i -> back[i] == (sums[i] - i) / 2f);
      assertThat((double) kernels.maxAbs(x, n))
          .isEqualTo(IntStream.range(0, n).mapToDouble(i -> Math.abs(x[i])).max().orElseThrow());
      back[distance] = Float.NaN;
      assertThat(kernels.maxAbs(back, n)).isNaN();
    }
  }
}
