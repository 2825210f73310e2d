package io.tributary.common.analysis;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.analysis.result.Regression;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Holds the tables that a coordinator finds in a regression's sums against counted rows. */
@NullMarked
class CrossTablesTest {
  private static final String CATEGORY = "{name: a, values: [u, v, w]}";

  /** A category, a number with two codes, any number, an exposure and an outcome. */
  private record Row(int a, int b, double x, double t, int y, int site) {
    double value(String column) {
      return switch (column) {
        case "a" -> a;
        case "b" -> b;
        case "x" -> x;
        case "t" -> t;
        case "site" -> site;
        default -> y;
      };
    }
  }

  private static List<Row> rows(Random random, int count, int outcomes) {
    return Stream.generate(() ->
            new Row(
                random.nextInt(3),
                2020 + random.nextInt(2),
                random.nextGaussian(),
                random.nextDouble(1, 9),
                random.nextInt(outcomes),
                random.nextInt(3)))
        .limit(count)
        .toList();
  }

  private static AnalysisState run(String keys, List<Row> rows, boolean screened)
      throws IOException {
    AnalysisPlan plan = SummedRows.plan("outcome: y, " + keys, 3);
    List<String> columns =
        Stream.concat(plan.rules().columnNames().stream(), Stream.of("site")).toList();
    return SummedRows.run(
        plan,
        rows.stream().map(row -> columns.stream().mapToDouble(row::value).toArray()).toList(),
        screened);
  }

  /** A table such as "y a" has the rows of each y and a. One such as "+ a" adds up y by a. */
  private static boolean hasSmallCell(String table, List<Row> rows) {
    List<String> columns = Stream.of(table.split(" ", -1)).filter(c -> !c.equals("+")).toList();
    Function<Row, List<Double>> cell = row -> columns.stream().map(row::value).toList();
    return rows.stream()
        .collect(
            Collectors.groupingBy(
                cell, Collectors.summingInt(row -> table.startsWith("+") ? row.y : 1)))
        .values()
        .stream()
        .anyMatch(count -> count > 0 && count < 10);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "logistic | A       |                        |  80 | 2 | y a",
        "logistic | b, x    |                        |  50 | 2 | y b",
        "logistic | A, b    |                        |  90 | 2 | y a, y b, a b",
        "logistic | b       | site-effects: true     |  90 | 2 | y b, y site, b site",
        "logistic | A, b, x | interactions: [[a, b]] | 190 | 2 | y a b, y a, y b",
        "poisson  | A       |                        |  80 | 2 | y a",
        "poisson  | A, b    |                        |  85 | 4 | + a, + b, a b",
        "poisson  | A, b    | exposure: t            |  40 | 3 | + a, + b",
        "linear   | A, x    |                        |  80 | 2 | y a",
        "linear   | A, b    |                        |  85 | 9 | a b"
      })
  void aFitFailsBeforeItsFirstCoefficientsIfAndOnlyIfATableHasASmallCount(
      String method,
      String covariates,
      @Nullable String more,
      int count,
      int outcomes,
      String tables)
      throws IOException {
    String keys =
        "method: %s, covariates: [%s], %s"
            .formatted(method, covariates.replace("A", CATEGORY), Objects.toString(more, ""));
    Random random = new Random(1);
    List<Boolean> seen = new ArrayList<>();
    for (int trial = 0; trial < 30; trial++) {
      List<Row> rows = rows(random, count, outcomes);
      boolean small = Stream.of(tables.split(", ", -1)).anyMatch(each -> hasSmallCell(each, rows));
      AnalysisState.Header end = run(keys, rows, true).header();
      if (small) {
        assertThat(end.failure()).contains("a count below 10");
        assertThat(end.round()).isEqualTo(2);
      } else {
        assertThat(end.failure()).isNull();
      }
      seen.add(small);
    }
    assertThat(seen).contains(true, false);
  }

  @ParameterizedTest
  @ValueSource(strings = {"logistic", "poisson"})
  void aLowerMinimumGivesTheFitThatAnEarlierLogReplays(String method) throws IOException {
    String keys = "method: " + method + ", covariates: [" + CATEGORY + ", x]";
    List<Row> rows = rows(new Random(1), 45, 2);
    assertThat(run(keys, rows, true).header().failure()).endsWith("table of y by a");
    Regression earlier = (Regression) run(keys, rows, false).result().orElseThrow().findings();
    Regression allowed =
        (Regression) run(keys + ", least-cell: 2", rows, true).result().orElseThrow().findings();
    assertThat(allowed.terms()).isEqualTo(earlier.terms());
    assertThat(allowed.covariance()).isEqualTo(earlier.covariance());
  }
}
