package io.tributary.cli;

import static io.tributary.cli.Patients.REAL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.TreeRules;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** What a study lead gets from {@code job new} and {@code simulate} alone. */
@Timeout(300)
class DraftedAnalysisTest extends ExampleFederation {
  private void table(String header, int rows, IntFunction<String> row) throws IOException {
    Files.writeString(
        directory.resolve("t.csv"),
        IntStream.range(0, rows)
            .mapToObj(row)
            .collect(Collectors.joining("\n", header + "\n", "\n")));
  }

  private JsonNode lung(Patients patients, String options, String simulation) throws IOException {
    Path data = patients.lung(directory.resolve("lung.csv"));
    assertThat(
            run(
                0,
                "job new --out ~j.yaml --label status --event 2 --from "
                    + data
                    + " --analysis "
                    + options))
        .contains("18 sites");
    JsonNode outcome =
        json("simulate --job ~j.yaml --site-column inst --data " + data + simulation);
    assertThat(outcome.get("warnings").toString()).contains("1 of 228 rows belong to no site");
    assertThat(outcome.path("defaultPolicyRefusals")).isEmpty();
    return outcome.at("/analysis/findings");
  }

  @Test
  @Tag("slow")
  void lungAtItsEighteenSitesHasCurves() throws IOException {
    assertCurves(Patients.ofLung().contains(REAL) ? REAL : Patients.INVENTED);
  }

  /** Masking at 18 sites is too costly to run twice for every change. */
  @Test
  @Tag("slow")
  @Tag("heavy")
  void soHaveTheInventedPatients() throws IOException {
    assertCurves(Patients.INVENTED);
  }

  /**
   * The real patients' figures are R's, but for the log-rank statistic: that is the textbook's on
   * 5-day steps. The invented ones' come from the textbook's formulas in NumPy, here and below.
   */
  private void assertCurves(Patients patients) throws IOException {
    JsonNode found = lung(patients, "kaplan-meier --group sex", " --masks");
    assertThat(found.get("curves"))
        .allMatch(curve -> curve.get("points").size() >= 3)
        .allMatch(curve -> curve.get("points").findValuesAsText("time").contains("365.0"));
    assertThat(found.findValuesAsText("median"))
        .isEqualTo(patients == REAL ? List.of("270.0", "430.0") : List.of("210.0", "340.0"));
    assertThat(found.at("/logRank/statistic").asDouble())
        .isEqualTo(patients == REAL ? 10.32 : 10.55);
  }

  @ParameterizedTest
  @MethodSource(Patients.OF_LUNG)
  @Tag("slow")
  void lungAtItsEighteenSitesHasACoxModel(Patients patients) throws IOException {
    JsonNode found = lung(patients, "cox", "");
    assertThat(found.at("/terms/1/estimate").asDouble())
        .isCloseTo(patients == REAL ? -0.66125341 : -0.54273239, within(1e-6));
    int global = patients == REAL ? 7 : 2;
    assertThat(found.at("/proportionalHazards/" + global + "/statistic").asDouble())
        .isCloseTo(patients == REAL ? 12.60636741 : 5.99344905, within(1e-6));
  }

  @ParameterizedTest
  @MethodSource(Patients.OF_HEARTS)
  @Tag("slow")
  void theFourHeartHospitalsHaveAWholeTableOne(Patients patients) throws IOException {
    Path heart = patients.hearts(directory.resolve("heart"));
    for (String site : List.of("cleveland", "hungarian", "switzerland", "va")) {
      Files.move(heart.resolve("processed." + site + ".data"), heart.resolve(site + ".csv"));
    }
    assertThat(run(2, "job new --from ~heart/va.csv --analysis table-one"))
        .contains("only numbers in its first row");
    String site = " --config ../examples/hearts/site.yaml";
    run(0, "job new --from ~heart --analysis table-one --group disease --out ~j.yaml" + site);
    assertThat(run(0, "simulate --job ~j.yaml --data ~heart" + site))
        .containsIgnoringWhitespaces(
            patients == REAL ? "n 920 411 509" : "n 950 450 500",
            "sex=male, n (%) " + (patients == REAL ? "726 (78.9)" : "760 (80.0)"),
            "disease=ill SMD")
        .doesNotContain("withheld");
  }

  @ParameterizedTest
  @CsvSource({
    "CNSR, 0, 1, '1, 0', true",
    "is_censored, no, yes, 'yes, no', true",
    "alive, false, true, 'true, false', true",
    "censored, censored, dead, 'censored, dead', false",
    "died, 0, 1, '0, 1', false"
  })
  void aFlagOfCensoringIsNotTakenForTheEventInSilence(
      String column, String one, String other, String values, boolean warns) throws IOException {
    table("age,time," + column, 200, i -> i % 37 + "," + i % 23 + "," + (i % 2 == 0 ? one : other));
    String draft = run(0, "job new --from ~t.csv --analysis cox --label " + column);
    assertThat(draft).contains("values: [" + values + "]");
    assertThat(draft.contains("WARNING")).isEqualTo(warns);
  }

  @ParameterizedTest
  @CsvSource({
    "cox, status, Recurrence, Remission",
    "kaplan-meier, status, 1, 2",
    "cox, cens, 0, 1",
    "logistic, befund, krank, unauffaellig"
  })
  void valuesThatDoNotTellTheEventAreAskedFor(
      String method, String column, String event, String other) throws IOException {
    table(
        "age,time," + column, 90, i -> i % 37 + "," + i % 23 + "," + (i % 4 == 0 ? event : other));
    String command = "job new --from ~t.csv --analysis " + method + " --label " + column;
    assertThat(run(2, command)).contains("add --event " + event + " or --event " + other);
    assertThat(run(0, command + " --event " + event))
        .contains("values: [" + other + ", " + event + "]");
    assertThat(run(2, command + " --event 7")).contains("--event is 7", event + " or " + other);
  }

  /** The treatment delays a relapse, which leads to death. No name says what a column holds. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "cox --time t2 --label s2 | 1 | t1 s1 why graft",
        "cox --time t2 --label s2 | 30.4 | t1 s1 why graft",
        "cox --time t1 --label s1 | 1 | t2 s2",
        "logistic --label s2 | 1 | t1 s1 t2 why graft"
      })
  void laterColumnsAreOfferedButUsedOnlyIfNamed(String options, double unit, String later)
      throws IOException {
    Random random = new Random(1);
    table(
        "a,rx,t1,s1,t2,s2,why,graft",
        400,
        i -> {
          int relapse = 1 + (int) (random.nextExponential() * (i % 2 == 0 ? 1_200 : 2_400));
          int death = relapse + (int) (random.nextExponential() * 600);
          int leaves = random.nextInt(900, 3_500);
          return "%s,%s,%s,%s,%s,%s,%s,%s"
              .formatted(
                  random.nextInt(30, 80),
                  i % 2,
                  Math.round(100 * Math.min(relapse, leaves) / unit) / 100.0,
                  relapse < leaves ? 1 : 0,
                  Math.min(death, leaves),
                  death < leaves ? 1 : 0,
                  death < leaves ? "c" + random.nextInt(4) : "",
                  death > 900 && random.nextBoolean() ? 1 : 0);
        });
    String command = "job new --from ~t.csv --analysis " + options;
    String draft = run(0, command);
    String[] names = later.split(" ");
    assertThat(covariates(draft)).contains("a", "rx").doesNotContain(names);
    for (String name : names) {
      assertThat(draft).contains("left out: " + name + " (it may lie after the baseline");
    }
    assertThat(covariates(run(0, command + " --covariates " + names[0]))).containsExactly(names[0]);
  }

  /** Each status lies far from its time, and the grade lies where a status might. */
  private void twoEndpoints() throws IOException {
    Random random = new Random(2);
    table(
        "status,grade,a,b,time,t1,s1",
        400,
        i -> {
          int relapse = 1 + (int) (random.nextExponential() * 2_400);
          int death = relapse + 1 + (int) (random.nextExponential() * 900);
          int leaves = random.nextInt(900, 3_500);
          return "%s,%s,%s,%s,%s,%s,%s"
              .formatted(
                  death < leaves ? 1 : 0,
                  random.nextInt(3),
                  random.nextInt(30, 80),
                  random.nextInt(2),
                  Math.min(death, leaves),
                  Math.min(relapse, leaves),
                  relapse < leaves ? 1 : 0);
        });
  }

  @Test
  void anEventIsNotPairedWithTheTimeOfAnotherEndpoint() throws IOException {
    twoEndpoints();
    String command = "job new --from ~t.csv --analysis cox --label ";
    assertThat(run(2, command + "s1")).contains("two endpoints, time and t1", "--time");
    assertThat(run(0, command + "s1 --time t1")).contains("time: t1");
    assertThat(covariates(run(0, command + "status"))).containsExactly("grade", "a", "b");
  }

  @Test
  void aLogisticModelIsNotAdjustedForTheTimeUntilItsOutcome() throws IOException {
    Random random = new Random(3);
    table(
        "a,x,y",
        400,
        i ->
            "%s,%s,%s"
                .formatted(
                    random.nextInt(30, 80),
                    i % 6 == 0 ? random.nextInt(10, 700) : random.nextInt(300, 6_000),
                    i % 6 == 0 ? 1 : 0));
    String draft = run(0, "job new --from ~t.csv --analysis logistic --label y");
    assertThat(covariates(draft)).containsExactly("a");
    assertThat(draft).contains("it seems to be the time until y");
  }

  @ParameterizedTest
  @CsvSource({"trees, price", "linear, price", "trees, dear", "logistic, dear"})
  void areasThatOftenEqualEachOtherAreNoSurvivalTimes(String method, String label)
      throws IOException {
    Random random = new Random(4);
    table(
        "whole,above,rooms," + label,
        400,
        i -> {
          int above = random.nextInt(60, 250);
          int whole = above + (i % 3 == 0 ? random.nextInt(15, 80) : 0);
          int price = whole + random.nextInt(200);
          return "%s,%s,%s,%s"
              .formatted(
                  whole,
                  above,
                  whole / 15,
                  label.equals("price") ? price : price / 300 > 0 ? 1 : 0);
        });
    assertThat(
            covariates(run(0, "job new --from ~t.csv --analysis " + method + " --label " + label)))
        .containsExactly("whole", "above", "rooms");
  }

  @ParameterizedTest
  @CsvSource({"balance, true", "futime, false"})
  void treesKeepANumberThatIsSmallWithTheEventUnlessItIsNamedAsATime(String name, boolean kept)
      throws IOException {
    Random random = new Random(3);
    table(
        "discharge," + name + ",y",
        400,
        i ->
            "%s,%s,%s"
                .formatted(
                    i % 7 < 3 ? "home" : "ward",
                    i % 6 == 0 ? random.nextInt(10, 700) : random.nextInt(300, 6_000),
                    i % 6 == 0 ? 1 : 0));
    String draft = run(0, "job new --from ~t.csv --analysis trees --label y");
    assertThat(covariates(draft).contains(name)).isEqualTo(kept);
    assertThat(covariates(draft)).contains("discharge");
    assertThat(draft).contains("by name, discharge may come after the outcome");
  }

  @ParameterizedTest
  @CsvSource({"5, 2, 6, 64, 0.1", "751, 2, 3, 16, 0.1", "60, 32, 2, 16, 0.2"})
  @Tag("slow")
  void draftedTreesAreSmallerForManyColumnsOrClasses(
      int width, int classes, int depth, int bins, double rate) throws IOException {
    Random random = new Random(5);
    table(
        IntStream.range(0, width).mapToObj(c -> "x" + c + ",").collect(Collectors.joining()) + "y",
        20 * classes,
        i ->
            random.doubles(width).mapToObj(x -> x + ",").collect(Collectors.joining())
                + "c"
                + i % classes);
    AnalysisRules rules =
        JobSpec.fromYaml(run(0, "job new --from ~t.csv --analysis trees --label y")).analysis();
    assertThat(rules.covariates()).hasSize(width);
    if (width > 200) {
      assertThat(run(2, "job new --from ~t.csv --analysis table-one"))
          .contains("752 columns", "takes 200", "--covariates");
    }
    assertThat(rules.trees())
        .isEqualTo(
            TreeRules.builder()
                .tune(true)
                .maxDepth(depth)
                .maxBins(bins)
                .learningRate(rate)
                .build());
  }

  @ParameterizedTest
  @CsvSource({"1, rmse", "3, accuracy"})
  @Tag("slow")
  void theTreesThatALinearDraftOffersScoreATestSetAsEvaluateDoes(int classes, String score)
      throws IOException {
    Random random = new Random(6);
    IntFunction<String> row =
        i -> {
          double x = random.nextDouble();
          double y = 2 * x + random.nextDouble();
          return (i % 11 == 0 ? "none" : x) + "," + (classes == 1 ? y : "c" + (int) y);
        };
    table("x,y", 60, row);
    Files.move(directory.resolve("t.csv"), directory.resolve("test.csv"));
    table("x,y", 200, row);
    String reading = " --missing-values none";
    String offer =
        run(0, "job new --from ~t.csv --label y --sites 3 --out ~j.yaml" + reading)
            .lines()
            .filter(line -> line.contains("--analysis trees"))
            .findFirst()
            .orElseThrow();
    run(0, offer.substring(offer.indexOf("job new")));
    change("j-trees.yaml", "max-depth: 6", "max-depth: 2, count: 2");
    String simulation = "simulate --job ~j-trees.yaml --data ~t.csv --sites 3" + reading;
    JsonNode simulated = json(simulation + " --test ~test.csv --out ~run");
    JsonNode evaluated = json("evaluate --model ~run --data ~test.csv" + reading);
    assertThat(simulated.get("testLoss").asDouble())
        .isPositive()
        .isCloseTo(evaluated.get("loss").asDouble(), within(1e-9));
    assertThat(simulated.at("/testScores/" + score).asDouble())
        .isPositive()
        .isCloseTo(evaluated.get(score).asDouble(), within(1e-9));
    assertThat(simulated.at("/analysis/findings/tuning/iterations").asInt()).isEqualTo(2);
    assertThat(simulated.get("warnings")).isEmpty();
    assertThat(run(0, simulation + " --test ~t.csv --out ~run"))
        .contains("200 of its 200 rows are also in the sites' data");
  }

  private static List<String> covariates(String draft) {
    return JobSpec.fromYaml(draft).analysis().covariates().stream()
        .map(AnalysisRules.Variable::name)
        .toList();
  }

  @Test
  void subtypesWithLettersAreLevelsInTheirOrder() throws IOException {
    table("subtype", 100, i -> List.of("10", "2", "4b", "1", "4a").get(i % 5));
    assertThat(run(0, "job new --from ~t.csv --analysis table-one").replace("'", ""))
        .contains("values: [1, 2, 4a, 4b, 10]");
  }

  @ParameterizedTest
  @CsvSource({"days, 53, 5, 5475", "zeit, 3.5, 1, 348", "months, 0.7, 0.5, 72", "t, 0.09, 0.05, 9"})
  void wholeYearsLieOnADraftedGrid(String name, double apart, String step, String end)
      throws IOException {
    table(name + ",died", 100, i -> i * apart + "," + i % 2);
    assertThat(run(0, "job new --from ~t.csv --analysis kaplan-meier --label died --time " + name))
        .contains("{step: " + step + ", end: " + end + "}");
  }

  @ParameterizedTest
  @CsvSource({"3000, false", "2999, true"})
  void oneRepeatedIdAmongThousandsIsNoticed(int patients, boolean repeats) throws IOException {
    table(
        "PatientID,age,ill",
        3_000,
        i -> (90_000_000_000L + i % patients) + "," + i % 37 + "," + i % 2);
    assertThat(run(0, "job new --from ~t.csv --label ill").contains("patient-ids: true"))
        .isEqualTo(repeats);
  }

  @Test
  @Tag("slow")
  void aSimulationNamesDoubtfulNumbersBadCellsAndTheSitesThatWouldRefuse() throws IOException {
    table(
        "site,grams,weeks",
        85,
        i ->
            (i < 5 ? "tiny," : "large,")
                + (i % 4 == 0 ? "9" : "1.2")
                + (10 + i)
                + ","
                + (24 + i % 11));
    run(0, "job new --from ~t.csv --analysis linear --label weeks --out ~j.yaml");
    String simulation = "simulate --job ~j.yaml --data ~t.csv --site-column site";
    assertThat(run(0, simulation))
        .containsPattern("warning: .*grams.*thousands")
        .contains("1 of 2 sites would refuse this job (tiny)");
    change("t.csv", ",918,", ",<500,");
    assertThat(run(1, simulation)).contains("line 10", "<500");
  }

  @Test
  @Tag("slow")
  void aSimulationNamesAnImpossibleValueAFewDroppedRowsAndARepeatedId() throws IOException {
    table(
        "id,age,time,died",
        120,
        i -> i / 2 + "," + (i == 3 ? "" : i % 37) + "," + (i * 7 % 23 + 1) + "," + i % 2);
    run(0, "job new --from ~t.csv --analysis cox --label died --out ~j.yaml");
    String simulation = "simulate --job ~j.yaml --data ~t.csv --sites 2";
    assertThat(run(2, simulation)).contains("id repeats");
    change("t.csv", "^id,", "visit,");
    assertThat(run(0, simulation)).contains("only 1 of 120 rows");
    change("t.csv", "\n20,3,", "$0-");
    assertThat(run(1, simulation)).contains("line 42 is the first row", "time is never negative");
  }

  @Test
  void aCurveWithoutCensoringIsDraftedOnARoundGrid() throws IOException {
    table("years,died", 73, i -> i / 10.0 + ",1");
    assertThat(run(0, "job new --from ~t.csv --analysis kaplan-meier --label died"))
        .contains("values: [0, 1]", "{step: 0.05, end: 7.5}", "policy.require: nothing");
  }

  @Test
  @Tag("slow")
  void moreThanTenUnnamedSitesAreToldToNameTheirCommittee() throws IOException {
    table("years,died", 120, i -> i % 17 + "," + i % 2);
    assertThat(
            run(
                0,
                "job new --from ~t.csv --analysis kaplan-meier --label died --sites 11 --out ~j.yaml"))
        .contains("needs privacy.members");
    assertThat(run(0, "simulate --job ~j.yaml --data ~t.csv --sites 11"))
        .contains("needs privacy.members");
  }
}
