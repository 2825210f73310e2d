package io.tributary.cli.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.config.UserErrorException;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.results.JobView;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class JobWatchTest {
  private final StringWriter said = new StringWriter();
  private int second;
  private boolean empty;
  private Supplier<String> reason = () -> "awaits approval";

  private JobDetails job(String state) {
    return new JobDetails(
        new JobView(
            "j", "r", state, null, 0, 3, null, null, "", null, null, null, null, null, null, null,
            null, null, null),
        new JobStatus(
            "j",
            state,
            null,
            1,
            3,
            1,
            null,
            null,
            null,
            List.of(new JobStatus.Site("north", true, "refused", null, null, reason.get(), 0)),
            List.of(),
            0,
            0,
            0,
            null,
            null,
            null),
        List.of(),
        List.of(),
        null,
        List.of(),
        null);
  }

  /** No state stands for a coordinator that does not answer. */
  private int exitCode(Duration timeout, Supplier<String> state) {
    JobWatch watch =
        new JobWatch(
            () ->
                job(
                    Optional.ofNullable(state.get())
                        .orElseThrow(() -> UserErrorException.failed("no answer"))),
            () -> empty,
            new PrintWriter(said),
            () -> TimeUnit.SECONDS.toNanos(second),
            () -> second++);
    return JobWatch.exitCode(watch.await(timeout).job());
  }

  @Test
  void outlastsManyRestartsAndSaysEachThingOnce() {
    assertThat(
            exitCode(
                null, () -> second == 1000 ? "completed" : second % 200 == 0 ? "running" : null))
        .isZero();
    assertThat(said.toString().lines()).containsExactly("site north: awaits approval");
  }

  @Test
  void aReasonThatComesBackInEveryRoundIsSaidOnce() {
    reason = () -> second % 2 == 0 ? "too few records for a score" : null;
    assertThat(exitCode(null, () -> second == 20 ? "completed" : "running")).isZero();
    assertThat(said.toString().lines()).containsExactly("site north: too few records for a score");
  }

  @Test
  void givesUpFiveMinutesAfterTheLastAnswer() {
    assertThat(exitCode(null, () -> second <= 10 ? "running" : null)).isEqualTo(6);
    assertThat(second).isEqualTo(310);
    assertThat(said.toString()).contains("no answer", "`tributary job wait j`");
  }

  @Test
  void doesNotWaitForEverInAHomeWithoutACoordinator() {
    empty = true;
    assertThat(exitCode(null, () -> "queued")).isEqualTo(6);
    assertThat(second).isEqualTo(300);
  }

  @Test
  void waitsInTheQueueUntilTheTimeout() {
    assertThat(exitCode(Duration.ofHours(1), () -> "queued")).isEqualTo(6);
    assertThat(second).isEqualTo(3600);
  }

  @Test
  void aStateOfANewerCoordinatorIsPrintedAsItCameAndEndsNoWait() {
    JobTexts.line(new PrintWriter(said), job("migrating").job());
    assertThat(said.toString()).startsWith("job j: migrating,");
    assertThat(exitCode(null, () -> second < 3 ? "migrating" : "paused")).isEqualTo(5);
  }
}
