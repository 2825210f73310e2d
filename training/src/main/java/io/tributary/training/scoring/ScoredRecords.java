package io.tributary.training.scoring;

import io.tributary.common.job.Objective;
import io.tributary.common.scores.ClassCounts;
import io.tributary.common.scores.Interval;
import io.tributary.common.scores.Ranking;
import io.tributary.common.scores.RareClass;
import io.tributary.common.scores.RightAnswers;
import io.tributary.common.tags.ThresholdCounts;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * A model's answers, record by record. The examples of one record are resampled together, because
 * the tokens of a text and the rows of a person are not independent.
 */
public record ScoredRecords(Objective objective, List<List<ScoredExample>> records) {
  /** The records of one or more parts, in their order. */
  public static ScoredRecords join(List<ScoredRecords> parts) {
    return new ScoredRecords(
        parts.get(0).objective, parts.stream().flatMap(part -> part.records.stream()).toList());
  }

  public Stream<ScoredExample> examples() {
    return records.stream().flatMap(List::stream);
  }

  /** The same examples in at most so many records of neighbours. */
  public ScoredRecords inPassages(int max) {
    List<ScoredExample> all = examples().toList();
    long count = Math.min(max, all.size());
    return new ScoredRecords(
        objective,
        LongStream.range(0, count)
            .mapToObj(i ->
                all.subList((int) (i * all.size() / count), (int) ((i + 1) * all.size() / count)))
            .toList());
  }

  /** The answers of a model of several labels at its threshold, if it has a fitted one. */
  public ScoredRecords at(Optional<Double> threshold) {
    return objective != Objective.MULTI_LABEL || threshold.isEmpty()
        ? this
        : new ScoredRecords(
            objective,
            records.stream()
                .map(record ->
                    record.stream()
                        .<ScoredExample>map(
                            each -> ((ScoredExample.Found) each).at(threshold.get()))
                        .toList())
                .toList());
  }

  /**
   * Fits the threshold of so many labels on these records, as a job does on its validation data.
   */
  public Optional<Double> bestThreshold(int labels) {
    ThresholdCounts.Counter counter = new ThresholdCounts.Counter(labels);
    examples()
        .map(ScoredExample.Found.class::cast)
        .forEach(each -> counter.add(each.expected()::get, each.logits()));
    return counter.counted().best();
  }

  /** Whether every loss is a number. Without that there are no scores. */
  public boolean isFinite() {
    return examples().allMatch(example -> Double.isFinite(example.loss()));
  }

  /** Whether it is a classifier's, and one class has so many examples that accuracy says little. */
  public boolean hasRareClass() {
    if (objective != Objective.CLASSIFICATION) {
      return false;
    }
    var sizes =
        examples()
            .map(ScoredExample.Choice.class::cast)
            .collect(Collectors.groupingBy(ScoredExample.Choice::label, Collectors.counting()))
            .values()
            .stream()
            .mapToLong(size -> size)
            .summaryStatistics();
    return RareClass.beside((double) sizes.getMax() / sizes.getSum());
  }

  /** The scores by which two models are compared on these records, the main one first. */
  public List<Metric> compared() {
    if (canCompare(Metric.ANSWER_ACCURACY)) {
      return List.of(Metric.LOSS, Metric.ANSWER_ACCURACY);
    }
    return hasRareClass()
        ? Stream.of(Metric.AUC, Metric.LOSS, Metric.ACCURACY).filter(this::canCompare).toList()
        : Metric.compared(objective);
  }

  /** The whole answers of conversations, if there are any. */
  public Optional<RightAnswers> rightAnswers() {
    return examples().flatMap(each -> Stream.ofNullable(each.answers())).reduce(RightAnswers::plus);
  }

  /** An AUC needs enough examples of each class, and an answer accuracy a whole answer. */
  public boolean canCompare(Metric metric) {
    if (metric == Metric.ANSWER_ACCURACY) {
      return rightAnswers().isPresent();
    }
    return metric != Metric.AUC || AucScore.of(records).isPresent();
  }

  /** One of {@link #compared}. */
  public Estimate score(Metric metric) {
    return metric == Metric.AUC
        ? AucScore.of(records).orElseThrow().estimate()
        : new RatioScore(metric, records).estimate();
  }

  /** Returns what each record adds to the numerator and to the denominator of such a score. */
  public List<double[]> parts(Metric metric) {
    return metric == Metric.AUC
        ? AucScore.of(records).orElseThrow().parts()
        : new RatioScore(metric, records).parts();
  }

  /** Such a score, minus that of another model on the same records. */
  public Difference minus(ScoredRecords other, Metric metric) {
    if (other.records.size() != records.size()) {
      throw new IllegalArgumentException("the models were scored on different records");
    }
    if (metric == Metric.AUC) {
      return AucScore.of(records).orElseThrow().minus(AucScore.of(other.records).orElseThrow());
    }
    return new RatioScore(metric, records)
        .minus(new RatioScore(metric, other.records), objective == Objective.REGRESSION);
  }

  /**
   * All usual scores of the objective that these records define.
   *
   * @param types the number of classes, labels or entity types
   * @param resampled called after each resample
   */
  public Map<Metric, Estimate> scores(int types, Runnable resampled) {
    Map<Metric, Estimate> scores = new EnumMap<>(Metric.class);
    Estimate loss = score(Metric.LOSS);
    scores.put(Metric.LOSS, loss);
    if (canCompare(Metric.ANSWER_ACCURACY)) {
      scores.put(Metric.ANSWER_ACCURACY, score(Metric.ANSWER_ACCURACY));
    }
    if (objective != Objective.REGRESSION) {
      scores.put(Metric.ACCURACY, score(Metric.ACCURACY));
    }
    if (types > 0 || objective == Objective.REGRESSION) {
      WeightedScores weighted = new WeightedScores(records, objective, types);
      scores.putAll(
          Bootstrap.inBlocks(
              records.size(),
              PackedWeights.RESAMPLES,
              weights -> {
                Stream.of(weights).forEach(any -> resampled.run());
                return weighted.of(weights);
              }));
    } else {
      Interval of = loss.interval();
      if (Double.isFinite(Math.exp(of == null ? loss.value() : of.upper()))) {
        scores.put(
            Metric.PERPLEXITY,
            new Estimate(
                Math.exp(loss.value()),
                of == null ? null : new Interval(Math.exp(of.lower()), Math.exp(of.upper()))));
      }
    }
    return scores;
  }

  /** The counts of each of so many classes, labels or entity types. */
  public List<TypeCounts> counts(int types) {
    return WeightedScores.counts(records, types, once());
  }

  private int[] once() {
    return records.stream().mapToInt(any -> 1).toArray();
  }

  /**
   * The AUC of each label of a multi-label model, by its name. A label that all examples have, or
   * none, has no AUC and is left out.
   */
  public Map<String, Double> aucByLabel(List<String> labels) {
    return objective == Objective.MULTI_LABEL
        ? rankingScores(labels).getOrDefault(Metric.AUC, Map.of())
        : Map.of();
  }

  /** The AUC and the average precision of each label or class. Of two classes, of the second. */
  public Map<Metric, Map<String, Double>> rankingScores(List<String> classes) {
    WeightedScores weighted = new WeightedScores(records, objective, classes.size());
    Map<Metric, Map<String, Double>> scores = new EnumMap<>(Metric.class);
    for (Metric metric : List.of(Metric.AUC, Metric.AVERAGE_PRECISION)) {
      Map<String, Double> byName = new LinkedHashMap<>();
      weighted.byType(metric, once()).forEach((type, of) -> byName.put(classes.get(type), of));
      scores.put(metric, byName);
    }
    return scores;
  }

  /** Each example once for each of so many classes or labels. Of two classes, for the second. */
  public Ranking pooledRanking(int types) {
    DoubleStream.Builder others = DoubleStream.builder();
    DoubleStream.Builder cases = DoubleStream.builder();
    int first = objective == Objective.CLASSIFICATION ? ClassCounts.firstRanked(types) : 0;
    examples()
        .filter(ScoredExample::isRanked)
        .forEach(example -> {
          for (int type = first; type < types; type++) {
            (example.expects(type) ? cases : others).add(example.logOdds(type));
          }
        });
    return Ranking.of(others.build().toArray(), cases.build().toArray());
  }

  /** A classifier's examples, with a row for each true class and a column for each answer. */
  public int[][] confusionMatrix(int classes) {
    int[][] matrix = new int[classes][classes];
    examples()
        .map(ScoredExample.Choice.class::cast)
        .forEach(choice -> matrix[choice.label()][choice.answer()]++);
    return matrix;
  }
}
