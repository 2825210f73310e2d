package io.tributary.training.backend.cpu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.training.backend.Transpose;
import io.tributary.training.backend.cpu.Matmuls.Term;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.kernels.Panels;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The sizes cross the edges of panels, tiles and blocks. */
class KernelMatmulsTest {
  private final Random random = new Random(1);

  private Matrix drawn(Matrix matrix) {
    float[] values = new float[matrix.rows * matrix.columns];
    for (int i = 0; i < values.length; i++) {
      values[i] = random.nextFloat() - 0.5f;
    }
    matrix.putAll(values);
    return matrix;
  }

  @ParameterizedTest
  @CsvSource({
    "FLOAT32, SECOND, 9, 1030, 70",
    "FLOAT32, NEITHER, 200, 40, 70",
    "BFLOAT16, SECOND, 3, 40, 1100",
    "BFLOAT16, NEITHER, 9, 1030, 45",
    "INT8, SECOND, 9, 1030, 70",
    "INT8, SECOND, 3, 33, 1100"
  })
  void aRowHasTheSameBitsAloneAndInABatchOnAnyThreads(
      Panels.Type type, Transpose transpose, int rows, int inner, int columns) {
    boolean transposed = transpose == Transpose.SECOND;
    Matrix a = drawn(Matrix.allocate(rows, inner));
    Matrix b =
        drawn(
            transposed
                ? Matrix.inPanels(columns, inner, inner, type)
                : Matrix.inPanels(inner, columns, 0, type));
    Matrix bias = drawn(Matrix.allocate(1, columns));
    Matrix together = Matrix.allocate(rows, columns);
    Matrix alone = Matrix.allocate(1, columns);
    Term term = new Term(a, b, transpose, 1);
    try {
      ComputeThreads.useInJava(3);
      new KernelMatmuls().layer(List.of(term), bias, together);
    } finally {
      ComputeThreads.useInJava(1);
    }
    float[][] weights = transposed ? b.toRows() : b.toColumns();
    float[] biases = bias.row(0);
    for (int row = 0; row < rows; row++) {
      new KernelMatmuls().layer(List.of(term.rows(row, 1)), bias, alone);
      float[] x = a.row(row);
      float[] expected = new float[columns];
      for (int column = 0; column < columns; column++) {
        double sum = biases[column];
        for (int k = 0; k < inner; k++) {
          sum += (double) x[k] * weights[column][k];
        }
        expected[column] = (float) sum;
      }
      assertThat(alone.row(0))
          .isEqualTo(together.row(row))
          .containsExactly(expected, within(5e-5f));
    }
    Stream.of(a, b, bias, together, alone).forEach(Matrix::free);
  }

  @ParameterizedTest
  @CsvSource({"FLOAT32, 0, 0", "FLOAT32, 40, 0", "BFLOAT16, 40, 1e-3", "INT8, 75, 2e-3"})
  void panelsGiveBackWhatWasWritten(Panels.Type type, int transposedColumns, float rounding) {
    Matrix plain = drawn(Matrix.allocate(70, 75));
    Matrix panels = Matrix.inPanels(70, 75, transposedColumns, type).assign(plain);
    Matrix longer = Matrix.inPanels(134, 75, transposedColumns, type).clear();
    longer.rows(0, 67).assign(panels);
    for (int row = 0; row < 70; row++) {
      assertThat(panels.row(row)).containsExactly(plain.row(row), within(rounding));
      assertThat(longer.row(row))
          .containsExactly(row < 67 ? panels.row(row) : new float[75], within(rounding / 100));
    }
    Stream.of(plain, panels, longer).forEach(Matrix::free);
  }

  /** A sliding window begins elsewhere in a tile of one query than in one of many. */
  @Test
  void aSoftmaxHasTheSameBitsWhereverItsRangeLies() {
    float[] scores = drawn(Matrix.allocate(1, 704)).row(0);
    float[] shifted = new float[768];
    System.arraycopy(scores, 0, shifted, 37, 700);
    Vectors.maskedSoftmax(scores, 0, 700);
    Vectors.maskedSoftmax(shifted, 37, 737);
    assertThat(Arrays.copyOfRange(shifted, 37, 741)).isEqualTo(scores);
    assertThat(Arrays.copyOf(shifted, 37)).containsOnly(0);
  }
}
