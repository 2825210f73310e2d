package io.tributary.cli.simulate;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.job.Objective;
import io.tributary.common.job.Scores;
import io.tributary.simulation.virtual.RoundLine;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class SimulationDisplayTest {
  private static final RoundLine LINE =
      new RoundLine(
          3, 1, "committed", 9, 7, 1, 1, 0, 1.75, 100, 4.5, 2.5, 4.0, "digest", null, null);

  @Test
  void eachRoundIsALineAsItComes() {
    StringWriter out = new StringWriter();
    SimulationDisplay display =
        new SimulationDisplay(new PrintWriter(out), 10, "bytes of text", Objective.LANGUAGE_MODEL);
    display.started(9, 1_000, 20_000, 90);
    assertThat(out.toString()).contains("9 virtual sites with 1,000 to 20,000 bytes");
    display.round(LINE);
    assertThat(out.toString().strip().lines().reduce("", (a, b) -> b))
        .isEqualTo(display.row("3", LINE));
    assertThat(display.row("3", LINE)).matches(" +3  committed +7/9 +1 +1 +1\\.7500 +2\\.50");
  }

  @Test
  void stepsOfAllRoundsAreCounted() {
    SimulationDisplay display =
        new SimulationDisplay(
            new PrintWriter(new StringWriter()), 2, "bytes of text", Objective.LANGUAGE_MODEL);
    display.started(9, 1_000, 20_000, 90);
    display.taskOver();
    assertThat(display.get().text()).isEqualTo("evaluating the initial model: 1 of 9 sites done");
    display.stepDone();
    display.stepDone();
    assertThat(display.get().text()).isEqualTo("training: step 2 of 180");
  }

  @Test
  void moreStepsThanExpectedAreNoPartOfFewer() {
    SimulationDisplay display =
        new SimulationDisplay(
            new PrintWriter(new StringWriter()), 1, "bytes of text", Objective.LANGUAGE_MODEL);
    display.started(9, 1_000, 20_000, 1);
    display.stepDone();
    display.stepDone();
    assertThat(display.get().text()).startsWith("training: step 2, more than the 1 expected");
  }

  @Test
  void aRoundWithoutMeasurementsShowsHyphens() {
    RoundLine bare =
        new RoundLine(1, 2, "aborted", 9, 0, 9, 0, 0, null, 0, 4.5, null, null, null, null, null);
    SimulationDisplay display =
        new SimulationDisplay(
            new PrintWriter(new StringWriter()), 1, "texts", Objective.LANGUAGE_MODEL);
    assertThat(display.row("1", bare)).matches(" +1  aborted +0/9 +9 +0 +- +-");
    display.narrow(true);
    assertThat(display.row("1", bare)).matches(" +1 +0/9 +aborted +-");
  }

  @ParameterizedTest
  @EnumSource(names = {"CLASSIFICATION", "MULTI_LABEL", "REGRESSION", "LANGUAGE_MODEL"})
  void theNarrowTableFitsEightyColumnsAndTheFullOneItsStatedWidth(Objective objective) {
    for (boolean narrow : List.of(true, false)) {
      StringWriter out = new StringWriter();
      SimulationDisplay display = new SimulationDisplay(new PrintWriter(out), 1, "rows", objective);
      display.narrow(narrow);
      display.started(9, 50, 50, 90);
      String head = out.toString().lines().reduce("", (a, b) -> b);
      assertThat(head)
          .endsWith("seconds" + Scores.heads(objective))
          .hasSizeLessThanOrEqualTo(narrow ? 80 : SimulationDisplay.WIDEST_ROW);
      assertThat(display.row("3", LINE))
          .contains("7/9", "1.7500")
          .hasSize(head.length() - Scores.heads(objective).length());
    }
  }

  @Test
  void aResumedRunCountsTheStepsOfItsEarlierRounds() {
    StringWriter out = new StringWriter();
    SimulationDisplay display =
        new SimulationDisplay(new PrintWriter(out), 5, "texts", Objective.LANGUAGE_MODEL);
    display.started(2, 10, 10, 80);
    for (String outcome : List.of("initial", "committed", "aborted", "committed")) {
      display.round(
          new RoundLine(1, 1, outcome, 2, 2, 0, 0, 0, null, 0, 0, null, null, null, null, null));
    }
    display.stepDone();
    assertThat(display.get().toString()).contains("step 161 of 400");
    display.round(LINE);
    assertThat(out.toString()).containsOnlyOnce("resumes here");
  }

  @Test
  void aLossOfZeroIsWithheldOnlyIfItHasNoise() {
    for (boolean noisy : List.of(false, true)) {
      StringWriter out = new StringWriter();
      SimulationDisplay display =
          new SimulationDisplay(new PrintWriter(out), 1, "texts", Objective.LANGUAGE_MODEL);
      display.noisyLoss(noisy);
      display.started(2, 10, 10, 1);
      display.round(
          new RoundLine(
              1, 1, "committed", 2, 2, 0, 0, 0, 0.0, 9, 4.5, 2.5, 4.0, "digest", null, null));
      assertThat(out.toString()).containsPattern((noisy ? " -" : "0.0000") + " +2.50");
    }
  }
}
