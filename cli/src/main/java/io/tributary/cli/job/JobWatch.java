package io.tributary.cli.job;

import io.tributary.cli.progress.Activity;
import io.tributary.cli.progress.CtrlC;
import io.tributary.cli.progress.JobLine;
import io.tributary.cli.progress.LiveLine;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ShownState;
import io.tributary.common.program.Exchanges;
import io.tributary.common.time.Durations;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.results.Round;
import io.tributary.coordinator.results.RunResult;
import io.tributary.coordinator.views.JobViews;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Follows a job until it no longer goes on by itself, through restarts of its coordinator. */
final class JobWatch {
  /** How long a coordinator may be away. */
  static final Duration PATIENCE = Duration.ofMinutes(5);

  /** The exit code for a job that may still be running. */
  static final int OUTCOME_UNKNOWN = 6;

  private static final int MAX_NEWS_LENGTH = 1_000;
  private static final String SAME = " and the same --config or --coordinator";

  static final String EXIT_CODES =
      "Exit codes after waiting: 0 completed, 1 failed, 3 declined by too many sites, or just submitted but waits for the approval of a near repeat, 4 stopped, 5 paused, 6 not ended within --timeout, or no coordinator for 5 minutes. Ctrl-C leaves the job running.";

  private final Supplier<JobDetails> coordinator;
  private final BooleanSupplier homeIsEmpty;
  private final PrintWriter progress;

  /** What the command has printed. */
  final Set<String> told = new HashSet<>();

  private final LongSupplier nanoTime;
  private final Runnable pause;
  private final JobLine line = new JobLine(0);
  private final RunEnding ending = new RunEnding();
  private @Nullable Supplier<JobSpec> spec;

  /** It tells which losses are mostly noise. */
  private @Nullable JobSpec privateJob;

  JobWatch(Supplier<JobDetails> coordinator, BooleanSupplier homeIsEmpty, PrintWriter progress) {
    this(
        coordinator,
        homeIsEmpty,
        progress,
        System::nanoTime,
        () -> LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1)));
  }

  JobWatch(
      Supplier<JobDetails> coordinator,
      BooleanSupplier homeIsEmpty,
      PrintWriter progress,
      LongSupplier nanoTime,
      Runnable pause) {
    this.coordinator = coordinator;
    this.homeIsEmpty = homeIsEmpty;
    this.progress = progress;
    this.nanoTime = nanoTime;
    this.pause = pause;
  }

  JobWatch of(Supplier<JobSpec> job) {
    spec = job;
    return this;
  }

  private JobDetails ask() {
    JobDetails job = coordinator.get();
    if (privateJob == null && spec != null && RunResult.arePrivate(job.status().history())) {
      privateJob = spec.get();
      line.follows(privateJob);
    }
    return job;
  }

  static int exitCode(JobView job) {
    return switch (JobViews.state(job)) {
      case COMPLETED -> 0;
      case FAILED -> 1;
      case STOPPED -> 4;
      case PAUSED -> 5;
      default ->
          Boolean.TRUE.equals(job.waitsForRepeat())
              ? UserErrorException.Kind.REFUSED.exitCode()
              : OUTCOME_UNKNOWN;
    };
  }

  /** The result of a job that was followed, with the warnings that were not told on the way. */
  RunEnding ending(JobSpec spec, JobDetails details) {
    JobView job = details.job();
    ShownState state = JobViews.state(job);
    if (state.isAtRest()) {
      ending.outcome(job.job(), state.toString(), job.round(), job.reason());
    }
    if (state == ShownState.COMPLETED) {
      RunResult run = RunResult.of(spec, details);
      ending.scores(run);
      run.kept().flatMap(Round::answerShares).ifPresent(shares -> ending.add(shares.notes()));
      Optional.ofNullable(job.missingSites())
          .filter(sites -> !sites.isEmpty() && spec.compare() == null)
          .ifPresent(sites ->
              ending.warning(
                  "These sites took no part: " + String.join(", ", sites.keySet()) + "."));
    }
    Optional.ofNullable(details.modelComparison()).ifPresent(ending::comparison);
    ending.add(JobViews.notesIn(details));
    return ending;
  }

  /** Returns the job as it was last seen. */
  JobDetails await(@Nullable Duration timeout) {
    return follow(ask(), timeout, /* leavesRepeat= */ false);
  }

  /** The same for a job that was just taken, so that no first answer is needed. */
  JobDetails await(JobView taken, @Nullable Duration timeout) {
    JobDetails first;
    try {
      first = ask();
    } catch (UserErrorException e) {
      first =
          new JobDetails(
              taken,
              new JobStatus(
                  taken.job(),
                  ShownState.STARTING.toString(),
                  null,
                  taken.round(),
                  taken.rounds(),
                  null,
                  null,
                  null,
                  null,
                  List.of(),
                  List.of(),
                  0,
                  0,
                  0,
                  null,
                  taken.roundsAtMost(),
                  null),
              List.of(),
              List.of(),
              null,
              List.of(),
              null);
    }
    return follow(first, timeout, /* leavesRepeat= */ true);
  }

  private JobDetails follow(JobDetails first, @Nullable Duration timeout, boolean leavesRepeat) {
    long begun = nanoTime.getAsLong();
    long heard = begun;
    JobDetails job = first;
    CtrlC.advise(
        "The job goes on. Follow it again with `tributary job wait "
            + job.job().job()
            + "`"
            + SAME
            + ".");
    String silence = null;
    while (true) {
      tellNews(job);
      if (JobViews.state(job.job()).isAtRest()) {
        return job;
      }
      // Unlike with a steward, nobody expects this wait, and a site may have nobody who looks.
      if (leavesRepeat && Boolean.TRUE.equals(job.job().waitsForRepeat())) {
        progress.printf(
            "tributary: job %s has not ended (%s). Follow it with `tributary job wait %1$s`"
                + SAME
                + "%n",
            job.job().job(),
            OneLine.of(String.valueOf(job.job().reason()), MAX_NEWS_LENGTH));
        progress.flush();
        return job;
      }
      if (silence == null && homeIsEmpty.getAsBoolean()) {
        silence = "no coordinator runs in its state directory";
      }
      if (silence == null) {
        heard = nanoTime.getAsLong();
      }
      String now = silence == null ? state(job) : "waiting for the coordinator: " + silence;
      if (nanoTime.getAsLong() - heard >= PATIENCE.toNanos()
          || (timeout != null && nanoTime.getAsLong() - begun >= timeout.toNanos())
          || Thread.currentThread().isInterrupted()) {
        progress.printf(
            "tributary: job %s has not ended (%s): follow it again with `tributary job wait %1$s`"
                + SAME
                + "%n",
            job.job().job(),
            OneLine.of(now));
        progress.flush();
        return job;
      }
      LiveLine.show(
          () -> new Activity(now, true, seconds -> ", for " + Durations.ofSeconds(seconds)));
      pause.run();
      try {
        job = ask();
        silence = null;
      } catch (UserErrorException e) {
        if (e.kind() != UserErrorException.Kind.FAILED) {
          throw e;
        }
        silence = e.getMessage();
      }
    }
  }

  private String state(JobDetails job) {
    return switch (JobViews.state(job.job())) {
      case QUEUED ->
          job.job().reason() == null ? "queued behind other jobs" : "queued: " + job.job().reason();
      case WAITING -> ShownState.WAITING + ": " + line.text(job.status());
      default -> line.text(job.status());
    };
  }

  /** Prints each round once, and why a site takes no part. */
  private void tellNews(JobDetails job) {
    JobStatus status = job.status();
    Set<String> lines = new LinkedHashSet<>();
    status.history().stream()
        .filter(_ -> job.modelComparison() == null || status.rounds() > 0)
        .forEach(round -> lines.add(round(round, status)));
    status.sites().stream()
        .filter(site -> site.reason() != null)
        .forEach(site -> lines.add("site " + site.site() + ": " + site.reason()));
    if (!JobViews.state(job.job()).isAtRest()) { // the result has its own notes
      JobViews.notesIn(job).forEach(note -> lines.add(note.line()));
    }
    lines.stream()
        .filter(told::add)
        .forEach(news -> progress.println(OneLine.of(news, MAX_NEWS_LENGTH)));
    progress.flush();
  }

  private String round(RoundRecord round, JobStatus status) {
    boolean analysis = status.roundsAtMost() != null;
    String scored =
        analysis ? "" : RunResult.liveLoss(round, privateJob).map(JobWatch::loss).orElse("");
    if (round.outcome().equals(Exchanges.SOLVED)) {
      return round.reason() + scored;
    }
    return "round "
        + round.round()
        + (analysis ? "" : " of " + status.rounds())
        + (round.attempt() > 1 ? ", attempt " + round.attempt() : "")
        + ": "
        + round.outcome()
        + (round.reason() == null || round.modelDigest() != null ? "" : " (" + round.reason() + ")")
        + scored;
  }

  /** A loss on other sites' data cannot be compared with those around it. */
  private static String loss(RunResult.LiveLoss loss) {
    return String.format(Locale.ROOT, ", validation loss %.3f", loss.value())
        + (loss.sites() < loss.asked()
            ? " at %d of %d sites".formatted(loss.sites(), loss.asked())
            : "");
  }
}
