package io.tributary.common.analysis.regression;

import io.tributary.common.analysis.Moments;
import io.tributary.common.analysis.Verdict;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.AnalysisRules.Method;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The cross tables that a generalised linear model gives away. An estimate and its standard error
 * are a level's counts of the outcome in other numbers. In a model of categories alone, the
 * covariance is their tables with each other.
 *
 * <p>Score and information of the model without covariates hold these counts, so they are checked
 * before any coefficient is fitted. A cell is given as the combination of terms that is 1 in its
 * rows and 0 in all others.
 */
@NullMarked
final class CrossTables {
  private final AnalysisRules rules;
  private final Census census;
  private final List<Predictor> terms;
  private final Map<String, List<double[]>> categories = new LinkedHashMap<>();

  /** Finds the categories among these terms, of which the first is the intercept. */
  CrossTables(AnalysisRules rules, Census census, List<Predictor> terms) {
    this.rules = rules;
    this.census = census;
    this.terms = terms;
    for (int term = 1; term < terms.size() && rules.method() != Method.COX; term++) {
      Predictor each = terms.get(term);
      OptionalDouble lower =
          each.kind() == Predictor.Kind.NUMBER
              ? lowerCode(each.scaling(census))
              : each.level() == null ? OptionalDouble.empty() : OptionalDouble.of(0);
      if (lower.isPresent()) {
        double[] cell = Vectors.unit(term, terms.size());
        cell[0] = -lower.getAsDouble();
        List<double[]> cells =
            categories.computeIfAbsent(
                each.column(), any -> new ArrayList<>(List.of(Vectors.unit(0, terms.size()))));
        // The reference level has the rows that are left.
        cells.set(
            0,
            Vectors.combined(
                new double[][] {cells.getFirst(), cell}, new double[] {1, -1}, terms.size()));
        cells.add(cell);
      }
    }
  }

  boolean isEmpty() {
    return categories.isEmpty();
  }

  /** Returns k if a column's mean and variance show that it holds only k and k + 1. */
  private OptionalDouble lowerCode(Moments moments) {
    double lower = Math.floor(moments.mean());
    double share = moments.mean() - lower;
    double variance = moments.deviation() * moments.deviation() * (1 - 1.0 / census.rows().used());
    return variance > 0 && Math.abs(variance / (share * (1 - share)) - 1) < 1e-9
        ? OptionalDouble.of(lower)
        : OptionalDouble.empty();
  }

  /** Why there is no result, given the derivatives of the model without covariates. */
  Optional<String> failure(Derivatives sums) {
    Map<String, List<double[]>> byOutcome = new LinkedHashMap<>(categories);
    for (Interaction pair : Interaction.of(rules)) {
      List<double[]> seconds = categories.getOrDefault(pair.second().name(), List.of());
      byOutcome.put(
          pair.name(),
          categories.getOrDefault(pair.first().name(), List.of()).stream()
              .flatMap(first -> seconds.stream().map(second -> product(first, second)))
              .toList());
    }
    List<String> small = new ArrayList<>();
    byOutcome.forEach((name, cells) -> {
      if (cells.stream().anyMatch(cell -> hasFewOfAnOutcome(cell, sums))) {
        small.add(rules.outcome().name() + " by " + name);
      }
    });
    List<String> names = List.copyOf(categories.keySet());
    boolean onlyCategories =
        rules.covariates().stream()
            .allMatch(each -> each.values() != null || names.contains(each.name()));
    for (int i = 0; onlyCategories && weighsRowsAlike() && i < names.size(); i++) {
      List<double[]> rows = cells(names.get(i)).map(cell -> rows(cell, sums)).toList();
      for (String other : names.subList(i + 1, names.size())) {
        if (cells(other)
            .map(this::standardised)
            .anyMatch(cell -> rows.stream().anyMatch(each -> isSmall(Vectors.dot(each, cell))))) {
          small.add(names.get(i) + " by " + other);
        }
      }
    }
    return small.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "the result would give away a count below %s. Merge levels, leave a column out, or lower analysis.least-cell if such a count may be published. It is in the table of %s"
                .formatted(rules.cellBound(), String.join(", and of ", small)));
  }

  private Stream<double[]> cells(String category) {
    return categories.getOrDefault(category, List.of()).stream();
  }

  /** Otherwise {@link #rows} are shares of the exposure, and no counts. */
  private boolean weighsRowsAlike() {
    return rules.method() != Method.POISSON || (rules.exposure() == null && rules.offset() == null);
  }

  private boolean hasFewOfAnOutcome(double[] cell, Derivatives sums) {
    Moments outcome = census.outcome();
    double rows = rows(cell, sums)[0];
    double total =
        rows * outcome.mean()
            + Vectors.dot(standardised(cell), sums.score)
                * (rules.method() == Method.LINEAR ? outcome.scale() : 1);
    OptionalDouble lower = lowerCode(outcome);
    if (lower.isPresent() && weighsRowsAlike()) {
      double events = total - rows * lower.getAsDouble();
      return isSmall(events) || isSmall(rows - events);
    }
    return rules.method() == Method.POISSON && isSmall(total);
  }

  /** The sum of each standardised term over a cell's rows. The intercept's is their number. */
  private double[] rows(double[] cell, Derivatives sums) {
    double[] weighted = sums.informationTimes(standardised(cell));
    double weight = sums.information[0] / (double) census.rows().used();
    return Vectors.combined(new double[][] {weighted}, new double[] {1 / weight}, terms.size());
  }

  private boolean isSmall(double count) {
    return Verdict.isSmall(Math.round(count), rules.cellBound());
  }

  /** The same cell by the standardised terms, by which the sites differentiate. */
  private double[] standardised(double[] cell) {
    double[] scaled = new double[cell.length];
    for (int term = 0; term < cell.length; term++) {
      Moments by = terms.get(term).scaling(census);
      scaled[0] += cell[term] * by.mean();
      scaled[term] += cell[term] * by.scale();
    }
    return scaled;
  }

  /** The rows that two cells share, if the model has the interaction of their columns. */
  private double[] product(double[] first, double[] second) {
    double[] both = new double[terms.size()];
    for (int i : used(first)) {
      for (int j : used(second)) {
        List<Factor> factors =
            Stream.of(i, j).flatMap(term -> terms.get(term).factors().stream()).toList();
        IntStream.range(0, both.length)
            .filter(term -> terms.get(term).factors().equals(factors))
            .findFirst()
            .ifPresent(term -> both[term] += first[i] * second[j]);
      }
    }
    return both;
  }

  private static int[] used(double[] cell) {
    return IntStream.range(0, cell.length).filter(term -> cell[term] != 0).toArray();
  }
}
