package io.tributary.training.scoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.job.Objective;
import io.tributary.common.store.Json;
import io.tributary.common.tags.MatchCounter;
import io.tributary.common.tags.TagSet;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.DoubleFunction;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Scores, intervals and tests against those of {@code src/test/python/scores_oracle.py}. */
class ScoredRecordsTest {
  private static final TagSet TAGS = new TagSet(TagSet.iob2(List.of("PER", "LOC")));

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4})
  void scoresAndIntervalsAreThoseOfScikitLearnSeqevalAndSciPy(int line) throws IOException {
    JsonNode oracle =
        Json.MAPPER.readTree(
            Files.readAllLines(Path.of("src/test/resources/scores.jsonl")).get(line));
    ScoredRecords one = read(oracle, "one");
    Map<String, Estimate> scores = new HashMap<>();
    one.scores(oracle.get("types").asInt(), () -> {})
        .forEach((metric, score) -> scores.put(metric.key(), score));
    assertThat(oracle.get("scores").properties())
        .isNotEmpty()
        .allSatisfy(each -> assertAgrees(scores.get(each.getKey()), each.getValue()));

    Difference difference =
        one.minus(read(oracle, "other"), Metric.compared(one.objective()).get(0));
    assertAgrees(difference.estimate(), oracle.get("difference"));
    double p = oracle.get("p").asDouble();
    assertThat(difference.p()).isCloseTo(p, within(0.07 * Math.sqrt(p)));
  }

  /** Two bootstraps of 2,000 resamples differ by about 2 % of the width at each end. */
  private static void assertAgrees(Estimate ours, JsonNode theirs) {
    double lower = theirs.get(1).asDouble();
    double upper = theirs.get(2).asDouble();
    assertThat(ours.value()).isCloseTo(theirs.get(0).asDouble(), within(1e-9));
    assertThat(ours.interval().lower()).isCloseTo(lower, within(0.08 * (upper - lower)));
    assertThat(ours.interval().upper()).isCloseTo(upper, within(0.08 * (upper - lower)));
  }

  private static ScoredRecords read(JsonNode oracle, String model) {
    Objective objective =
        Objective.valueOf(
            oracle.get("objective").asText().toUpperCase(Locale.ROOT).replace('-', '_'));
    return new ScoredRecords(
        objective,
        Stream.of(Json.MAPPER.convertValue(oracle.get(model), double[][][].class))
            .map(rows -> examples(objective, rows))
            .toList());
  }

  private static List<ScoredExample> examples(Objective objective, double[][] rows) {
    if (objective == Objective.TOKEN_CLASSIFICATION) {
      MatchCounter counter = new MatchCounter(2);
      counter.addTags(
          TAGS,
          Stream.of(rows).mapToInt(row -> (int) row[0]).toArray(),
          Stream.of(rows).mapToInt(row -> (int) row[1]).toArray());
      return List.of(ScoredExample.Found.of(0, rows.length, counter.counts()));
    }
    return Stream.of(rows)
        .<ScoredExample>map(row ->
            switch (objective) {
              case CLASSIFICATION ->
                  ScoredExample.Choice.of(
                      -Math.log(row[1 + (int) row[0]]),
                      (int) row[0],
                      Arrays.copyOfRange(row, 1, row.length));
              case REGRESSION -> new ScoredExample.Value(0, row[0], row[1]);
              default -> new ScoredExample.Tokens(row[0], (long) row[1], (long) row[2], null);
            })
        .toList();
  }

  private static ScoredRecords classifier(int records, IntPredicate right) {
    return new ScoredRecords(
        Objective.CLASSIFICATION,
        IntStream.range(0, records)
            .mapToObj(i ->
                examples(
                    Objective.CLASSIFICATION,
                    new double[][] {
                      right.test(i) ? new double[] {1, 0.2, 0.8} : new double[] {1, 0.8, 0.2}
                    }))
            .toList());
  }

  /** McNemar's exact p is 0.0625 for five to none, and 0.031 for six. */
  @Test
  void fiveMoreRightAnswersAreWithinChanceAndSixAreNot() {
    ScoredRecords perfect = classifier(100, i -> true);
    assertThat(perfect.minus(classifier(100, i -> i >= 5), Metric.ACCURACY).verdict())
        .isEqualTo(Difference.Verdict.WITHIN_CHANCE);
    ScoredRecords worse = classifier(100, i -> i >= 6);
    for (Metric metric : List.of(Metric.ACCURACY, Metric.LOSS)) {
      assertThat(perfect.minus(worse, metric).verdict()).isEqualTo(Difference.Verdict.BETTER);
      assertThat(worse.minus(perfect, metric).verdict()).isEqualTo(Difference.Verdict.WORSE);
      assertThat(worse.minus(worse, metric).p()).isEqualTo(1);
    }
  }

  @Test
  @Tag("slow")
  void equallyGoodModelsAreToldApartAtMostOnceInTwenty() {
    SplittableRandom random = new SplittableRandom(7);
    Supplier<ScoredRecords> model = () -> classifier(30, i -> random.nextDouble() < 0.7);
    assertThat(
            IntStream.range(0, 200)
                .filter(i ->
                    model.get().minus(model.get(), Metric.ACCURACY).verdict()
                        != Difference.Verdict.WITHIN_CHANCE)
                .count())
        .isLessThanOrEqualTo(10);
  }

  @Test
  void noIntervalClaimsCertaintyAndNoScoreIsInvented() {
    Map<Metric, Estimate> scores = classifier(20, i -> true).scores(2, () -> {});
    assertThat(scores.get(Metric.ACCURACY).interval().lower())
        .isCloseTo(20 / (20 + 1.96 * 1.96), within(1e-4));
    assertThat(scores.get(Metric.F1)).isEqualTo(new Estimate(1, null));
    assertThat(scores).doesNotContainKey(Metric.AUC);
    assertThat(classifier(9, i -> i > 3).score(Metric.LOSS).interval()).isNull();
  }

  @Test
  void aDifferenceOfRoundingIsWithinChanceEvenIfEveryRecordHasIt() {
    DoubleFunction<ScoredRecords> model =
        loss ->
            new ScoredRecords(
                Objective.LANGUAGE_MODEL,
                Collections.nCopies(50, List.of(new ScoredExample.Tokens(loss, 1, 0, null))));
    assertThat(model.apply(2).minus(model.apply(2.000001), Metric.LOSS).verdict())
        .isEqualTo(Difference.Verdict.WITHIN_CHANCE);
    assertThat(model.apply(2).minus(model.apply(2.01), Metric.LOSS).verdict())
        .isEqualTo(Difference.Verdict.BETTER);
  }

  @Test
  void aCertainButTinyDifferenceIsNegligibleUnlessTheLabelsAreTinyToo() {
    DoubleFunction<ScoredRecords> tokens =
        loss ->
            new ScoredRecords(
                Objective.LANGUAGE_MODEL,
                Collections.nCopies(50, List.of(new ScoredExample.Tokens(loss, 1, 1, null))));
    assertThat(
            tokens.apply(0.0002).minus(tokens.apply(0), Metric.LOSS).sentence("one", "the other"))
        .isEqualTo("By loss, the difference from the other is negligible: +0.00020.");
    DoubleFunction<ScoredRecords> numbers =
        error ->
            new ScoredRecords(
                Objective.REGRESSION,
                Collections.nCopies(50, List.of(new ScoredExample.Value(error * error, 0, error))));
    assertThat(numbers.apply(0.0002).minus(numbers.apply(0.0001), Metric.RMSE).verdict())
        .isEqualTo(Difference.Verdict.WORSE);
  }

  @Test
  void aMeanOverClassesHasNoIntervalIfResamplesOftenLackOneOfThem() {
    List<List<ScoredExample>> records =
        IntStream.range(0, 60)
            .mapToObj(i -> {
              double[] probabilities = new double[3];
              probabilities[i == 0 ? 2 : i % 5 == 0 ? 0 : i % 2] = 1; // one stray answer
              return List.<ScoredExample>of(ScoredExample.Choice.of(1, i % 2, probabilities));
            })
            .toList();
    Map<Metric, Estimate> scores =
        new ScoredRecords(Objective.CLASSIFICATION, records).scores(3, () -> {});
    assertThat(scores.get(Metric.MACRO_F1).value()).isLessThan(2.0 / 3);
    assertThat(scores.get(Metric.MACRO_F1).interval()).isNull();
    assertThat(scores.get(Metric.BALANCED_ACCURACY).interval()).isNotNull();
  }
}
