package io.tributary.training.backend.cpu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tributary.training.backend.BackendCases;
import io.tributary.training.backend.Transpose;
import io.tributary.training.engine.ComputeThreads;
import java.util.Arrays;
import java.util.Random;
import java.util.stream.IntStream;
import org.bytedeco.javacpp.BytePointer;
import org.bytedeco.javacpp.IntPointer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

class Int8MatmulsTest {
  @BeforeAll
  static void needsOneDnn() {
    assumeTrue(Processor.hasOneDnn(), "int8 needs oneDNN");
  }

  /** Sums of 4,099 extreme products would saturate 16 bits, and lose digits in a float. */
  @ParameterizedTest
  @CsvSource({"1, 1, 1", "1, 33, 4099", "7, 1, 4099", "5, 17, 4099", "67, 50, 96"})
  void sumsAreTheExactIntegersAlsoAtTheExtremeValues(int m, int n, int k) {
    Random random = new Random(k);
    for (int sign = -1; sign <= 1; sign++) {
      byte[] a = new byte[m * k];
      byte[] b = new byte[n * k];
      for (int i = 0; i < a.length; i++) {
        a[i] = (byte) (sign == 0 ? random.nextInt(256) : 255);
      }
      for (int i = 0; i < b.length; i++) {
        b[i] =
            (byte)
                (sign == 0
                    ? random.nextInt(-Int8Weight.LIMIT, Int8Weight.LIMIT + 1)
                    : sign * Int8Weight.LIMIT);
      }
      for (boolean transposed : new boolean[] {false, true}) {
        int[] expected = new int[m * n];
        Arrays.setAll(
            expected,
            at ->
                IntStream.range(0, k)
                    .map(i ->
                        Byte.toUnsignedInt(a[at / n * k + i])
                            * b[transposed ? at % n * k + i : i * n + at % n])
                    .sum());
        int[] found = new int[m * n];
        try (BytePointer left = new BytePointer(a);
            BytePointer right = new BytePointer(b);
            IntPointer sums = new IntPointer(found)) {
          OneDnn.integerGemm(m, n, k, left, right, transposed, transposed ? k : n, sums, n);
          sums.get(found);
        }
        assertThat(found).isEqualTo(expected);
      }
    }
  }

  private static Matrix gaussian(int rows, int columns) {
    Random random = new Random(rows);
    float[] values = new float[rows * columns];
    for (int i = 0; i < values.length; i++) {
      values[i] = (float) random.nextGaussian();
    }
    Matrix matrix = Matrix.allocate(rows, columns);
    matrix.putAll(values);
    return matrix;
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aTokensResultIsNearFloat32AndHasTheSameBitsAloneAndOnAnyThreads(boolean forward) {
    Matrix weight = gaussian(131, 144);
    Matrix tokens = gaussian(520, forward ? 144 : 131);
    Matrix bias = gaussian(1, forward ? 131 : 144);
    tokens.rows(1, 1).clear();
    tokens.rows(2, 1).columns(5, 1).put(0, new float[] {Float.NaN});
    Matrix exact = Matrix.allocate(520, bias.columns).fill(bias.row(0));
    Matrix together = Matrix.allocate(520, bias.columns);
    Matmuls.open()
        .large(tokens, weight, forward ? Transpose.SECOND : Transpose.NEITHER, 1, true, exact);
    Int8Matmuls int8 = new Int8Matmuls();
    int threads = ComputeThreads.count();
    ComputeThreads.useInJava(3);
    try {
      int8.multiply(tokens, weight.rounded(true), forward, bias, together);
    } finally {
      ComputeThreads.useInJava(threads);
    }

    assertThat(together.row(1)).isEqualTo(bias.row(0));
    assertThat(together.row(2)[0]).isNaN();
    for (int row : new int[] {0, 3, 259, 260, 519}) {
      Matrix alone = Matrix.allocate(1, bias.columns).assign(bias);
      int8.multiply(tokens.rows(row, 1), weight.rounded(true), forward, alone, alone);
      assertThat(together.row(row)).isEqualTo(alone.row(0));
      assertThat(BackendCases.difference(alone.row(0), exact.row(row))).isBetween(1e-3, 0.025);
    }
  }

  @Test
  void theTrialPassesOneDnnAndWarnsOfOneWrongSumOrARefusal() {
    var logger = (ch.qos.logback.classic.Logger) LoggerFactory.getLogger(Int8Trial.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    logger.setLevel(ch.qos.logback.classic.Level.WARN);
    assertThat(Int8Trial.passes(OneDnn::integerGemm)).isTrue();
    assertThat(
            Int8Trial.passes((m, n, k, a, b, transposed, strideB, c, strideC) -> {
              OneDnn.integerGemm(m, n, k, a, b, transposed, strideB, c, strideC);
              long last = (m - 1L) * strideC + n - 1;
              c.put(last, c.get(last) + (transposed && m > 32 ? 1 : 0));
            }))
        .isFalse();
    assertThat(
            Int8Trial.passes((m, n, k, a, b, transposed, strideB, c, strideC) -> {
              throw new IllegalStateException("refused");
            }))
        .isFalse();
    assertThat(log.list).hasSize(2).allMatch(event -> event.getMessage().contains("without int8"));
  }

  @Test
  void aWeightIsRoundedAlikeInBothLayouts() {
    Matrix outByIn = gaussian(301, 144);
    Matrix inByOut = Matrix.packed(144, 301, false);
    inByOut.put(outByIn.toColumns());
    assertThat(inByOut.rounded(false).values.asByteBuffer())
        .isEqualTo(outByIn.rounded(true).values.asByteBuffer());
    assertThat(inByOut.rounded(false).scales).isEqualTo(outByIn.rounded(true).scales);
  }
}
