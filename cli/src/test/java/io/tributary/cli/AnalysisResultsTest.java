package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.job.JobSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** From the draft of an analysis to its report. */
@Timeout(300)
class AnalysisResultsTest extends ExampleFederation {
  /** Of 60 smokers 40 died, and of 60 others 20: an odds ratio of 4. */
  @BeforeEach
  void trial() throws IOException {
    Files.writeString(
        directory.resolve("t.csv"),
        IntStream.range(0, 120)
            .mapToObj(i ->
                "%s,%s,%s,%s,%s\n"
                    .formatted(
                        i,
                        i % 2 == 0 ? "a" : "b",
                        i < 60 ? "<b>yes" : "no",
                        1 + (i * 7 % 40),
                        (i % 3 == 0) == (i < 60) ? "survived" : "died"))
            .collect(Collectors.joining("", "id,hospital,=smoker,follow_up,status\n", "")));
  }

  private String simulation(String options) {
    run(0, "job new --from ~t.csv --out ~j.yaml --analysis " + options);
    return "simulate --job ~j.yaml --data ~t.csv --site-column hospital --out ~run";
  }

  @Test
  @Tag("slow")
  void theOddsRatioOfATwoByTwoTableIsWoolfsInEveryForm() throws IOException {
    JsonNode analysis =
        json(simulation("logistic --label status --covariates =smoker")).get("analysis");
    double lower = analysis.at("/findings/terms/1/ratio/lower").asDouble();
    assertThat(lower)
        .isCloseTo(4 * Math.exp(-1.959964 * Math.sqrt(2 / 40.0 + 2 / 20.0)), within(1e-6));
    assertThat(json("model show --model ~run").get("analysis")).isEqualTo(analysis);
    assertThat(run(0, "model show --model ~run"))
        .containsPattern("yes +4.000 +1.872 +8.545 +0.000344");
    assertThat(directory.resolve("run/report-odds-ratios.csv"))
        .content()
        .contains("," + lower + ",", "\"'=smoker");
    assertThat(directory.resolve("run/report.html"))
        .content()
        .contains("Forest plot", "status = died", "sites were simulated")
        .containsPattern("SHA-256 digest [0-9a-f]{64}")
        .doesNotContain("<b>", "validation loss");
  }

  @ParameterizedTest
  @CsvSource({
    "logistic --label status, 'died,0.333333'",
    "linear --label follow_up, ',20.16666'",
    "poisson --label follow_up, ',20.16666'"
  })
  @Tag("slow")
  void aRegressionOnACategoryPredictsTheMeanOfEachLevel(String options, String mean)
      throws IOException {
    run(0, simulation(options + " --covariates =smoker"));
    Files.writeString(directory.resolve("new.csv"), "id,=smoker\n1,<b>yes\n2,\n");
    assertThat(run(0, "predict --model ~run --data ~new.csv")).contains(mean, "smoker is missing");
    assertThat(run(2, "model export --model ~run --format xgboost --out ~m.json"))
        .contains("method: trees");
  }

  @Test
  @Tag("slow")
  void treesAreScoredAndPredictDespiteMissingValues() throws IOException {
    String simulation = simulation("trees --label status --covariates =smoker,follow_up");
    change("j.yaml", "tune: true", "tune: true, count: 2");
    assertThat(run(0, simulation))
        .contains(
            "AUC",
            "lower 95%",
            "than the majority",
            "Feature importance",
            "chosen by the validation loss",
            "Depths tried",
            "--format xgboost");
    assertThat(directory.resolve("run/report.html"))
        .content()
        .contains("Calibration plot", "Learning curve", "DeLong")
        .doesNotContain("<b>", "NaN");
    Files.writeString(directory.resolve("new.csv"), "follow_up,=smoker\nNA,no\n");
    assertThat(run(0, "predict --model ~run --data ~new.csv"))
        .contains("survived,0.", "follow_up is missing");
    assertThat(run(2, "model export --model ~run --format onnx --out ~m"))
        .contains("--format xgboost");
  }

  @Test
  void curvesAreDrawnAndTabulated() {
    assertThat(run(0, simulation("kaplan-meier --label status --group =smoker")))
        .containsPattern("=smoker=no +60 +20 ")
        .contains("log-rank", "at risk");
    assertThat(directory.resolve("run/report.html"))
        .content()
        .contains("Survival curves", "dots second", "at risk, =smoker=no")
        .doesNotContain("<b>", "NaN");
  }

  @Test
  @Tag("slow")
  void tableOneHasAColumnForAllAndForEachSite() {
    assertThat(run(0, simulation("table-one")))
        .containsIgnoringWhitespaces("status=died, n (%) 60 (50.0) 30 (50.0) 30 (50.0)");
    assertThat(directory.resolve("run/report-table-1-values.csv"))
        .content()
        .contains("\"follow_up\",\"mean\",20.5");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "0|--label status|--analysis logistic",
        "0|--analysis cox --label status|time: follow_up",
        "0|--analysis cox --label follow_up|values: [survived, died]",
        "0|--analysis linear --label follow_up|left out: hospital",
        "0|--analysis poisson --label follow_up|same time at risk",
        "2|--analysis logistic --label follow_up|40 different values",
        "2|--analysis linear --label status|is a number",
        "2|--analysis cox --label status --covariates follow_up|--time",
        "2|--analysis cox --label status --time status|each column once",
        "2|--analysis logistic --label status --time follow_up|--time goes with",
        "2|--analysis probit --label status|poisson",
        "2|--analysis logistic|--label is missing"
      })
  void aDraftStatesItsGuessesOrWhatItNeeds(int exitCode, String options, String said) {
    assertThat(run(exitCode, "job new --from ~t.csv " + options)).contains(said);
  }

  @Test
  @Tag("slow")
  void thinningLeavesMediansAndTestsAsTheyAreWithoutRules() throws IOException {
    String simulation = simulation("kaplan-meier --label status --group =smoker");
    JsonNode thinned = json(simulation).at("/analysis/findings");
    change("j.yaml", "cells: pooled", "least-cell: 1");
    JsonNode whole = json(simulation + "2").at("/analysis/findings");
    assertThat(thinned.findValues("median")).hasSize(2).isEqualTo(whole.findValues("median"));
    assertThat(thinned.at("/logRank/statistic").asText())
        .isEqualTo(String.format(Locale.ROOT, "%.4g", whole.at("/logRank/statistic").asDouble()));
    assertThat(directory.resolve("run2/report.html")).content().contains("band second");
    change("j.yaml", "least-cell: 1", "");
    assertThat(run(0, simulation + "3"))
        .containsPattern("=smoker=no +60 +20 +withheld")
        .doesNotContain("not reached");
  }

  @Test
  void secureAggregationAtTwoSitesIsRefusedInTheJobsOwnKeys() throws IOException {
    String simulation = simulation("logistic --label status");
    change("j.yaml", "round:", "privacy: {masked: true}\nround:");
    assertThat(run(2, simulation))
        .contains("round.cohort is 2", "needs 3 sites")
        .doesNotContain("quorum");
  }

  @Test
  @Tag("slow")
  void filesAreSitesAndTheReportHasShortQuartilesAndAJobWithoutTraining() throws IOException {
    Path sites = Files.createDirectory(directory.resolve("sites"));
    for (String file : List.of("east.csv", "west.csv")) {
      Files.writeString(
          sites.resolve(file),
          IntStream.rangeClosed(0, 40)
              .mapToObj(i -> (50 + i / 7.0) + ",x\n")
              .collect(Collectors.joining("", "age,note\n", "")));
    }
    Path job =
        Files.writeString(
            directory.resolve("j.yaml"),
            "{name: one, analysis: {method: table-one, columns: [age]}, round: {cohort: 2}}");
    assertThat(run(0, "simulate --job ~j.yaml --data ~sites --out ~run"))
        .contains("east (41), west (41)", "52.86 [51.43, 54.29]");
    String report = Files.readString(directory.resolve("run/report.md"));
    assertThat(report).doesNotContain("adamw");
    String section = report.substring(report.indexOf("## The job")).split("\n## ", 2)[0];
    Path printed = Files.writeString(directory.resolve("printed.yaml"), section);
    assertThat(JobSpec.read(printed)).isEqualTo(JobSpec.read(job));
  }

  private String remote() {
    return " --coordinator localhost:" + coordinator.port() + " --identity ~pki/people/lead";
  }

  @Test
  @Tag("slow")
  void operatorSiteAndHomeShowTheSameResult() throws Exception {
    federate("patients");
    run(0, "certs issue --dir ~pki --operator lead");
    run(
        0,
        "job new --from ~north.csv --label disease --analysis logistic --name odds --out ~odds.yaml");
    start("north", "south");
    assertThat(coordinator.run(JobSpec.read(directory.resolve("odds.yaml"))).get().isCompleted())
        .isTrue();
    JsonNode analysis =
        json("model show --report ~site.html --model " + finished.get("south").take())
            .get("analysis");
    assertThat(directory.resolve("site-coefficients.csv")).isNotEmptyFile();
    assertThat(json("job show odds" + remote()).get("analysis")).isEqualTo(analysis);
    assertThat(run(0, "job list" + remote()))
        .containsPattern("completed +" + analysis.get("rounds") + "  ");
    assertThat(json("job status" + remote()).path("roundsAtMost").asBoolean()).isTrue();
    assertThat(run(0, "job status" + remote()))
        .contains("Odds ratios")
        .doesNotContain("validation loss");
    assertThat(run(0, "job show " + train().job() + remote())).contains("(95% CI ", "AUC 95% CI");
    closeAll();
    assertThat(json("job show odds --config ~coordinator.yaml").get("analysis"))
        .isEqualTo(analysis);
  }
}
