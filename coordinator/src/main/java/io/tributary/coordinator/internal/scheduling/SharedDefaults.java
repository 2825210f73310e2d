package io.tributary.coordinator.internal.scheduling;

import io.tributary.common.audit.Audit;
import io.tributary.common.base.BalancedRounds;
import io.tributary.common.base.FittedRounds;
import io.tributary.common.base.Submission;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.RoundRules;
import io.tributary.common.job.internal.ValidationJob;
import io.tributary.common.older.KnownFallbacks;
import io.tributary.common.time.Timeout;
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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a queued job the newest defaults that all its sites know and allow, and its {@link
 * OpenCohort}. A job cannot change once sites have been asked, so it stays queued while a site that
 * it would wait for may be older. Confined to the owner's thread.
 */
final class SharedDefaults {
  private static final Logger LOG = LoggerFactory.getLogger(SharedDefaults.class);

  /** By default, a running site finds a restarted coordinator within this time. */
  private static final long RECONNECT_MILLIS = 30_000;

  private static final int MAX_NAMED = 5;

  private record Wait(
      Countdown notice,
      Countdown gathering,
      Countdown reconnecting,
      Countdown grace,
      long graceMillis) {}

  private final Ledger ledger;
  private final Membership membership;
  private final Timer timer;
  private final Supplier<Audit> audit;
  private final Runnable lookAgain;
  private final StoredFallbacks stored;
  private final SiteVersions versions;
  private final long startedMillis;
  private final Map<String, Wait> waits = new HashMap<>(); // by run
  private final Map<String, CompletableFuture<JobSpec>> polls = new HashMap<>(); // by run
  private final Map<String, SortedSet<SiteName>> smallSites = new HashMap<>(); // by run
  private final Set<String> onProse = new HashSet<>(); // runs
  private Poll.Asker poll = (job, sites) -> CompletableFuture.completedFuture(new Poll());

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

  /** Names who asks the sites. It must answer on the owner's thread. */
  void pollBy(Poll.Asker sites) {
    poll = sites;
  }

  boolean isPolling(JobRow row) {
    return polls.containsKey(row.runId());
  }

  /**
   * Adds the fallbacks of a job that was read in this process; on any thread. Simulated sites need
   * none.
   */
  Submission submissionOf(JobSpec job) {
    return membership.isDeployed() ? KnownFallbacks.of(job) : new Submission(job, List.of());
  }

  boolean holdsAny() {
    return !waits.isEmpty() || !polls.isEmpty();
  }

  /** Ends a job's wait. Returns whether it has used up its time for gathering sites. */
  boolean release(JobRow row) {
    boolean wasPolled = polls.remove(row.runId()) != null;
    smallSites.remove(row.runId());
    onProse.remove(row.runId());
    Wait wait = waits.remove(row.runId());
    if (wait == null) {
      return false;
    }
    boolean over = wait.gathering().isOver();
    List.of(wait.notice(), wait.gathering(), wait.reconnecting(), wait.grace())
        .forEach(Countdown::reset);
    // An open cohort gathers its connected sites in any case.
    return over && !(wasPolled && stored.of(row).takesAllSites());
  }

  /** Returns a queued job as it is to run; empty while it must wait. */
  Optional<JobRow> settle(JobRow row) {
    Submission submission =
        Kinds.with(
            stored.of(row),
            "stated",
            membership.isDeployed() && row.spec().model().base() != null
                ? stored.stated(row)
                : Optional.empty());
    if ((submission.fallbacks().isEmpty()
            && !submission.takesAllSites()
            && !hasOpenRounds(submission))
        || ledger.head(row.runId()).isPresent()
        || !ledger.answers(row.runId()).isEmpty()) {
      return Optional.of(row);
    }
    membership.refresh();
    if (!isPolling(row) && mustWait(row, submission)) {
      return Optional.empty();
    }
    Optional<JobSpec> found =
        Submission.hasDefaults(row.spec())
            ? polled(row, submission)
            : Optional.of(choice(submission));
    if (found.isEmpty()) {
      return Optional.empty();
    }
    if (onProse.contains(row.runId())) {
      submission = submission.forProse().orElse(submission);
      stored.keepNote(row, BalancedRounds.PROSE_NOTE);
    }
    Submission settled = submission.settledAs(found.get().round()).withRoundsOf(found.get());
    List<JobSpec> known = allKnownToAll(settled);
    JobSpec chosen = known.contains(found.get()) ? found.get() : known.get(0);
    if (!chosen.equals(row.spec())) {
      ledger.replaceJob(row.runId(), chosen);
    }
    if (!chosen.equals(settled.job())) {
      noteFallback(row, settled, chosen);
    }
    return ledger.job(row.runId());
  }

  /** Empty until the sites have answered. */
  private Optional<JobSpec> polled(JobRow row, Submission submission) {
    CompletableFuture<JobSpec> answer = polls.get(row.runId());
    if (answer == null) {
      Map<JobSpec, CompletableFuture<Poll>> asked = new HashMap<>();
      Function<JobSpec, CompletableFuture<Poll>> ask =
          job ->
              asked.computeIfAbsent(
                  job,
                  any -> poll.ask(job, all -> true).thenApply(found -> noteSmallSites(row, found)));
      answer =
          forTexts(row, submission, ask)
              .thenCompose(suited -> fitted(suited, ask))
              .thenCompose(
                  sized ->
                      mostAllowed(
                          sized,
                          allKnownToAll(sized),
                          job -> ask.apply(job).thenApply(Poll::willingness)));
      polls.put(row.runId(), answer);
      if (!answer.isDone()) {
        ledger.setJobState(row.runId(), JobState.QUEUED, "asks its sites");
        var unused =
            answer.whenComplete((job, failure) -> timer.schedule(timer.nowMillis(), lookAgain));
      }
    }
    return answer.isDone() ? Optional.of(answer.join()) : Optional.empty();
  }

  private Poll noteSmallSites(JobRow row, Poll answers) {
    answers
        .willingness()
        .forEach(
            (site, willingness) -> {
              if (willingness == Willingness.TOO_SMALL) {
                smallSites
                    .computeIfAbsent(row.runId(), any -> new TreeSet<>())
                    .add(new SiteName(site));
              }
            });
    return answers;
  }

  private static boolean hasOpenRounds(Submission submission) {
    return submission
        .stated()
        .filter(keys -> FittedRounds.applies(keys, submission.job()))
        .isPresent();
  }

  /** Takes the job for prose where that suits, unless a site accepts only the job as it is. */
  private CompletableFuture<Submission> forTexts(
      JobRow row, Submission submission, Function<JobSpec, CompletableFuture<Poll>> ask) {
    CompletableFuture<Submission> unchanged = CompletableFuture.completedFuture(submission);
    Submission other = submission.forProse().orElse(null);
    if (other == null) {
      return unchanged;
    }
    return ask.apply(choice(submission))
        .thenCompose(
            before ->
                !before.hasOnlyProse()
                    ? unchanged
                    : ask.apply(choice(other))
                        .thenApply(
                            after -> {
                              if (OpenCohort.losesASite(
                                  before.willingness(), after.willingness())) {
                                return submission;
                              }
                              onProse.add(row.runId());
                              return other;
                            }));
  }

  /** Fits open rounds to the largest site, unless a site accepts only the job as it is. */
  private CompletableFuture<Submission> fitted(
      Submission submission, Function<JobSpec, CompletableFuture<Poll>> ask) {
    if (!hasOpenRounds(submission)) {
      return CompletableFuture.completedFuture(submission);
    }
    JobSpec draft = choice(submission);
    return ask.apply(draft)
        .thenCompose(
            before -> {
              Submission sized =
                  submission.withRoundsOf(FittedRounds.of(draft, before.largestSite()));
              return ask.apply(choice(sized))
                  .thenApply(
                      after ->
                          OpenCohort.losesASite(before.willingness(), after.willingness())
                                  || after.willingness().containsValue(Willingness.OVER_LIMIT)
                              ? submission
                              : sized);
            });
  }

  /** Returns the first choice, unless a policy declines it and more sites accept a later one. */
  private CompletableFuture<JobSpec> mostAllowed(
      Submission submission,
      List<JobSpec> choices,
      Function<JobSpec, CompletableFuture<SortedMap<String, Willingness>>> ask) {
    CompletableFuture<JobSpec> first =
        submission.takesAllSites()
            ? openCohort(submission).settle(choices.get(0), ask)
            : CompletableFuture.completedFuture(choices.get(0));
    if (choices.size() == 1) {
      return first;
    }
    return first
        .thenCompose(ask)
        .thenCompose(
            answers -> {
              // Training in place of solving costs more than a few small sites add.
              int needed =
                  submission.takesAllSites()
                      ? Math.max(submission.minSites(), answers.size() / 2 + 1)
                      : choices.get(0).round().quorum();
              if (!answers.containsValue(Willingness.OVER_LIMIT)
                  && !(answers.containsValue(Willingness.TOO_SMALL)
                      && OpenCohort.willing(answers) < needed)) {
                Stream<JobSpec> texts =
                    choices.stream()
                        .skip(1)
                        .map(
                            job ->
                                submission.takesAllSites()
                                    ? openCohort(submission).draft(job)
                                    : job);
                return new AgreedFallback(answers, poll).among(texts.iterator(), first.join());
              }
              CompletableFuture<JobSpec> later =
                  mostAllowed(submission, choices.subList(1, choices.size()), ask);
              return later
                  .thenCompose(ask)
                  .thenCompose(
                      again ->
                          OpenCohort.willing(again) > OpenCohort.willing(answers)
                                  && liftsALimit(answers, again)
                              ? later
                              : first);
            });
  }

  /**
   * A fallback that only passes another refusal, such as that of a repeated sum, is no reason to
   * change the job.
   */
  private static boolean liftsALimit(
      Map<String, Willingness> before, Map<String, Willingness> after) {
    return before.entrySet().stream()
        .anyMatch(
            site ->
                !site.getValue().mayAccept()
                    && site.getValue() != Willingness.DECLINES
                    && after.getOrDefault(site.getKey(), site.getValue()).mayAccept());
  }

  private OpenCohort openCohort(Submission submission) {
    List<SiteName> sites = sites(submission.job());
    int connected = (int) sites.stream().filter(membership::isConnected).count();
    return new OpenCohort(submission, connected, sites.size() - connected);
  }

  private void noteFallback(JobRow row, Submission submission, JobSpec chosen) {
    String cause =
        chosen.equals(knownToAll(submission))
            ? "of an older release at %s. For today's defaults, upgrade there, or name only the other sites under `sites`."
                .formatted(
                    names(
                        sites(chosen).stream()
                            .filter(site -> firstKnown(site, submission) > 0)
                            .toList()))
            : "a site's policy declines newer ones, or its steward has approved the earlier ones. `tributary job check` names the site and its reason.";
    String note =
        "The job takes earlier defaults for %s, because %s"
            .formatted(String.join(", ", submission.changedKeys(chosen)), cause);
    if (smallSites.containsKey(row.runId()) && !chosen.equals(knownToAll(submission))) {
      note =
          "The job trains its model in place of solving it, because it needs sites with too few rows of a class for exact sums: %s. To solve it without them, name only the others under `sites`."
              .formatted(names(List.copyOf(smallSites.get(row.runId()))));
    }
    stored.keepNote(row, note);
    LOG.warn("job={} {}", row.name(), note);
  }

  /** The job that would run now if all connected sites accepted it. */
  JobSpec choice(Submission submission) {
    JobSpec job = knownToAll(submission);
    return submission.takesAllSites() ? openCohort(submission).draft(job) : job;
  }

  /** The first of its jobs that all sites can do, as far as they are known now. */
  private JobSpec knownToAll(Submission submission) {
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

  /** That job, and the fallbacks after it. */
  private List<JobSpec> allKnownToAll(Submission submission) {
    JobSpec first = knownToAll(submission);
    return submission.choices().stream().dropWhile(job -> !job.equals(first)).toList();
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
        .filter(site -> !ValidationJob.sites(job).contains(site.value()))
        .filter(site -> !membership.isEjected(site) && !membership.isStranger(site))
        .sorted()
        .toList();
  }

  private boolean mustWait(JobRow row, Submission submission) {
    boolean takesAll = submission.takesAllSites();
    JobSpec job = row.spec();
    RoundRules rules = job.round();
    List<SiteName> sites = sites(job);
    // A site that was older when it left may have been upgraded since.
    List<SiteName> doubtful =
        sites.stream()
            .filter(
                site ->
                    !membership.isConnected(site)
                        && (takesAll
                            || versions
                                .of(site)
                                .filter(version -> version.objection(job).isEmpty())
                                .isEmpty()))
            .toList();
    // An open cohort was estimated from all sites, also those that only validate.
    int expected = rules.cohort() - (takesAll ? ValidationJob.sites(job).size() : 0);
    boolean othersToCome = job.namedSites().isEmpty() && sites.size() < expected;
    if (doubtful.isEmpty() && !othersToCome) {
      return false;
    }
    long connected = sites.stream().filter(membership::isConnected).count();
    boolean expectsNew = othersToCome || !doubtful.stream().allMatch(membership::wasSeen);
    int quorum =
        takesAll
            ? Math.max(submission.minSites(), Math.min(OpenCohort.MIN_PRESENT, expected))
            : rules.quorum();
    boolean tooFew = takesAll || connected < (expectsNew ? rules.cohort() : quorum);
    // Only a federation that is still starting up holds an open cohort for long.
    long graceMillis =
        connected >= quorum || !expectsNew
            ? rules.rejoinGraceMillis()
            : Timeout.START_WAIT.fineTuningMillis();
    if (!waits.containsKey(row.runId())) {
      membership.refreshExpiries();
    }
    long reconnectMillis = startedMillis + RECONNECT_MILLIS - timer.nowMillis();
    Wait wait =
        waits.computeIfAbsent(
            row.runId(),
            any ->
                new Wait(
                    new Countdown(timer, () -> tellOperator(row)),
                    new Countdown(timer, lookAgain),
                    new Countdown(timer, lookAgain),
                    new Countdown(timer, lookAgain),
                    graceMillis));
    wait.notice().runWhile(connected < quorum, SiteWait.NOTICE_MILLIS);
    wait.gathering()
        .runWhile(
            connected >= quorum
                || !SiteWait.waitsForEver(membership, rules, stored.statedTimes(row)),
            rules.startWaitMillis());
    wait.grace()
        .runWhile(
            takesAll && connected >= quorum && membership.mode() == Membership.Mode.SERVING,
            wait.graceMillis());
    wait.reconnecting().runWhile(reconnectMillis > 0, reconnectMillis);
    if (wait.gathering().isOver()
        || wait.grace().isOver()
        || (!tooFew && (reconnectMillis <= 0 || wait.reconnecting().isOver()))) {
      return false;
    }
    String reason =
        "waits for %s, %s"
            .formatted(
                doubtful.isEmpty() ? "more sites" : names(doubtful),
                takesAll
                    ? "to start with all its sites"
                    : "because its defaults depend on the sites' versions");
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
            .map(
                site ->
                    site
                        + (membership.isConnected(site)
                            ? ""
                            : " (" + membership.whyAway(site) + ")"))
            .collect(Collectors.joining(", "))
        + (sites.size() > MAX_NAMED ? " and others" : "");
  }
}
