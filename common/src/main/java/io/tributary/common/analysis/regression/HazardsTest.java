package io.tributary.common.analysis.regression;

import io.tributary.common.analysis.Cholesky;
import io.tributary.common.analysis.Distributions;
import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.result.ChiSquaredTest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tests proportional hazards as R's {@code cox.zph(fit, transform = "identity")} does: the score
 * test of adding each term times the follow-up time (Grambsch and Therneau 1994). It takes one more
 * round.
 *
 * @param tests of each term, then of all together; null until the sites have answered
 */
record HazardsTest(@Nullable List<ChiSquaredTest> tests) {
  /**
   * Sites send their derivatives with each event weighted by 1, by its time, and by the square of
   * that.
   */
  static final int POWERS = 3;

  /**
   * Tests a converged fit. Sites have differentiated by its orthonormal basis, so nearly collinear
   * terms lose no digits.
   */
  static HazardsTest of(Newton fit, List<Predictor> predictors, SumReader sums) {
    int size = fit.terms().size();
    List<Derivatives> byPower =
        IntStream.range(0, POWERS).mapToObj(any -> new Derivatives(size, sums)).toList();
    List<double[]> basis = IntStream.range(0, size).mapToObj(i -> Vectors.unit(i, size)).toList();
    List<ChiSquaredTest> tests = new ArrayList<>();
    fit.byTerm(predictors)
        .forEach((term, places) ->
            test(term, byPower, basis, places.stream().map(i -> fit.inBasis(basis.get(i))).toList())
                .ifPresent(tests::add));
    test("global", byPower, basis, basis).ifPresent(tests::add);
    return new HazardsTest(tests);
  }

  /**
   * The score test of some directions; empty if the times of the events do not vary enough for it.
   */
  private static Optional<ChiSquaredTest> test(
      String name, List<Derivatives> byPower, List<double[]> fitted, List<double[]> tested) {
    List<double[]> directions = Stream.concat(fitted.stream(), tested.stream()).toList();
    double[] score = new double[directions.size()];
    double[] information =
        Arrays.copyOf(byPower.get(0).information, Cholesky.entries(score.length));
    System.arraycopy(byPower.get(0).score, 0, score, 0, fitted.size());
    for (int i = fitted.size(); i < score.length; i++) {
      score[i] = Vectors.dot(directions.get(i), byPower.get(1).score);
      double[] withFitted = byPower.get(1).informationTimes(directions.get(i));
      double[] withTested = byPower.get(2).informationTimes(directions.get(i));
      for (int j = 0; j <= i; j++) {
        information[Cholesky.entries(i) + j] =
            Vectors.dot(directions.get(j), j < fitted.size() ? withFitted : withTested);
      }
    }
    Cholesky factor = new Cholesky(score.length, information);
    return factor.kept().size() < score.length
        ? Optional.empty()
        : Optional.of(Distributions.chiSquared(name, factor.inverseForm(score), tested.size()));
  }
}
