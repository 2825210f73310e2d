package io.tributary.coordinator.scheduling;

import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ShownState;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.job.JobMasks;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.NewestMap;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.round.Listing;
import io.tributary.coordinator.sites.ConnectedSites;
import io.tributary.coordinator.views.JobViews;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Answers where jobs stand: from a job's runner, from its last status, or from the ledger. Confined
 * to the owner's thread.
 */
final class JobStatuses {

  /** Most ended jobs whose status and summary are kept; of older ones the ledger tells the rest. */
  private static final int MAX_KEPT = 16;

  private final JobViews views;
  private final ActiveJobs active;
  private final ConnectedSites sites;
  private final Map<String, JobStatus> lastStatuses = new NewestMap<>(MAX_KEPT);
  private final Map<String, JobSummary> summaries = new NewestMap<>(MAX_KEPT);

  /** By run, of queued jobs. A live page lists them every second, and reading a job is slow. */
  private final Map<String, List<SiteName>> queuedSites = new HashMap<>();

  JobStatuses(JobViews views, ActiveJobs active, ConnectedSites sites) {
    this.views = views;
    this.active = active;
    this.sites = sites;
  }

  List<JobView> list() {
    List<JobView> all = views.all();
    queuedSites
        .keySet()
        .retainAll(
            all.stream()
                .filter(JobStatuses::isQueued)
                .map(JobView::runId)
                .collect(Collectors.toSet()));
    return all.stream().map(this::withAbsent).toList();
  }

  private static boolean isQueued(JobView view) {
    return JobViews.state(view) == ShownState.QUEUED;
  }

  /** Returns the answer to a command. It names absent sites only if the job waits for them. */
  JobView answer(JobRow row) {
    JobView stored = views.of(row);
    JobView live = withAbsent(stored);
    return withStrangers(
        JobViews.state(live) == ShownState.WAITING ? live : stored, namedIn(row.spec()));
  }

  private static List<SiteName> namedIn(JobSpec job) {
    return Stream.concat(
            Stream.concat(job.namedSites().stream(), ValidationJob.sites(job).stream())
                .map(SiteName::new),
            job.masksUpdates() ? JobMasks.named(job).stream() : Stream.empty())
        .toList();
  }

  /** A mistyped name must not wait for the job's turn, or pass because the quorum holds. */
  private JobView withStrangers(JobView view, List<SiteName> named) {
    Map<String, String> missing =
        new TreeMap<>(Objects.requireNonNullElse(view.missingSites(), Map.of()));
    named.stream()
        .filter(active.membership()::isStranger)
        .forEach(site -> missing.put(site.value(), Membership.STRANGER));
    return missing.isEmpty() ? view : Kinds.with(view, "missing-sites", missing);
  }

  JobDetails details(String name) {
    JobRow job = views.named(name);
    Optional<String> forecast =
        active
            .find(job.runId())
            .filter(any -> !job.state().isEnded())
            .flatMap(live -> live.runner().forecast());
    JobDetails stored = views.details(job, withAbsent(views.of(job)), statusOf(job), forecast);
    JobDetails validation = stored.externalValidation();
    // Only this process knows whom a job waits for.
    return validation != null && active.find(validation.job().runId()).isPresent()
        ? Kinds.with(stored, "external-validation", details(validation.job().job()))
        : stored;
  }

  /** Of the oldest job at work, or else of the newest job. */
  JobStatus current() {
    return active.all().stream()
        .min(Comparator.comparing(ActiveJob::isParked))
        .map(this::liveStatus)
        .orElseGet(() -> statusOf(views.newest()));
  }

  /** Keeps the last status of a job that has come to rest. */
  void rested(ActiveJob job) {
    lastStatuses.put(job.runId(), job.runner().status());
  }

  void ended(JobRow row, JobSummary summary) {
    summaries.put(row.runId(), summary);
  }

  void forgetSummary(JobRow row) {
    summaries.remove(row.runId());
  }

  /** Empty unless the job has ended in this process. */
  Optional<JobSummary> summary(JobRow row) {
    return Optional.ofNullable(summaries.get(row.runId()))
        .filter(kept -> ShownState.of(kept.outcome()) == row.shownState());
  }

  private JobView withAbsent(JobView view) {
    ActiveJob job =
        active.find(view.runId()).filter(found -> !found.runner().done().isDone()).orElse(null);
    if (job == null) {
      return isQueued(view)
          ? withStrangers(
              view,
              queuedSites.computeIfAbsent(
                  view.runId(), any -> namedIn(views.named(view.job()).spec())))
          : view;
    }
    Map<String, String> missing = job.siteWait().missing();
    boolean waits =
        job.isParked()
            || job.siteWait().cause().isPresent()
            || job.runner().sites().awaitsSites(sites.names().size());
    Optional<Listing> reason = job.cause().or(job.runner().sites()::absence);
    return new JobView(
        view.job(),
        view.runId(),
        view.state(),
        reason.map(Listing::text).orElse(view.reason()),
        view.round(),
        view.rounds(),
        view.modelDigest(),
        view.modelDirectory(),
        view.submittedAt(),
        view.roundsAtMost(),
        view.submittedBy(),
        view.sites(),
        missing.isEmpty() ? null : missing,
        job.siteWait().cause().isPresent() ? true : null,
        waits ? true : null,
        view.study(),
        job.siteWait().waitsForRepeat() ? true : null,
        job.waitKind().orElse(null),
        reason.map(Listing::sites).orElse(view.sitesInReason()));
  }

  /** A job sees a site that has not agreed as away; people are told whether it is connected. */
  private JobStatus liveStatus(ActiveJob job) {
    JobStatus status = job.runner().status();
    // A runner that has come to rest says why itself, also while its files are still being closed.
    if (job.cause().isPresent() && !job.runner().done().isDone()) {
      status = Kinds.with(status, "waiting", job.siteWait().waiting().orElse(null));
      // An opening says more itself: who is missing, and who refuses.
      String reason = job.runner().sites().isOpening() ? status.reason() : job.cause().get().text();
      status = Kinds.with(status, "reason", reason);
    }
    return job.isParked() || job.runner().sites().absence().isPresent()
        ? withConnections(status)
        : status;
  }

  /**
   * A runner knows neither of sites that keep away from its job, nor of what came after its end.
   */
  private JobStatus withConnections(JobStatus status) {
    Set<SiteName> there = sites.names();
    return Kinds.with(
        status,
        "sites",
        status.sites().stream()
            .map(site -> Kinds.with(site, "connected", there.contains(new SiteName(site.site()))))
            .toList());
  }

  private JobStatus statusOf(JobRow row) {
    return active
        .find(row.runId())
        .map(this::liveStatus)
        .or(() ->
            Optional.ofNullable(lastStatuses.get(row.runId()))
                .map(last -> withConnections(views.in(last, row))))
        .orElseGet(() -> views.status(row, sites.names()));
  }
}
