package io.tributary.coordinator.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.RoundRules;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BestRoundTest {
  private static final JobSpec JOB =
      JobSpec.fromYaml(
          "{name: t, rounds: 9, keep: best, stop-after: 2, round: {cohort: 2}, local:"
              + " {learning-rate: 1, steps: 1}, model: {preset: gpt-tiny}}");

  private static RoundRecord round(int round, double... losses) {
    List<RoundRecord.SiteLoss> sites =
        IntStream.range(0, losses.length)
            .mapToObj(i ->
                new RoundRecord.SiteLoss("s" + i, "reported", null, losses[i], 10L, null, null))
            .toList();
    return new RoundRecord(
        "t",
        round,
        1,
        "committed",
        "",
        "",
        List.of(),
        List.of(),
        "",
        "model " + round,
        new RoundRecord.HeldOut(Arrays.stream(losses).average().orElseThrow(), 0, 0, "", sites),
        0,
        0,
        0,
        0,
        null,
        null,
        null,
        null,
        null,
        null);
  }

  @Test
  void aRoundIsNotBetterBecauseADifficultSiteWasAway() {
    BestRound best = new BestRound(JOB, List.of(round(0, 2, 9), round(1, 1, 8), round(2, 1.5)));
    assertThat(best.kept(true).orElseThrow().round()).isEqualTo(1);
    assertThat(best.kept(false).orElseThrow().round()).isEqualTo(2);
    assertThat(best.whyEnough()).isNull();
    best.add(round(3, 1, 8));
    assertThat(best.whyEnough()).startsWith("stop-after");
  }

  @Test
  void byDefaultTheLastRoundCountsAndABetterOneIsNamed() {
    BestRound best =
        new BestRound(Kinds.with(JOB, "keep", null), List.of(round(0, 3), round(1, 1)));
    assertThat(best.remark(true)).isNull();
    best.add(round(2, 2));
    assertThat(best.kept(true).orElseThrow().round()).isEqualTo(2);
    assertThat(best.remark(true)).contains("Round 1 had the best", "keep: best");
  }

  @Test
  void theLossOfOtherSitesDoesNotStandBesideTheBest() {
    assertThat(new BestRound(JOB, List.of(round(1, 1, 8), round(2, 1.5))).remark(true))
        .contains("4.5000")
        .doesNotContain("1.5000");
  }

  @Test
  void randomFirstWeightsAreNeverTheBest() {
    assertThat(
            new BestRound(JOB, List.of(round(0, 1), round(1, 2), round(2, 3)))
                .kept(true)
                .orElseThrow()
                .round())
        .isEqualTo(1);
  }

  @Test
  void theBoundedLossChoosesTheRoundButTheTrueOneIsShown() {
    JobSpec four = Kinds.with(JOB, "round", RoundRules.builder().cohort(4).build());
    BestRound best = new BestRound(four, List.of(round(1, 1, 1, 1, 97), round(2, 2, 2, 2, 2)));
    assertThat(best.kept(true).orElseThrow().heldOut().loss()).isEqualTo(25);
    assertThat(best.remark(true)).contains("25.0000", "within the job's bounds");
  }

  @Test
  void aBoundedLossThatAnEarlierReleaseStoredIsReadAsTheTrueOne() {
    RoundRecord.HeldOut stored =
        new RoundRecord.HeldOut(1.5, 60, 40, "", round(1, 1, 1, 1, 97).heldOut().sites());
    assertThat(List.of(stored.loss(), stored.lossTotal())).containsExactly(25.0, 1000.0);
  }
}
