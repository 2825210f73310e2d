package io.tributary.coordinator.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.scores.Interval;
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
        DoubleStream.generate(
                () ->
                    random.doubles(records).filter(draw -> draw < truth).count()
                        + noise * random.nextGaussian())
            .limit(2_000)
            .mapToObj(
                right ->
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
}
