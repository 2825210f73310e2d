package io.tributary.coordinator.job;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.ShownState;
import io.tributary.common.store.CrashMoment;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends a job, or puts it aside: remembers what was asked for until nothing is under way any more,
 * and then writes the ledger, tells the sites and completes the summary, in that order. Confined to
 * the owner's thread.
 */
@NullMarked
final class JobEnding {
  // The log shows a logger's name, and operators know a job's lines by this one.
  private static final Logger LOG = LoggerFactory.getLogger(JobRunner.class);

  /** What ending needs of the job's runner. */
  interface Runner {
    /** Returns the ledger's number of the step in work, or of the last one. */
    int sequence();

    /** Forgets the open phase, and shows this state from now on. */
    void rest(ShownState state, @Nullable String reason);

    JobSummary summary();
  }

  /**
   * The job is to end before its last round.
   *
   * @param state that it is to have in the ledger
   * @param reason for people
   */
  record Halt(JobState state, String reason) {
    boolean isPause() {
      return state.isPaused();
    }
  }

  private final JobContext context;
  private final RoundHistory history;
  private final JobInbox inbox;
  private final Runner runner;
  private final CompletableFuture<JobSummary> done = new CompletableFuture<>();
  private Optional<Halt> halt = Optional.empty();

  JobEnding(JobContext context, RoundHistory history, JobInbox inbox, Runner runner) {
    this.context = context;
    this.history = history;
    this.inbox = inbox;
    this.runner = runner;
  }

  CompletableFuture<JobSummary> done() {
    return done;
  }

  Optional<Halt> halt() {
    return halt;
  }

  boolean isHalted() {
    return halt.isPresent() || done.isDone();
  }

  boolean isStopping() {
    return halt.filter(wanted -> !wanted.isPause()).isPresent();
  }

  /** Notes that the job is to halt. The first wish holds, but a stop replaces a pause. */
  void request(JobState state, String reason) {
    if (halt.isEmpty() || (!state.isPaused() && !isStopping())) {
      halt = Optional.of(new Halt(state, reason));
    }
  }

  /** Ends the job as it was asked to, once nothing is open: a round may have to fold first. */
  void haltWhenIdle() {
    context.pending().whenIdle(this::halted);
  }

  /** Nothing is open and nothing under way any more. */
  void halted() {
    Halt wanted = halt.orElseThrow();
    if (wanted.isPause()) {
      leave(ShownState.PAUSED, wanted.reason());
    } else {
      end(JobState.STOPPED, wanted.reason());
    }
  }

  /** Nothing has become of the job: it goes on at the next start, when the cause is mended. */
  void cannotGoOn(Throwable failure) {
    if (done.isDone()) {
      return;
    }
    String why = PendingWork.reason(failure);
    if (failure instanceof UserErrorException refused) {
      runner.rest(ShownState.FAILED, why);
      boolean unusedFirst = done.completeExceptionally(refused);
    } else {
      leave(ShownState.SUSPENDED, "the job cannot be taken up: " + why);
    }
  }

  /** The job is over; that is durable before any site hears of it. */
  void end(JobState outcome, @Nullable String why) {
    if (done.isDone()) {
      return;
    }
    String told = why == null ? "" : why;
    context.ledger().setJobState(context.runId(), outcome, told);
    context.crash().reached(CrashMoment.JOB_ENDED);
    inbox.setAnswering(true);
    if (runner.sequence() > 0) {
      context.uploads().roundEnded(runner.sequence());
    }
    try {
      JobRow ended = context.job().in(outcome, told);
      context.gateway().broadcast(LedgerAnswers.jobEnded(context.ledger(), ended, history.best()));
    } finally { // a caller waits for the end, whatever became of the message
      leave(outcome.shown(), why);
    }
  }

  /** The runner's part is over. */
  void leave(ShownState outcome, @Nullable String why) {
    runner.rest(outcome, why == null || why.isEmpty() ? null : why);
    context.gateway().needChanged();
    LOG.info("job={} {}{}", context.runId(), outcome, why == null ? "" : ": " + why);
    try {
      boolean unusedFirst = done.complete(runner.summary());
    } catch (RuntimeException | Error e) {
      LOG.error("job={} has no summary", context.runId(), e);
      boolean unusedFirst = done.completeExceptionally(e);
    }
  }

  /** Leaves the job to the next start. */
  void suspend(String why) {
    inbox.setAnswering(false); // "not open" would make sites drop what the next start still takes
    leave(ShownState.SUSPENDED, why);
  }
}
