package io.tributary.cli.progress;

import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.ShownState;
import io.tributary.common.time.Durations;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.scheduling.CoordinatorCore;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Says where a job stands: round, step of how many, who is at work, and how long still. */
public final class JobLine {

  /** Sites that have no part in the step, or none any more. */
  private static final Set<String> OUT = Set.of("idle", "refused", "late", "dropped");

  /** Sites that have done their part of the step. */
  private static final Set<String> DONE = Set.of("durable", "folded", "reported");

  private static final int MAX_NAMES_LENGTH = 20;
  private static final long ROUND = 1_000; // parts of a round, for the time that is left
  private static final double MEGA = 1e6;

  /** It is normal that sites take a while to come, so a wait's end is told only when it is near. */
  private static final long LAST_SECONDS_OF_WAIT = 180;

  private final LongSupplier nanoTime;
  private final int wanted;
  private boolean countsRecords;
  private final TimeLeft timeLeft;
  private final Map<String, JobStatus.Site> counted = new HashMap<>(); // of this phase, by name
  private String phase = "";
  private long heardBytes;
  private long heardNanos;

  /**
   * A line for one job.
   *
   * @param wanted how many sites a round is to have; 0 if that is not known here
   */
  public JobLine(int wanted) {
    this(wanted, System::nanoTime);
  }

  JobLine(int wanted, LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.wanted = wanted;
    this.timeLeft = new TimeLeft(nanoTime);
    this.heardNanos = nanoTime.getAsLong();
  }

  /** What is said by a process whose children the coordinator and its sites are. */
  public static Latest of(AdminClient coordinator, int sites) {
    JobLine line = new JobLine(sites);
    Activity starting = Activity.working("starting " + sites + " sites");
    return new Latest(
        starting,
        () ->
            CompletableFuture.supplyAsync(coordinator::status)
                .thenApply(status ->
                    ShownState.of(status.state()) == ShownState.QUEUED
                        ? starting
                        : Activity.working(line.text(status))));
  }

  /**
   * What is said by a coordinator, whose sites compute elsewhere.
   *
   * @param status of the running job, or else the newest one; empty before the first
   */
  public Activity remote(Optional<JobStatus> status, CoordinatorCore.Presence there) {
    if (there.bytesReceived() != heardBytes) {
      heardBytes = there.bytesReceived();
      heardNanos = nanoTime.getAsLong();
    }
    long heard = TimeUnit.NANOSECONDS.toSeconds(nanoTime.getAsLong() - heardNanos);
    Optional<JobStatus> open = status.filter(job -> ShownState.of(job.state()).isUnderWay());
    return new Activity(
        open.map(this::text)
            .or(() ->
                status
                    .filter(job -> ShownState.of(job.state()) == ShownState.QUEUED)
                    .map(JobStatus::reason))
            .orElseGet(() -> "waiting for jobs, " + connected(there.sites(), 0)),
        open.filter(job -> !atWork(job).isEmpty()).isPresent(),
        seconds ->
            there.sites().isEmpty()
                ? ", for " + Durations.ofSeconds(seconds)
                : " (last message " + Durations.ofSeconds(heard) + " ago)");
  }

  /** Whose work it is that goes on now: when updates are folded, that of all who sent one. */
  private static List<String> atWork(JobStatus status) {
    boolean folding = "opening".equals(status.phase()) || "aggregating".equals(status.phase());
    return status.sites().stream()
        .filter(site -> folding == DONE.contains(site.state()) && !OUT.contains(site.state()))
        .map(JobStatus.Site::site)
        .toList();
  }

  /** What a round that lacks sites waits for. */
  public static String waits(JobStatus.Waiting waiting) {
    int lacking = waiting.needed() - waiting.there();
    return String.format(
        Locale.ROOT,
        "waits for %d more site%s (%d of %d there)",
        lacking,
        lacking == 1 ? "" : "s",
        waiting.there(),
        waiting.needed());
  }

  private static String endOfWait(JobStatus.Waiting waiting) {
    long seconds = TimeUnit.MILLISECONDS.toSeconds(waiting.millisLeft());
    return seconds < LAST_SECONDS_OF_WAIT ? "; gives up in " + Durations.ofSeconds(seconds) : "";
  }

  /** Estimates from one status how long the rounds still take, by the pace of the slowest site. */
  public static Optional<String> timeLeft(JobStatus status) {
    double part =
        status.sites().stream()
            .filter(site -> site.state().equals("training") && site.total() != null)
            .mapToDouble(site -> (double) site.done() / site.total())
            .min()
            .orElse(ShownState.of(status.state()) == ShownState.EVALUATING ? 1 : 0);
    double inRound =
        status.seconds() - status.history().stream().mapToDouble(RoundRecord::seconds).sum();
    double ofRound =
        status.history().stream()
            .filter(round -> round.outcome().equals("committed"))
            .mapToDouble(RoundRecord::seconds)
            .reduce((earlier, later) -> later)
            .orElse(part > 0 ? inRound / part : 0);
    return status.round() == 0 || status.roundsAtMost() != null || ofRound <= 0
        ? Optional.empty()
        : Optional.of(
            Durations.roughly(Math.round(ofRound * (status.rounds() - status.round() + 1 - part))));
  }

  /** Where a running job stands. */
  public String text(JobStatus status) {
    String where =
        status.headExchange() != null
            ? "fitting the head, exchange " + status.headExchange()
            : status.roundsAtMost() != null
                ? "round " + status.round() + " of at most " + status.rounds()
                : status.round() == 0
                    ? status.rounds() == 0 ? "evaluation" : "initial model"
                    : "round " + status.round() + " of " + status.rounds();
    if (status.waiting() != null) {
      return where
          + " "
          + Objects.requireNonNullElseGet(status.reason(), () -> waits(status.waiting()))
          + endOfWait(status.waiting());
    }
    List<String> atWork = atWork(status);
    if (status.reason() != null
        && status.sites().stream()
            .noneMatch(site -> site.connected() && atWork.contains(site.site()))) {
      return (status.round() == 0 ? "the job" : where) + " " + status.reason();
    }
    if (atWork.isEmpty()) {
      List<String> there =
          status.sites().stream()
              .filter(JobStatus.Site::connected)
              .map(JobStatus.Site::site)
              .toList();
      return where + ": waiting for sites, " + connected(there, wanted);
    }
    return where + ": " + work(status, names(atWork));
  }

  private String work(JobStatus status, String who) {
    String now =
        status.round()
            + " "
            + status.attempt()
            + " "
            + status.state()
            + " "
            + status.headExchange();
    if (!now.equals(phase)) {
      phase = now;
      counted.clear();
    }
    boolean judging = ShownState.of(status.state()) == ShownState.EVALUATING;
    String step = judging ? "evaluating" : "training";
    long done = 0;
    long total = 0;
    for (JobStatus.Site site : status.sites()) {
      boolean counts = site.state().equals(step) && site.total() != null;
      if (counts) {
        counted.put(site.site(), site);
      } else if (site.state().equals("offered") || site.state().equals("accepted")) {
        counted.remove(site.site()); // it has restarted
      }
      JobStatus.Site seen = OUT.contains(site.state()) ? null : counted.get(site.site());
      if (seen != null) {
        // In any other state it has gone on to what comes after.
        done += site.state().equals(step) ? seen.done() : seen.total();
        total += seen.total();
      }
    }
    String left = "";
    if (status.headExchange() != null) {
      left = done == total ? "" : timeLeft.after(now, done, total);
    } else if (status.round() > 0 && status.roundsAtMost() == null) {
      long part = judging ? ROUND : total == 0 ? 0 : ROUND * done / total;
      // The first round also loads and encodes, so the later ones are timed anew.
      left =
          timeLeft.after(
              status.round() == 1, (status.round() - 1) * ROUND + part, status.rounds() * ROUND);
    }
    if ("opening".equals(status.phase())) {
      return "unmasking the sum of the updates"
          + (status.reason() == null ? "" : ": " + status.reason());
    } else if ("aggregating".equals(status.phase())) {
      return "aggregating the updates of " + who + left;
    } else if (total == 0) {
      return String.format(
          Locale.ROOT,
          "waiting for %s, %.1f MB sent in all%s",
          who,
          status.bytesDown() / MEGA,
          left);
    }
    return (judging
            ? "evaluated "
            : status.headExchange() != null || countsRecords ? "record " : "step ")
        + done
        + " of "
        + total
        + " at "
        + who
        + left;
  }

  /** Says which job it follows. Sites count a joint step's progress in records. */
  public void follows(JobSpec job) {
    countsRecords = job.method() == Method.JOINT_STEPS;
  }

  private static String connected(List<String> sites, int wanted) {
    String names = String.join(", ", sites);
    return sites.size()
        + (wanted == 0 ? "" : " of " + wanted)
        + " connected"
        + (sites.isEmpty() || names.length() > MAX_NAMES_LENGTH ? "" : " (" + names + ")");
  }

  private static String names(List<String> sites) {
    String names = String.join(", ", sites);
    return names.length() <= MAX_NAMES_LENGTH ? names : sites.size() + " sites";
  }
}
