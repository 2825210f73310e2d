package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.client.config.SitePolicy;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.history.Histories;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Requirement;
import io.tributary.common.stated.Submission;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.JobStage;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.planning.PlanView;
import io.tributary.coordinator.views.JobViews;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.table.TableEngine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The claims of docs/design/small-sites.md, at sites of which none has ten cases. */
@Tag("slow")
@Timeout(300)
class SmallSitesJobTest extends Consortium {
  private final Map<String, Integer> cases =
      new HashMap<>(Map.of("a", 9, "b", 9, "c", 9, "d", 0, "e", 9));
  private int rows = 150;

  @BeforeEach
  void serveDefaultSites() {
    deployed = true;
    policyOfD = SitePolicy.DEFAULT;
  }

  /**
   * Most cases are in the ward icu, which only the totals show. One ward has one row at each site.
   */
  @Override
  LocalTrainer trainer(String site) {
    StringBuilder text = new StringBuilder("x,ward,y\n");
    for (int i = 0; i < rows; i++) {
      String ward =
          i == 0
              ? "rare"
              : i < 7 ? "icu" : !site.equals("b") || i < 120 ? "main" : i < 129 ? "secret" : "Eye";
      text.append(
          "%d.%d,%s,%s\n"
              .formatted(i * 37 % 100, site.charAt(0) + i, ward, i < cases.get(site) ? "y" : "n"));
    }
    try {
      return new ModelTrainer(
          SiteData.read(
              DataSource.of(Files.writeString(directory.resolve(site + ".csv"), text).toString()),
              null));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private JobSpec job(String name, String model, String keys) {
    return JobFiles.fromYaml(
        """
        {name: %s, model: {preset: logistic-regression, %s}, data: {label: {name: y, classes: [n, y]},
         features: [{name: x, knots: [0, 100]}, {name: ward, values: [main, icu, rare, other], unseen: other}]}, %s}
        """
            .formatted(name, model, keys),
        directory,
        "the job");
  }

  private void run(String name, String model, int sites) {
    submit(job(name, model, ""), sites);
    completes(name);
  }

  private double risk(String job, int ward) {
    try (TableEngine table =
        new TableEngine(
            model(job).description().table(), model(job).weights(model(job).description()))) {
      return table.predict(new float[] {50, (float) ward})[1];
    }
  }

  private PlanView plan(int sites, String keys) throws ReflectiveOperationException {

    startCoordinator();
    SITES.subList(0, sites).forEach(this::start);
    return planOf(job("job", "", keys));
  }

  @Test
  void allSitesTakePartWithHiddenCellsAndCanRepeatAndContinue() {
    cases.put("d", 1); // without any case, it has no small cell to hide
    run("job", "", 4);
    assertThat(trainedBy("job")).containsExactly("a", "b", "c", "d");
    assertThat(risk("job", 1)).isGreaterThan(10 * risk("job", 0));
    assertThat(risk("job", 2))
        .as("a value of four persons is like one of none")
        .isCloseTo(risk("job", 3), within(1e-4));
    assertThat(said)
        .filteredOn(Envelope::hasEvaluationReport)
        .map(Envelope::getEvaluationReport)
        .isNotEmpty()
        .allSatisfy(report -> {
          assertThat(report.getAnswerCountsList()).isEmpty();
          assertThat(report.getLossTotal() / report.getExampleCount())
              .isCloseTo(Math.log(2), within(1e-6));
        });
    assertThat(
            Histories.of(model("job"))
                .lastJob()
                .orElseThrow()
                .evaluation()
                .scores()
                .get("accuracy"))
        .isGreaterThan(0.9);
    assertThat(row().spec().data().features().get(1).values()).endsWith("other", "Eye");
    assertThat(said.toString()).doesNotContain("secret");

    assertThat(Histories.of(model("job")).lastJob().orElseThrow().evaluation().sites())
        .isEqualTo(4);
    String digest = model("job").description().digest();
    run("again", "", 4);
    assertThat(model("again").description().digest()).isEqualTo(digest);

    rows = 200;
    SITES.subList(0, 4).forEach(this::start);
    said.clear();
    run("next", "initial-weights: '" + digest + "'", 4);
    assertThat(trainedBy("next")).hasSize(4);
    assertThat(risk("next", 1)).isGreaterThan(10 * risk("next", 0));
    assertThat(said).allMatch(message -> message.getEvaluationReport().getLossTotal() == 0);
  }

  @Test
  void aSolveBeginsAnewWhenASiteIsLostAndOutlastsARestart() {
    Set<Long> seeds = new HashSet<>();
    passes =
        (site, message) -> {
          if (message.getTaskOffer().getStage().getKind() == JobStage.Kind.KIND_CENSUS) {
            seeds.add(message.getTaskOffer().getStage().getSampleSeed());
          }
          return true;
        };
    submit(job("job", "", ""), 4);
    until(() -> ledger.models(row().runId()).size() > 6);
    leave("d");
    until(() -> seeds.size() == 2);
    startCoordinator();
    completes("job");
    assertThat(trainedBy("job")).containsExactly("a", "b", "c");
    assertThat(risk("job", 1)).isGreaterThan(10 * risk("job", 0));
  }

  private void beginWithTwoLargeSitesAndSmallC() {
    cases.putAll(Map.of("a", 50, "b", 40, "c", 4));
    submit(job("job", "", ""), 3);
    until(() -> row().state() != JobState.QUEUED);
    assertThat(row().spec().masksUpdates()).isTrue();
  }

  private List<String> scoredAlone() {
    List<RoundRecord> records = JobViews.records(ledger, row());
    return records.get(records.size() - 1).heldOut().sites().stream()
        .filter(site -> site.scores() != null)
        .map(RoundRecord.SiteLoss::site)
        .toList();
  }

  @Test
  void afterATotalWithItsRowsTheJobWaitsForTheSmallSiteAndSaysWhy() {
    beginWithTwoLargeSitesAndSmallC();
    until(() -> ledger.models(row().runId()).size() > 2);
    leave("c");
    time.advance(600_000);

    assertThat(ledger.jobs()).hasSize(1);
    assertThat(shown("job").job().reason()).contains("waits for c");
    start("c");
    completes("job");
    assertThat(trainedBy("job")).containsExactly("a", "b", "c");
    assertThat(scoredAlone()).as("the rest of the total would be the small site's").isEmpty();
  }

  @Test
  void aLostLargeSiteIsAwaitedAsWithoutSecureAggregation() {
    beginWithTwoLargeSitesAndSmallC();
    leave("b");
    time.advance(600_000);

    assertThat(ledger.jobs()).singleElement().returns(JobState.RUNNING, JobRow::state);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void largeSitesHaveTheirOwnScoresBesideThreeSmallOnesUnlessTheirPolicyWantsMasks(
      boolean wantsMasks) {
    cases.putAll(Map.of("a", 50, "d", 40));
    policyOfD =
        SitePolicy.builder().require(wantsMasks ? Requirement.SECURE_AGGREGATION : null).build();
    run("job", "", 5);

    assertThat(scoredAlone()).isEqualTo(wantsMasks ? List.of() : List.of("a", "d"));
    assertThat(said)
        .filteredOn(message -> message.getEvaluationReport().getAnswerCountsCount() > 0)
        .hasSameSizeAs(scoredAlone());
    RoundRecord.HeldOut total = shown("job").status().history().get(1).heldOut();
    assertThat(total.exampleCount())
        .as("the small sites count too")
        .isEqualTo(total.scores().examples());
  }

  @Test
  void tooFewCasesInAllFailBeforeAnySumOfTheirRows() {
    cases.replaceAll((site, count) -> 2);
    submit(job("job", "", ""), 3);
    until(() -> row().state().isEnded());
    assertThat(row().reason()).startsWith("even all sites together have fewer than 10");
    assertThat(ledger.models(row().runId())).hasSize(3);
  }

  @Test
  void theStrictestLeastCellHoldsForTheTotals() throws Exception {
    policyOfD = SitePolicy.builder().leastCell(15).build();
    submit(job("job", "", ""), 4);
    until(() -> row().state() != JobState.QUEUED);
    assertThat(row().spec().privacy().leastCell()).isEqualTo(15);
    assertThat(plan(4, "privacy: {masked: true, least-cell: 10}").checks().get("d").refusal())
        .contains("policy.least-cell is 15");
  }

  @Test
  void twoSitesAreToldWhatIsLostAndOfferedNoise() throws Exception {
    PlanView plan = plan(2, "");
    assertThat(plan.costs())
        .singleElement()
        .asString()
        .contains("three sites", "much less accurate");
    assertThat(plan.alternatives())
        .map(PlanView.Alternative::keys)
        .containsExactly("privacy: {protect: record, epsilon: 3, delta: 1.0e-6}");
    submit(
        Submission.read(plan.alternatives().get(0).body().getBytes(StandardCharsets.UTF_8), "it")
            .job(),
        2);
    completes("job");
    assertThat(trainedBy("job")).containsExactly("a", "b");
  }

  @Test
  void aRealSiteNamesNoColumnThatChangesForUnderTenPersons() throws Exception {
    cases.put("a", 50);
    assertThat(plan(1, "").notes()).singleElement().asString().contains("is merged there");
    assertThat(said).flatMap(message -> message.getCheckAnswer().getMergedColumnsList()).isEmpty();
  }

  @Test
  void aPrivateJobLearnsNoNameOfAValue() throws Exception {
    plan(3, "privacy: {protect: record, epsilon: 3, delta: 1.0e-6}");
    assertThat(said.toString()).doesNotContain("Eye");
  }
}
