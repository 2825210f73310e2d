package io.tributary.cli.simulate;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.job.JobSpec;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.simulation.virtual.RoundLine;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SimulationDisplayTest {
  private static final String LANGUAGE = "model: {preset: gpt-tiny}";

  @SuppressWarnings("InlineFormatString")
  private static final String TABLE =
      "model: {preset: mlp}, data: {features: [{name: x, range: [0, 1]}], label: {name: y, %s}}";

  private final StringWriter out = new StringWriter();

  private SimulationDisplay display(double rounds, String keys, boolean narrow) {
    JobSpec job =
        JobSpec.fromYaml(
            "{name: j, rounds: 9, round: {cohort: 9}, local: {learning-rate: 0.1, batch-size: 4, steps: 1}, %s}"
                .formatted(keys));
    return new SimulationDisplay(new PrintWriter(out), rounds, "bytes of text", job, narrow);
  }

  private SimulationDisplay display(double rounds) {
    return display(rounds, LANGUAGE, false);
  }

  /** Shows a round whose sites have ended in these states, and returns its line. */
  private String show(
      SimulationDisplay display, String outcome, Double loss, Double seconds, String states) {
    List<RoundRecord.Site> sites =
        Stream.of(states.split(" ", -1))
            .map(state -> new RoundRecord.Site("s", state, null, 1, 0, 1L, null, null))
            .toList();
    RoundRecord.HeldOut held =
        loss == null ? null : new RoundRecord.HeldOut(loss, loss, 1, "", List.of());
    display.round(
        new RoundLine(
            3, 1, outcome, sites.size(), 0, 0, 0, 0, loss, 1, 4.5, seconds, null, null, null, null),
        new RoundRecord(
            "j",
            3,
            1,
            outcome,
            "",
            "",
            sites.stream().map(RoundRecord.Site::site).toList(),
            sites,
            "",
            "",
            held,
            0,
            0,
            4.5,
            0,
            null,
            null,
            null,
            null,
            null,
            null));
    return lastLine();
  }

  private String showUsual(SimulationDisplay display) {
    return show(display, "committed", 1.75, 2.5, "folded ".repeat(7) + "dropped late");
  }

  private String lastLine() {
    return out.toString().lines().reduce("", (a, b) -> b);
  }

  @Test
  void eachRoundIsALineAsItComes() {
    SimulationDisplay display = display(10);
    display.started(9, 1_000, 20_000, 90);
    assertThat(out.toString()).contains("9 virtual sites with 1,000 to 20,000 bytes");
    assertThat(showUsual(display)).matches(" +3  committed +7/9 +1 +1 +1\\.7500 +2\\.50");
  }

  @Test
  void stepsOfAllRoundsAreCounted() {
    SimulationDisplay display = display(2);
    display.started(9, 1_000, 20_000, 90);
    display.taskOver();
    assertThat(display.get().text()).isEqualTo("evaluating the initial model: 1 of 9 sites done");
    display.stepDone();
    display.stepDone();
    assertThat(display.get().text()).isEqualTo("training: step 2 of 180");
  }

  @Test
  void moreStepsThanExpectedAreNoPartOfFewer() {
    SimulationDisplay display = display(1);
    display.started(9, 1_000, 20_000, 1);
    display.stepDone();
    display.stepDone();
    assertThat(display.get().text()).startsWith("training: step 2, more than the 1 expected");
  }

  @Test
  void aRoundWithoutMeasurementsShowsHyphens() {
    String states = "dropped ".repeat(9).strip();
    assertThat(show(display(1), "aborted", null, null, states))
        .matches(" +3  aborted +0/9 +9 +0 +- +-");
    assertThat(show(display(1, LANGUAGE, true), "aborted", null, null, states))
        .matches(" +3 +0/9 +aborted +-");
  }

  @ParameterizedTest
  @CsvSource({"'classes: [a, b]', AUC", "'range: [0, 1]', R^2", "'', seconds"})
  void theNarrowTableFitsEightyColumnsAndTheFullOneItsStatedWidth(String label, String last) {
    for (boolean narrow : List.of(true, false)) {
      SimulationDisplay display =
          display(1, label.isEmpty() ? LANGUAGE : TABLE.formatted(label), narrow);
      display.started(9, 50, 50, 90);
      String head = lastLine();
      assertThat(head)
          .endsWith(last)
          .hasSizeLessThanOrEqualTo(narrow ? 80 : SimulationDisplay.WIDEST_ROW);
      assertThat(showUsual(display)).contains("7/9", "1.7500").hasSameSizeAs(head);
    }
  }

  @Test
  void aResumedRunCountsTheStepsOfItsEarlierRounds() {
    SimulationDisplay display = display(5);
    display.started(2, 10, 10, 80);
    for (String outcome : List.of("initial", "committed", "aborted", "committed")) {
      show(display, outcome, null, null, "folded folded");
    }
    display.stepDone();
    assertThat(display.get().toString()).contains("step 161 of 400");
    showUsual(display);
    assertThat(out.toString()).containsOnlyOnce("resumes here");
  }

  @Test
  void aLossOfZeroIsWithheldOnlyIfItHasNoise() {
    for (boolean noisy : List.of(false, true)) {
      String privacy = noisy ? ", privacy: {protect: record, epsilon: 1, delta: 1.0e-5}" : "";
      SimulationDisplay display = display(1, LANGUAGE + privacy, false);
      display.started(2, 10, 10, 1);
      assertThat(show(display, "committed", 0.0, 2.5, "folded folded"))
          .containsPattern((noisy ? " -" : "0.0000") + " +2.50");
    }
  }
}
