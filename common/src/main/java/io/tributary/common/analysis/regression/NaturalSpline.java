package io.tributary.common.analysis.regression;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The basis of a natural cubic spline. It is that of R's {@code ns}, so that coefficients compare:
 * cubic B-splines without the first, rotated to those without curvature at both boundary knots.
 */
final class NaturalSpline {
  private static final int ORDER = 4;

  private final double[] knots; // each boundary knot four times
  private final int splines;
  private final List<double[]> reflections = new ArrayList<>();

  /** Takes ascending knots, of which the outer two are the boundary. */
  NaturalSpline(double[] stated) {
    splines = stated.length + 1;
    knots =
        IntStream.range(1 - ORDER, stated.length + ORDER - 1)
            .mapToDouble(i -> stated[Math.max(0, Math.min(stated.length - 1, i))])
            .toArray();
    // Householder's QR decomposition of the two constraints.
    for (double boundary : new double[] {knots[0], knots[knots.length - 1]}) {
      int pivot = reflections.size();
      double[] normal = reflected(derivatives(boundary, 2));
      Arrays.fill(normal, 0, pivot, 0);
      normal[pivot] += (normal[pivot] < 0 ? -1 : 1) * Math.sqrt(Vectors.dot(normal, normal));
      reflections.add(normal);
    }
  }

  /**
   * The basis at a value: one number fewer than there are knots. It is linear beyond the boundary.
   */
  double[] at(double x) {
    double inside = Math.max(knots[0], Math.min(knots[knots.length - 1], x));
    double[] values = derivatives(inside, 0);
    if (x != inside) {
      values = plus(values, x - inside, derivatives(inside, 1));
    }
    return Arrays.copyOfRange(reflected(values), reflections.size(), splines);
  }

  private double[] reflected(double[] vector) {
    double[] result = vector;
    for (double[] normal : reflections) {
      result = plus(result, -2 * Vectors.dot(normal, result) / Vectors.dot(normal, normal), normal);
    }
    return result;
  }

  private double[] plus(double[] vector, double factor, double[] other) {
    return Vectors.combined(new double[][] {vector, other}, new double[] {1, factor}, splines);
  }

  /** A derivative of each B-spline but the first, by the recursion of Cox and de Boor. */
  private double[] derivatives(double x, int derivative) {
    int span = ORDER - 1;
    while (span < splines && x >= knots[span + 1]) {
      span++;
    }
    double[] values = new double[knots.length];
    values[span] = 1;
    for (int degree = 1; degree < ORDER; degree++) {
      boolean differentiates = degree >= ORDER - derivative;
      for (int i = span - degree; i <= span; i++) {
        double left = values[i] == 0 ? 0 : values[i] / (knots[i + degree] - knots[i]);
        double right =
            values[i + 1] == 0 ? 0 : values[i + 1] / (knots[i + degree + 1] - knots[i + 1]);
        values[i] =
            differentiates
                ? degree * (left - right)
                : (x - knots[i]) * left + (knots[i + degree + 1] - x) * right;
      }
    }
    return Arrays.copyOfRange(values, 1, splines + 1);
  }
}
