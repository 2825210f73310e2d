package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What {@code job show} says of sites with 240, 40, 40 and 40 training rows. */
@Tag("slow")
class ContributorsTest extends ExampleFederation {
  private static final String HERE = " --config ~coordinator.yaml";

  @BeforeEach
  void unequalSites() throws IOException {
    federate("patients");
    change("job.yaml", "rounds: 15", "rounds: 2");
    List<String> few = Files.readAllLines(directory.resolve("south.csv")).subList(0, 51);
    String config = Files.readString(directory.resolve("south.yaml"));
    for (String site : List.of("south", "east", "west")) {
      Files.write(directory.resolve(site + ".csv"), few);
      Files.writeString(directory.resolve(site + ".yaml"), config.replace("south", site));
    }
    run(0, "certs issue --dir ~pki --site east");
    run(0, "certs issue --dir ~pki --site west");
  }

  private String trainWith(String keys) throws IOException {
    change("job.yaml", "round: .cohort: 2.", keys);
    return run(0, "job submit --wait --job ~job.yaml" + HERE);
  }

  @Test
  void aShareIsWhatCountedAndIsWithheldUnderAMedian() throws IOException {
    start("north", "south", "east", "west");
    assertThat(trainWith("round: {cohort: 4}\naggregation: {max-share: 0.4}"))
        .containsPattern("north +2 of 2 +40.0 %")
        .containsPattern("west +2 of 2 +20.0 %");
    assertThat(
            run(
                0,
                "job clone patients --name robust --wait --unset aggregation --set aggregation.rule=median"
                    + HERE))
        .contains("none missed a round: east, north, south, west.")
        .doesNotContain("share of weight");
  }

  @Test
  void aCutWeightAnUnknownSiteAndAScoreWithoutItAreNamed() throws IOException {
    start("north", "south", "east");
    assertThat(
            trainWith(
                "round: {cohort: 3}\nsites: [north, south, east, wets]\nprivacy: {masked: true}\nupdate: {max-weight: 100}"))
        .contains(
            "warning: wets: no site of this name",
            "The weight is cut at north.",
            "3 of 4 sites: ",
            "validation data of east, north, south, but not wets.")
        .doesNotContain("all sites");
  }
}
