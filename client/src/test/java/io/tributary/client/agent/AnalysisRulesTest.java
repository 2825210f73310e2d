package io.tributary.client.agent;

import static io.tributary.client.agent.SummedSites.ARM;
import static io.tributary.client.agent.SummedSites.findings;
import static io.tributary.client.agent.SummedSites.job;
import static io.tributary.client.agent.SummedSites.run;
import static io.tributary.client.agent.SummedSites.site;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.analysis.SiteAnalysis;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableColumns;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.analysis.result.Regression;
import io.tributary.common.analysis.result.TableOne;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.job.JobSpec;
import io.tributary.common.program.AnalysisProgram;
import io.tributary.common.tls.SiteName;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What analyses name, withhold and refuse. */
class AnalysisRulesTest {
  private static final String LOGISTIC =
      "method: logistic, outcome: ill, covariates: [age, " + ARM + "]";
  private static final String RARE = "method: linear, outcome: cost, covariates: [marker]";
  private static final String CURVE =
      "method: kaplan-meier, time: time, event: died, grid: {step: 0.1, end: 3}";

  @Test
  void aFitTakesAHandfulOfRounds() throws IOException {
    assertThat(run(LOGISTIC).header().round()).isLessThan(9);
  }

  @Test
  @Tag("slow")
  void missingValuesCollinearityAndAbsentLevelsAreNamed() throws IOException {
    Regression fit =
        (Regression)
            findings(
                "method: logistic, outcome: ill, covariates: [age, months, {name: arm, values: [w, x, y, z]}]");
    assertThat(fit.aliased()).containsExactly("months", "arm=w");
    assertThat(fit.references()).containsEntry("arm", "x");
    assertThat(fit.warnings().toString())
        .contains(
            "missing values: age 6, arm 5",
            "months is constant or collinear",
            "arm=z does not occur at c");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "method: linear, outcome: months, covariates: [age] | give the outcome exactly",
        "method: linear, outcome: flat, covariates: [age] | the same in all rows",
        "method: cox, time: time, event: died, covariates: [beds] | no covariate varies",
        RARE + ", cells: pooled, least-cell: 60 | marker is the same in nearly all rows"
      })
  void anAnalysisWithoutAResultSaysWhy(String analysis, String why) throws IOException {
    assertThat(run(analysis).header().failure()).contains(why);
  }

  @Test
  @Tag("slow")
  void aRefusalNamesTheRuleButOnlyTheSiteLearnsTheColumn() {
    SiteAnalysis<?> site = site(job(RARE), "a", 30);
    assertThat(site.refusal().orElseThrow()).contains("at least 30 rows").doesNotContain("marker");
    assertThat(site.verdicts().toString()).contains("marker");
    assertThat(site(job(RARE + ", cells: pooled"), "a", 30).refusal()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "method: poisson, outcome: years, covariates: [] | whole number",
        "method: poisson, outcome: visits, exposure: ill, covariates: [] | above 0",
        "method: cox, time: wild, event: died, covariates: [age] | never negative",
        "method: logistic, outcome: visits, covariates: [] | does not know in visits",
        "method: linear, outcome: cost, covariates: [{name: visits, log: true}] | visits is above 0",
        "method: table-one, columns: [age], complete: [weight] | no column for weight",
        "method: table-one, columns: [weight] | no column for weight"
      })
  void impossibleValuesAreRefused(String analysis, String why) {
    assertThatThrownBy(() -> run(analysis))
        .isInstanceOf(TaskRefusedException.class)
        .hasMessageContaining(why);
  }

  @Test
  void aSiteChecksTheGridThatItIsOffered() throws IOException {
    JobSpec job = job(CURVE);
    long[] allAgree = LongStream.generate(() -> 3).limit(60).toArray();
    float[] state =
        AnalysisState.first(AnalysisProgram.plan(job), List.of("a", "b", "c"))
            .after(allAgree)
            .weights();
    assertThatThrownBy(() -> site(job, "a", 10).answer(new SiteName("a"), 2, state))
        .hasMessageContaining("small cell");
  }

  @Test
  void aRareLevelIsWithheldWithItsComplementAndItsTotal() throws IOException {
    TableOne table =
        (TableOne)
            findings(
                "method: table-one, least-cell: 30, columns: [{name: marker, values: [0, 1]}]");
    for (TableOne.Part part : List.of(table.all(), table.sites().get(0))) {
      assertThat(part.columns().get(0).levels())
          .hasSize(2)
          .allMatch(level -> level.count() == null);
    }
    assertThat(table.warnings().toString()).contains("marker are withheld");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "statistics: false | " + LOGISTIC + " | policy.analyses",
        "require: differential-privacy, statistics: true | " + LOGISTIC + " | policy.analyses",
        "columns: [age, arm, ill] | " + LOGISTIC + ", complete: [cost] | [cost]",
        "analyses: [cox] | " + LOGISTIC + " | policy.analyses",
        "require: differential-privacy, analyses: [logistic] | " + LOGISTIC + " | allowed",
        "columns: [age, arm] | " + LOGISTIC + " | [ill]",
        "require: secure-aggregation, analyses: [logistic] | " + LOGISTIC + " | masked: true",
        "max-rounds: 5 | " + LOGISTIC + " | max-rounds",
        "least-cell: 11 | " + CURVE + " | analysis.least-cell is 10",
        "require: nothing | " + CURVE + ", cells: pooled | allowed"
      })
  void thePolicyDecides(String policy, String analysis, String word) {
    assertThat(
            PolicyChecks.objectionToModel(
                    ConfigReader.readYamlText(
                        ("{" + policy + "}").getBytes(StandardCharsets.UTF_8),
                        SitePolicy.class,
                        "policy"),
                    job(analysis))
                .orElse("allowed"))
        .contains(word);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "| round: {cohort: 3, quorum: 2} | every site",
        "| round: {cohort: 3}, rounds: 5 | rounds is set",
        "| round: {cohort: 3}, model: {preset: mlp} | model is set",
        "interactions: [[age, cost]] | round: {cohort: 3} | two of the covariates",
        "interactions: [[age, arm], [arm, age]] | round: {cohort: 3} | each pair once",
        "ties: efron | round: {cohort: 3} | does not use it",
        "cells: pooled | round: {cohort: 3} | privacy.masked",
        "sites: [a] | round: {cohort: 3} | names of 3 sites"
      })
  void aJobThatDoesNotHoldTogetherIsRefused(String more, String rest, String why) {
    assertThatThrownBy(() ->
            JobSpec.fromYaml(
                "{name: j, analysis: {%s, %s}, %s}"
                    .formatted(LOGISTIC, Objects.toString(more, ""), rest)))
        .hasMessageContaining(why);
  }

  @Test
  void aSitesOwnUnitsWordsAndMissingValuesHoldWithAllDigits(@TempDir Path directory)
      throws IOException {
    Path file =
        Files.writeString(directory.resolve("t.csv"), "mg;ill\n123456789,25;0\n<5;1\n-99;1\n");
    String site =
        "{path: '%s', labels: {'0': '1', '1': '0'}, columns: {dose: {name: mg, factor: 2, gaps: [-99], values: {'<5': 2}}}}"
            .formatted(file);
    Table table =
        Table.read(
            ConfigReader.readYamlText(
                site.getBytes(StandardCharsets.UTF_8), DataSource.class, "data"),
            DataLimits.standard());
    assertThat(
            new TableColumns(
                    table,
                    null,
                    job("method: logistic, outcome: ill, covariates: [dose]").analysis())
                .values())
        .containsExactly(new double[] {246_913_578.5, 4, Double.NaN}, new double[] {1, 0, 0});
  }
}
