package io.tributary.client.compare;

import io.tributary.client.answers.Answered;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.scores.ComparedScore;
import io.tributary.common.scores.PairedSums;
import io.tributary.common.scores.RareClass;
import io.tributary.training.scoring.Metric;
import io.tributary.training.scoring.ScoredExample;
import io.tributary.training.scoring.ScoredRecords;
import java.util.EnumMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * One model's scores, record by record. They stay at the site.
 *
 * @param parts what each record adds to a score's numerator and to its denominator
 */
record RecordScores(Map<ComparedScore, List<double[]>> parts) {
  static RecordScores of(ScoredRecords scored, int leastCell, boolean mainOnly) {
    return new RecordScores(
        switch (scored.objective()) {
          case CLASSIFICATION -> ofClasses(scored, leastCell, mainOnly);
          case TOKEN_CLASSIFICATION, MULTI_LABEL ->
              Map.of(ComparedScore.F1, scored.parts(Metric.F1));
          case REGRESSION -> Map.of(ComparedScore.RMSE, scored.parts(Metric.RMSE));
          default -> Map.of(ComparedScore.LOSS, scored.parts(Metric.LOSS));
        });
  }

  /** The accuracy of one answer for all is the count of a class, and an AUC's sums show it too. */
  private static Map<ComparedScore, List<double[]>> ofClasses(
      ScoredRecords scored, int leastCell, boolean mainOnly) {
    List<ScoredExample.Choice> all =
        scored.examples().map(ScoredExample.Choice.class::cast).toList();
    LongSummaryStatistics classes =
        all.stream()
            .collect(Collectors.groupingBy(ScoredExample.Choice::label, Collectors.counting()))
            .values()
            .stream()
            .collect(Collectors.summarizingLong(count -> count));
    boolean hasAuc =
        all.getFirst().probabilities().length == 2
            && classes.getMin() >= leastCell
            && (!mainOnly || RareClass.beside((double) classes.getMax() / all.size()))
            && scored.canCompare(Metric.AUC);
    Map<ComparedScore, List<double[]>> parts = new EnumMap<>(ComparedScore.class);
    if (!(mainOnly && hasAuc)
        && (leastCell == 1
            || all.stream().map(ScoredExample.Choice::answer).distinct().count() > 1)) {
      parts.put(ComparedScore.ACCURACY, scored.parts(Metric.ACCURACY));
    }
    if (hasAuc) {
      parts.put(ComparedScore.AUC, scored.parts(Metric.AUC));
    }
    return parts;
  }

  /** With tools only the calls are judged, as in {@code evaluate}. */
  static RecordScores of(List<Answered> answers) {
    Predicate<Answered> wantsCall = each -> !each.expected().isEmpty();
    Predicate<Answered> hasTools = each -> each.question().hasTools();
    return new RecordScores(
        Map.of(
            ComparedScore.RIGHT_CALLS,
            parts(answers, wantsCall, each -> each.hasRightCalls() ? 1 : 0),
            ComparedScore.NEEDLESS_CALLS,
            parts(
                answers,
                hasTools.and(wantsCall.negate()),
                each -> each.written().isEmpty() ? 0 : 1),
            ComparedScore.RIGHT_ANSWERS,
            parts(answers, hasTools.negate(), each -> each.error().isEmpty() ? 1 : 0),
            ComparedScore.ROUGE_L,
            parts(answers, hasTools.negate(), each -> each.texts().rougeL())));
  }

  private static List<double[]> parts(
      List<Answered> answers, Predicate<Answered> counts, ToDoubleFunction<Answered> value) {
    return answers.stream()
        .filter(counts)
        .collect(
            Collectors.groupingBy(
                Answered::record, TreeMap::new, Collectors.summarizingDouble(value)))
        .values()
        .stream()
        .map(record -> new double[] {record.getSum(), (double) record.getCount()})
        .toList();
  }

  /**
   * Pairs a score with the first model's. A loss is per token of the first model, so that models
   * with other tokenizers are measured alike.
   *
   * @param sameTokens whether they must have read the same tokens, to have read the same text
   */
  PairedSums beside(RecordScores first, ComparedScore score, boolean sameTokens) {
    List<double[]> own = parts.getOrDefault(score, List.of());
    List<double[]> other = first.parts.getOrDefault(score, List.of());
    if (own.size() != other.size()
        || (sameTokens
            && IntStream.range(0, own.size()).anyMatch(i -> own.get(i)[1] != other.get(i)[1]))) {
      throw new TaskRefusedException(
          "the models divide this site's data differently, so their scores cannot be paired: name a test set of many records by dataset");
    }
    return PairedSums.of(
        score != ComparedScore.LOSS
            ? own
            : IntStream.range(0, own.size())
                .mapToObj(i -> new double[] {own.get(i)[0], other.get(i)[1]})
                .toList(),
        other);
  }
}
