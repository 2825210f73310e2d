package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.job.JobSpec;
import io.tributary.common.program.Disclosure;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A job's purpose, reference, data set and sites, in the commands that read or rewrite jobs. */
@Timeout(120)
class StudyJobsTest extends ExampleFederation {
  private static final String EXPLAIN = "client explain --config ~north.yaml --job ~";

  private void analysis(String sites) throws IOException {
    Files.writeString(
        directory.resolve("analysis.yaml"),
        "{name: ages, sites: %s, analysis: {method: linear, outcome: cholesterol, covariates: [age]}}"
            .formatted(sites));
  }

  @Test
  void aReviewSaysWhatLeavesForEachKindOfJobAndEndsWithTheDigests() throws Exception {
    federate("patients");
    assertThat(run(0, EXPLAIN + "job.yaml"))
        .startsWith("This site sends model updates without noise")
        .doesNotContain("entities", "language model", Disclosure.PROGRESS.text())
        .containsSubsequence(
            "The coordinator can read this site's own numbers",
            "nothing bounds what it reveals",
            "Who asks:    Not known",
            "gives no purpose",
            "gives no reference",
            "default data set",
            "up to 15 rounds",
            "own update",
            "no differential privacy",
            "What never leaves",
            "digest of the job");
    assertThat(run(0, EXPLAIN + "statistics.yaml"))
        .contains("own numbers, without noise")
        .doesNotContain("model update");
    analysis("[north, south]");
    assertThat(run(0, EXPLAIN + "analysis.yaml"))
        .contains("north, south", "own sums")
        .doesNotContain("model update", "trainer");
    change(
        "job.yaml",
        "cohort: 2}",
        "cohort: 3}\nprivacy: {masked: true, protect: record, epsilon: 2, delta: 1.0e-5}");
    assertThat(run(0, EXPLAIN + "job.yaml"))
        .contains("at least 3 sites' updates", "This site adds noise", "the loss with noise")
        .contains("only totals of at least 3 sites", "It costs epsilon 2.")
        .doesNotContain("own update", "no differential privacy");
  }

  @Test
  void aCloneKeepsTheKeysAndItsCohortFollowsItsSites() throws Exception {
    federate("patients");
    change("job.yaml", "round: .*", "sites: [north, south]\ndataset: ward\npurpose: Find risks");
    run(0, "job submit --config ~coordinator.yaml --job ~job.yaml");
    assertThat(run(0, "job show patients --config ~coordinator.yaml"))
        .contains("purpose: Find risks", "data set: ward", "sites: north, south");
    for (String sites : List.of("[a]", "[a,b,c]")) {
      JobSpec clone =
          JobSpec.fromYaml(
              run(
                  0,
                  "job clone patients --config ~coordinator.yaml --name b --print --set reference=007 --set sites="
                      + sites));
      assertThat(List.of(clone.purpose(), clone.reference(), clone.dataset()))
          .containsExactly("Find risks", "007", "ward");
      assertThat(List.of(clone.round().cohort(), clone.round().quorum()))
          .containsOnly(clone.sites().size());
    }
  }

  @Test
  @Tag("slow")
  void aSimulationSelectsTheNamedSitesOrSaysThatItCannot() throws Exception {
    copy("patients");
    change("job.yaml", "rounds: 15", "rounds: 2");
    for (String file : List.of("two/a", "two/c", "three/a", "three/b", "three/c")) {
      Files.createDirectories(directory.resolve(file).getParent());
      Files.copy(directory.resolve("north.csv"), directory.resolve(file + ".csv"));
    }
    String simulate = "simulate --job ~job.yaml --partition by-file --data ";
    String ofTwo = json(simulate + "~two --out ~1").required("modelDigest").asText();
    change("job.yaml", "round: .*", "sites: [a, c]\ndataset: ward");
    assertThat(json(simulate + "~three --out ~2").required("modelDigest").asText())
        .isEqualTo(ofTwo);
    assertThat(run(0, "simulate --job ~job.yaml --data ~three --sites 4 --cohort 4 --out ~3"))
        .contains("set aside", "called a, c");
    analysis("[a, c]");
    assertThat(
            json("simulate --job ~analysis.yaml --data ~three --out ~4").required("cohort").asInt())
        .isEqualTo(2);
    analysis("[a, x]");
    assertThat(
            json("simulate --job ~analysis.yaml --data ~three --out ~5").required("cohort").asInt())
        .isEqualTo(3);
  }
}
