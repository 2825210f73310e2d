package io.tributary.common.analysis.summary;

import io.tributary.common.analysis.result.TableOne.Part;
import io.tributary.common.analysis.result.TableOne.Summary;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import org.jspecify.annotations.Nullable;

/**
 * The absolute standardised mean difference of a column, averaged over all pairs of groups. That of
 * a category is the Mahalanobis distance of its proportions (Yang and Dalton 2012).
 */
final class StandardisedDifference {
  private StandardisedDifference() {}

  /** The differences between the groups that have rows, by the columns' names. */
  static Map<String, Double> byColumn(List<Part> groups) {
    Map<String, Double> differences = new LinkedHashMap<>();
    groups.stream()
        .filter(group -> group.rows() > 0)
        .flatMap(group -> group.columns().stream())
        .collect(Collectors.groupingBy(Summary::name, LinkedHashMap::new, Collectors.toList()))
        .forEach((name, column) -> of(column).ifPresent(value -> differences.put(name, value)));
    return differences;
  }

  /** Empty if it is undefined, or needs a withheld figure, which it would give away. */
  private static OptionalDouble of(List<Summary> groups) {
    double sum = 0;
    int pairs = 0;
    for (int g = 0; g < groups.size(); g++) {
      for (int h = 0; h < g; h++, pairs++) {
        sum +=
            groups.get(g).levels().isEmpty()
                ? ofNumbers(groups.get(g), groups.get(h))
                : ofShares(shares(groups.get(g)), shares(groups.get(h)));
      }
    }
    return DoubleStream.of(sum / pairs).filter(Double::isFinite).findFirst();
  }

  private static double orNaN(@Nullable Number figure) {
    return figure == null ? Double.NaN : figure.doubleValue();
  }

  private static double ofNumbers(Summary one, Summary other) {
    double difference = Math.abs(orNaN(one.mean()) - orNaN(other.mean()));
    return difference == 0
        ? 0
        : difference
            * Math.sqrt(2)
            / StrictMath.hypot(orNaN(one.standardDeviation()), orNaN(other.standardDeviation()));
  }

  private static double[] shares(Summary of) {
    return of.levels().stream().mapToDouble(level -> orNaN(level.count()) / of.count()).toArray();
  }

  /**
   * The mean covariance is that of the mean shares less a term of rank one, so the formula of
   * Sherman and Morrison gives the distance without a matrix. It is infinite if the groups share no
   * level.
   */
  private static double ofShares(double[] p, double[] q) {
    double apart = 0;
    double shared = 0;
    for (int i = 0; i < p.length; i++) {
      if (p[i] + q[i] != 0) {
        apart += (p[i] - q[i]) * (p[i] - q[i]) / (p[i] + q[i]);
        shared += p[i] * q[i] / (p[i] + q[i]);
      }
    }
    return Math.sqrt(apart / shared);
  }
}
