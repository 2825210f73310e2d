package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.config.MetricNames;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.ApprovalFiles;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.Requirement;
import io.tributary.common.program.Stage;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.job.JobMasks;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which totals a masked table's job opens when sites come and go. */
class LateAndLostSitesTest extends Consortium {
  private static final String SOLVED = "privacy: {masked: true, least-cell: 10}";
  private static final long LONG_MILLIS = 120_000;

  private String unusual = ""; // the site with policyOfD

  private boolean trainsPlainly;

  @BeforeEach
  void serve() {
    deployed = true;
  }

  @Override
  SitePolicy policyOf(String site) {
    return Kinds.with(
        site.equals(unusual) ? policyOfD : SitePolicy.DEFAULT,
        "require",
        trainsPlainly && site.compareTo("c") < 0
            ? Requirement.NOTHING
            : Requirement.SECURE_AGGREGATION);
  }

  @Override
  LocalTrainer trainer(String site) {
    String text =
        IntStream.range(0, 100)
            .mapToObj(
                i -> "%d.%d,%s".formatted(i, site.charAt(0) + i, i * i % 7 < i / 25 ? "y" : "n"))
            .collect(Collectors.joining("\n", "x,y\n", "\n"));
    try {
      String file = Files.writeString(directory.resolve(site + ".csv"), text).toString();
      return new ModelTrainer(SiteData.read(DataSource.of(file), null));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Plays until so many steps are published. */
  private void begin(int sites, String keys, int steps) {
    submit(
        JobFiles.fromYaml(
            """
            {name: job, model: {preset: logistic-regression}, round: {cohort: %d, quorum: 3},
             data: {label: {name: y, classes: [n, y]}, features: [{name: x, range: [0, 100]}]}, %s}
            """
                .formatted(Math.max(4, sites), keys),
            directory,
            "the job"),
        sites);
    until(() -> ledger.models(row().runId()).size() > steps);
  }

  private void waitsForApproval() {
    time.advance(LONG_MILLIS);
    assertThat(shown("job").job().reason())
        .contains("Going on without d would show its own sums", "client approve job");
    assertThat(totals()).containsExactly("abcd");
  }

  private void approve(String site) {
    ApprovalFiles files = new ApprovalFiles(directory.resolve(site), Audit.NONE);
    files.decide("ada", files.find("job"), true, null);
  }

  @Test
  void aLateSiteContributesWithoutBeingAMember() {
    begin(3, "rounds: 6, local: {learning-rate: 0.1, steps: 2}, privacy: {masked: true}", 2);
    start("d");
    completes("job");

    assertThat(totals()).containsExactly("abc", "abcd");
    assertThat(JobMasks.members(ledger, row()).orElseThrow().names())
        .map(SiteName::value)
        .containsExactly("a", "b", "c");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSolveBeginsAnewWithThreeLateSites(boolean restarts) {
    begin(3, SOLVED, 5);
    List.of("d", "e", "f").forEach(this::start);
    if (restarts) {
      until(() ->
          !ledger.uploads(row().runId(), ledger.models(row().runId()).size()).isEmpty()
              && sitesOfStep(ledger.models(row().runId()).size()).contains("d"));
      startCoordinator();
    }
    completes("job");

    assertThat(totals()).containsExactly("abc", "abcdef");
    assertThat(trainedBy("job")).hasSize(6);
  }

  @Test
  void twoLateSitesAreLeftOutOfASolveWhichSaysSo() {
    begin(3, SOLVED, 5);
    start("d");
    start("e");
    completes("job");

    assertThat(totals()).containsExactly("abc");
    assertThat(shown("job").job().missingSites().get("d")).contains("the fit left it out");
  }

  @Test
  void noScoresAreSummedIfASiteWithholdsItsOwn() {
    unusual = "c";
    policyOfD =
        SitePolicy.builder()
            .statistics(true)
            .metrics(List.of("training-loss", MetricNames.LOSS))
            .build();
    Set<Stage.Kind> asked = new HashSet<>();
    passes =
        (_, message) -> {
          if (message.hasTaskOffer()) {
            asked.add(Stage.of(message.getTaskOffer()).kind());
          }
          return true;
        };
    begin(3, SOLVED, 0);
    completes("job");

    assertThat(asked).contains(Stage.Kind.GRADIENT).doesNotContain(Stage.Kind.SCORES);
    assertThat(lastScored().scores()).isNull();
    assertThat(lastScored().loss()).isPositive();
    assertThat(lastScored().sites()).hasSize(3).allMatch(site -> site.loss() > 0);
  }

  private RoundRecord.HeldOut lastScored() {
    return shown(row().name()).status().history().getLast().heldOut();
  }

  /** Plays until a job of a and b, which require nothing, has been validated at the others. */
  private void validate() {
    trainsPlainly = true;
    submit(
        JobFiles.fromYaml(
            """
            {name: job, model: {preset: logistic-regression}, round: {cohort: 2}, rounds: 1,
             local: {learning-rate: 0.1, steps: 2}, validation-sites: [c, d, e],
             data: {label: {name: y, classes: [n, y]}, features: [{name: x, range: [0, 100]}]}}
            """,
            directory,
            "the job"),
        5);
    completes("job");
    until(() -> row().name().equals("job-validation") && row().state() != JobState.QUEUED);
  }

  @Test
  void aValidationAtThreeSitesIsMaskedAndHasAllScores() {
    validate();
    completes("job-validation");

    assertThat(row().spec().masksUpdates()).isTrue();
    assertThat(lastScored().scores().examples()).isEqualTo(300);
    assertThat(lastScored().sites()).allMatch(site -> site.scores() == null);
  }

  @Test
  void aMaskedValidationThatOneOfThreeSitesRefusesKeepsTheOthersMainScores() {
    unusual = "d";
    validate();
    decide("job-validation", false);
    completes("job-validation");

    assertThat(row().spec().masksUpdates()).isTrue();
    assertThat(lastScored().scores()).isNull();
    assertThat(lastScored().sites()).filteredOn(site -> site.mainScore() != null).hasSize(2);
  }

  @Test
  void aSolveGoesOnWithoutOneSiteOnlyOnceAllOthersApprove() {
    begin(4, SOLVED, 5);
    leave("d");
    waitsForApproval();
    approve("a");
    approve("b");
    startCoordinator();
    waitsForApproval();

    approve("c");
    completes("job");
    assertThat(totals()).containsExactly("abcd", "abc");
  }

  @Test
  void aSolveThatWaitsForApprovalContinuesWhenTheSiteIsBack() {
    begin(4, SOLVED, 5);
    leave("d");
    waitsForApproval();
    start("d");
    completes("job");
    assertThat(totals()).containsExactly("abcd");
  }

  @Test
  void aSiteThatIsLostBeforeAnyTotalOfRowsNeedsNoApproval() {
    begin(4, SOLVED, 1);
    leave("d");
    completes("job");
    assertThat(totals()).containsExactly("abc");
  }

  @Test
  void withTwoSitesLeftASolveWaitsAndLosesNothing() {
    begin(4, SOLVED, 5);
    leave("c");
    leave("d");
    time.advance(LONG_MILLIS);
    assertThat(row().state()).isEqualTo(JobState.RUNNING);
    assertThat(shown("job").job().reason()).contains("waits for c, d").doesNotContain("approve");

    start("c");
    start("d");
    completes("job");
    assertThat(totals()).containsExactly("abcd");
    assertThat(logged()).doesNotContain("goes on without");
  }
}
