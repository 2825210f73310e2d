package io.tributary.training.backend.cpu;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.training.backend.Transpose;
import java.util.Arrays;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MatrixTest {
  /** Only the pages that are written take memory. */
  @ParameterizedTest
  @CsvSource({"152064, 3584, false", "152064, 8192, true"})
  void anEmbeddingOfQwenHoldsItsRowsBeyondTwoGibibytes(int rows, int width, boolean bfloat16) {
    Matrix embedding = Matrix.allocate(rows, width, bfloat16);
    Matrix ones = Matrix.allocate(1, width).fill(filled(width, 1));
    Matrix logits = Matrix.allocate(1, 4);
    try {
      int acrossWindows = NativeWindows.STEP / embedding.stride - 1;
      int[] firsts = {0, acrossWindows, rows / 2, rows - 4};
      for (int i = 0; i < 4 * firsts.length; i++) {
        embedding.put(firsts[i / 4] + i % 4, filled(width, i));
      }
      for (int i = 0; i < 4 * firsts.length; i += 4) {
        Matrix four = embedding.rows(firsts[i / 4], 4);
        assertThat(four.row(1)).containsOnly(i + 1);
        for (Matmuls matmuls : new Matmuls[] {Matmuls.open(), new KernelMatmuls()}) {
          matmuls.large(ones, four, Transpose.SECOND, 1f / 512, false, logits.clear());
          float unit = width / 512f;
          assertThat(logits.row(0))
              .containsExactly(i * unit, (i + 1) * unit, (i + 2) * unit, (i + 3) * unit);
        }
      }
    } finally {
      embedding.free();
    }
  }

  private static float[] filled(int width, float value) {
    float[] values = new float[width];
    Arrays.fill(values, value);
    return values;
  }
}
