package io.tributary.client.analysis;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.analysis.SiteRows;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.AnalysisRules;
import java.util.Map;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UsedRowsTest {
  private static final String CRUDE = "method: logistic, outcome: died, covariates: [age]";
  private static final String ADJUSTED = "method: logistic, outcome: died, covariates: [age, bmi]";
  private static final String CURVE = "method: kaplan-meier, time: days, event: died, grid: ";

  /** Patient 7 lacks a BMI, and the first ten lack a CRP. */
  private static UsedRows used(String analysis, IntStream patients) {
    AnalysisRules rules =
        JobSpec.fromYaml("{name: j, round: {cohort: 2}, analysis: {" + analysis + "}}").analysis();
    int[] rows = patients.toArray();
    Map<String, IntToDoubleFunction> table =
        Map.of(
            "age",
            i -> 30 + i * 7 % 50,
            "died",
            i -> i % 2,
            "arm",
            i -> i / 2 % 2,
            "days",
            i -> 3.0 * i,
            "bmi",
            i -> i == 7 ? Double.NaN : i,
            "crp",
            i -> i < 10 ? Double.NaN : i,
            "pulse",
            i -> i >= 180 ? Double.NaN : i,
            "size",
            i -> i <= 20 ? Double.NaN : i);
    return UsedRows.of(
        rules,
        new SiteRows(
            rules,
            rules.columnNames().stream()
                .map(name -> IntStream.of(rows).mapToDouble(table.get(name)).toArray())
                .toList()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        CRUDE + "|" + ADJUSTED + "| its rows differ",
        CRUDE + ", complete: [bmi]|" + ADJUSTED + "| none",
        CRUDE + ", complete: [crp]|" + CRUDE + "| none",
        CRUDE + ", complete: [pulse]|" + CRUDE + ", complete: [size]| none",
        "method: table-one, columns: [age, bmi]|" + ADJUSTED + "| its rows differ",
        "method: table-one, columns: [crp]| method: linear, outcome: crp, covariates: [bmi] | none",
        CURVE + "{step: 30, end: 360}|" + CURVE + "{step: 30, end: 373}| its events of died differ",
        CURVE + "{step: 30, end: 360}|" + CURVE + "{step: 40, end: 360}| another step",
        CURVE
            + "{step: 30, end: 360}|"
            + CURVE
            + "{step: 30, end: 360}, group: {name: arm, values: [0, 1]}| other groups",
        CURVE + "{step: 30, end: 360}|" + CURVE + "{step: 30, end: 600}| none"
      })
  void twoJobsOnOneTableAreNoticedIfAFewRowsSetThemApart(String one, String other, String finding) {
    UsedRows first = used(one, IntStream.range(0, 200));
    UsedRows second = used(other, IntStream.range(0, 200));
    assertThat(second.smallDifference(first, 10).orElse("none")).contains(finding);
    assertThat(first.smallDifference(second, 10).orElse("none")).contains(finding);
  }

  @Test
  void aCurveThatIsRepeatedInTheNewFormatIsNoticed() {
    UsedRows old = used(CURVE + "{step: 30, end: 360}", IntStream.range(0, 200));
    assertThat(old.inFormat3().smallDifference(old, 10).orElseThrow()).contains("another format");
    assertThat(old.inFormat3().smallDifference(old.inFormat3(), 10)).isEmpty();
  }

  @Test
  void aNewExportIsComparedByItsValuesInAnyOrder() {
    UsedRows before = used(CRUDE, IntStream.range(0, 200));
    assertThat(used(CRUDE, IntStream.range(0, 200).map(i -> 199 - i)).smallDifference(before, 10))
        .isEmpty();
    assertThat(used(CRUDE, IntStream.range(0, 201).map(i -> 200 - i)).smallDifference(before, 10))
        .isPresent();
    assertThat(
            used(CRUDE, IntStream.range(0, 200).map(i -> i == 5 ? 207 : i))
                .smallDifference(before, 10))
        .isPresent();
    assertThat(used(CRUDE, IntStream.range(0, 230)).smallDifference(before, 10)).isEmpty();
  }
}
