package io.tributary.coordinator.round;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.job.JobSpec;
import io.tributary.coordinator.job.BestRound;
import io.tributary.coordinator.job.RoundRecord;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HeldOutLossTest {
  @Test
  void dividesTheSumByTheBytes() {
    assertThat(new HeldOutLoss(500, 200).loss()).isEqualTo(2.5);
  }

  @Test
  void addsUpTheLossesOfSitesAsOnTheUnionOfTheirBytes() {
    List<HeldOutLoss> reports =
        List.of(new HeldOutLoss(30, 10), new HeldOutLoss(20, 10), new HeldOutLoss(25, 5));
    assertThat(HeldOutLoss.together(reports, 0.4)).isEqualTo(new HeldOutLoss.Sum(75, 25));
  }

  @ParameterizedTest
  @ValueSource(doubles = {0, 1000})
  void oneLyingSiteOfFourDoesNotOwnTheLossThatEverybodyReads(double lie) {
    long bytes = HeldOutLoss.MAX_EXAMPLE_COUNT;
    List<HeldOutLoss> reports =
        List.of(
            new HeldOutLoss(200, 100),
            new HeldOutLoss(200, 100),
            new HeldOutLoss(lie * bytes, bytes),
            new HeldOutLoss(200, 100));
    // A third of the bytes, with nothing or with three times the median loss.
    assertThat(HeldOutLoss.together(reports, 1.0 / 3).loss()).isBetween(2 * 0.66, 2 * 1.67);
    assertThat(HeldOutLoss.together(reports, Double.POSITIVE_INFINITY).loss())
        .isCloseTo(lie, within(1e-6));
  }

  @ParameterizedTest
  @ValueSource(doubles = {1e33, 1e300, Double.POSITIVE_INFINITY})
  void aRuinedModelsLossCountsAtTheBound(double lossTotal) {
    assertThat(new HeldOutLoss(lossTotal, 100).loss()).isCloseTo(1e30, within(1e15));
  }

  @ParameterizedTest
  @ValueSource(doubles = {1_159, 50_000, 4e18})
  void aLargeLossInTheUsersUnitIsKeptAndAnEvenLargerOneIsWorse(double loss) {
    JobSpec job =
        JobSpec.fromYaml(
            "{name: a, rounds: 3, keep: best, model: {preset: gpt-tiny}, round: {cohort: 1}, local: {learning-rate: 1, steps: 1}}");
    BestRound best = new BestRound(job, List.of());
    for (int round = 1; round <= 3; round++) {
      double reported = new HeldOutLoss(round == 2 ? loss : 3 * loss, 1).loss();
      RoundRecord.HeldOut heldOut =
          new RoundRecord.HeldOut(
              reported,
              reported,
              1,
              "",
              List.of(new RoundRecord.SiteLoss("a", "reported", null, reported, 1L, null, null)));
      best.add(
          new RoundRecord(
              "a",
              round,
              1,
              "committed",
              "",
              "",
              List.of(),
              List.of(),
              "",
              "",
              heldOut,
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
    assertThat(best.kept(true).orElseThrow().round()).isEqualTo(2);
    assertThat(best.kept(true).orElseThrow().heldOut().loss()).isEqualTo(loss);
  }

  @ParameterizedTest
  @ValueSource(doubles = {Double.NaN, Double.NEGATIVE_INFINITY, -1})
  void refusesWhatCannotBeAMeasurement(double lossTotal) {
    assertThatThrownBy(() -> new HeldOutLoss(lossTotal, 100))
        .hasMessageContaining("loss_total is " + lossTotal);
  }

  @ParameterizedTest
  @ValueSource(longs = {0, -1, (1L << 48) + 1})
  void refusesExampleCountsOutsideTheirBounds(long exampleCount) {
    assertThatThrownBy(() -> new HeldOutLoss(1, exampleCount))
        .hasMessageContaining("example_count is " + exampleCount);
  }
}
