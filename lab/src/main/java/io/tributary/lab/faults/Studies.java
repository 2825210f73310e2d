package io.tributary.lab.faults;

import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.algorithm.AggregationRules;
import io.tributary.common.algorithm.CoordinateMedian;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.RoundRules;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.TaskOutcome;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.lab.faults.disk.Survival;
import io.tributary.lab.faults.process.FakeProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Turns a schedule into one of a coordinator that serves three jobs: the drawn one, a mistyped one
 * that every site declines, and a second study at all sites but one. That site is away for twice
 * the default wait. In every eighth schedule it also needs longer than the default deadline. Nobody
 * resumes a job, and both good ones must complete.
 */
@NullMarked
final class Studies {
  private static final String MISTYPED = "mistyped";
  private static final String SECOND = "second";
  private static final String DECLINE = "no column for xx";
  private static final long ABSENCE_MILLIS = 1_200_000;
  static final long MAX_SLOW_MILLIS = 800_000;
  private static final long STREAM = 0x57d1e5;

  private Studies() {}

  static Schedule from(Schedule drawn) {
    RandomGenerator random = new SplittableRandom(drawn.seed() ^ STREAM);
    RoundRules rules = drawn.job().round();
    // A site whose disk fails may need its operator, so those faults are left to other schedules.
    List<Fault> faults = new ArrayList<>(drawn.faults());
    faults.removeIf(fault ->
        fault instanceof Fault.FullDisk
            || fault instanceof Fault.DiskError
            || fault instanceof Fault.Pause);
    faults.add(
        new Fault.Death(
            1,
            new Fault.Trigger.AfterMillis(random.nextLong(30_000)),
            random.nextBoolean() ? FakeProcess.Death.KILLED : FakeProcess.Death.POWER_LOST,
            List.of(Survival.values()).get(random.nextInt(Survival.values().length)),
            ABSENCE_MILLIS));
    List<String> members = drawn.job().masksUpdates() ? drawn.job().privacy().members() : null;
    if (drawn.sites() > Math.max(rules.quorum(), members == null ? 0 : members.size())) {
      faults.add(
          new Fault.Decline(
              drawn.sites(), random.nextBoolean() ? random.nextLong(60_000) : Long.MAX_VALUE));
    }
    if (drawn.seed() % 8 == 0) {
      faults.add(new Fault.SlowSite(1, random.nextLong(660_000, MAX_SLOW_MILLIS)));
    }
    JobSpec job =
        Kinds.with(
            drawn.job(),
            "round",
            RoundRules.builder()
                .cohort(rules.cohort())
                .overSelection(rules.overSelection())
                .quorum(rules.quorum())
                .build());
    return new Schedule(
        drawn.seed(),
        drawn.sites(),
        drawn.noisy(),
        false,
        false,
        drawn.keeping(),
        job,
        faults,
        ABSENCE_MILLIS);
  }

  /** Returns the jobs in the order in which they are submitted. */
  static List<JobSpec> jobs(Schedule schedule) {
    List<String> staying =
        IntStream.rangeClosed(2, schedule.sites())
            .mapToObj(site -> Schedule.site(site).value())
            .toList();
    return List.of(
        schedule.job(),
        // A job that can be masked waits for a site that has never connected, which may require it.
        Kinds.with(
            job(MISTYPED, schedule.sites()),
            "aggregation",
            new AggregationRules(new CoordinateMedian())),
        Kinds.with(job(SECOND, staying.size()), "sites", staying));
  }

  private static JobSpec job(String name, int cohort) {
    return Kinds.with(
        Schedule.job(99, 2, RoundRules.builder().cohort(cohort).build()), "name", name);
  }

  /** Throws if a site declines a job now. */
  static void admit(Schedule schedule, SiteName site, JobSpec job, long nowMillis) {
    boolean declines =
        job.name().equals(schedule.job().name())
            && schedule.faults().stream()
                .anyMatch(fault ->
                    fault instanceof Fault.Decline decline
                        && Schedule.site(decline.site()).equals(site)
                        && nowMillis < decline.untilMillis());
    if (declines || job.name().equals(MISTYPED)) {
      throw new TaskRefusedException(DECLINE);
    }
  }

  /** Returns how much longer than usual a site needs for a task. */
  static long extraMillis(Schedule schedule, SiteName site, TaskId task) {
    for (Fault fault : schedule.faults()) {
      if (fault instanceof Fault.SlowSite slow
          && Schedule.site(slow.site()).equals(site)
          && task.kind() == TaskId.Kind.TRAIN
          && task.round() == 1
          && task.runId().startsWith(schedule.job().name() + ".")) {
        return slow.millis();
      }
    }
    return 0;
  }

  /** Throws if the deadline ends the task of a slow site that nobody can replace. */
  static void checkSlowWorkCounts(Schedule schedule, SiteName site, TaskOutcome outcome) {
    if (outcome.getReason().contains("deadline")
        && schedule.job().round().quorum() == schedule.sites()
        && extraMillis(schedule, site, TaskId.fromProto(outcome.getKey())) > 0) {
      throw new Violation(
          Violation.Promise.SLOW_WORK_COUNTS, site + " is told: " + outcome.getReason());
    }
  }

  /** Before the lost site is back, the jobs that do not need it must have ended. */
  static void checkQueueMoved(Ledger ledger) {
    JobRow mistyped = ledger.jobNamed(MISTYPED).orElseThrow();
    require(
        mistyped,
        mistyped.isStranded()
            && mistyped.reason().contains(DECLINE)
            && ledger.attempt(mistyped.runId(), 1).isEmpty());
    JobRow second = ledger.jobNamed(SECOND).orElseThrow();
    require(
        second,
        second.state() == JobState.COMPLETED
            && !ledger.contributors(second.runId()).contains(Schedule.site(1)));
  }

  static void checkCompleted(JobRow job) {
    require(job, job.state() == JobState.COMPLETED);
  }

  private static void require(JobRow job, boolean holds) {
    if (!holds) {
      throw new Violation(
          Violation.Promise.QUEUE_MOVES,
          "job %s is %s (%s)".formatted(job.name(), job.state(), job.reason()));
    }
  }
}
