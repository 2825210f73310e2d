package io.tributary.training.scoring;

import io.tributary.common.job.Objective;
import io.tributary.common.scores.ClassCounts;
import io.tributary.common.scores.Ranking;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Computes the scores of classes, entities and numbers when each record counts a given number of
 * times.
 */
final class WeightedScores {
  private final List<List<ScoredExample>> records;
  private final Objective objective;
  private final int types;
  private final List<TypeCounts> ofAllRecords;
  private final Map<Integer, ClassOrder> orders = new TreeMap<>(); // of the types with an AUC
  private final double[] squaredErrors; // of each record; empty without probabilities
  private final int[] sizes;

  WeightedScores(List<List<ScoredExample>> records, Objective objective, int types) {
    this.records = records;
    this.objective = objective;
    this.types = types;
    int[] once = new int[records.size()];
    Arrays.fill(once, 1);
    this.ofAllRecords = counts(records, types, once);
    int first = objective == Objective.CLASSIFICATION ? ClassCounts.firstRanked(types) : 0;
    boolean ranked = records.stream().flatMap(List::stream).anyMatch(ScoredExample::isRanked);
    for (int type = first; ranked && type < types; type++) {
      ClassOrder order = new ClassOrder(records, type);
      if (order.fewer() > 0) {
        orders.put(type, order);
      }
    }
    this.squaredErrors =
        records.stream()
            .limit(ranked ? records.size() : 0)
            .mapToDouble(record -> record.stream().mapToDouble(ScoredExample::squaredError).sum())
            .toArray();
    this.sizes = records.stream().mapToInt(List::size).toArray();
  }

  /** The scores of each of up to {@link PackedWeights#RESAMPLES} resamples. */
  List<Map<Metric, Double>> of(int[][] weights) {
    if (objective == Objective.REGRESSION) {
      return Stream.of(weights).map(this::ofNumbers).toList();
    }
    PackedWeights packed = new PackedWeights(weights);
    double[] aucs = new double[weights.length];
    double[] precisions = new double[weights.length];
    for (ClassOrder order : orders.values()) {
      long[][] levels = order.counts(packed);
      for (int r = 0; r < levels.length; r++) {
        aucs[r] += ClassOrder.auc(levels[r]);
        precisions[r] += Ranking.averagePrecision(levels[r]);
      }
    }
    return IntStream.range(0, weights.length)
        .mapToObj(r -> ofTypes(weights[r], aucs[r], precisions[r]))
        .toList();
  }

  /** The AUC or the average precision of each type that has one. */
  Map<Integer, Double> byType(Metric metric, int[] weights) {
    ToDoubleFunction<long[]> score =
        metric == Metric.AUC ? ClassOrder::auc : Ranking::averagePrecision;
    Map<Integer, Double> all = new TreeMap<>();
    orders.forEach((type, order) -> all.put(type, score.applyAsDouble(order.counts(weights))));
    return all;
  }

  /** The counts of each class, label or entity type. */
  static List<TypeCounts> counts(List<List<ScoredExample>> records, int types, int[] weights) {
    long[] expected = new long[types];
    long[] predicted = new long[types];
    long[] both = new long[types];
    forEach(
        records,
        weights,
        (example, weight) -> {
          if (example instanceof ScoredExample.Choice choice) {
            expected[choice.label()] += weight;
            predicted[choice.answer()] += weight;
            both[choice.label()] += weight * choice.right();
          } else if (example instanceof ScoredExample.Found found) {
            for (ScoredExample.Count count : found.counts()) {
              expected[count.type()] += weight * count.expected();
              predicted[count.type()] += weight * count.predicted();
              both[count.type()] += weight * count.both();
            }
          }
        });
    return IntStream.range(0, types)
        .mapToObj(type -> new TypeCounts(expected[type], predicted[type], both[type]))
        .toList();
  }

  private static void forEach(
      List<List<ScoredExample>> records, int[] weights, ObjIntConsumer<ScoredExample> each) {
    for (int record = 0; record < weights.length; record++) {
      if (weights[record] > 0) {
        for (ScoredExample example : records.get(record)) {
          each.accept(example, weights[record]);
        }
      }
    }
  }

  /** Takes the sums of the types' AUCs and average precisions. */
  private Map<Metric, Double> ofTypes(int[] weights, double aucs, double precisions) {
    List<TypeCounts> all = counts(records, types, weights);
    Map<Metric, Double> scores = new EnumMap<>(Metric.class);
    // As in scikit-learn and seqeval, a type that is neither expected nor predicted has no score.
    scores.put(
        Metric.MACRO_F1, mean(all.stream().filter(TypeCounts::occurs).mapToDouble(TypeCounts::f1)));
    List<TypeCounts> averaged;
    if (objective == Objective.CLASSIFICATION) {
      averaged = all.stream().skip(types == 2 ? 1 : 0).filter(TypeCounts::occurs).toList();
      scores.put(
          Metric.BALANCED_ACCURACY,
          mean(all.stream().filter(type -> type.expected() > 0).mapToDouble(TypeCounts::recall)));
    } else {
      averaged = List.of(all.stream().reduce(new TypeCounts(0, 0, 0), TypeCounts::plus));
    }

    // These are no numbers if a resample has left one of the types without cases.
    scores.put(Metric.AUC, aucs / orders.size());
    scores.put(Metric.AVERAGE_PRECISION, precisions / orders.size());
    scores.put(Metric.BRIER, brier(weights));
    scores.put(Metric.F1, mean(averaged.stream().mapToDouble(TypeCounts::f1)));
    scores.put(Metric.PRECISION, mean(averaged.stream().mapToDouble(TypeCounts::precision)));
    scores.put(Metric.RECALL, mean(averaged.stream().mapToDouble(TypeCounts::recall)));
    // A resample that has lost a rare class would give a mean over other classes, which is another
    // score.
    if (hasLostAny(all, TypeCounts::occurs)) {
      scores.remove(Metric.MACRO_F1);
      if (objective == Objective.CLASSIFICATION && types > 2) {
        List.of(Metric.F1, Metric.PRECISION, Metric.RECALL).forEach(scores::remove);
      }
    }
    if (hasLostAny(all, type -> type.expected() > 0)) {
      List.of(Metric.BALANCED_ACCURACY, Metric.AUC, Metric.AVERAGE_PRECISION)
          .forEach(scores::remove);
    }
    return scores;
  }

  private boolean hasLostAny(List<TypeCounts> resample, Predicate<TypeCounts> present) {
    return resample.stream().filter(present).count()
        < ofAllRecords.stream().filter(present).count();
  }

  private static double mean(DoubleStream values) {
    return values.average().orElse(Double.NaN);
  }

  private double brier(int[] weights) {
    double sum = 0;
    double examples = 0;
    for (int record = 0; record < squaredErrors.length; record++) {
      sum += weights[record] * squaredErrors[record];
      examples += (double) weights[record] * sizes[record];
    }
    return sum / examples;
  }

  private Map<Metric, Double> ofNumbers(int[] weights) {
    Moments sums = new Moments();
    forEach(records, weights, (example, weight) -> sums.add((ScoredExample.Value) example, weight));
    return Map.of(
        Metric.RMSE,
        Math.sqrt(sums.squaredError / sums.count),
        Metric.MAE,
        sums.absoluteError / sums.count,
        Metric.R2,
        1 - sums.squaredError / sums.labelSquares,
        Metric.PEARSON,
        sums.products / Math.sqrt(sums.labelSquares * sums.answerSquares));
  }

  /** Welford's recurrence, in which equal values have a variance of exactly 0. */
  private static final class Moments {
    double count;
    double squaredError;
    double absoluteError;
    double labelMean;
    double answerMean;
    double labelSquares;
    double answerSquares;
    double products;

    void add(ScoredExample.Value value, int weight) {
      double error = value.answer() - value.label();
      double label = value.label() - labelMean;
      double answer = value.answer() - answerMean;
      count += weight;
      squaredError += weight * error * error;
      absoluteError += weight * Math.abs(error);
      labelMean += weight / count * label;
      answerMean += weight / count * answer;
      labelSquares += weight * label * (value.label() - labelMean);
      answerSquares += weight * answer * (value.answer() - answerMean);
      products += weight * label * (value.answer() - answerMean);
    }
  }
}
