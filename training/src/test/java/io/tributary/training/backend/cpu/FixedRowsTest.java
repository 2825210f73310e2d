package io.tributary.training.backend.cpu;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.training.backend.Transpose;
import io.tributary.training.backend.cpu.Matmuls.Term;
import io.tributary.training.engine.ComputeThreads;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class FixedRowsTest {
  private final Random random = new Random(1);
  private final ScratchMatrices scratch = new ScratchMatrices();

  @AfterEach
  void free() {
    ComputeThreads.useInJava(1);
    scratch.free();
  }

  private Matrix drawn(Matrix matrix) {
    float[] values = new float[matrix.rows * matrix.columns];
    for (int i = 0; i < values.length; i++) {
      values[i] = random.nextFloat() - 0.5f;
    }
    matrix.putAll(values);
    return matrix;
  }

  private Matrix drawn(String name, int rows, int columns) {
    return drawn(scratch.take(name, rows, columns));
  }

  @Test
  @Tag("slow")
  void aRowHasTheSameBitsAtAnyPlaceAmongAnyOthersOnAnyNumberOfThreads() {
    Matmuls matmuls = new RowwiseMatmuls(Matmuls.open());
    for (int[] size : new int[][] {{384, 8}, {8, 700}, {300, 2}, {384, 600}, {590, 33}}) {
      for (boolean transposed : new boolean[] {false, true}) {
        int inner = size[0];
        int columns = size[1];
        Matrix weight =
            drawn(
                Matrix.packed(
                    transposed ? columns : inner,
                    transposed ? inner : columns,
                    random.nextBoolean()));
        float[] input = drawn("a", 1, inner).row(0);
        float[] before = drawn("c", 1, columns).row(0);
        List<float[]> results = new ArrayList<>();
        for (int attempt = 0; attempt < 8; attempt++) {
          int rows = attempt == 0 ? 1 : 1 + random.nextInt(160);
          int place = attempt == 1 ? rows - 1 : random.nextInt(rows);
          Matrix a = drawn("a", rows, inner);
          Matrix c = drawn("c", rows, columns);
          a.put(place, input);
          c.put(place, before);
          ComputeThreads.useInJava(1 + attempt % 3);
          matmuls.large(a, weight, transposed ? Transpose.SECOND : Transpose.NEITHER, 2, true, c);
          results.add(c.row(place));
        }
        assertThat(results).allSatisfy(row -> assertThat(row).isEqualTo(results.get(0)));
        weight.free();
      }
    }
  }

  @Test
  void theLibraryGetsOnlyCallsOfOneShape() {
    List<List<Integer>> shapes = new ArrayList<>();
    FixedRows fixed =
        new FixedRows((term, accumulate, c) -> {
          shapes.add(List.of(c.rows, term.a().stride, c.stride));
          KernelMatmul.multiply(term, accumulate, c);
        });
    Matrix c = drawn("c", 100, 512);
    Matrix a = drawn("a", 100, 20);

    fixed.multiply(new Term(a, drawn("b", 20, 512), Transpose.NEITHER, 1), false, c);

    int trial = 1;
    assertThat(shapes).hasSize(trial + 3).containsOnly(List.of(FixedRows.ROWS, a.stride, c.stride));
  }

  @Test
  void aLibraryThatAddsItsLastRowInAnotherOrderIsNotUsed() {
    FixedRows fixed =
        new FixedRows((term, accumulate, c) -> {
          KernelMatmul.multiply(term, false, c);
          Term last = term.rows(c.rows - 1, 1);
          KernelMatmul.multiply(last.part(10, 10), false, c.rows(c.rows - 1, 1));
          KernelMatmul.multiply(last.part(0, 10), true, c.rows(c.rows - 1, 1));
        });
    Matrix a = scratch.take("a", FixedRows.ROWS, 20).fill(drawn("row", 1, 20).row(0));
    Matrix c = scratch.take("c", FixedRows.ROWS, 64);

    fixed.multiply(new Term(a, drawn("b", 20, 64), Transpose.NEITHER, 1), false, c);

    assertThat(c.row(FixedRows.ROWS - 1)).isEqualTo(c.row(0));
  }
}
