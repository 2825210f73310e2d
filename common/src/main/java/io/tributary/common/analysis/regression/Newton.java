package io.tributary.common.analysis.regression;

import io.tributary.common.analysis.Analysis;
import io.tributary.common.analysis.Analysis.Progress;
import io.tributary.common.analysis.Cholesky;
import io.tributary.common.model.AnalysisRules.Method;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Newton's method with step halving, on standardised columns.
 *
 * <p>Sums of products lose twice as many digits as R's QR decomposition does. So where columns are
 * nearly collinear, sites are told to differentiate by combinations of them that are orthonormal.
 *
 * @param terms the {@link Predictor}s in the model
 * @param beta at which sites are asked; at the end, the estimates
 * @param basis B, a row for each term: sites take the columns XB, or X while it is empty. At the
 *     end BB′ is the inverse information
 * @param trail null before the first answer
 */
record Newton(
    List<Integer> terms, List<Double> beta, List<List<Double>> basis, @Nullable Trail trail) {
  /** The square of the last step, in standard errors. */
  private static final double CONVERGED = 1e-14;

  /** A step that promises less deviance than this gains nothing. */
  private static final double FLAT = 1e-8;

  /** Of a coefficient's step beside its size, as the next. */
  private static final double MOVING = 1e-4;

  private static final double ROUNDING = 1e-11;
  private static final double ILL_CONDITIONED = 1e-4;

  /**
   * What is remembered of earlier rounds.
   *
   * @param from the last coefficients that were accepted, with their deviance
   * @param gain score · step there
   * @param drifts steps in a row that gained nothing and still moved
   */
  record Trail(
      double nullDeviance,
      double scoreTest,
      List<Double> from,
      double deviance,
      double gain,
      int drifts) {}

  static Newton start(List<Integer> terms, double first) {
    return new Newton(
        terms,
        IntStream.range(0, terms.size()).mapToObj(i -> i == 0 ? first : 0).toList(),
        List.of(),
        null);
  }

  /** Asks for the plain derivatives, which a site gives once there is a trail. */
  Newton withoutFirstStep() {
    return new Newton(terms, beta, basis, new Trail(0, 0, beta, 0, 0, 0));
  }

  /** The next coefficients, the estimates, or why there are none. */
  Progress<Newton> next(
      Derivatives here, Method method, long rows, List<Predictor> names, boolean lastRound) {
    if (trail != null && here.deviance - trail.deviance > FLAT * (trail.deviance + 1)) {
      double[][] ends = {Vectors.array(trail.from), Vectors.array(beta)};
      return new Analysis.Next<>(
          new Newton(
              terms,
              Vectors.list(Vectors.combined(ends, new double[] {0.5, 0.5}, beta.size())),
              basis,
              trail));
    }
    Cholesky factor = new Cholesky(terms.size(), here.information);
    List<Integer> kept = factor.kept();
    if (trail != null && kept.size() < terms.size()) {
      return diverged(trail, names);
    }
    if (kept.isEmpty()) {
      return new Analysis.Failed<>(
          "no covariate varies among those at risk within a site: nothing can be estimated");
    }
    double[] white = factor.whiten(here.score);
    double gain = Vectors.dot(white, white);
    List<double[]> root = kept.stream().map(term -> factor.whiten(basisRow(term))).toList();
    List<Double> from = kept.stream().map(beta::get).toList();
    List<Double> to =
        IntStream.range(0, kept.size())
            .mapToObj(i -> from.get(i) + Vectors.dot(root.get(i), white))
            .toList();
    double move = DoubleStream.of(moves(from, to)).max().orElse(0);
    boolean sharp = factor.leastShare() >= ILL_CONDITIONED;
    double dispersion = method == Method.LINEAR ? here.deviance / rows : 1;
    boolean done =
        trail != null
            && sharp
            && (move < ROUNDING || (gain < CONVERGED * dispersion && move < MOVING));
    // Near a maximum the gain is squared in each step. Towards infinity it only shrinks by e.
    int drifts =
        trail != null
                && method != Method.LINEAR
                && gain < FLAT
                && gain > trail.gain / 10
                && move >= MOVING
            ? trail.drifts + 1
            : 0;
    // Poisson's first step does not start from the coefficients, so it is never halved.
    Trail longer =
        trail == null
            ? new Trail(
                here.deviance,
                gain,
                from,
                method == Method.POISSON ? Double.MAX_VALUE : here.deviance,
                gain,
                0)
            : new Trail(trail.nullDeviance, trail.scoreTest, from, here.deviance, gain, drifts);
    Newton next =
        new Newton(
            kept.stream().map(terms::get).toList(),
            to,
            done || !sharp ? root.stream().map(Vectors::list).toList() : basis,
            longer);
    if (done) {
      return new Analysis.Done<>(next);
    }
    return drifts > 1 || lastRound ? next.diverged(longer, names) : new Analysis.Next<>(next);
  }

  /** Solves Bz = v for a converged fit, whose basis B is an upper triangle. */
  double[] inBasis(double[] vector) {
    double[] solved = new double[vector.length];
    for (int i = vector.length - 1; i >= 0; i--) {
      solved[i] = (vector[i] - Vectors.dot(basisRow(i), solved)) / basis.get(i).get(i);
    }
    return solved;
  }

  /** The places of the coefficients of each term of the formula. */
  Map<String, List<Integer>> byTerm(List<Predictor> predictors) {
    return IntStream.range(0, terms.size())
        .boxed()
        .collect(
            Collectors.groupingBy(
                i -> predictors.get(terms.get(i)).term(), LinkedHashMap::new, Collectors.toList()));
  }

  private double[] basisRow(int term) {
    return basis.isEmpty() ? Vectors.unit(term, terms.size()) : Vectors.array(basis.get(term));
  }

  private static double[] moves(List<Double> from, List<Double> to) {
    return IntStream.range(0, from.size())
        .mapToDouble(i -> Math.abs(to.get(i) - from.get(i)) / (1 + Math.abs(from.get(i))))
        .toArray();
  }

  private Progress<Newton> diverged(Trail last, List<Predictor> names) {
    double[] moves = moves(last.from, beta);
    String moving =
        IntStream.range(0, moves.length)
            .filter(i -> moves[i] >= MOVING)
            .boxed()
            .sorted(Comparator.comparingDouble(i -> -Math.abs(beta.get(i))))
            .map(i -> names.get(terms.get(i)))
            .filter(term -> term.kind() != Predictor.Kind.INTERCEPT)
            .map(Predictor::name)
            .collect(Collectors.joining(", "));
    return new Analysis.Failed<>(
        (last.gain < 1
                ? "separation: the outcome of some rows is predicted perfectly, so an estimate is infinite. Leave a term out, or merge its levels. These grow without bound, the largest first: "
                : "the fit does not converge: look for extreme values or separation in ")
            + moving);
  }
}
