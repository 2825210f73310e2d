package io.tributary.client.agent;

import static io.tributary.client.agent.SummedSites.ARM;
import static io.tributary.client.agent.SummedSites.findings;
import static io.tributary.client.agent.SummedSites.run;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.analysis.result.Regression;
import io.tributary.common.analysis.result.SurvivalCurves;
import io.tributary.common.analysis.result.TableOne;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Holds analyses of three sites against R on the pooled rows; analyses/answers.R made both. */
class AnalysesAgainstRTest {
  private static final String TABLE =
      "method: table-one, columns: [age, stamp, trace, wild, " + ARM + "]";

  private static JsonNode answers(String key) throws IOException {
    return Json.MAPPER.readTree(SummedSites.DIRECTORY.resolve("answers.json").toFile()).get(key);
  }

  static Iterable<JsonNode> regressions() throws IOException {
    return answers("regressions");
  }

  private static void assertNear(Number ours, JsonNode theirs, double share) {
    if (theirs.isNull()) {
      assertThat(ours).isNull();
    } else {
      assertThat(ours.doubleValue())
          .isCloseTo(theirs.asDouble(), within(share * Math.abs(theirs.asDouble()) + 1e-300));
    }
  }

  private static void assertRow(JsonNode theirs, Number... ours) {
    assertThat(ours).hasSize(theirs.size());
    for (int i = 0; i < ours.length; i++) {
      assertNear(ours[i], theirs.get(i), 1e-12);
    }
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("regressions")
  void aRegressionIsThePooledFit(JsonNode r) throws IOException {
    AnalysisState state = run(r.get("job").asText());
    assertThat(state.header().failure()).isNull();
    Regression fit = (Regression) state.result().orElseThrow().findings();
    assertThat(fit.rows().used()).isEqualTo(r.get("rows").asLong());
    assertThat(fit.terms()).hasSize(r.get("terms").size());
    for (int i = 0; i < fit.terms().size(); i++) {
      Regression.Term term = fit.terms().get(i);
      JsonNode theirs = r.get("terms").get(i);
      double near = 1e-6 * Math.max(term.standardError(), Math.abs(term.estimate()));
      assertThat(term.estimate()).isCloseTo(theirs.get(0).asDouble(), within(near));
      assertNear(term.standardError(), theirs.get(1), 1e-6);
      assertNear(term.p(), theirs.get(3), 1e-5);
      assertThat(term.upper()).isCloseTo(theirs.get(4).asDouble(), within(near));
    }
    assertNear(fit.aic(), r.get("aic"), 1e-8);
    assertThat(fit.tests()).hasSize(r.get("statistics").size());
    for (int i = 0; i < fit.tests().size(); i++) {
      assertNear(fit.tests().get(i).statistic(), r.get("statistics").get(i), 1e-6);
    }
    assertThat(fit.termTests()).hasSize(r.get("joint").size());
    for (int i = 0; i < fit.termTests().size(); i++) {
      assertNear(fit.termTests().get(i).statistic(), r.get("joint").get(i), 1e-6);
    }
    assertThat(fit.proportionalHazards()).hasSize(r.path("hazards").size());
    for (int i = 0; i < fit.proportionalHazards().size(); i++) {
      assertNear(
          fit.proportionalHazards().get(i).statistic(), r.get("hazards").get(i).get(0), 1e-6);
      assertNear(fit.proportionalHazards().get(i).p(), r.get("hazards").get(i).get(2), 1e-6);
    }
    assertThat(state.model().isPresent()).isEqualTo(r.has("first"));
    state
        .model()
        .ifPresent(model -> assertNear(SummedSites.firstPrediction(model), r.get("first"), 1e-6));
  }

  @ParameterizedTest
  @ValueSource(strings = {"least-cell: 1", "cells: pooled"})
  void tableOneByGroupHasTheFiguresAndStandardisedDifferencesOfR(String rules) throws IOException {
    TableOne table =
        (TableOne)
            findings(
                "method: table-one, columns: [age, trace, {name: site, values: [a, b, c]}], group: "
                    + ARM
                    + ", "
                    + rules);
    assertThat(table.warnings())
        .containsExactly("5 of 300 rows are left out for missing values: arm 5");
    for (int g = 0; g < 3; g++) {
      for (TableOne.Summary of : table.groups().get(g).columns()) {
        JsonNode r = answers("grouped").get(of.name());
        assertSummary(of, r.get("groups").get(g));
        assertNear(table.standardisedDifferences().get(of.name()), r.get("difference"), 1e-10);
      }
    }
  }

  @Test
  void curvesMediansAndLogRankTestsAreThoseOfSurvfit() throws IOException {
    JsonNode r = answers("survival");
    SurvivalCurves ours =
        (SurvivalCurves)
            findings(
                "method: kaplan-meier, time: time, event: died, least-cell: 1, grid: {step: 0.3, end: 3}, group: "
                    + ARM);
    Iterator<JsonNode> points = r.get("points").iterator();
    for (int g = 0; g < 3; g++) {
      SurvivalCurves.Curve curve = ours.curves().get(g);
      assertRow(r.get("medians").get(g), curve.median(), curve.medianLower(), curve.medianUpper());
      // R counts those at risk before a time, and censors at the end all who are left.
      ToLongFunction<SurvivalCurves.Point> censored =
          at -> at.censored() + (at.time() == 3 ? at.atRisk() : 0);
      curve.points().stream()
          .filter(at -> at.events() + censored.applyAsLong(at) > 0)
          .forEach(at ->
              assertRow(
                  points.next(),
                  at.time(),
                  at.atRisk() + (at.time() == 0 ? 0 : at.events() + at.censored()),
                  at.events(),
                  censored.applyAsLong(at),
                  at.survival(),
                  at.standardError(),
                  at.lower(),
                  at.upper()));
    }
    assertThat(points.hasNext()).isFalse();
    assertNear(ours.logRank().statistic(), r.get("plain"), 1e-10);
    assertNear(ours.stratifiedLogRank().statistic(), r.get("stratified"), 1e-10);
  }

  @ParameterizedTest
  @ValueSource(strings = {"least-cell: 1", "cells: pooled"})
  void tableOneIsExact(String rules) throws IOException {
    TableOne table = (TableOne) findings(TABLE + ", " + rules);
    assertThat(table.sites()).hasSize(rules.contains("pooled") ? 0 : 3);
    for (TableOne.Part part :
        Stream.concat(Stream.of(table.all()), table.sites().stream()).toList()) {
      for (TableOne.Summary of : part.columns()) {
        assertSummary(of, answers("described").get(part.name()).get(of.name()));
      }
    }
  }

  private static void assertSummary(TableOne.Summary of, JsonNode r) {
    if (of.levels().isEmpty()) {
      assertRow(
          r,
          of.missing(),
          of.mean(),
          of.standardDeviation(),
          of.lowerQuartile().least(),
          of.median().most(),
          of.upperQuartile().least());
    } else {
      assertRow(
          r,
          of.missing(),
          of.levels().get(0).count(),
          of.levels().get(1).count(),
          of.levels().get(2).count());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3, 10})
  void underTheRulesOfSitesEachFigureIsTrueOrWithheld(int least) throws IOException {
    TableOne table = (TableOne) findings(TABLE + ", least-cell: " + least);
    for (TableOne.Summary of : table.all().columns().subList(0, 4)) {
      JsonNode r = answers("described").get("all").get(of.name());
      List<TableOne.Quantile> quartiles =
          List.of(of.lowerQuartile(), of.median(), of.upperQuartile());
      for (int q = 0; q < 3; q++) {
        assertThat(r.get(3 + q).asDouble())
            .isBetween(quartiles.get(q).least(), quartiles.get(q).most());
      }
      if (of.name().equals("wild")) {
        assertThat(of.mean()).as("it would give the outlier away").isNull();
      } else {
        assertNear(of.mean(), r.get(1), 1e-12);
      }
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "method: logistic, outcome: ill, covariates: [age, marker] | marker",
        "method: logistic, outcome: old, covariates: [age] | age",
        "method: poisson, outcome: died, covariates: [age, spared] | spared",
        "method: cox, time: time, event: died, covariates: [age, {name: spared, values: [1, 0]}] | spared=0"
      })
  void whereRGivesAHugeEstimateSeparationIsNamed(String analysis, String term) throws IOException {
    AnalysisState state = run(analysis);
    assertThat(state.header().failure()).startsWith("separation").endsWith(": " + term);
    assertThat(state.result()).isEmpty();
  }
}
