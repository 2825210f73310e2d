package io.tributary.common.analysis;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.analysis.result.TableOne;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the coordinator finds in pooled sums, although no site's own rows show it. */
class PooledCellsTest {
  private static final String LINEAR = "method: linear, outcome: y, cells: pooled, ";

  /** 360 rows at three sites, with two given columns and a random third. */
  private static List<double[]> rows(IntToDoubleFunction first, IntToDoubleFunction second) {
    Random random = new Random(1);
    return IntStream.range(0, 360)
        .mapToObj(i ->
            new double[] {
              first.applyAsDouble(i), second.applyAsDouble(i), random.nextGaussian(), i % 3
            })
        .toList();
  }

  private static String failure(String keys, List<double[]> rows) throws IOException {
    return Objects.toString(
        SummedRows.run(SummedRows.plan(LINEAR + keys, 3), rows).header().failure(), "none");
  }

  @ParameterizedTest
  @CsvSource({"2, 1, 0", "0, 1, 0", "-9, 7.5, 1", "2020, 2021, 1", "1e-9, 2e-9, 1e-9"})
  void aNearlyConstantColumnIsFoundUnderAnyCoding(double usual, double rare, double spread)
      throws IOException {
    for (int exceptions : new int[] {1, 9, 10}) {
      List<double[]> rows =
          rows(i -> i < exceptions ? rare + i * spread : usual * (1 + i % 3 * 0x1p-52), i -> i);
      assertThat(failure("covariates: [a, b]", rows))
          .contains(exceptions < 10 ? "a is the same in nearly all rows" : "none");
      TableOne table =
          (TableOne)
              SummedRows.findings(
                  SummedRows.plan("method: table-one, cells: pooled, columns: [a, b, y]", 3), rows);
      assertThat(table.all().columns().get(0).withholds()).isEqualTo(exceptions < 10);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a, b | a:b sets a few rows apart",
        "a, {name: b, values: [p, q]} | a is the same in nearly all rows with b=q",
        "{name: a, values: [u, v, w]}, {name: b, values: [p, q]} | a=v with b=q is rarer"
      })
  void anInteractionMayNotFitOnePatient(String covariates, String why) throws IOException {
    List<double[]> rows = rows(i -> i <= 100 ? 1 : 2, i -> i >= 100 && i < 200 ? 1 : 0);
    assertThat(failure("covariates: [" + covariates + "]", rows)).endsWith("table of a by b");
    assertThat(failure("interactions: [[a, b]], covariates: [" + covariates + "]", rows))
        .contains(why);
  }

  @Test
  void aSplineMayNotFitOnePatient() throws IOException {
    assertThat(
            failure(
                "covariates: [a, {name: b, knots: [0, 358, 358.5, 400]}]",
                rows(i -> i % 7, i -> i)))
        .contains("b above 358.5 is rarer");
    assertThat(
            failure(
                "covariates: [{name: a, knots: [0, 0.5, 2]}, b]",
                rows(i -> i == 0 ? 2 : i % 2, i -> i)))
        .contains("too few values for its knots");
  }

  @ParameterizedTest
  @ValueSource(strings = {"site", "pooled"})
  void noSmallCountOfAGroupFollowsBySubtraction(String cells) throws IOException {
    AnalysisPlan plan =
        SummedRows.plan(
            "method: table-one, columns: [{name: a, values: [0, 1, 2, 3]}], group: {name: g, values: [0, 1, 2]}, cells: "
                + cells,
            3);
    int[] shownAndWithheld = new int[2];
    Random random = new Random(1);
    for (int trial = 0; trial < 200; trial++) {
      long[][] counts = new long[3][4];
      List<double[]> rows = new ArrayList<>();
      for (int cell = 0; cell < 12; cell++) {
        int group = cell / 4;
        counts[group][cell % 4] =
            cell % 4 > 0 && random.nextInt(5) == 0 ? random.nextInt(6) : random.nextInt(30, 60);
        for (int i = 0; i < counts[group][cell % 4]; i++) {
          rows.add(new double[] {cell % 4, group, i % 3});
        }
      }
      TableOne table = (TableOne) SummedRows.findings(plan, rows);
      long[] hiddenOfGroup = new long[3];
      long[] hiddenOfLevel = new long[4];
      for (int cell = 0; cell < 12; cell++) {
        Long shown = table.groups().get(cell / 4).columns().get(0).levels().get(cell % 4).count();
        long count = counts[cell / 4][cell % 4];
        assertThat(shown).isIn(null, Verdict.isSmall(count, 10) ? null : count);
        shownAndWithheld[shown == null ? 1 : 0]++;
        if (shown == null) {
          hiddenOfGroup[cell / 4] += count;
          hiddenOfLevel[cell % 4] +=
              table.all().columns().get(0).levels().get(cell % 4).count() == null ? 0 : count;
          assertThat(table.standardisedDifferences()).isEmpty();
        }
      }
      assertThat(LongStream.concat(LongStream.of(hiddenOfGroup), LongStream.of(hiddenOfLevel)))
          .noneMatch(count -> Verdict.isSmall(count, 10));
    }
    assertThat(IntStream.of(shownAndWithheld)).allMatch(count -> count > 500);
  }

  @Test
  void aMeanThatOneGroupWithholdsIsWithheldInTheOtherToo() throws IOException {
    List<double[]> rows =
        IntStream.range(0, 90)
            .mapToObj(i -> new double[] {i < 2 || i >= 30 ? i : Double.NaN, i < 30 ? 0 : 1, i % 3})
            .toList();
    TableOne table =
        (TableOne)
            SummedRows.findings(
                SummedRows.plan(
                    "method: table-one, cells: pooled, columns: [a], group: {name: g, values: [0, 1]}",
                    3),
                rows);
    assertThat(table.all().columns().get(0).mean()).isNotNull();
    assertThat(table.groups()).hasSize(2).allMatch(group -> group.columns().get(0).mean() == null);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "{name: a, values: [u, v, w]}"})
  void aCrudeOddsRatioIsWithheldIfASmallCellIsBehindIt(String covariate) throws IOException {
    String keys = "method: logistic, outcome: y, cells: pooled, covariates: [" + covariate + "]";
    for (int events : new int[] {9, 10, 30, 31}) {
      List<double[]> rows =
          IntStream.range(0, 200)
              .mapToObj(i -> new double[] {i < 40 ? 2 : 1, i < events || i > 150 ? 1 : 0, i % 3})
              .toList();
      AnalysisState state = SummedRows.run(SummedRows.plan(keys, 3), rows);
      boolean small = events == 9 || events == 31;
      assertThat(state.result().isEmpty()).isEqualTo(small);
      assertThat(String.valueOf(state.header().failure()).contains("count below 10"))
          .isEqualTo(small);
      assertThat(SummedRows.run(SummedRows.plan(keys + ", least-cell: 9", 3), rows).result())
          .isPresent();
    }
  }
}
