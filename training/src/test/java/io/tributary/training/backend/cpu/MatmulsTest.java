package io.tributary.training.backend.cpu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tributary.training.backend.Transpose;
import io.tributary.training.backend.cpu.Matmuls.Term;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.Precision;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiConsumer;
import java.util.function.DoubleUnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.nd4j.linalg.factory.Nd4j;
import org.nd4j.nativeblas.NativeOps;
import org.nd4j.nativeblas.NativeOpsHolder;

/**
 * Every way to multiply, against sums of doubles, in sizes that cross the edges of their blocks.
 */
class MatmulsTest {
  private static final int[][] SIZES = {
    {1, 64, 203},
    {3, 7, 5},
    {270, 5, 260},
    {5, 2_100, 9},
    {7, 3, 2_100},
    {18, 200, 128},
    {3, 590, 601}
  };
  private final Random random = new Random(1);

  private Matrix draw(int height, int width, boolean transposed, boolean bfloat16) {
    return draw(height, width, transposed, bfloat16, /* packed= */ false);
  }

  private Matrix draw(int height, int width, boolean transposed, boolean bfloat16, boolean packed) {
    int rows = transposed ? width : height;
    int columns = transposed ? height : width;
    Matrix matrix =
        packed ? Matrix.packed(rows, columns, bfloat16) : Matrix.allocate(rows, columns, bfloat16);
    float[] values = new float[height * width];
    for (int i = 0; i < values.length; i++) {
      values[i] = random.nextFloat() - 0.5f;
    }
    matrix.putAll(values);
    return matrix;
  }

  /** To eight significant bits. */
  private static double rounded(double value) {
    int shift = 7 - Math.getExponent(value);
    return Math.scalb(Math.rint(Math.scalb(value, shift)), -shift);
  }

  private void check(Matmuls matmuls, DoubleUnaryOperator rounding) {
    check(matmuls, rounding, /* packed= */ false);
  }

  private void check(Matmuls matmuls, DoubleUnaryOperator rounding, boolean packed) {
    for (int[] size : SIZES) {
      for (Transpose transpose : Transpose.values()) {
        for (boolean compact : new boolean[] {false, true}) {
          Matrix a = draw(size[0], size[1], transpose == Transpose.FIRST, false);
          Matrix b = draw(size[1], size[2], transpose == Transpose.SECOND, compact, packed);
          Matrix c = draw(size[0], size[2], false, false);
          float[][] left = transpose == Transpose.FIRST ? a.toColumns() : a.toRows();
          float[][] right = transpose == Transpose.SECOND ? b.toRows() : b.toColumns();
          boolean accumulate = random.nextBoolean();
          float[][] before = c.toRows();
          matmuls.layer(List.of(new Term(a, b, transpose, 1)), accumulate ? c : null, c);
          float[][] found = c.toRows();
          double worst = 0;
          for (int i = 0; i < c.rows; i++) {
            for (int j = 0; j < c.columns; j++) {
              double sum = accumulate ? before[i][j] : 0;
              for (int k = 0; k < size[1]; k++) {
                sum += rounding.applyAsDouble(left[i][k]) * rounding.applyAsDouble(right[j][k]);
              }
              worst = Math.max(worst, Math.abs(sum - found[i][j]));
            }
          }
          assertThat(worst)
              .as("%s %s %s", matmuls, transpose, Arrays.toString(size))
              .isLessThan(5e-5);
          Stream.of(a, b, c).forEach(Matrix::free);
        }
      }
    }
  }

  @Test
  @Tag("slow")
  void float32IsExactUpToItsSumsOnAnyNumberOfThreads() {
    Matmuls library = Matmuls.open();
    try {
      for (int threads : new int[] {1, 3}) {
        ComputeThreads.useInJava(threads);
        for (Matmuls each : List.of(library, new RowwiseMatmuls(library), new KernelMatmuls())) {
          check(each, value -> value);
        }
        check(library, value -> value, /* packed= */ true);
        check(new RowwiseMatmuls(library), value -> value, /* packed= */ true);
      }
    } finally {
      ComputeThreads.useInJava(1);
    }
  }

  @Test
  void openBlasGetsOneThreadBecauseTheBackEndSplitsItsMatmulsItself() {
    try {
      ComputeThreads.use(2);
      Nd4j.factory().blas().setMaxThreads(2); // as on ARM, whose ND4J has no oneDNN
      check(new BlasMatmuls(Blas.OPEN_BLAS), value -> value);
      assertThat(Nd4j.factory().blas().getMaxThreads()).isOne();
    } finally {
      ComputeThreads.use(1);
    }
  }

  @Test
  @Tag("slow")
  void bfloat16RoundsBothFactorsAndNothingElse() {
    check(Processor.matmuls(Precision.BFLOAT16, 1), MatmulsTest::rounded);
  }

  @Test
  @Tag("slow")
  void idleCoresTakeBlocksOfAProductAndChangeNoBit() {
    for (int[] size : new int[][] {{130, 600, 1_000}, {1_300, 130, 400}}) {
      for (Transpose transpose : Transpose.values()) {
        for (Precision precision : List.of(Precision.FLOAT32, Precision.BFLOAT16)) {
          boolean packed = precision == Precision.FLOAT32 && transpose != Transpose.FIRST;
          Matrix a = draw(size[0], size[1], transpose == Transpose.FIRST, false);
          Matrix b = draw(size[1], size[2], transpose == Transpose.SECOND, false, packed);
          Matrix c = draw(size[0], size[2], false, false);
          Term term = new Term(a, b, transpose, 1);
          Matmuls matmuls = Processor.matmuls(precision, 1);
          matmuls.layer(List.of(term), null, c);
          float[][] alone = c.toRows();
          try {
            ComputeThreads.borrowOnThisThread(() -> 3);
            c.clear();
            matmuls.layer(List.of(term), null, c);
            assertThat(c.toRows()).isDeepEqualTo(alone);
            Queue<Integer> blocks = new ConcurrentLinkedQueue<>();
            term.split(c, (row, column, block) -> blocks.add(block.rows * block.columns));
            assertThat(blocks).hasSizeGreaterThan(2);
            assertThat(blocks.stream().mapToInt(count -> count).sum())
                .isEqualTo(c.rows * c.columns);
          } finally {
            ComputeThreads.borrowOnThisThread(() -> 1);
            Stream.of(a, b, c).forEach(Matrix::free);
          }
        }
      }
    }
  }

  private static Matrix widened(Matrix matrix) {
    return Matrix.allocate(1, matrix.rows * matrix.columns)
        .shaped(matrix.rows, matrix.columns, matrix.columns)
        .assign(matrix);
  }

  /**
   * All of the path for the processor's bfloat16 but the type, so that it runs on any processor.
   */
  @Test
  @Tag("slow")
  void theCallsOfOneDnnsMatmulAreRight() {
    assumeTrue(Processor.hasOneDnn());
    BiConsumer<Term, Matrix> matmul =
        (term, c) -> {
          Term wide = new Term(widened(term.a()), widened(term.b()), term.transpose(), 1);
          OneDnn.matmul(wide, c);
          wide.a().free();
          wide.b().free();
        };
    check(new Bfloat16Matmuls(Matmuls.open(), matmul), MatmulsTest::rounded);
    assertThat(TrialMatmul.roundsRightly(matmul)).isTrue();
    assertThat(Processor.hasBfloat16()).isEqualTo(OneDnn.hasBfloat16());
  }

  /** oneDNN's fast kernel for bfloat16 takes no others. */
  @Test
  @Tag("slow")
  void bfloat16PassesOnlyDenseMatricesOnAnyNumberOfThreads() {
    Matmuls plain = Matmuls.open();
    BiConsumer<Term, Matrix> matmul =
        (term, c) -> {
          assertThat(List.of(term.a(), term.b(), c)).allMatch(Matrix::isDense);
          plain.small(term.a(), term.b(), term.transpose(), 1, false, c);
        };
    try {
      ComputeThreads.useInJava(3);
      check(new Bfloat16Matmuls(plain, matmul), MatmulsTest::rounded);
    } finally {
      ComputeThreads.useInJava(1);
    }
  }

  @Test
  void oneDnnsOwnBfloat16IsRightWhereverItIsEmulatedOrNative() {
    assumeTrue(Processor.hasOneDnn() && OneDnn.takesBfloat16(), "the processor has no AVX-512");
    check(new Bfloat16Matmuls(Matmuls.open(), OneDnn::matmul), MatmulsTest::rounded);
    assertThat(TrialMatmul.roundsRightly(OneDnn::matmul)).isTrue();
  }

  @Test
  @Tag("slow")
  void aPackedLayerAddsItsBiasAndLoraToEveryTile() {
    Matrix x = draw(40, 300, false, false);
    Matrix plain = draw(300, 700, true, true);
    Matrix packed = Matrix.packed(700, 300, true).assign(plain);
    Term lora =
        new Term(draw(40, 8, false, false), draw(8, 700, false, false), Transpose.NEITHER, 1);
    Matrix bias = draw(1, 700, false, false);
    Matrix expected = Matrix.allocate(40, 700);
    Matrix found = Matrix.allocate(40, 700);
    Matmuls.open().layer(List.of(new Term(x, plain, Transpose.SECOND, 1), lora), bias, expected);
    try {
      ComputeThreads.useInJava(3);
      Matmuls.open().layer(List.of(new Term(x, packed, Transpose.SECOND, 1), lora), bias, found);
    } finally {
      ComputeThreads.useInJava(1);
    }
    for (int row = 0; row < x.rows; row++) {
      assertThat(found.row(row)).containsExactly(expected.row(row), within(1e-5f));
    }
  }

  @Test
  void aWrongOrRefusingMultiplierFailsTheSelfCheck() {
    assertThat(TrialMatmul.roundsRightly((term, c) -> {})).isFalse();
    assertThat(
            TrialMatmul.roundsRightly((term, c) -> {
              throw new IllegalStateException();
            }))
        .isFalse();
  }

  @Test
  void ourKernelsMultiplyWithoutAnyLibrary() {
    check(new BlasMatmuls(Blas.KERNELS), value -> value);
  }

  @Test
  void aCallOfOneDnnHasOneThreadOfOpenMpAndLeavesNd4jItsOwn() {
    assumeTrue(Processor.hasOneDnn());
    try {
      ComputeThreads.use(3);
      NativeOps natives = NativeOpsHolder.getInstance().getDeviceNativeOps();
      OpenMp.alone(() -> assertThat(natives.ompGetMaxThreads()).isOne());
      assertThat(natives.ompGetMaxThreads()).isEqualTo(3);
    } finally {
      ComputeThreads.use(1);
    }
  }
}
