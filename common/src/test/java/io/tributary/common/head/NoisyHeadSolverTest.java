package io.tributary.common.head;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.tributary.common.job.AnswerSums;
import io.tributary.common.privacy.SecretStream;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The oracle is the model that has drawn the targets. */
class NoisyHeadSolverTest {
  private static final int WIDTH = 12;
  private final Random random = new Random(1);

  /** All vectors share a part that is five times as long as their own. */
  private float[] vector() {
    float[] vector = new float[WIDTH];
    for (int i = 0; i < WIDTH; i++) {
      vector[i] = (float) (5 + random.nextGaussian());
    }
    return vector;
  }

  private static double[] answer(HeadShape shape, float[] head, float[] vector) {
    double[] answer = shape.logits(head, vector);
    double unusedLoss = shape.predict(answer, new float[answer.length]);
    return answer;
  }

  private static HeadRecord record(float[] vector, float... targets) {
    return new HeadRecord(List.of(vector), List.of(targets), 1, 1);
  }

  /** The noise is that of epsilon 3. The last site answers only so many exchanges. */
  private static float[] solve(HeadShape shape, List<List<HeadRecord>> sites, int answersOfLast) {
    return solve(shape, sites, answersOfLast, new SecretStream(new byte[32]));
  }

  private static float[] solve(
      HeadShape shape, List<List<HeadRecord>> sites, int answersOfLast, SecretStream noise) {
    return solve(shape, sites, answersOfLast, noise, null);
  }

  private static float[] solve(
      HeadShape shape,
      List<List<HeadRecord>> sites,
      int answersOfLast,
      SecretStream noise,
      float[] start) {
    return new NoisyExchanges(shape, false, NoisyVersion.SECOND, 8.86, 21)
        .solve(sites, answersOfLast, noise, start);
  }

  @ParameterizedTest
  @CsvSource({
    "SOFTMAX, true, 2000, -3",
    "SOFTMAX, true, 20000, -3",
    "SOFTMAX, true, 20000, -5",
    "SOFTMAX, false, 2000, -3",
    "LOGISTIC, true, 2000, -3",
    "SQUARED, true, 2000, 1"
  })
  void answersAreCloseToTheTrueRisksOrMeans(
      HeadShape.Loss loss, boolean hasBias, int records, double offset) {
    HeadShape shape = new HeadShape(loss, WIDTH, loss == HeadShape.Loss.SOFTMAX ? 2 : 1, hasBias);
    boolean number = loss == HeadShape.Loss.SQUARED;
    Function<float[], Double> truth =
        x -> number ? offset + (x[0] - x[1]) / 2.0 : 1 / (1 + Math.exp(x[1] - x[0] - offset));
    Supplier<HeadRecord> drawn =
        () -> {
          float[] x = vector();
          float target =
              number
                  ? (float) (truth.apply(x) + random.nextGaussian() / 2)
                  : random.nextDouble() < truth.apply(x) ? 1 : 0;
          return record(x, Arrays.copyOf(new float[] {target, 1 - target}, shape.outputs()));
        };
    float[] head =
        solve(
            shape,
            IntStream.of(records, records / 2, 20)
                .mapToObj(count -> Stream.generate(drawn).limit(count).toList())
                .toList(),
            32);

    List<float[]> unseen = Stream.generate(this::vector).limit(5_000).toList();
    double mean = unseen.stream().mapToDouble(truth::apply).average().orElseThrow();
    double said =
        unseen.stream().mapToDouble(x -> answer(shape, head, x)[0]).average().orElseThrow();
    double unexplained =
        unseen.stream()
                .mapToDouble(x -> Math.pow(answer(shape, head, x)[0] - truth.apply(x), 2))
                .sum()
            / unseen.stream().mapToDouble(x -> Math.pow(mean - truth.apply(x), 2)).sum();
    assertThat(said).isCloseTo(mean, withinPercentage(20));
    assertThat(unexplained).isLessThan(0.2);
  }

  private HeadRecord ofClass(int label) {
    float[] vector = vector();
    float[] targets = new float[10];
    vector[label] += 6;
    targets[label] = 1;
    return record(vector, targets);
  }

  @ParameterizedTest
  @ValueSource(ints = {32, 14})
  void theClassOfASmallSiteIsLearnedAndOutlastsItsLoss(int answers) {
    HeadShape shape = new HeadShape(HeadShape.Loss.SOFTMAX, WIDTH, 10, true);
    float[] head =
        solve(
            shape,
            List.of(
                IntStream.range(0, 1_800).mapToObj(i -> ofClass(i % 9)).toList(),
                Stream.generate(() -> ofClass(9)).limit(60).toList()),
            answers);
    for (int label : List.of(0, 9)) {
      assertThat(
              Stream.generate(() -> answer(shape, head, ofClass(label).vectors().get(0)))
                  .limit(200)
                  .filter(answer -> AnswerSums.mostProbable(answer) == label)
                  .count())
          .isGreaterThan(170);
    }
  }

  /** The targets have the mean 0, and the median −0.31. */
  @Test
  void aSkewedNumberIsNotUnderstatedAtASmallSite() {
    HeadShape shape = new HeadShape(HeadShape.Loss.SQUARED, WIDTH, 1, true);
    SecretStream noise = new SecretStream(new byte[32]);
    double mean = 0;
    for (int run = 0; run < 60; run++) {
      List<HeadRecord> site =
          Stream.generate(() -> record(vector(), (float) (-Math.log(random.nextDouble()) - 1)))
              .limit(250)
              .toList();
      float[] head = solve(shape, List.of(site), 32, noise);
      mean +=
          site.stream()
                  .mapToDouble(each -> answer(shape, head, each.vectors().get(0))[0])
                  .average()
                  .orElseThrow()
              / 60;
    }
    assertThat(mean).isCloseTo(0, within(0.06));
  }

  @Test
  void aContinuedHeadKeepsItsClassesEvenIfMostAreAbsent() {
    HeadShape shape = new HeadShape(HeadShape.Loss.SOFTMAX, WIDTH, 10, true);
    float[] first =
        solve(
            shape, List.of(IntStream.range(0, 1_000).mapToObj(i -> ofClass(i % 10)).toList()), 32);
    float[] head =
        solve(
            shape,
            List.of(IntStream.range(0, 3_000).mapToObj(i -> ofClass(i % 3)).toList()),
            32,
            new SecretStream(new byte[32]),
            first);

    assertThat(
            IntStream.range(0, 1_000)
                .filter(i ->
                    AnswerSums.mostProbable(answer(shape, head, ofClass(i % 10).vectors().get(0)))
                        == i % 10)
                .count())
        .isGreaterThan(950);
  }
}
