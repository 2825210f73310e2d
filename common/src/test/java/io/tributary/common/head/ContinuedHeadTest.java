package io.tributary.common.head;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.scores.ClassCounts;
import java.nio.FloatBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Class k lies along axis k. In the second month, classes 0 and 1 are scarce, and class 7 is new.
 */
class ContinuedHeadTest {
  private static final int WIDTH = 24;

  private final Random random = new Random(1);

  private Records drawn(HeadShape shape, int... counts) {
    int[] labels =
        IntStream.range(0, counts.length)
            .flatMap(k -> IntStream.range(0, counts[k]).map(any -> k))
            .toArray();
    Records all =
        new Records(
            shape,
            new float[labels.length][WIDTH],
            new float[labels.length][shape.outputs()],
            new double[labels.length]);
    for (int n = 0; n < labels.length; n++) {
      for (int i = 0; i < WIDTH; i++) {
        all.vectors()[n][i] = (float) (5 + random.nextGaussian() + (i == labels[n] ? 3.5 : 0));
      }
      all.targets()[n][labels[n]] = 1;
      all.weights()[n] = 1;
    }
    return all;
  }

  private double recall(HeadShape shape, float[] head, int label) {
    int[] counts = new int[label + 1];
    counts[label] = 1_000;
    return Stream.of(drawn(shape, counts).vectors())
            .filter(vector -> ClassCounts.mostProbable(shape.logits(head, vector)) == label)
            .count()
        / 1_000.0;
  }

  private float[] firstMonth(HeadShape shape) {
    HeadShape smaller = new HeadShape(shape.loss(), WIDTH, 7, shape.hasBias());
    Records records = drawn(smaller, 60, 60, 60, 60, 60, 60, 60);
    float[] head = records.solved(records::pooled);
    return FloatBuffer.allocate(shape.size())
        .put(head)
        .put(Coefficients.of(smaller, head).meanRow(any -> true))
        .array();
  }

  @ParameterizedTest
  @CsvSource({
    "SOFTMAX, true, 0, 60",
    "SOFTMAX, true, 2, 60",
    "SOFTMAX, true, 0, 600",
    "SOFTMAX, false, 0, 60",
    "LOGISTIC, true, 0, 60"
  })
  void scarceClassesAreKeptAndANewOneIsLearned(
      HeadShape.Loss loss, boolean hasBias, int scarce, int others) {
    HeadShape shape = new HeadShape(loss, WIDTH, 8, hasBias);
    Records second = drawn(shape, scarce, scarce, others, others, others, others, others, others);

    float[] head =
        new HeadSolver(shape, true, SolverScratch.IN_MEMORY)
            .solve(firstMonth(shape), second::unequal);

    assertThat(List.of(0, 1, 4, 7))
        .allSatisfy(label -> assertThat(recall(shape, head, label)).isGreaterThan(0.8));
    assertThat(recall(shape, second.solved(second::pooled), 0)).as("solved anew").isLessThan(0.5);
  }

  /** The oracle is the condition of the optimum, in doubles and without the solver's sums. */
  @Test
  void theGradientOverThePresentClassesBalancesARidgeTowardsTheOldHead() {
    HeadShape shape = new HeadShape(HeadShape.Loss.SOFTMAX, WIDTH, 8, true);
    float[] old = firstMonth(shape);
    Records second = drawn(shape, 0, 0, 60, 60, 60, 60, 60, 60);
    HeadSolver solver = new HeadSolver(shape, true, SolverScratch.IN_MEMORY);
    float[] head = solver.solve(old, second::unequal);

    int[] training = IntStream.range(0, 360).filter(n -> n % 5 > 0).toArray();
    double[] mean = new double[WIDTH];
    Arrays.setAll(
        mean,
        i ->
            IntStream.of(training).mapToDouble(n -> second.vectors()[n][i]).sum()
                / training.length);
    double variance = 0;
    double[] gradient = new double[shape.size()];
    for (int n : training) {
      double[] logits = shape.logits(head, second.vectors()[n]);
      double total = Arrays.stream(logits, 2, 8).map(Math::exp).sum();
      for (int i = 0; i < WIDTH; i++) {
        double centred = second.vectors()[n][i] - mean[i];
        variance += centred * centred / WIDTH / training.length;
        for (int k = 2; k < 8; k++) {
          gradient[shape.row(k) + i] +=
              (Math.exp(logits[k]) / total - second.targets()[n][k]) * centred;
        }
      }
    }
    for (int k = 2; k < 8; k++) {
      for (int at = shape.row(k); at < shape.bias(k); at++) {
        assertThat(solver.ridge() * variance * (old[at] - head[at]))
            .isCloseTo(gradient[at], within(0.05));
      }
    }
    assertThat(Arrays.stream(gradient).map(Math::abs).max().orElseThrow()).isGreaterThan(1);
    assertThat(solver.untrained().stream()).containsExactly(0, 1);
  }

  @Test
  void theRarerOfTwoClassesKeepsItsTrueRisk() {
    assertThat(ClassOffsets.of(new float[] {995, 5}, new BitSet(), 0, ClassOffsets.ENOUGH_RECORDS))
        .containsOnly(0);
  }

  @Test
  void letterCaseCountsOnlyWhereItTellsClassesApart() {
    assertThat(ClassMatch.indices(List.of("new", "b", "A", "a"), List.of("a", "B")))
        .containsExactly(-1, 1, -1, 0);
  }
}
