package io.tributary.cli.progress;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.scheduling.CoordinatorCore;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** What a person sees, second by second of a clock that the test moves. */
class LiveLineTest {
  private final ByteArrayOutputStream screen = new ByteArrayOutputStream();
  private final PrintStream out = new PrintStream(screen, true, StandardCharsets.UTF_8);
  private long nanos;

  private void sleep(long millis) {
    nanos += TimeUnit.MILLISECONDS.toNanos(millis);
  }

  private String taken() {
    String text = screen.toString(StandardCharsets.UTF_8);
    screen.reset();
    return text;
  }

  /** What a terminal shows of all that was written, row by row. */
  private static List<String> rows(String written) {
    List<StringBuilder> rows = new ArrayList<>(List.of(new StringBuilder()));
    int column = 0;
    String text = written.replace("\u001b[?7l", "").replace("\u001b[?7h", "");
    for (int i = 0; i < text.length(); i++) {
      StringBuilder row = rows.get(rows.size() - 1);
      char c = text.charAt(i);
      if (text.startsWith("\u001b[K", i)) {
        row.setLength(column);
        i += 2;
      } else if (c == '\r') {
        column = 0;
      } else if (c == '\n') {
        rows.add(new StringBuilder());
        column = 0;
      } else {
        row.replace(column, Math.min(column + 1, row.length()), String.valueOf(c));
        column++;
      }
    }
    return rows.stream().map(StringBuilder::toString).toList();
  }

  @Test
  void aLogGetsNoLineAfterTheResultsHaveBegun() {
    LiveLine line = new LiveLine(out, out, false, () -> nanos);
    line.say(() -> {
      line.end();
      return Activity.working("running generate");
    });
    sleep(11_000);

    line.tick();

    assertThat(taken()).isEmpty();
  }

  private static JobStatus training(JobStatus.Waiting waiting, JobStatus.Site... sites) {
    return new JobStatus(
        "job",
        "training",
        null,
        1,
        2,
        1,
        waiting == null ? "collecting" : "waiting",
        waiting,
        null,
        List.of(sites),
        List.of(),
        0,
        0,
        0,
        null,
        null,
        null);
  }

  private static JobStatus.Site site(String name, String state, Long step) {
    return new JobStatus.Site(name, true, state, step, step == null ? null : 8L, null, 0);
  }

  private String line(JobLine job, JobStatus status) {
    return job.remote(Optional.of(status), new CoordinatorCore.Presence(List.of("north"), 0))
        .text();
  }

  @Test
  void whoHasDoneItsPartOrIsEjectedIsNotSaidToBeAtWork() {
    JobLine job = new JobLine(2, () -> nanos);
    assertThat(
            line(job, training(null, site("north", "training", 4L), site("south", "training", 2L))))
        .isEqualTo("round 1 of 2: step 6 of 16 at north, south");
    assertThat(
            line(
                job, training(null, site("north", "training", 4L), site("south", "refused", null))))
        .isEqualTo("round 1 of 2: step 4 of 8 at north");
    assertThat(
            line(
                job, training(null, site("north", "durable", null), site("south", "training", 2L))))
        .startsWith("round 1 of 2: step 10 of 16 at south");
    assertThat(
            line(
                job,
                training(
                    new JobStatus.Waiting(1, 2, 485_900),
                    site("north", "durable", null),
                    site("south", "idle", null))))
        .isEqualTo("round 1 of 2 waits for 1 more site (1 of 2 there)");
    assertThat(
            line(
                job,
                training(new JobStatus.Waiting(1, 2, 125_900), site("north", "durable", null))))
        .endsWith("(1 of 2 there); gives up in 2 min 5 s");
  }

  @Test
  void uncountedWorkIsNotTakenForFinished() {
    JobLine job = new JobLine(1, () -> nanos);
    for (Long step : new Long[] {0L, null}) {
      assertThat(line(job, training(null, site("north", "training", step))))
          .isEqualTo("round 1 of 2: step 0 of 8 at north");
    }
  }

  @Test
  void whatIsPrintedStandsAboveTheLineAndNothingOfItIsLost() {
    LiveLine line = new LiveLine(out, out, true, () -> nanos);
    PrintStream log = line.beside(out);
    line.say(() -> new Activity("step 1 of 2 of a long task", true, seconds -> ""));
    line.tick();
    log.println("INFO short");
    log.print("half ");
    line.tick();
    log.println("a line");
    assertThat(rows(screen.toString(StandardCharsets.UTF_8)))
        .containsExactly("INFO short", "half a line", "step 1 of 2 of a long task");
    line.end();
    assertThat(rows(taken())).containsExactly("INFO short", "half a line", "");
  }

  @Test
  void theLineMovesAtLeastEveryTwoSecondsWhileOneStepTakesFive() {
    LiveLine line = new LiveLine(out, out, true, () -> nanos);
    JobLine job = new JobLine(1, () -> nanos);
    String shown = "";
    long changed = 0;
    for (long millis = 0; millis < 60_000; millis += 250, sleep(250)) {
      long step = Math.min(8, millis / 5_000);
      long heartbeats = millis / 5_000;
      JobStatus status = training(null, site("north", "training", step));
      line.say(() ->
          job.remote(
              Optional.of(status), new CoordinatorCore.Presence(List.of("north"), heartbeats)));
      line.tick();
      String now = rows(taken()).get(0);
      assertThat(now)
          .startsWith("round 1 of 2: step " + step + " of 8 at north")
          .hasSizeLessThan(80);
      if (!now.equals(shown)) {
        shown = now;
        changed = millis;
      }
      assertThat(millis - changed).as(now).isLessThan(2_000);
    }
  }

  @Test
  void aLogGetsAWholeLineOnceAndNoneInService() {
    LiveLine line = new LiveLine(out, out, false, () -> nanos);
    String work = "reading " + "a long name ".repeat(10) + "now";
    line.say(() -> Activity.working(work + ", about " + (99 - nanos / 1_000_000_000) + " s left"));
    for (int second = 0; second < 35; second++, sleep(1_000)) {
      line.tick();
    }
    assertThat(taken()).isEqualTo(work + ", about 89 s left\n");
    line.say(() -> Activity.waiting("waits"));
    for (int second = 0; second < 35; second++, sleep(1_000)) {
      line.tick();
    }
    assertThat(taken()).isEmpty();
  }

  @Test
  void anUpperBoundOfRoundsGivesNoTimeLeft() {
    JobLine job = new JobLine(1, () -> nanos);
    for (int round = 1; round < 6; round++) {
      nanos += 60_000_000_000L;
      JobStatus status =
          new JobStatus(
              "job",
              "training",
              null,
              round,
              40,
              1,
              "collecting",
              null,
              null,
              List.of(site("north", "training", 4L)),
              List.of(),
              0,
              0,
              0,
              null,
              true,
              null);
      assertThat(line(job, status))
          .isEqualTo("round " + round + " of at most 40: step 4 of 8 at north");
    }
  }

  @Test
  void anHourOfStepsFillsNoLog() {
    LiveLine line = new LiveLine(out, out, false, () -> nanos);
    line.say(() -> Activity.working("step " + nanos));
    for (int second = 0; second < 3_600; second++, sleep(1_000)) {
      line.tick();
    }
    assertThat(taken().lines()).hasSizeBetween(12, 25);
  }
}
