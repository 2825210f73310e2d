package io.tributary.training.kernels;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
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
  void dotsWithNativeRowsAreThoseOfDoubles(
      @ForAll @IntRange(min = 1, max = 9) int count,
      @ForAll @IntRange(min = 1, max = 8) int sixteens,
      @ForAll @IntRange(min = 0, max = 2) int gap,
      @ForAll boolean bfloat16) {
    Random random = new Random(count);
    int length = 16 * sixteens;
    int size = bfloat16 ? Short.BYTES : Float.BYTES;
    float[] stored = draw(random, count * (gap + length));
    ByteBuffer memory =
        ByteBuffer.allocateDirect(size * stored.length).order(ByteOrder.nativeOrder());
    for (int i = 0; i < stored.length; i++) {
      if (bfloat16) {
        int bits = Float.floatToIntBits(stored[i]) >> 16;
        memory.putShort(size * i, (short) bits);
        stored[i] = Float.intBitsToFloat(bits << 16);
      } else {
        memory.putFloat(size * i, stored[i]);
      }
    }
    float[][] x = {draw(random, length), draw(random, length), draw(random, length)};
    for (Kernels kernels : BOTH) {
      float[][] dots = new float[x.length][count];
      kernels.dots(
          x, new NativeRows(memory, size * gap, size * (gap + length), count, bfloat16), dots);
      for (int each = 0; each < x.length; each++) {
        for (int row = 0; row < count; row++) {
          double exact = 0;
          for (int i = 0; i < length; i++) {
            exact += (double) x[each][i] * stored[row * (gap + length) + gap + i];
          }
          assertThat((double) dots[each][row]).isCloseTo(exact, within(1e-4));
        }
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

  @Test
  void aTileHasTheBitsOfOneChainForEachValue() {
    Kernels plain =
        new PlainKernels() {
          @Override
          public int panelWidth() {
            return Simd.KERNELS.panelWidth();
          }
        };
    Random random = new Random(1);
    float[][] a = Stream.generate(() -> draw(random, 40)).limit(7).toArray(float[][]::new);
    float[] panel = draw(random, 41 * 32);
    float[][] expected = new float[7][40];
    float[][] found = new float[7][40];
    plain.tile(a, 1, panel, 37, expected, 3);
    Simd.KERNELS.tile(a, 1, panel, 37, found, 3);
    assertThat(found).isDeepEqualTo(expected);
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
