package io.tributary.coordinator.planning;

import io.tributary.common.job.JobSpec;
import io.tributary.common.job.RoundRules;
import io.tributary.common.job.SiteValues;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.stated.Submission;
import io.tributary.common.time.Timeout;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A job cannot change once it has begun. So it stays queued while a site is away whose size or
 * values may shape it, or that its open cohort should have.
 *
 * @param serving whether the coordinator outlasts its jobs
 * @param forEver whether a job without its quorum waits without an end
 * @param reconnectMillis how long sites may still need to find a restarted coordinator
 * @param over the clocks that have run out
 */
public record StartWait(boolean serving, boolean forEver, long reconnectMillis, Set<Clock> over) {

  public enum Clock {
    /** Until the operator is told. */
    NOTICE,
    GATHERING,
    /** For the last sites of an open cohort. */
    GRACE,
    RECONNECTING
  }

  Optional<Plan> of(Submission submission, Facts facts) {
    boolean takesAll = submission.takesAllSites();
    JobSpec job = submission.job();
    RoundRules rules = job.round();
    boolean needsValues = submission.takesValues() && SiteValues.hasOpenCategory(job);

    List<Facts.Site> doubtful =
        facts.away().stream()
            .filter(site -> takesAll || needsValues || site.presence() == Facts.Presence.NEVER_SEEN)
            .map(site -> site.awayFrom(job))
            .toList();
    // An open cohort was estimated from all sites, also those that only validate.
    int expected = rules.cohort() - (takesAll ? ValidationJob.sites(job).size() : 0);
    boolean othersToCome = job.namedSites().isEmpty() && facts.sites().size() < expected;
    boolean expectsNew =
        othersToCome
            || doubtful.stream().anyMatch(site -> site.presence() == Facts.Presence.NEVER_SEEN);
    int quorum =
        takesAll
            ? Math.max(submission.minSites(), Math.min(OpenCohort.MIN_PRESENT, expected))
            : rules.quorum();
    boolean hasQuorum = facts.connected() >= quorum;
    Set<Clock> running =
        Stream.of(Clock.values())
            .filter(clock ->
                switch (clock) {
                  case NOTICE -> !hasQuorum;
                  case GATHERING -> hasQuorum || !forEver;
                  case GRACE -> hasQuorum && takesAll && serving;
                  case RECONNECTING -> reconnectMillis > 0;
                })
            .collect(Collectors.toSet());
    boolean enough = !takesAll && facts.connected() >= (expectsNew ? rules.cohort() : quorum);
    if ((doubtful.isEmpty() && !othersToCome)
        || Stream.of(Clock.GATHERING, Clock.GRACE)
            .filter(running::contains)
            .anyMatch(over::contains)
        || (enough && reconnectMillis <= 0)) {
      return Optional.empty();
    }
    // Only a federation that is still starting up holds an open cohort for long.
    long grace =
        hasQuorum || !expectsNew
            ? rules.rejoinGraceMillis()
            : Timeout.START_WAIT.fineTuningMillis();
    return Optional.of(
        new Plan.Wait(
            doubtful,
            running,
            Map.of(
                Clock.GATHERING,
                rules.startWaitMillis(),
                Clock.GRACE,
                grace,
                Clock.RECONNECTING,
                reconnectMillis)));
  }
}
