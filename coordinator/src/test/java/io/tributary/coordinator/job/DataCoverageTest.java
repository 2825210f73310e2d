package io.tributary.coordinator.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.model.BaseModel;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.UnresolvedJob;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DataCoverageTest {

  private static final String ONE_PASS = "schedule: plain";

  private static DataCoverage of(String keys) {
    String yaml = "{name: a, rounds: 10, model: {from: a}, %s}".formatted(keys);
    BaseModel base = new BaseModel("a", null, "0".repeat(64), 1, false, false);
    return new DataCoverage(
        UnresolvedJob.of(yaml.getBytes(StandardCharsets.UTF_8), "the job")
            .orElseThrow()
            .resolved(
                TransformerConfig.preset("gpt-tiny").edit().base(base).build(), null, () -> 2));
  }

  private static void train(DataCoverage coverage, int rounds, Map<String, Long> sizes) {
    List<RoundRecord.Site> sites =
        sizes.entrySet().stream()
            .map(site ->
                new RoundRecord.Site(
                    site.getKey(),
                    "folded",
                    null,
                    1,
                    0,
                    site.getValue(),
                    "",
                    Map.of("training-loss", 1.0)))
            .toList();
    for (int round = 1; round <= rounds; round++) {
      coverage.add(
          new RoundRecord(
              "a",
              round,
              1,
              "committed",
              "",
              "",
              List.of(),
              sites,
              "",
              "",
              null,
              0,
              0,
              0,
              0,
              null,
              null,
              null,
              null,
              null,
              null));
    }
  }

  @Test
  void balancedRoundsReadEverythingDespiteAMissedOne() {
    DataCoverage coverage = of("");
    train(coverage, 1, Map.of("small", 30L));
    train(coverage, 9, Map.of("large", 3_000L, "small", 30L));
    assertThat(coverage.planned().orElseThrow()).startsWith("The job reads 6,160 examples");
    assertThat(coverage.shortfalls()).isEmpty();
  }

  @Test
  void inOnePassALargeSiteIsReadOnceAndASmallOneInEachRound() {
    DataCoverage coverage = of(ONE_PASS);
    assertThat(coverage.planned().orElseThrow()).contains("at least once");
    train(coverage, 10, Map.of("large", 3_000L, "small", 30L));
    assertThat(coverage.planned())
        .contains(
            "The job reads 3,300 examples, or 1.09 passes over the 3,030 training examples of 2 sites.");
    assertThat(coverage.shortfalls()).isEmpty();
  }

  @Test
  void aMissedRoundLeavesItsPartUnread() {
    DataCoverage coverage = of(ONE_PASS);
    train(coverage, 1, Map.of("small", 30L));
    train(coverage, 9, Map.of("large", 3_000L, "small", 30L));
    assertThat(coverage.shortfalls()).singleElement().asString().startsWith("About 300 of 3,030");
  }

  @Test
  void statedStepsThatAddUpToOnePassStillMissAThird() {
    DataCoverage coverage = of("local: {steps: 25, batch-size: 4}");
    train(coverage, 10, Map.of("a", 1_000L));
    assertThat(coverage.planned().orElseThrow()).contains("About 349 of them"); // 0.9^10
    assertThat(coverage.shortfalls()).singleElement().asString().contains("349", "local.epochs");
  }

  @Test
  void aSampledCohortSaysWhatItWillMiss() {
    DataCoverage coverage = of(ONE_PASS + ", round: {cohort: 1}");
    List.of("a", "b", "c", "d").forEach(site -> coverage.addSite(site, 1_000));
    assertThat(coverage.planned().orElseThrow()).contains("About 3,000 of them (75.0 %)");
  }

  @Test
  void aSiteAtTheLargestWeightIsMentioned() {
    DataCoverage coverage = of("update: {max-weight: 100}");
    train(coverage, 10, Map.of("a", 100L));
    assertThat(coverage.shortfalls()).singleElement().asString().contains("update.max-weight");
  }

  @Test
  void stepsAreNotBlamedForWhatALostSiteLeftUnread() {
    DataCoverage coverage = of("local: {steps: 25, batch-size: 4}");
    train(coverage, 1, Map.of("lost", 200L, "b", 200L));
    train(coverage, 9, Map.of("b", 200L));
    assertThat(coverage.shortfalls())
        .singleElement()
        .asString()
        .contains("About 100 of 400", "not every site trained");
  }
}
