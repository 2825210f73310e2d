package io.tributary.coordinator.job;

import io.tributary.common.job.JobSpec;
import io.tributary.common.program.Trait;
import io.tributary.common.stated.FittedRounds;
import io.tributary.common.time.Durations;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Tells from the pace of a job's first evaluation how long the whole job will take. A job whose
 * evaluation is over within seconds is short, and gets none. Safe on any thread.
 */
@NullMarked
public final class Forecast {

  private static final long MEASURED_MILLIS = 10_000;

  /** A step of training costs about so many forward passes. */
  private static final double STEP_COST = 2.5;

  private record Report(long done, long millis) {}

  private final JobSpec job;
  private final Map<String, Report> firstReports = new HashMap<>();
  private double toldSeconds;
  private Optional<String> sentence = Optional.empty();

  public Forecast(JobSpec job) {
    this.job = job;
  }

  /**
   * Takes a site's progress, and returns a forecast if that is news. The first batch loads the
   * model, so the time counts from its end.
   */
  public synchronized Optional<String> heard(String site, long done, long total, long nowMillis) {
    if (done == 0
        || job.model().base() == null
        || (FittedRounds.passes(job) == 0 && !Trait.SINGLE_PASS.holdsFor(job))) {
      return Optional.empty();
    }
    Report first = firstReports.computeIfAbsent(site, any -> new Report(done, nowMillis));
    if (nowMillis - first.millis() < MEASURED_MILLIS || done <= first.done()) {
      return Optional.empty();
    }
    double secondsOfPass =
        (nowMillis - first.millis())
            / 1e3
            * total
            / (done - first.done())
            / job.data().heldOutShare();
    double seconds = secondsOfPass * forwardPasses();
    if (seconds < 1.5 * toldSeconds) {
      return Optional.empty();
    }
    toldSeconds = seconds;
    sentence =
        Optional.of(
            "The job will take roughly %s of computing, at the pace of %s. To shorten it, %s."
                .formatted(Durations.roughly(Math.round(seconds)), site, advice(secondsOfPass)));
    return sentence;
  }

  public synchronized Optional<String> sentence() {
    return sentence;
  }

  private double forwardPasses() {
    if (Trait.SINGLE_PASS.holdsFor(job)) {
      return 1;
    }
    double share = job.data().heldOutShare();
    long evaluations = IntStream.rangeClosed(0, job.rounds()).filter(job::evaluates).count();
    return share * evaluations
        + (1 - share)
            * (STEP_COST * FittedRounds.passes(job)
                + (Trait.ENCODES_RECORDS.holdsFor(job) ? 2 : 0));
  }

  private String advice(double secondsOfPass) {
    String machine = "take a smaller model, or compute on a GPU";
    if (Trait.SINGLE_PASS.holdsFor(job)) {
      return machine;
    }
    return (Trait.ENCODES_RECORDS.holdsFor(job)
            ? "set model.tuning.kind: head-only (roughly "
                + Durations.roughly(Math.round(secondsOfPass))
                + "), "
            : "set rounds and local.steps to read only a part of the data, ")
        + machine;
  }
}
