package io.tributary.client.task;

import static io.tributary.client.task.ClockedProgress.TICKS_AN_HOUR;
import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.train.TaskControl;
import java.util.concurrent.Executors;
import java.util.function.IntPredicate;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class ClockedProgressTest {
  /** Counts the reports of six hours, in which steps end at these seconds. */
  private static int reports(IntPredicate stepEnds) {
    var heard =
        new TaskControl() {
          int reports;

          @Override
          public void progress(long done, long total) {
            assertThat(done + total).isZero();
            reports++;
          }

          @Override
          public void checkNotCancelled() {}
        };
    try (var clocked = new ClockedProgress(heard, Executors.newSingleThreadScheduledExecutor())) {
      for (int second = 0; second < 6 * TICKS_AN_HOUR; second++) {
        if (stepEnds.test(second)) {
          clocked.progress(second, 6 * TICKS_AN_HOUR);
        }
        clocked.tick();
      }
    }
    return heard.reports;
  }

  @Test
  void aTaskWithAStepEachHourReportsEverySecond() {
    assertThat(reports(second -> second % TICKS_AN_HOUR == 7)).isEqualTo(6 * TICKS_AN_HOUR);
  }

  @Test
  void aHangingTaskFallsSilentAtATimeThatShowsNoStep() {
    assertThat(reports(second -> false))
        .isEqualTo(2 * TICKS_AN_HOUR - 1)
        .isEqualTo(reports(second -> second == 5))
        .isEqualTo(reports(second -> second < 3_000))
        .isEqualTo(reports(second -> second > 3 * TICKS_AN_HOUR));
  }
}
