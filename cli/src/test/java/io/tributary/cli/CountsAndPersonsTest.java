package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.job.JobSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tables of counts and costs, and tables with several rows of one person. */
@NullMarked
class CountsAndPersonsTest {
  private final Path directory;
  private final Workspace here;
  private final Random random = new Random(1);

  CountsAndPersonsTest(@TempDir Path directory) throws IOException {
    this.directory = directory;
    here = new Workspace(directory);
    Files.createDirectory(directory.resolve("sites"));
  }

  private void write(String file, String header, int rows, IntFunction<String> row)
      throws IOException {
    here.write(
        file,
        IntStream.range(0, rows)
            .mapToObj(row)
            .collect(Collectors.joining("\n", header + "\n", "\n")));
  }

  private String simulate(String label, String options) {
    here.run(0, "job new --from ~sites/lead.csv --out ~job.yaml --label " + label + options);
    return here.run(0, "simulate --job ~job.yaml --data ~sites --out ~run");
  }

  private double predicted(String header, String row) throws IOException {
    Files.deleteIfExists(directory.resolve("answers.csv"));
    here.write("new.csv", header + "\n" + row + "\n");
    here.run(0, "predict --model ~run --data ~new.csv --out ~answers.csv");
    List<String> lines = Files.readAllLines(directory.resolve("answers.csv"));
    int column = List.of(lines.get(0).split(",", -1)).indexOf("prediction");
    return Double.parseDouble(lines.get(1).split(",", -1)[column]);
  }

  @ParameterizedTest
  @CsvSource({
    "300 200 70 25 4 1, '', true",
    "540 57 3, '', true",
    "200 200 200, '', false",
    "400 120 80, '', false",
    "500 10 90, '', false",
    "594 6, '', false",
    "540 57 3, ' --objective classification', false",
    "400 120 80, ' --objective regression', true"
  })
  void fewWholeNumbersAreACountIfTheyThinOutOrTheUserSaysSo(
      String rowsByValue, String option, boolean isNumber) throws IOException {
    String[] counts = rowsByValue.split(" ", -1);
    int[] labels =
        IntStream.range(0, counts.length)
            .flatMap(value -> IntStream.generate(() -> value).limit(Long.parseLong(counts[value])))
            .toArray();
    write("t.csv", "beds,y", labels.length, i -> 5 + random.nextInt(30) + "," + labels[i]);

    here.run(0, "job new --from ~t.csv --label y --out ~job.yaml" + option);

    JobSpec job = JobSpec.fromYaml(Files.readString(directory.resolve("job.yaml")));
    assertThat(job.data().classNames() == null).isEqualTo(isNumber);
  }

  private static final String LINE =
      "{name: j, model: {preset: linear-regression}, data: {features: [{name: x, range: [0, 1]}], label: {name: y, range: [0, 2]}}}";

  private void visits(String file, String id, int each) throws IOException {
    double[] traits = new Random(2).doubles(120).toArray();
    write(
        file,
        id + ",ward,x,y",
        60 * each,
        i ->
            "%d,w%d,%s,%s"
                .formatted(i % 60, i % 2, traits[i % 60], traits[i % 60] + traits[60 + i % 60]));
  }

  @Test
  void aSimulationAsksWhatARepeatedIdMeansUnlessItRepeatsOnlyAcrossSites() throws IOException {
    here.write("job.yaml", LINE);
    visits("sites/a.csv", "patient_id", 1);
    visits("sites/b.csv", "patient_id", 1);
    String deal = "simulate partition --job ~job.yaml --data ~sites";
    here.run(0, deal);

    visits("sites/b.csv", "patient_id", 2);
    assertThat(here.run(2, deal)).contains("patient_id repeats");
    for (String answer : List.of("person: patient_id", "independent-rows: true")) {
      here.write("site.yaml", "data: {" + answer + "}");
      here.run(0, deal + " --config ~site.yaml");
    }
    here.write("job.yaml", LINE.replace("data: {", "data: {patient-ids: true, "));
    here.run(0, deal);
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({"''", "' --analysis linear'"})
  void moreVisitsOfTheSamePersonsDoNotNarrowAnInterval(String kind) throws IOException {
    for (String site : List.of("lead", "second", "third")) {
      visits("sites/" + site + ".csv", "patient_id", 1);
    }
    simulate("y", kind);
    visits("named.csv", "patient_id", 10);
    visits("stated.csv", "k", 10);
    here.write("site.yaml", "data: {person: k}");
    String evaluate = "evaluate --model ~run --subgroups ward --data ";
    JsonNode once = here.json(evaluate + "~sites/lead.csv");

    for (String data : List.of("~named.csv", "~stated.csv --config ~site.yaml")) {
      JsonNode often = here.json(evaluate + data);
      assertThat(often.path("unit").asText()).isEqualTo("persons");
      for (String end : List.of("lower", "upper")) {
        assertThat(often.findValue("lossInterval").path(end).asDouble())
            .isPositive()
            .isCloseTo(once.findValue("lossInterval").path(end).asDouble(), withinPercentage(0.01));
      }
    }
  }

  @Test
  void aRegressionOfWordsIsRefusedByName() throws IOException {
    write("t.csv", "beds,y", 60, i -> i + "," + (i % 2 == 0 ? "low" : "high"));
    assertThat(here.run(2, "job new --from ~t.csv --label y --objective regression"))
        .contains("no varying numbers in y");
  }

  @Test
  void onlyAMaskedJobThatSendsUpdatesIsBoundByTheirWeight() {
    String job =
        "{name: j, round: {cohort: 200}, privacy: {masked: true}, model: {preset: linear-regression}, data: {features: [{name: x, range: [0, 1]}], label: {name: y, range: [0, 1]}}, local: {head: %s}}";
    assertThat(JobSpec.fromYaml(job.formatted("solved")).round().cohort()).isEqualTo(200);
    assertThatThrownBy(() -> JobSpec.fromYaml(job.formatted("trained")))
        .hasMessageContaining("update.max-weight");
  }

  @Tag("slow")
  @Test
  void aCostGoesOnGrowingBeyondTheDraftersKnots() throws IOException {
    for (String site : List.of("lead", "large")) {
      write(
          "sites/" + site + ".csv",
          "vehicles,cost",
          600,
          i -> {
            long size =
                Math.round(5 * Math.pow(site.equals("lead") ? 40 : 4_000, random.nextDouble()));
            return size + "," + size * (2.5 + random.nextDouble());
          });
    }
    simulate("cost", "");

    assertThat(predicted("vehicles", "2000")).isCloseTo(6_000, withinPercentage(10));
    assertThat(predicted("vehicles", "15000")).isCloseTo(45_000, withinPercentage(10));
  }

  @Tag("slow")
  @Test
  void theManyDaysOfOneGravePatientRaiseNobodyElsesCost() throws IOException {
    for (String site : List.of("lead", "other")) {
      write(
          "sites/" + site + ".csv",
          "patient_id,age,support,cost",
          400,
          i ->
              site.equals("other") && i < 40
                  ? "999,44,ecmo," + (15_000 + random.nextInt(999))
                  : "%d,%d,%s,%d"
                      .formatted(
                          i / 2,
                          30 + random.nextInt(60),
                          i % 8 < 2 ? "oxygen" : "none",
                          900 + random.nextInt(200)));
    }
    simulate("cost", "");

    assertThat(predicted("age,support", "44,none")).isCloseTo(1_000, withinPercentage(5));
    assertThat(predicted("age,support", "44,ecmo")).as("one person").isLessThan(2_000);
  }

  @Tag("slow")
  @Test
  void treesAreValidatedOnOtherPersons() throws IOException {
    for (String site : List.of("lead", "second", "third")) {
      double[] traits = random.doubles(120).toArray();
      write(
          "sites/" + site + ".csv",
          "patient_id,height,pulse,cost",
          600,
          i ->
              "%s%d,%s,%s,%s"
                  .formatted(
                      site, i / 10, traits[i / 10], random.nextDouble(), traits[60 + i / 10]));
    }
    String said = simulate("cost", " --analysis trees --sites 3 --set analysis.trees.count=30");

    assertThat(said)
        .as("a person's height tells only that person's cost")
        .containsPattern("R\\^2 +(-|0\\.0)");
  }

  @Tag("slow")
  @Test
  void thePlanNamesTheSiteThatLosesRowsToClassesThatTheJobLacks() throws IOException {
    write("sites/lead.csv", "beds,falls", 300, i -> random.nextInt(30) + "," + i % 3);
    write(
        "sites/busy.csv",
        "beds,falls",
        300,
        i -> random.nextInt(30) + "," + (i < 24 ? 3 + i / 4 : i % 3));

    assertThat(simulate("falls", "").replaceAll("\\s+", " "))
        .contains("left out at busy, for a missing value or an unknown class in falls");
  }

  @Tag("slow")
  @Test
  void aPrivateModelOfARareOutcomeLeadsWithItsAuc() throws IOException {
    for (String site : List.of("lead", "other")) {
      write(
          "sites/" + site + ".csv",
          "risk,died",
          4_000,
          i -> random.nextGaussian() + (i % 25 == 0 ? 3 : 0) + (i % 25 == 0 ? ",yes" : ",no"));
    }
    String said =
        simulate(
            "died",
            " --set privacy.protect=record --set privacy.epsilon=20 --set privacy.delta=1e-5 --set data.held-out-share=0.5");

    assertThat(said.replaceAll("\\s+", " "))
        .containsPattern("the AUC within sites is (0\\.9|1\\.0).* The accuracy of 0\\.9");
  }
}
