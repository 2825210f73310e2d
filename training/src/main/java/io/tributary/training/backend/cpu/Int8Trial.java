package io.tributary.training.backend.cpu;

import java.util.Random;
import java.util.stream.Stream;
import org.bytedeco.javacpp.BytePointer;
import org.bytedeco.javacpp.IntPointer;
import org.slf4j.LoggerFactory;

/**
 * Compares a library's int8 matmul with exact sums. Each kind of processor has its own code for it.
 */
final class Int8Trial {
  /** Rows, columns and inner length: one row, odd sizes, and whole tiles of AMX. */
  private static final int[][] SHAPES = {{1, 48, 192}, {5, 1, 67}, {37, 29, 131}, {64, 64, 256}};

  /** As {@link OneDnn#integerGemm}. */
  interface Gemm {
    void multiply(
        int m,
        int n,
        int k,
        BytePointer a,
        BytePointer b,
        boolean transposed,
        int strideB,
        IntPointer c,
        int strideC);
  }

  private Int8Trial() {}

  /** Returns whether every sum is exact, and warns if not. */
  static boolean passes(Gemm gemm) {
    Random random = new Random(1);
    boolean exact =
        Stream.of(SHAPES)
            .allMatch(
                shape -> isExact(gemm, shape, false, random) && isExact(gemm, shape, true, random));
    if (!exact) {
      LoggerFactory.getLogger(Int8Trial.class)
          .warn(
              "this processor's int8 matmul differs from exact sums, so training goes on without int8, which is slower: please report the processor's name");
    }
    return exact;
  }

  private static boolean isExact(Gemm gemm, int[] shape, boolean transposed, Random random) {
    int m = shape[0];
    int n = shape[1];
    int k = shape[2];
    // A thread multiplies with a block of a wider matrix.
    int strideB = transposed ? k : n + Matrix.LINE;
    int strideC = n + Matrix.LINE;
    byte[] a = draw(m * k, 1, 255, random);
    byte[] b = draw((transposed ? n : k) * strideB, -Int8Weight.LIMIT, Int8Weight.LIMIT, random);
    int[] c = random.ints((long) m * strideC).toArray();
    try (BytePointer inputs = new BytePointer(a);
        BytePointer weights = new BytePointer(b);
        IntPointer sums = new IntPointer(c)) {
      gemm.multiply(m, n, k, inputs, weights, transposed, strideB, sums, strideC);
      sums.get(c);
    } catch (IllegalStateException e) {
      return false; // the library has refused
    }
    for (int row = 0; row < m; row++) {
      for (int column = 0; column < n; column++) {
        int sum = 0;
        for (int i = 0; i < k; i++) {
          sum +=
              Byte.toUnsignedInt(a[row * k + i])
                  * b[transposed ? column * strideB + i : i * strideB + column];
        }
        if (sum != c[row * strideC + column]) {
          return false;
        }
      }
    }
    return true;
  }

  /** Two in three values are extreme, since only those make a narrow sum saturate. */
  private static byte[] draw(int count, int min, int max, Random random) {
    byte[] values = new byte[count];
    for (int i = 0; i < count; i++) {
      values[i] = (byte) Math.max(min, Math.min(max, random.nextInt(2 * min - max, 2 * max - min)));
    }
    return values;
  }
}
