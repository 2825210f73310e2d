package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.store.StoredPlans;
import io.tributary.training.jobs.StatedJobs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Simulated sites that stand for files follow a policy, and the model remembers what that cost. */
class SimulatedPolicyTest {
  private static final String RUN = "simulate --job ~job.yaml --data ~sites";
  private static final String JOB =
      """
      name: job
      privacy: {masked: false}
      model: {preset: logistic-regression}
      data:
        features:
          - {name: age, knots: [0, 50, 100]}
          - {name: ward, values: [main, w0, w1, w2, w3]}
          - {name: rare, values: [n, y]}
        label: {name: ill, classes: [n, y]}
      """;
  private Workspace files;

  @BeforeEach
  void writeSites(@TempDir Path directory) throws IOException {
    files = new Workspace(directory);
    files.write("job.yaml", JOB);
    writeSite("north", 300, 3);
    writeSite("south", 200, 3);
    writeSite("west", 100, 20);
  }

  /** Four wards have six rows each, and five rows are rare. */
  private void writeSite(String name, int rows, int perCase) throws IOException {
    files.write(
        "sites/" + name + ".csv",
        IntStream.range(0, rows)
            .mapToObj(i ->
                "%s,%s,%s,%s\n"
                    .formatted(
                        100.0 * i / rows,
                        i < 24 ? "w" + i % 4 : "main",
                        i < 5 ? "y" : "n",
                        i % perCase == 0 ? "y" : "n"))
            .collect(Collectors.joining("", "age,ward,rare,ill\n", "")));
  }

  private int contributors(String options) throws IOException {
    return files.json(RUN + options).at("/modelHistory/jobs/0/sites/count").asInt();
  }

  @Test
  void thePlanIsToldBeforeTheRunAndByTheModel() throws IOException {
    assertThat(files.run(0, RUN + " --out ~run"))
        .containsSubsequence(
            "(policy.least-cell): west.",
            "changes most in rare, ward, at north, south.",
            "The method is a linear model");
    assertThat(files.run(0, "model show --model ~run"))
        .contains("plan of job: The job goes on without");
    assertThat(files.run(0, "predict --model ~run --data ~sites/west.csv --out ~answers.csv"))
        .contains("note: Job job left out 1 site", "rare values of rare, ward at 2 sites");
    assertThat(files.json(RUN + " --out ~run").get("modelHistory").toString())
        .contains("small-sites-left-out")
        .doesNotContain("west", "north");
  }

  @Test
  void theUserChoosesAnotherPolicyOrNoneAndPartitionsHaveNone() throws IOException {
    files.write("low.yaml", "policy: {least-cell: 2}");
    assertThat(contributors(" --policy ~low.yaml")).isEqualTo(3);
    assertThat(files.json(RUN + " --policy none").get("modelDigest"))
        .isEqualTo(files.json(RUN + " --sites 3 --partition by-file").get("modelDigest"));
    assertThat(contributors(" --sites 3 --partition by-file --policy default")).isEqualTo(2);
  }

  @Test
  void aJobThatNeedsSmallSitesFallsBackAsAtRealOnes() throws IOException {
    writeSite("south", 100, 25);
    assertThat(files.run(0, RUN))
        .contains("in place of fitting it", "exact sums: south, west.", "after 20 rounds");
  }

  @Test
  void twoSitesAreOfferedTheChoicesOfARealPlan() throws IOException {
    files.write("job.yaml", JOB.replace("privacy: {masked: false}", ""));
    writeSite("south", 100, 25);
    Files.delete(files.directory().resolve("sites/west.csv"));
    assertThat(files.run(0, RUN))
        .contains(
            "alternative: Use differential privacy at epsilon 3",
            "alternative: Go on without south. For that, set `sites: [\"north\"]`.");
  }

  @Test
  void aJobThatRealSitesWouldRefuseCompletesAndSaysSoUnlessAPolicyWasStated() throws IOException {
    files.write("job.yaml", JOB + "local: {head: solved}\nround: {cohort: 3}");
    JsonNode result = files.json(RUN);
    assertThat(result.at("/modelHistory/jobs/0/sites/count").asInt()).isEqualTo(3);
    assertThat(result.get("warnings").toString())
        .contains("real sites would not run this job", "west: exact sums need");
    assertThat(files.run(3, RUN + " --policy default"))
        .contains("it needs 3 of them, and 1 of 3 decline");
  }

  @Test
  void aRunKeepsThePolicyThatItBeganWith() throws IOException {
    // These options write the directory of a release without policies.
    assertThat(contributors(" --sites 3 --partition by-file --out ~old")).isEqualTo(3);
    assertThat(files.run(0, RUN + " --out ~old"))
        .contains("began without a policy")
        .doesNotContain("merged");
    assertThat(files.run(3, RUN + " --out ~old --policy default"))
        .contains("--policy is default but was absent");
  }

  @Test
  void aSmallSiteTakesPartBySecureAggregationUnlessTheTotalsRuleThatOut() throws IOException {
    files.write("job.yaml", JOB.replace("privacy: {masked: false}", ""));
    assertThat(contributors("")).isEqualTo(3);
    for (String site : List.of("north", "south", "west")) {
      writeSite(site, 100, 40);
    }
    assertThat(files.run(0, RUN))
        .contains("real sites would not run this job: even all sites together");
  }

  @Test
  void aSiteOfTwelveRowsTakesPartIfEveryCategoryTakesUnseenValues() throws IOException {
    writeSite("west", 12, 6);
    files.write(
        "job.yaml",
        JOB.replace("privacy: {masked: false}", "")
            .replaceAll("(values: .*)]", "$1, other], unseen: other"));
    assertThat(contributors("")).isEqualTo(3);
  }

  @Test
  void aClassThatIsSmallEvenInTheTotalsStaysImprobableAndPredictNamesIt() throws IOException {
    files.write(
        "job.yaml",
        JOB.replace("privacy: {masked: false}", "")
            .replace("classes: [n, y]", "classes: [n, y, dead]"));
    Files.writeString(
        files.directory().resolve("sites/north.csv"),
        "50,main,n,dead\n".repeat(6),
        StandardOpenOption.APPEND);
    files.write("new.csv", "age,ward,rare\n50,main,n\n");
    files.run(0, RUN + " --out ~run");
    assertThat(files.run(0, "predict --model ~run --data ~new.csv --out ~answers.csv"))
        .contains("has not learned");
    List<List<String>> rows =
        Files.readAllLines(files.directory().resolve("answers.csv")).stream()
            .map(line -> List.of(line.split(",", -1)))
            .toList();
    assertThat(Double.parseDouble(rows.get(1).get(rows.get(0).indexOf("probability of dead"))))
        .isLessThan(0.03);
  }

  @Test
  void aPrivateRunKeepsTheDefaultsThatItBeganWith() throws IOException {
    String job = JOB.replace("masked: false", "protect: record, epsilon: 8, delta: 1.0e-5");
    files.write("job.yaml", job + "local: {learning-rate: 0.07}");
    JsonNode digest = files.json(RUN + " --out ~run").get("modelDigest");
    Path home = files.directory().resolve("run/coordinator");
    new StoredPlans(home)
        .keepStated(
            AdminClient.orHome(home).job("job").job().runId(),
            StatedJobs.read(files.write("job.yaml", job)));
    assertThat(files.json(RUN + " --out ~run").get("modelDigest")).isEqualTo(digest);
    assertThat(files.json(RUN + " --out ~new").get("modelDigest")).isNotEqualTo(digest);
  }

  @Test
  void aPolicyThatCannotBeReadIsRefused() throws IOException {
    assertThat(files.run(2, RUN + " --policy strict")).contains("--policy is strict but must be");
    files.write("bare.yaml", "least-cell: 2");
    assertThat(files.run(2, RUN + " --policy ~bare.yaml"))
        .contains("no group of keys named policy");
    files.write("typo.yaml", "policy: {least-cel: 2}");
    assertThat(files.run(2, RUN + " --policy ~typo.yaml")).contains("least-cel");
  }
}
