package io.tributary.common.time;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.time.Duration;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DurationsTest {
  @ParameterizedTest
  @CsvSource({
    "0, 0 s",
    "5, 0.005 s",
    "300, 0.3 s",
    "9660, 9.7 s",
    "30000, 30 s",
    "99500, 1 min 40 s",
    "485000, 8 min 5 s",
    "600001, 10 min",
    "7190000, 2 h",
    "16200000, 4 h 30 min"
  })
  void aTimeIsWrittenInSecondsMinutesOrHours(long millis, String text) {
    assertThat(Durations.ofMillis(millis)).isEqualTo(text);
  }

  @Test
  void anEstimateHasNoSecondsBesideItsMinutes() {
    assertThat(Durations.roughly(599)).isEqualTo("10 min");
    assertThat(Durations.roughly(59)).isEqualTo("59 s");
  }

  @Property(seed = "1")
  void whatIsWrittenReadsBackWithinFivePercent(@ForAll @LongRange(max = 1L << 32) long millis) {
    String iso = "PT" + Durations.ofMillis(millis).replace("min", "m").replace(" ", "");
    assertThat(Duration.parse(iso).toMillis()).isCloseTo(millis, within(millis / 20));
  }
}
