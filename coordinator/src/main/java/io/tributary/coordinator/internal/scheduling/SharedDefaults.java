package io.tributary.coordinator.internal.scheduling;

import io.tributary.common.audit.Audit;
import io.tributary.common.base.KnownFallbacks;
import io.tributary.common.base.Submission;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.RoundRules;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Caller;
import io.tributary.coordinator.internal.sites.SiteVersion;
import io.tributary.coordinator.internal.sites.SiteVersions;
import io.tributary.coordinator.job.Timer;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.store.StoredFallbacks;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a queued job the newest defaults that all its sites know. A job cannot change once sites
 * have been asked, so it stays queued while a site that it would wait for may be older. Confined to
 * the owner's thread.
 */
final class SharedDefaults {
  private static final Logger LOG = LoggerFactory.getLogger(SharedDefaults.class);

  /** By default, a running site finds a restarted coordinator within this time. */
  private static final long RECONNECT_MILLIS = 30_000;

  private static final int MAX_NAMED = 5;

  private record Wait(Countdown notice, Countdown gathering, Countdown reconnecting) {}

  private final Ledger ledger;
  private final Membership membership;
  private final Timer timer;
  private final Supplier<Audit> audit;
  private final Runnable lookAgain;
  private final StoredFallbacks stored;
  private final SiteVersions versions;
  private final long startedMillis;
  private final Map<String, Wait> waits = new HashMap<>(); // by run

  SharedDefaults(
      Path home,
      Ledger ledger,
      Membership membership,
      Timer timer,
      Supplier<Audit> audit,
      Runnable lookAgain) {
    this.ledger = ledger;
    this.membership = membership;
    this.timer = timer;
    this.audit = audit;
    this.lookAgain = lookAgain;
    this.stored = new StoredFallbacks(home);
    this.versions = new SiteVersions(home);
    this.startedMillis = timer.nowMillis();
  }

  void connected(SiteName site, List<String> capabilities) {
    if (membership.isDeployed()) {
      versions.keep(site, capabilities);
    }
    sitesChanged();
  }

  void sitesChanged() {
    if (holdsAny()) {
      lookAgain.run();
    }
  }

  /** Those of a job that was read in this process; on any thread. Simulated sites need none. */
  List<JobSpec> fallbacksOf(JobSpec job) {
    return membership.isDeployed() ? KnownFallbacks.of(job) : List.of();
  }

  boolean holdsAny() {
    return !waits.isEmpty();
  }

  /** Ends a job's wait. Returns whether it has used up its time for gathering sites. */
  boolean release(JobRow row) {
    Wait wait = waits.remove(row.runId());
    if (wait == null) {
      return false;
    }
    boolean over = wait.gathering().isOver();
    List.of(wait.notice(), wait.gathering(), wait.reconnecting()).forEach(Countdown::reset);
    return over;
  }

  /** Returns a queued job as it is to run; empty while it must wait. */
  Optional<JobRow> settle(JobRow row) {
    Submission submission = stored.of(row);
    if (submission.fallbacks().isEmpty()
        || ledger.head(row.runId()).isPresent()
        || !ledger.answers(row.runId()).isEmpty()) {
      return Optional.of(row);
    }
    membership.refresh();
    if (mustWait(row)) {
      return Optional.empty();
    }
    JobSpec chosen = choice(submission);
    if (chosen.equals(row.spec())) {
      return Optional.of(row);
    }
    String note =
        "The job takes earlier defaults for %s, because of an older release at %s. For today's defaults, upgrade there, or name only the other sites under `sites`."
            .formatted(
                String.join(", ", submission.changedKeys(chosen)),
                names(
                    sites(chosen).stream()
                        .filter(site -> firstKnown(site, submission) > 0)
                        .toList()));
    ledger.replaceJob(row.runId(), chosen);
    stored.keepNote(row, note);
    LOG.warn("job={} {}", row.name(), note);
    return ledger.job(row.runId());
  }

  /** The first of its jobs that all sites can do, as far as they are known now. */
  JobSpec choice(Submission submission) {
    return submission.fallbacks().isEmpty()
        ? submission.job()
        : submission
            .choices()
            .get(
                sites(submission.job()).stream()
                    .mapToInt(site -> firstKnown(site, submission))
                    .max()
                    .orElse(0));
  }

  /** A site that can do none of them has no say, and neither has one that was never here. */
  private int firstKnown(SiteName site, Submission submission) {
    List<JobSpec> choices = submission.choices();
    return versions
        .of(site)
        .or(
            () ->
                membership.wasSeen(site)
                    ? Optional.of(byEarlierJobs(site, choices.get(choices.size() - 1)))
                    : Optional.empty())
        .flatMap(
            version -> choices.stream().filter(job -> version.objection(job).isEmpty()).findFirst())
        .map(choices::indexOf)
        .orElse(0);
  }

  /** Earlier coordinators kept no versions, but a site can still do what it has done. */
  private SiteVersion byEarlierJobs(SiteName site, JobSpec oldest) {
    List<JobSpec> done =
        ledger.jobs().stream()
            .filter(
                job ->
                    job.spec().model().base() != null
                        && ledger.contributors(job.runId()).contains(site))
            .map(JobRow::spec)
            .toList();
    return new SiteVersion(
        Caller.CAPABILITIES.stream()
            .filter(each -> needs(oldest, each) || done.stream().anyMatch(job -> needs(job, each)))
            .toList());
  }

  private static boolean needs(JobSpec job, String capability) {
    return new SiteVersion(
            Caller.CAPABILITIES.stream().filter(other -> !other.equals(capability)).toList())
        .objection(job)
        .isPresent();
  }

  private List<SiteName> sites(JobSpec job) {
    return (job.namedSites().isEmpty()
            ? membership.all().stream()
            : job.namedSites().stream().map(SiteName::new))
        .filter(site -> !membership.isEjected(site) && !membership.isStranger(site))
        .sorted()
        .toList();
  }

  private boolean mustWait(JobRow row) {
    JobSpec job = row.spec();
    RoundRules rules = job.round();
    List<SiteName> sites = sites(job);
    // A site that was older when it left may have been upgraded since.
    List<SiteName> doubtful =
        sites.stream()
            .filter(
                site ->
                    !membership.isConnected(site)
                        && versions
                            .of(site)
                            .filter(version -> version.objection(job).isEmpty())
                            .isEmpty())
            .toList();
    boolean othersToCome = job.namedSites().isEmpty() && sites.size() < rules.cohort();
    if (doubtful.isEmpty() && !othersToCome) {
      return false;
    }
    long connected = sites.stream().filter(membership::isConnected).count();
    boolean expectsNew = othersToCome || !doubtful.stream().allMatch(membership::wasSeen);
    boolean tooFew = connected < (expectsNew ? rules.cohort() : rules.quorum());
    long reconnectMillis = startedMillis + RECONNECT_MILLIS - timer.nowMillis();
    Wait wait =
        waits.computeIfAbsent(
            row.runId(),
            any ->
                new Wait(
                    new Countdown(timer, () -> tellOperator(row)),
                    new Countdown(timer, lookAgain),
                    new Countdown(timer, lookAgain)));
    wait.notice().runWhile(connected < rules.quorum(), SiteWait.NOTICE_MILLIS);
    wait.gathering()
        .runWhile(
            connected >= rules.quorum() || !SiteWait.waitsForEver(membership, rules),
            rules.startWaitMillis());
    wait.reconnecting().runWhile(reconnectMillis > 0, reconnectMillis);
    if (wait.gathering().isOver()
        || (!tooFew && (reconnectMillis <= 0 || wait.reconnecting().isOver()))) {
      return false;
    }
    String reason =
        "waits for %s, to take defaults that all its sites know"
            .formatted(doubtful.isEmpty() ? "more sites" : names(doubtful));
    if (!reason.equals(row.reason())) {
      ledger.setJobState(row.runId(), JobState.QUEUED, reason);
    }
    return true;
  }

  private void tellOperator(JobRow row) {
    String reason = ledger.job(row.runId()).orElseThrow().reason();
    LOG.warn("job={} {}", row.name(), reason);
    audit.get().event("waits", row.name(), "Job " + row.name() + " " + reason);
  }

  private String names(List<SiteName> sites) {
    return sites.stream()
            .limit(MAX_NAMED)
            .map(site -> site + (membership.isConnected(site) ? "" : " (not connected)"))
            .collect(Collectors.joining(", "))
        + (sites.size() > MAX_NAMED ? " and others" : "");
  }
}
