package io.tributary.common.scores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.Scores;
import io.tributary.common.store.Json;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.DoubleStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

class RankingTest {
  private static final List<String> NAMES = List.of("well", "ill");

  /** The probabilities that a model gave the cases and the others. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Sample(double[] cases, double[] others) {
    static Sample of(Random random, int count, double centre, double spread) {
      DoubleStream.Builder cases = DoubleStream.builder();
      DoubleStream.Builder others = DoubleStream.builder();
      for (int i = 0; i < count; i++) {
        double p = Ranking.sigmoid(centre + spread * random.nextGaussian());
        (i == 0 || (i > 1 && random.nextDouble() < p) ? cases : others).add(p);
      }
      return new Sample(cases.build().toArray(), others.build().toArray());
    }

    static Sample any(long seed) {
      Random random = new Random(seed);
      return of(
          random,
          random.nextInt(20, 600),
          random.nextDouble(-5, 2),
          Math.exp(random.nextDouble(-6, 2)));
    }

    int count() {
      return cases.length + others.length;
    }

    /** Without ranks, it is what an older site sends. */
    ClassScores counted(boolean ranks, int leastCell) {
      AnswerSums.Counter counter = new AnswerSums.Counter(2);
      Arrays.stream(cases).forEach(p -> counter.add(1, new double[] {1 - p, p}));
      Arrays.stream(others).forEach(p -> counter.add(0, new double[] {1 - p, p}));
      AnswerSums sums = counter.sums();
      return new ClassCounts(sums.counts(), ranks ? sums.ranks() : List.of())
          .scoresOfTrees(NAMES, count(), leastCell);
    }

    Ranking exact() {
      return Ranking.of(
          Arrays.stream(others).map(Ranking::logit).toArray(),
          Arrays.stream(cases).map(Ranking::logit).toArray());
    }

    Calibration calibration() {
      return exact().calibration(NAMES, true, true, 1);
    }
  }

  private static double from(double[] scores, double threshold) {
    return (double) Arrays.stream(scores).filter(score -> score >= threshold).count();
  }

  @Property(seed = "1", tries = 150)
  void aFigureOfBinsIsNearTheExactOneOrWithheld(@ForAll long seed, @ForAll boolean ranks) {
    Sample sample = Sample.any(seed);
    ClassScores scores = sample.counted(ranks, 1);
    double precision =
        Arrays.stream(sample.cases)
            .map(p -> from(sample.cases, p) / (from(sample.cases, p) + from(sample.others, p)))
            .average()
            .orElseThrow();
    double brier =
        DoubleStream.concat(
                Arrays.stream(sample.cases).map(p -> 1 - p), Arrays.stream(sample.others))
            .map(error -> error * error)
            .average()
            .orElseThrow();

    assertThat(Ranking.averagePrecision(List.of(sample.exact())))
        .isCloseTo(precision, within(1e-9));
    assertNearOrAbsent(scores.averagePrecision(), precision, Math.min(0.05, precision / 4));
    assertNearOrAbsent(scores.brier(), brier, brier / 9);
    assertNearOrAbsent(scores.calibration().intercept(), sample.calibration().intercept(), 0.05);
    assertNearOrAbsent(scores.calibration().slope(), sample.calibration().slope(), 0.05);
  }

  private static void assertNearOrAbsent(Double binned, Double exact, double error) {
    if (binned != null) {
      assertThat(binned).isCloseTo(exact, within(error));
    }
  }

  @Property(seed = "1", tries = 150)
  void eachRowHasTheExactCountsAtItsThreshold(@ForAll long seed, @ForAll boolean ranks) {
    Sample sample = Sample.any(seed);
    for (var rows : List.of(sample.counted(ranks, 1).thresholds(), sample.exact().thresholds())) {
      assertThat(rows).extracting(Threshold::flagged).doesNotHaveDuplicates();
      for (Threshold row : rows) {
        double found = from(sample.cases, row.threshold());
        double alarms = from(sample.others, row.threshold());
        double cleared = sample.others.length - alarms;
        assertThat(
                new double[] {
                  row.flagged(), row.sensitivity(), row.specificity(), row.ppv(), row.npv()
                })
            .containsExactly(
                new double[] {
                  (found + alarms) / sample.count(),
                  found / sample.cases.length,
                  cleared / sample.others.length,
                  found / (found + alarms),
                  cleared / (sample.count() - found - alarms)
                },
                within(1e-12));
      }
    }
  }

  @Property(seed = "1", tries = 150)
  void noCountAndNoDifferenceOfTwoRowsIsBelowTheLeastCell(@ForAll long seed) {
    Sample sample = Sample.any(seed);
    ClassScores scores = sample.counted(true, 10);
    TreeSet<Long> cuts = new TreeSet<>(List.of(0L));
    scores.calibration().groups().forEach(group -> cuts.add(cuts.last() + group.count()));
    for (Threshold row : scores.thresholds()) {
      cuts.add(Math.round((1 - row.flagged()) * sample.count()));
      for (double[] side : List.of(sample.cases, sample.others)) {
        double flagged = from(side, row.threshold());
        assertThat(List.of(flagged, side.length - flagged)).allMatch(n -> n == 0 || n >= 10);
      }
    }

    assertThat(cuts.last()).isEqualTo(sample.count());
    assertThat(cuts.tailSet(1L)).allMatch(cut -> cut - cuts.lower(cut) >= 10);
  }

  @Test
  void aRareOutcomeGetsEveryFigureButNotFromTheStepsOfOlderSites() {
    Sample rare = Sample.of(new Random(1), 30_000, -7, 1.2);
    ClassScores scores = rare.counted(true, 5);

    assertThat(scores.thresholds().stream().filter(row -> row.threshold() < 0.011))
        .hasSizeGreaterThan(3);
    assertThat(List.of(scores.averagePrecision(), scores.brier())).allMatch(value -> value > 0);
    assertThat(scores.calibration().slopeInterval())
        .matches(interval -> interval.lower() < 1 && interval.upper() > 1);
    assertThat(Json.MAPPER.convertValue(scores, Scores.class).sentence())
        .startsWith("better than chance by its AUC on 30000 examples with a rare class: AUC 0.");
    ClassScores older = rare.counted(false, 1);
    assertThat(older.averagePrecision()).isNull();
    assertThat(older.calibration().slope()).isNull();
    assertThat(older.calibration().intercept()).isNull();
    assertThat(Json.MAPPER.convertValue(older, Scores.class).verdict()).startsWith("not judged");
  }

  private static double[] times(int count, double... values) {
    return DoubleStream.of(values)
        .flatMap(v -> DoubleStream.generate(() -> v).limit(count))
        .toArray();
  }

  @Test
  void thereIsNoSlopeOfSeparatedOrConstantScoresOrOfACertainError() {
    double[] cases = times(10, 0.2, 0.8, 0.8, 0.8, 0.8, 1);
    double[] others = times(10, 0, 0.2, 0.2, 0.2, 0.2, 0.8);
    assertThat(new Sample(cases, others).calibration().slope()).isCloseTo(1, within(1e-7));
    others[0] = 1;

    assertThat(new Sample(cases, others).calibration().slope()).isNull();
    assertThat(new Sample(times(10, 0.6, 0.9), times(10, 0.1, 0.6)).calibration().slope()).isNull();
    Calibration constant = new Sample(times(10, 0.5), times(30, 0.5)).calibration();
    assertThat(constant.slope()).isNull();
    assertThat(constant.intercept()).isCloseTo(-Math.log(3), within(1e-7));
  }
}
