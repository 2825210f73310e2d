package io.tributary.common.head;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A table of correlated, badly scaled numbers and a rare flag. The oracle is the model that has
 * drawn the targets.
 */
class NoisySettingsTest {
  private static final double EPSILON_50 = 0.94;
  private static final double EPSILON_3 = 8.86;
  private static final double[] SIZES = {0.3, 0.1, 1, 0.05};
  private static final int FLAG = 4;

  private final Random random = new Random(1);

  private float[] row() {
    float[] row = new float[FLAG + 1];
    double common = random.nextGaussian();
    for (int i = 0; i < FLAG; i++) {
      row[i] = (float) (SIZES[i] * (0.7 * common + 0.7 * random.nextGaussian()) - 0.4);
    }
    row[FLAG] = random.nextInt(10) == 0 ? 1 : 0;
    return row;
  }

  private static HeadShape shape(HeadShape.Loss loss) {
    return new HeadShape(loss, FLAG + 1, loss == HeadShape.Loss.SQUARED ? 1 : 3, true);
  }

  private static double[] truth(HeadShape shape, float[] row) {
    double[] answer = new double[shape.outputs()];
    Arrays.setAll(
        answer,
        i ->
            (row[i] + 0.4) / SIZES[i]
                - (row[i + 1] + 0.4) / SIZES[i + 1]
                + (1 - i) * row[FLAG]
                - i / 2.0);
    double unusedLoss = shape.predict(answer, new float[answer.length]);
    return answer;
  }

  private float[] drawn(HeadShape shape, float[] row) {
    double[] truth = truth(shape, row);
    float[] targets = new float[truth.length];
    double left = random.nextDouble();
    for (int i = 0; i < truth.length; i++) {
      targets[i] =
          switch (shape.loss()) {
            case SOFTMAX -> left >= 0 && left < truth[i] ? 1 : 0;
            case LOGISTIC -> random.nextDouble() < truth[i] ? 1 : 0;
            case SQUARED -> (float) (truth[i] + random.nextGaussian() / 2);
          };
      left -= truth[i];
    }
    return targets;
  }

  private List<List<HeadRecord>> sites(int words, UnaryOperator<float[]> label) {
    Supplier<HeadRecord> record =
        () -> {
          List<float[]> rows = Stream.generate(this::row).limit(words).toList();
          return new HeadRecord(rows, rows.stream().map(label).toList(), 1, 1);
        };
    return IntStream.of(4_000, 2_000, 60)
        .mapToObj(count -> Stream.generate(record).limit(count / words).toList())
        .toList();
  }

  @ParameterizedTest
  @CsvSource({"SOFTMAX, 1", "SOFTMAX, 4", "LOGISTIC, 1", "SQUARED, 1"})
  void atEpsilon50ClassesTagsLabelsAndNumbersComeNearTheTruth(HeadShape.Loss loss, int words) {
    HeadShape shape = shape(loss);
    float[] head =
        new NoisyExchanges(shape, words > 1, NoisyVersion.SECOND, EPSILON_50, 2)
            .solve(sites(words, row -> drawn(shape, row)));
    double errors = 0;
    double variance = 0;
    for (int i = 0; i < 5_000; i++) {
      float[] row = row();
      double[] error = shape.logits(head, row);
      double unusedLoss = shape.predict(error, new float[error.length]);
      double[] apart = truth(shape, row());
      Dense.add(error, -1, truth(shape, row));
      Dense.add(apart, -1, truth(shape, row));
      errors += Dense.squares(error);
      variance += Dense.squares(apart) / 2;
    }
    assertThat(errors / variance).isLessThan(0.03);
  }

  /** The flag leaves the median as it is. A label that is scaled by its range has small units. */
  @ParameterizedTest
  @CsvSource({"1, 0", "0.1, -0.8"})
  void aRareHighCostHasItsWholeEffectOnTheMean(double unit, double offset) {
    var sites =
        sites(
            1,
            row -> {
              double complication = random.nextDouble() < 0.05 + 0.3 * row[FLAG] ? 3 : 0;
              return new float[] {
                (float) (offset + unit * (complication + random.nextGaussian() / 3))
              };
            });
    Map<Boolean, Double> means =
        sites.stream()
            .flatMap(List::stream)
            .collect(
                Collectors.partitioningBy(
                    each -> each.vectors().get(0)[FLAG] > 0,
                    Collectors.averagingDouble(each -> each.targets().get(0)[0])));
    float[] head =
        new NoisyExchanges(shape(HeadShape.Loss.SQUARED), false, NoisyVersion.SECOND, EPSILON_50, 2)
            .solve(sites);
    assertThat(head[FLAG] / (means.get(true) - means.get(false))).isBetween(0.9, 1.1);
  }

  /**
   * Release 0.3.0 has computed these hashes. Its stored jobs are resumed and replayed by this
   * version.
   */
  @ParameterizedTest
  @CsvSource({
    "SOFTMAX, 1, 447939844",
    "SOFTMAX, 4, -837517920",
    "LOGISTIC, 1, 1569355859",
    "SQUARED, 1, -362161022"
  })
  void theFirstVersionKeepsItsBits(HeadShape.Loss loss, int words, int hash) {
    assertThat(hash(loss, words)).isEqualTo(hash);
  }

  private int hash(HeadShape.Loss loss, int words) {
    HeadShape shape = shape(loss);
    return Arrays.hashCode(
        new NoisyExchanges(shape, words > 1, NoisyVersion.FIRST, EPSILON_3, 2)
            .solve(sites(words, row -> drawn(shape, row))));
  }
}
