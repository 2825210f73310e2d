package io.tributary.training.scoring;

import io.tributary.common.job.Objective;
import io.tributary.common.scores.ClassCounts;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/**
 * Computes the scores of classes, entities and numbers when each record counts a given number of
 * times.
 */
final class WeightedScores {
  /** An example in the order of one class's probability or logit. */
  private record Ranked(double score, boolean ofClass, int record) {}

  private final List<List<ScoredExample>> records;
  private final Objective objective;
  private final int types;
  private final List<TypeCounts> ofAllRecords;
  private final Map<Integer, List<Ranked>> rankings = new TreeMap<>(); // of the types with an AUC

  WeightedScores(List<List<ScoredExample>> records, Objective objective, int types) {
    this.records = records;
    this.objective = objective;
    this.types = types;
    int[] once = new int[records.size()];
    Arrays.fill(once, 1);
    this.ofAllRecords = counts(once);
    int first = objective == Objective.CLASSIFICATION ? ClassCounts.firstRanked(types) : 0;
    for (int type = first; type < types; type++) {
      List<Ranked> ranking = ranking(type);
      if (Double.isFinite(auc(ranking, once))) {
        rankings.put(type, ranking);
      }
    }
  }

  private List<Ranked> ranking(int type) {
    List<Ranked> ranking = new ArrayList<>();
    for (int record = 0; record < records.size(); record++) {
      for (ScoredExample example : records.get(record)) {
        if (example instanceof ScoredExample.Choice choice) {
          ranking.add(new Ranked(choice.probabilities()[type], choice.label() == type, record));
        } else if (example instanceof ScoredExample.Found found
            && ClassCounts.firstRanked(found.logits().length) < found.logits().length) {
          ranking.add(new Ranked(found.logits()[type], found.expects(type), record));
        }
      }
    }
    ranking.sort(Comparator.comparingDouble(Ranked::score));
    return ranking;
  }

  Map<Metric, Double> of(int[] weights) {
    return objective == Objective.REGRESSION ? ofNumbers(weights) : ofTypes(weights);
  }

  /** The AUC of each type that has one. */
  Map<Integer, Double> aucs(int[] weights) {
    Map<Integer, Double> aucs = new TreeMap<>();
    rankings.forEach((type, ranking) -> aucs.put(type, auc(ranking, weights)));
    return aucs;
  }

  /** The counts of each class, label or entity type. */
  List<TypeCounts> counts(int[] weights) {
    long[] expected = new long[types];
    long[] predicted = new long[types];
    long[] both = new long[types];
    forEach(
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

  private void forEach(int[] weights, ObjIntConsumer<ScoredExample> each) {
    for (int record = 0; record < weights.length; record++) {
      if (weights[record] > 0) {
        for (ScoredExample example : records.get(record)) {
          each.accept(example, weights[record]);
        }
      }
    }
  }

  private Map<Metric, Double> ofTypes(int[] weights) {
    List<TypeCounts> all = counts(weights);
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
    // This is no number if a resample has left one of the types without cases or without others.
    scores.put(
        Metric.AUC, mean(rankings.values().stream().mapToDouble(ranking -> auc(ranking, weights))));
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
      List.of(Metric.BALANCED_ACCURACY, Metric.AUC).forEach(scores::remove);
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

  /** The share of pairs in which the class's example ranks above the other. A tie counts half. */
  private static double auc(List<Ranked> ranking, int[] weights) {
    double positives = 0;
    double negatives = 0;
    double wins = 0;
    int at = 0;
    while (at < ranking.size()) {
      double score = ranking.get(at).score();
      double tiedPositives = 0;
      double tiedNegatives = 0;
      do {
        Ranked next = ranking.get(at++);
        if (next.ofClass()) {
          tiedPositives += weights[next.record()];
        } else {
          tiedNegatives += weights[next.record()];
        }
      } while (at < ranking.size() && ranking.get(at).score() == score);
      wins += tiedPositives * (negatives + tiedNegatives / 2);
      positives += tiedPositives;
      negatives += tiedNegatives;
    }
    return wins / (positives * negatives);
  }

  private Map<Metric, Double> ofNumbers(int[] weights) {
    Moments sums = new Moments();
    forEach(weights, (example, weight) -> sums.add((ScoredExample.Value) example, weight));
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
