package io.tributary.common.analysis.survival;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.analysis.AnalysisPlan;
import io.tributary.common.analysis.SummedRows;
import io.tributary.common.analysis.Verdict;
import io.tributary.common.analysis.result.SurvivalCurves;
import io.tributary.common.analysis.result.SurvivalCurves.Curve;
import io.tributary.common.analysis.result.SurvivalCurves.Point;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Holds curves under the disclosure rules against the textbook formulas on the pooled patients. */
class KaplanMeierTest {
  /** A patient who was followed beyond a grid's end has the time {@link #BEYOND}. */
  private record Patient(int time, int group, boolean died, int site) {}

  private static final int BEYOND = Integer.MAX_VALUE;

  private static AnalysisPlan plan(int step, int end, int sites, String more) {
    return SummedRows.plan(
        "method: kaplan-meier, time: t, event: e, group: {name: g, values: [0, 1]}, grid: {step: %d, end: %d}, %s"
            .formatted(step, end, more),
        sites);
  }

  /** Each time is a difference of two ages, and so a few last bits off. */
  private static List<double[]> rows(List<Patient> patients) {
    Random random = new Random(1);
    return patients.stream()
        .map(each -> {
          int age = random.nextInt(400, 800);
          return new double[] {
            (age + 10 * each.time) / 10.0 - age * 0.1, each.group, each.died ? 1 : 0, each.site
          };
        })
        .toList();
  }

  private static List<Patient> cohort(
      Random random, int size, int sites, double[] lives, double[] followed) {
    return IntStream.range(0, size)
        .mapToObj(i -> {
          double dies = random.nextExponential() * lives[i % 2];
          double leaves = random.nextDouble() * followed[i % 2];
          return new Patient(
              (int) Math.min(dies, leaves), i % 2, dies < leaves, random.nextInt(sites));
        })
        .toList();
  }

  private static List<Patient> onGrid(List<Patient> patients, int step, int end) {
    return patients.stream()
        .map(each ->
            new Patient(
                each.time > end ? BEYOND : (each.time + step - 1) / step * step,
                each.group,
                each.died && each.time <= end,
                each.site))
        .toList();
  }

  private static long count(List<Patient> patients, Predicate<Patient> which) {
    return patients.stream().filter(which).count();
  }

  private static int[] deaths(List<Patient> patients) {
    return patients.stream()
        .filter(Patient::died)
        .mapToInt(Patient::time)
        .distinct()
        .sorted()
        .toArray();
  }

  /** Survival and Greenwood's sum after each death. */
  private static NavigableMap<Double, double[]> exact(List<Patient> patients) {
    TreeMap<Double, double[]> curve = new TreeMap<>(Map.of(-1.0, new double[] {1, 0}));
    for (int time : deaths(patients)) {
      double n = (double) count(patients, each -> each.time >= time);
      double d = (double) count(patients, each -> each.time == time && each.died);
      double[] before = curve.lastEntry().getValue();
      curve.put((double) time, new double[] {before[0] * (1 - d / n), before[1] + d / n / (n - d)});
    }
    return curve;
  }

  private static double logRank(List<Patient> patients) {
    double excess = 0;
    double variance = 0;
    for (int time : deaths(patients)) {
      double n = (double) count(patients, each -> each.time >= time);
      double d = (double) count(patients, each -> each.time == time && each.died);
      double share = count(patients, each -> each.time >= time && each.group == 1) / n;
      excess +=
          count(patients, each -> each.time == time && each.died && each.group == 1) - d * share;
      variance += d * share * (1 - share) * (n - d) / Math.max(1, n - 1);
    }
    return excess * excess / variance;
  }

  private static long atRisk(List<Patient> patients, double time) {
    return count(patients, each -> time == 0 || each.time > time);
  }

  private static void assertTrueOrWithheld(SurvivalCurves found, List<Patient> patients, int end) {
    for (Curve curve : found.curves()) {
      List<Patient> own =
          patients.stream().filter(each -> each.group == Integer.parseInt(curve.group())).toList();
      NavigableMap<Double, double[]> exact = exact(own);
      assertThat(curve.rows()).isEqualTo(own.size());
      assertThat(curve.events()).isIn(null, count(own, Patient::died));
      long events = 0;
      for (Point point : curve.points()) {
        double[] right = exact.floorEntry(point.time()).getValue();
        events += point.events();
        assertThat(events).isEqualTo(count(own, each -> each.died && each.time <= point.time()));
        assertThat(point.atRisk()).isIn(null, atRisk(own, point.time()));
        // Where the rows beyond the end are not counted apart, they are censored at the end.
        boolean withLater = point.atRisk() == null && point.time() == end;
        assertThat(point.censored())
            .isIn(
                null,
                count(
                    own,
                    each ->
                        !each.died
                            && (each.time == point.time() || (withLater && each.time == BEYOND))));
        double unit = !curve.thinned() ? 0 : own.size() < 1_000 ? 0.01 : 0.001;
        assertThat(point.survival()).isCloseTo(right[0], within(unit / 2 + 1e-12));
        if (right[0] > 0) {
          double error = right[0] * Math.sqrt(right[1]);
          double digit = curve.thinned() ? Math.pow(10, Math.floor(Math.log10(error))) : 0;
          assertThat(point.standardError()).isCloseTo(error, within(digit / 2 + 1e-12));
        }
      }
      curve
          .numbersAtRisk()
          .forEach(at -> assertThat(at.count()).isIn(null, atRisk(own, at.time())));
      if (curve.median() != null || !curve.medianWithheld()) {

        assertThat(curve.median())
            .isEqualTo(
                below(exact, 0.5 + 1e-9)
                    .map(from -> (from + below(exact, 0.5 - 1e-9).orElse(from)) / 2)
                    .orElse(null));
      }
    }
    if (found.logRank() != null) {
      double right = logRank(patients);
      double rounding = found.curves().stream().anyMatch(Curve::thinned) ? 5e-4 * right : 0;
      assertThat(found.logRank().statistic()).isCloseTo(right, within(rounding + 1e-8));
    }
  }

  private static Optional<Double> below(SortedMap<Double, double[]> curve, double bound) {
    return curve.keySet().stream().filter(time -> curve.get(time)[0] < bound).findFirst();
  }

  /** Subtracts the published counts from each other, as a reader could. */
  private static void assertNoSmallCount(Curve curve, int step, List<Patient> patients) {
    int firstCensoring =
        patients.stream()
            .filter(each -> !each.died && each.group == Integer.parseInt(curve.group()))
            .mapToInt(Patient::time)
            .min()
            .orElse(Integer.MAX_VALUE);
    Map<Double, Long> atRisk = new HashMap<>(Map.of(Double.MAX_VALUE, 0L));
    Map<Double, Long> eventsBefore = new HashMap<>(Map.of(0.0, 0L));
    eventsBefore.put(Double.MAX_VALUE, curve.events());
    curve.numbersAtRisk().forEach(at -> atRisk.put(at.time(), at.count()));
    long events = 0;
    for (Point point : curve.points()) {
      events += point.events();
      atRisk.put(point.time(), point.atRisk());
      eventsBefore.put(Math.max(point.time(), step / 4.0), events); // the count at 0 precedes them
      if (point.time() < firstCensoring) { // so far, survival is the share that is at risk
        atRisk.put(point.time() + step / 2.0, curve.rows() - events);
      }
    }
    atRisk.values().removeIf(Objects::isNull);
    eventsBefore.values().removeIf(Objects::isNull);
    List<Long> censoredBefore =
        atRisk.keySet().stream()
            .filter(eventsBefore::containsKey)
            .map(time -> curve.rows() - atRisk.get(time) - eventsBefore.get(time))
            .toList();
    eventsBefore.put(-1.0, curve.rows());
    for (Collection<Long> counts :
        List.of(atRisk.values(), eventsBefore.values(), censoredBefore)) {
      assertThat(counts)
          .noneMatch(one -> counts.stream().anyMatch(other -> one > other && one - other < 10));
    }
  }

  @Test
  @Tag("slow")
  void underTheDefaultRulesEveryNumberOfARandomCohortIsTrueOrWithheldAndNoCountIsSmall()
      throws IOException {
    int[] points = new int[2];
    for (int seed = 0; seed < 400; seed++) {
      Random random = new Random(seed * 7_919L);
      boolean pooled = seed % 2 == 0;
      int sites = random.nextInt(1, pooled ? 19 : 4);
      int step = random.nextInt(1, 7);
      int end = step * random.nextInt(1, 30);
      List<Patient> patients =
          cohort(
              random,
              random.nextInt(20, pooled ? 500 : 3_000),
              sites,
              random.doubles(2, 2, pooled ? 90 : 20).toArray(),
              random.doubles(2, 3, pooled ? 400 : 50).toArray());
      AnalysisPlan plan = plan(step, end, sites, pooled ? "cells: pooled" : "");
      if (pooled
          || SummedRows.sites(plan, rows(patients)).stream()
              .flatMap(site -> new KaplanMeier(plan).at(site).verdicts(10).stream())
              .allMatch(Verdict::holds)) {
        SurvivalCurves found = (SurvivalCurves) SummedRows.findings(plan, rows(patients));
        assertThat(found)
            .as("seed %d", seed)
            .satisfies(
                any -> assertTrueOrWithheld(found, onGrid(patients, step, end), end),
                any ->
                    found
                        .curves()
                        .forEach(
                            curve -> assertNoSmallCount(curve, step, onGrid(patients, step, end))));
        points[seed % 2] += found.times().size();
      }
    }
    assertThat(IntStream.of(points)).as("points that were checked").allMatch(count -> count > 200);
  }

  @Test
  void equalHazardsWithUnequalFollowUpAreNoFinding() throws IOException {
    List<Patient> patients =
        cohort(new Random(1), 900, 3, new double[] {60, 60}, new double[] {300, 36});
    SurvivalCurves pooled =
        (SurvivalCurves) SummedRows.findings(plan(2, 96, 3, "cells: pooled"), rows(patients));
    assertTrueOrWithheld(pooled, onGrid(patients, 2, 96), 96);
    assertThat(pooled.logRank().p()).isGreaterThan(0.05);
    assertThat(pooled.curves().get(0).points()).hasSizeGreaterThan(15);

    SurvivalCurves atSites =
        (SurvivalCurves) SummedRows.findings(plan(2, 96, 3, ""), rows(patients));
    assertThat(atSites.logRank()).isNull();
    assertThat(atSites.stratifiedLogRank()).isEqualTo(pooled.stratifiedLogRank());
    assertThat(atSites.curves())
        .allMatch(curve -> curve.medianWithheld() && curve.median() == null);
    assertThat(atSites.warnings().toString()).contains("withheld", "analysis.cells: pooled");
  }

  private static SurvivalCurves unrounded(AnalysisPlan plan, List<Patient> patients)
      throws IOException {
    return (SurvivalCurves)
        SummedRows.run(plan, rows(patients), false).result().orElseThrow().findings();
  }

  @Test
  void theDigitsOfAThinnedCurveDoNotTellWhenOnePatientWasCensored() throws IOException {
    AnalysisPlan plan = plan(1, 3, 3, "cells: pooled");
    List<Curve> shown = new ArrayList<>();
    List<Curve> exact = new ArrayList<>();
    for (int leaves : new int[] {1, 2}) {
      List<Patient> patients =
          IntStream.range(0, 200)
              .mapToObj(
                  i -> new Patient(i == 12 ? leaves : i < 12 ? 1 + i / 4 : 9, 0, i < 12, i % 3))
              .toList();
      shown.addAll(((SurvivalCurves) SummedRows.findings(plan, rows(patients))).curves());
      exact.addAll(unrounded(plan, patients).curves());
    }
    assertThat(exact.get(0)).isNotEqualTo(exact.get(1));
    assertThat(shown.get(0)).isEqualTo(shown.get(1));
    assertThat(shown.get(0).points().getLast().survival()).isEqualTo(0.94);
  }

  @Test
  void timeZeroIsATimeOfItsOwnAndRoundingMovesNobody() throws IOException {
    List<Patient> patients =
        cohort(new Random(2), 400, 2, new double[] {4, 6}, new double[] {9, 9});
    SurvivalCurves found =
        (SurvivalCurves) SummedRows.findings(plan(1, 5, 2, "least-cell: 1"), rows(patients));
    assertThat(found.times()).containsExactly(0.0, 1.0, 2.0, 3.0, 4.0, 5.0);
    assertTrueOrWithheld(found, onGrid(patients, 1, 5), 5);
  }

  @Test
  void withoutCensoringNumbersAtRiskAndSurvivorsDifferByNoSmallCount() throws IOException {
    List<Patient> patients =
        cohort(new Random(3), 400, 3, new double[] {30, 50}, new double[] {1e12, 1e12});
    for (Curve curve : unrounded(plan(1, 60, 3, "cells: pooled"), patients).curves()) {
      List<Long> alive =
          Stream.concat(
                  curve.numbersAtRisk().stream().map(SurvivalCurves.AtRisk::count),
                  curve.points().stream()
                      .flatMap(point ->
                          Stream.of(point.atRisk(), Math.round(point.survival() * curve.rows()))))
              .filter(Objects::nonNull)
              .toList();
      assertThat(alive)
          .hasSizeGreaterThan(10)
          .noneMatch(one -> alive.stream().anyMatch(other -> one > other && one - other < 10));
    }
  }

  @Test
  void thoseWhoLeftDuringAStepAreNotAtRiskAtItsEnd() throws IOException {
    List<Patient> patients =
        IntStream.range(0, 300)
            .mapToObj(i -> new Patient(i < 200 ? 45 + i % 5 : 51 + i % 70, 0, i % 4 == 0, i % 3))
            .toList();
    for (String rules : List.of("cells: pooled", "least-cell: 1")) {
      SurvivalCurves found =
          (SurvivalCurves) SummedRows.findings(plan(50, 100, 3, rules), rows(patients));
      assertThat(found.curves().get(0).numbersAtRisk())
          .extracting(SurvivalCurves.AtRisk::count)
          .containsExactly(300L, 100L, atRisk(patients, 100));
    }
  }

  @ParameterizedTest
  @CsvSource({"365, 5", "12, 1", "1, 1"})
  void aThinnedCurveKeepsOneThreeAndFiveYears(int year, int step) throws IOException {
    List<Patient> patients =
        cohort(
            new Random(4),
            600,
            3,
            new double[] {9.0 * year, 7.0 * year},
            new double[] {14.0 * year, 14.0 * year});
    SurvivalCurves found =
        (SurvivalCurves)
            SummedRows.findings(plan(step, 14 * year, 3, "cells: pooled"), rows(patients));
    assertTrueOrWithheld(found, onGrid(patients, step, 14 * year), 14 * year);
    for (Curve curve : found.curves()) {
      assertThat(curve.thinned()).isTrue();
      assertNoSmallCount(curve, step, onGrid(patients, step, 14 * year));
      assertThat(curve.points())
          .filteredOn(point -> point.atRisk() != null)
          .extracting(Point::time)
          .contains(1.0 * year, 3.0 * year, 5.0 * year);
    }
  }

  @Test
  void aMedianBetweenTwoTimesCountsAsAPointOfTheCurve() throws IOException {
    List<Patient> patients =
        IntStream.rangeClosed(1, 26).mapToObj(i -> new Patient(i, 0, true, i % 3)).toList();
    Curve curve =
        ((SurvivalCurves) SummedRows.findings(plan(1, 400, 3, "cells: pooled"), rows(patients)))
            .curves()
            .get(0);
    assertThat(curve.median()).isEqualTo(13.5);
    assertThat(curve.points()).extracting(Point::events).containsExactly(13L);
  }
}
