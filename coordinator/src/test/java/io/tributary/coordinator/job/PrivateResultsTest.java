package io.tributary.coordinator.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.scores.Interval;
import io.tributary.coordinator.round.HeldOutLoss;
import java.util.List;
import java.util.Random;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PrivateResultsTest {
  @ParameterizedTest
  @CsvSource({"0.8, 200, 2", "0.8, 200, 20", "0.97, 40, 6", "0.5, 10, 15"})
  void theIntervalHoldsTheTrueAccuracyNineteenTimesInTwenty(
      double truth, int records, double noise) {
    Random random = new Random(1);
    long covered =
        DoubleStream.generate(() ->
                random.doubles(records).filter(draw -> draw < truth).count()
                    + noise * random.nextGaussian())
            .limit(2_000)
            .mapToObj(right ->
                PrivateResults.interval(
                    Math.max(0, Math.min(1, right / records)), records, noise * noise))
            .filter(interval -> interval.lower() <= truth && truth <= interval.upper())
            .count();
    assertThat(covered).isGreaterThan(1_870);
  }

  @Test
  void withoutNoiseItIsWilsons() {
    assertThat(PrivateResults.interval(0.8, 50, 0))
        .hasToString(Interval.wilson(0.8, 50).toString());
  }

  @Test
  void theIntervalOfANoisyAucHoldsTheTrueOneOrTheAucIsWithheld() {
    Random random = new Random(1);
    int held = 0;
    for (int trial = 0; trial < 1_000; trial++) {
      // Each case outranks a uniform share of the others, by the cube root: the AUC is 0.75.
      double right = random.doubles(60).map(Math::cbrt).sum();
      List<Double> pairs =
          List.of(right + 3 * random.nextGaussian(), 60 - right + 3 * random.nextGaussian());
      var found =
          PrivateResults.auc(List.of(new HeldOutLoss.Privacy(false, 0, 6, List.of(), pairs)));
      held += found.interval().lower() < 0.75 && 0.75 < found.interval().upper() ? 1 : 0;
    }
    assertThat(held).isGreaterThan(950);
    assertThat(
            PrivateResults.auc(
                    List.of(new HeldOutLoss.Privacy(false, 0, 6, List.of(), List.of(4.0, 1.0))))
                .value())
        .isNull();
  }
}
