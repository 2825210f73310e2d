package io.tributary.common.privacy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.store.Sha256;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.DoubleUnaryOperator;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The numbers are those of an independent model in Python, with whole numbers of any length. */
class PrivacyArithmeticTest {
  private static SecretStream stream(String name, long number) {
    return new SecretStream(Sha256.begin().digest(name.getBytes(StandardCharsets.UTF_8)))
        .at(number);
  }

  private static String digest(LongStream numbers) {
    long[] all = numbers.toArray();
    ByteBuffer bytes = ByteBuffer.allocate(8 * all.length).order(ByteOrder.LITTLE_ENDIAN);
    bytes.asLongBuffer().put(all);
    return Sha256.hex(bytes.array()).substring(0, 16);
  }

  @Test
  void theAccountantGivesThePublishedTable() {
    double[][] table = {
      {0.01, 4, 10000, 1e-5, 1.035490},
      {0.1, 3, 400, 1e-5, 3.180775},
      {0.01, 1.1, 1000, 1e-5, 1.725291},
      {0.2, 2, 50, 1e-5, 3.869537},
      {256.0 / 60000, 1.1, 14063, 1e-5, 2.597080},
      {0.25, 1.2, 20, 1e-4, 5.888652},
      {256.0 / 60000, 1.3, 3516, 1e-5, 0.954564},
      {0.5, 4, 100, 1e-5, 6.391293},
      {0.02, 0.8, 500, 1e-5, 5.397019},
      {0.001, 0.6, 10000, 1e-6, 4.269520},
      {0.02, 1, 20, 1e-5, 1.456485},
      {0.004, 0.7, 5000, 1e-6, 5.199855},
      {0.02, 1, 400, 1e-5, 2.868989},
      {1, 1, 1, 1e-5, 4.752728},
      {0.05, 1, 200, 1e-5, 5.371115},
      {1, 5, 20, 1e-5, 4.161912},
      {0.05, 2, 1000, 1e-6, 4.486493},
      {1, 10, 100, 1e-5, 4.752728},
      {0.1, 1.5, 100, 1e-5, 3.951043},
      {1, 20, 100, 1e-6, 2.421451}
    };
    for (double[] row : table) {
      assertThat(
              Accountant.epsilon(order -> row[2] * Accountant.cost(row[0], row[1], order), row[3]))
          .isCloseTo(row[4], within(1e-6));
    }
    assertThat(
            Stream.of(1400, 400, 100, 20)
                .map(n -> Accountant.leastNoise(3, 1e-5, 16.0 / n, 800).orElseThrow()))
        .containsExactly(0.89, 1.89, 6.87, 33.89);
    assertThat(
            Stream.of(1, 3, 8)
                .map(epsilon -> Accountant.leastNoise(epsilon, 1e-5, 1, 21).orElseThrow()))
        .containsExactly(18.54, 6.86, 2.93);
    assertThat(Accountant.budgetOrder(5, 1e-6)).isEqualTo(6);
    assertThat(Accountant.leastNoise(0.01, 1e-12, 1, 1)).isEmpty();
  }

  @Test
  void wordsAndBatchesHaveTheirDigests() {
    assertThat(digest(LongStream.generate(stream("words", 5)::nextLong).limit(100)))
        .isEqualTo("313e9fa87bf3a645");
    assertThat(digest(IntStream.of(stream("batch", 0).batch(1412, 16)).asLongStream()))
        .isEqualTo("427f707b655d488d");
    assertThat(stream("batch", 0).batch(5, 16)).containsExactly(0, 1, 2, 3, 4);
  }

  @ParameterizedTest
  @CsvSource({"4, c61ab521e6f395af", "70000, 6eaf9b4c46607af9", "8000000, d4d9c70d608d3eb4"})
  void noiseHasItsDigestByDoublesAndByWholeNumbersAlone(long spread, String expected) {
    SecretStream exact = stream("noise", spread);
    exact.margin = Double.MAX_VALUE;
    for (SecretStream words : List.of(stream("noise", spread), exact)) {
      assertThat(digest(LongStream.generate(() -> words.gaussian(spread)).limit(2000)))
          .isEqualTo(expected);
    }
  }

  @Test
  void aStepHasItsDigestAndNaNCountsAsNothing() {
    NoisySum sum = new NoisySum(1000, 0.01, 1.1);
    for (int r = 0; r < 4; r++) {
      float[] gradient = new float[1000];
      for (int z = 0; z < 1000; z++) {
        gradient[z] = r == 3 ? Float.NaN : ((r + 1) * (z + 3) % 17 - 8) / 16f;
      }
      sum.add(0, sum.factor(NoisySum.squares(gradient, 0, 1000)), gradient, 0, 1000);
    }
    SecretStream noise = stream("step", 0);
    assertThat(digest(IntStream.range(0, 1000).mapToLong(z -> (long) (4096 * sum.take(z, noise)))))
        .isEqualTo("56a96ee2299029f6");
  }

  /**
   * Cells up to four deviations; the bound is the 99.9 % point of chi-squared with 8 and 32
   * degrees.
   */
  @ParameterizedTest
  @CsvSource({"1, 1, 26.1", "4, 1, 62.5", "1000, 250, 62.5"})
  void theSamplerPassesChiSquared(int spread, int width, double bound) {
    int half = 4 * spread / width;
    IntUnaryOperator cell = y -> half + Math.max(-half, Math.min(half, Math.floorDiv(y, width)));
    double[] expected = new double[2 * half + 1];
    double[] seen = new double[expected.length];
    for (int y = -12 * spread; y <= 12 * spread; y++) {
      expected[cell.applyAsInt(y)] += Math.exp(-0.5 * y * y / spread / spread);
    }
    SecretStream words = stream("chi", spread);
    for (int i = 0; i < 300_000; i++) {
      seen[cell.applyAsInt((int) words.gaussian(spread))]++;
    }
    double scale = 300_000 / Arrays.stream(expected).sum();
    assertThat(
            IntStream.range(0, seen.length)
                .mapToDouble(
                    c -> Math.pow(seen[c] - scale * expected[c], 2) / (scale * expected[c]))
                .sum())
        .isLessThan(bound);
  }

  @Test
  void aTrueRiskGetsNoPushFromClippedGradients() {
    NoisySum sum = new NoisySum(1, 1, 1);
    Random random = new Random(1);
    for (int i = 0; i < 200; i++) {
      double risk = random.nextDouble(0.001, 0.999);
      double input = random.nextDouble(0.1, 30);
      DoubleUnaryOperator expectedPush =
          chance ->
              chance
                  * (1 - chance)
                  * input
                  * sum.factor(
                      Math.pow((1 - chance) * input, 2), NoisySum.residualShare(-Math.log(chance)));
      assertThat(expectedPush.applyAsDouble(risk))
          .isCloseTo(expectedPush.applyAsDouble(1 - risk), within(1e-9))
          .isBetween(1e-9, risk);
    }
  }
}
