package io.tributary.cli.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.config.OneLine;
import io.tributary.common.job.JobSpec;
import io.tributary.coordinator.job.BestRound;
import io.tributary.coordinator.job.DataCoverage;
import io.tributary.coordinator.job.JobNote;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.results.RunResult;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RunEndingTest {
  private static final String REGRESSION =
      """
      name: weights
      rounds: 1
      objective: regression
      model: {preset: mlp}
      data: {features: [{name: x, range: [0, 1]}], label: {name: y, range: [0, 1]}}
      local: {learning-rate: 0.01, batch-size: 4, steps: 1}
      round: {cohort: 1}
      """;
  private static final String DP_SGD = "privacy: {protect: record, epsilon: 1, delta: 1.0e-5}";

  private final RunEnding ending = new RunEnding();

  private static RunResult result(JobSpec job, double before, double after) {
    return RunResult.of(job, List.of(round(0, "initial", before), round(1, "committed", after)));
  }

  private static RoundRecord round(int number, String outcome, double loss) {
    RoundRecord.HeldOut held = new RoundRecord.HeldOut(loss, loss, 1, "", List.of());
    return new RoundRecord(
        "j", number, 1, outcome, "", "", List.of(), List.of(), "", "", held, 0, 0, 0, 0, null, null,
        null, null, null, null);
  }

  private List<String> lines() {
    StringWriter out = new StringWriter();
    ending.print(new PrintWriter(out));
    return out.toString().strip().lines().toList();
  }

  @Test
  void theResultComesFirstAndThenEachWarningOnceOnItsOwnLine() {
    assertThat(ending.isNews("early")).isTrue();
    assertThat(ending.isNews("early")).isFalse();
    ending.warning("twice");
    ending.outcome("weights", "completed", 1, null);
    ending.scores(result(JobSpec.fromYaml(REGRESSION), 0.5, 0));
    ending.add(List.of(JobNote.result("A note.")));
    ending.add(Stream.of("early", "twice", "last").map(JobNote::warning).toList());
    assertThat(lines())
        .containsExactly(
            "job weights completed after 1 round",
            "validation loss (lower is better): 0.5000 before, 0.0000 after",
            "A note.",
            "warning: early",
            "warning: twice",
            "warning: last");
  }

  @Test
  void theWarningsOfManySitesDoNotBuryTheResult() {
    for (int site = 0; site < 100; site++) {
      assertThat(ending.isNews("site " + site)).isTrue();
    }
    ending.warning("last");
    assertThat(lines()).hasSize(7).endsWith("warning: last", "More warnings stand further up.");
  }

  @Test
  void aPrivateRegressionNamesNoAccuracyAndNoLossThatNoiseHasCutOff() {
    JobSpec job = JobSpec.fromYaml(REGRESSION + DP_SGD);
    ending.scores(result(job, 0.5, 0));
    ending.add(new BestRound(job, List.of()).notes(true));
    assertThat(lines())
        .satisfiesExactly(
            loss -> assertThat(loss).endsWith("0.5000 before, hidden by noise after"),
            remark -> assertThat(remark).startsWith("The loss is capped at"))
        .noneMatch(line -> line.contains("accuracy"));
  }

  @Test
  void aTerminalGetsNeitherNotesNorLongListsButAFileGetsBoth() {
    String warning = "Not learned: " + "a class, ".repeat(80) + "and 75 more.";
    ending.add(
        List.of(
            JobNote.result("The score."),
            JobNote.plan("A caveat."),
            JobNote.warning(warning),
            JobNote.warning("At: a, b, c, d.")));
    StringWriter terminal = new StringWriter();
    ending.printBriefly(new PrintWriter(terminal), "the report");

    assertThat(terminal.toString().strip().lines())
        .containsExactly(
            "The score.",
            "warning: " + OneLine.of(warning, 400),
            "warning: At: a, b, c, d.",
            "For notes on how to read this, see the report.");
    assertThat(lines())
        .containsExactly(
            "The score.", "A caveat.", "warning: " + warning, "warning: At: a, b, c, d.");
  }

  @Test
  void statisticsHaveNoLoss() {
    ending.scores(
        result(
            JobSpec.fromYaml(
                "{name: ages, objective: statistics, data: {columns: [age]}, round: {cohort: 2}}"),
            0.0,
            0.0));
    assertThat(lines()).isEmpty();
  }

  @Test
  void whatAJobPlansToReadIsNoWarning() {
    DataCoverage coverage =
        new DataCoverage(JobSpec.fromYaml(REGRESSION + "update: {max-weight: 50}"));
    coverage.addSite("north", 100);
    assertThat(coverage.notes(JobState.RUNNING, Optional::empty))
        .extracting(JobNote::kind)
        .containsExactly(JobNote.Kind.PLAN, JobNote.Kind.WARNING);
  }
}
