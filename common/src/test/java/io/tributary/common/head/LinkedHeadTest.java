package io.tributary.common.head;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.tributary.common.model.table.LogLink;
import io.tributary.common.privacy.SecretStream;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
class LinkedHeadTest {
  private static HeadShape shape(LogLink link) {
    return new HeadShape(HeadShape.Loss.SQUARED, 3, 1, true, link);
  }

  private static float[] row(int i) {
    return new float[] {(float) (i % 7), i % 11 / 4f, i % 3 == 0 ? 1 : 0};
  }

  private static double cost(int i) {
    return (i * i % 13) * (1.0 + i % 7 * (i % 7)) * (i % 3 == 0 ? 3 : 1);
  }

  /** The label's centre is 100. */
  private static float[] target(LogLink link, double cost) {
    return new float[] {(float) (link.level() * (cost / 100 - 1))};
  }

  private static double predicted(LogLink link, float[] head, int i) {
    return 100 * link.factor(shape(link).logits(head, row(i))[0]);
  }

  private static float[] solved(LogLink link, boolean continues, double unit) {
    HeadSolver solver = new HeadSolver(shape(link), continues, SolverScratch.IN_MEMORY);
    float[] solved =
        solver.solve(
            new float[4],
            (head, census) -> {
              HeadSums sums = new HeadSums(shape(link), census);
              IntStream.range(0, 300)
                  .forEach(i -> sums.addTraining(head, row(i), target(link, unit * cost(i)), 1));
              return HeadSums.read(shape(link), census, sums.words());
            });
    assertThat(solver.phase()).isEqualTo(HeadSolver.Phase.SOLVED);
    return solved;
  }

  /**
   * From {@code PoissonRegressor(alpha=100 * X.var(0).mean() * max(1, level) / level / 300)} on
   * cost / 100.
   */
  @ParameterizedTest
  @CsvSource({"0.5, 36.8326, 41.9749, 410.0352, 95.5349", "4, 32.2488, 32.7568, 488.6951, 83.3716"})
  void exactSumsGiveThePredictionsOfScikitLearn(
      double level, double at0, double at1, double at6, double at10) {
    LogLink link = new LogLink(level);
    float[] head = solved(link, false, 1);
    Map.of(0, at0, 1, at1, 6, at6, 10, at10)
        .forEach((i, right) ->
            assertThat(predicted(link, head, i)).isCloseTo(right, withinPercentage(0.1)));
  }

  @ParameterizedTest
  @CsvSource({"false, 0.001", "false, 300", "true, 2", "true, 100"})
  void theMeanIsFoundFarFromTheStart(boolean continues, double unit) {
    LogLink link = new LogLink(1);
    float[] head = solved(link, continues, unit);
    assertThat(IntStream.range(0, 300).mapToDouble(i -> predicted(link, head, i)).sum())
        .isCloseTo(
            unit * IntStream.range(0, 300).mapToDouble(i -> cost(i)).sum(), withinPercentage(1));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void atEpsilon3AMostlyZeroCostKeepsItsMean(boolean continues) {
    LogLink link = new LogLink(0.3);
    List<HeadRecord> site =
        IntStream.range(0, 9_000)
            .mapToObj(i ->
                new HeadRecord(
                    List.of(row(i)),
                    List.of(target(link, i % 20 < (i % 3 == 0 ? 4 : 1) ? 1_000 : 0)),
                    1,
                    1))
            .toList();
    float[] head =
        new NoisyExchanges(shape(link), false, NoisyVersion.SECOND, 8.86, 3)
            .solve(
                List.of(site),
                32,
                new SecretStream(new byte[32]),
                continues ? new float[] {0, 0, 1, -1} : null);
    assertThat(IntStream.range(0, 231).mapToDouble(i -> predicted(link, head, i)).sum() / 231)
        .isCloseTo(100, withinPercentage(10));
    assertThat(predicted(link, head, 0) / predicted(link, head, 77)).isBetween(3.0, 5.0);
  }
}
