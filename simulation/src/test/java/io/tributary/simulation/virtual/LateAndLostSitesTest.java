package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.ApprovalFiles;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.audit.Audit;
import io.tributary.common.job.Requirement;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.job.JobMasks;
import io.tributary.coordinator.job.RoundPlans;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.MaskRow;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which totals a masked table's job opens when sites come and go. */
class LateAndLostSitesTest extends Consortium {
  private static final String SOLVED = "privacy: {masked: true, least-cell: 10}";
  private static final long LONG_MILLIS = 120_000;

  @BeforeEach
  void serve() {
    deployed = true;
  }

  @Override
  SitePolicy policyOf(String site) {
    return SitePolicy.builder().require(Requirement.SECURE_AGGREGATION).build();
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

  /** Returns the sites of the opened totals after the first step, each set once. */
  private List<String> totals() {
    return IntStream.rangeClosed(2, ledger.models(row().runId()).size())
        .filter(step -> !ledger.masks(row().runId(), step, MaskRow.Kind.OPENED).isEmpty())
        .mapToObj(step ->
            RoundPlans.sitesOf(ledger, row(), step).stream()
                .map(SiteName::value)
                .sorted()
                .collect(Collectors.joining()))
        .distinct()
        .toList();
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
