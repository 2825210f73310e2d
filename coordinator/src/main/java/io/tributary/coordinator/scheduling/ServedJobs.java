package io.tributary.coordinator.scheduling;

import static io.tributary.common.config.UserErrorException.failed;
import static io.tributary.common.config.UserErrorException.refused;

import io.tributary.common.audit.Audit;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ShownState;
import io.tributary.common.stated.Submission;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Farewell;
import io.tributary.coordinator.deletion.JobEraser;
import io.tributary.coordinator.job.JobNote;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.coordinator.job.Pace;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.results.JobDetails;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.sites.ConnectedSites;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.StoredPlans;
import io.tributary.coordinator.views.JobViews;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes jobs from QUEUED to their end, as many side by side as there are slots. The ledger says
 * where each one stands; what is here is only what this process does about it. The methods of
 * {@link Jobs} may be called on any thread and take every question to the owner's, to which all
 * else is confined.
 */
public final class ServedJobs implements Jobs {
  private static final Logger LOG = LoggerFactory.getLogger(ServedJobs.class);
  static final String PAUSED_BY_OPERATOR = "paused by its operator";
  static final String STOPPED_BY_OPERATOR = "stopped by its operator";

  /** What the operator has asked of an active job and waits for. */
  private record Asked(boolean stop, CompletableFuture<JobRow> answer) {}

  private final Path home;
  private final Ledger ledger;

  private final CoordinatorCore.Options options;
  private final CoordinatorCore.Ports ports;
  private final ConnectedSites sites;
  private final ClosedJobs closed;
  private final JobViews views;
  private final ActiveJobs active;
  private final JobStores stores;
  private final KeptModels kept;
  final SiteRemarks remarks;
  private final UnconfirmedJobs unconfirmed;
  private final JobStatuses statuses;
  final QueuedPlans plans;
  final JobIntake intake;
  private final Map<String, Asked> asked = new HashMap<>();
  private final Set<String> retried = new HashSet<>(); // stranded runs that were resumed

  private final Map<String, CompletableFuture<JobSummary>> ends = new HashMap<>();
  private final Map<String, CompletableFuture<Void>> clearing = new HashMap<>();
  private CompletableFuture<Void> idle = new CompletableFuture<>();
  public final CompletableFuture<Throwable> failed = new CompletableFuture<>();
  private boolean suspending;
  public Audit audit = Audit.NONE;
  private Optional<Throwable> failure = Optional.empty();

  /** Nothing happens before {@link #start}. */
  public ServedJobs(
      Path home,
      Ledger ledger,
      WireLimits limits,
      Pace pace,
      CoordinatorCore.Options options,
      CoordinatorCore.Ports ports,
      ConnectedSites sites,
      ClosedJobs closed,
      Membership membership) {
    this.home = home;
    this.ledger = ledger;

    this.options = options;
    this.ports = ports;
    this.sites = sites;
    this.closed = closed;
    this.kept = new KeptModels(home, ledger);
    this.remarks = new SiteRemarks(home, ledger, () -> audit, ports.clock());
    this.unconfirmed = new UnconfirmedJobs(home, ledger);
    this.views = new JobViews(ledger, home, states(asked));
    BaseSender bases = new BaseSender(home, limits, ports, sites);
    ActiveJob.Shared shared =
        new ActiveJob.Shared(ledger, limits, pace, ports, sites, closed, membership, () -> audit);
    this.active = new ActiveJobs(shared, bases, this::startQueued, options.maxRunningJobs());
    this.stores =
        new JobStores(
            home,
            ledger,
            limits,
            options,
            ports,
            runId -> active.find(runId).map(ActiveJob::runner));
    this.statuses = new JobStatuses(views, active, sites);
    this.plans =
        new QueuedPlans(
            home, ledger, sites, membership, ports.timer(), () -> audit, this::startQueued);
    this.intake = new JobIntake(home, ledger, limits, options, ports, membership, this::described);
  }

  ActiveJobs active() {
    return active;
  }

  // ---- what is asked from other threads ----

  private <T> CompletableFuture<T> ask(Supplier<T> question) {
    return OwnerThread.ask(ports.owner(), () -> CompletableFuture.completedFuture(question.get()));
  }

  private CompletableFuture<JobView> change(
      String name, Function<JobRow, CompletableFuture<JobRow>> change) {
    return OwnerThread.ask(
        ports.owner(), () -> change.apply(views.named(name)).thenApply(statuses::answer));
  }

  @Override
  public CompletableFuture<JobView> submit(JobSpec job) {
    return ask(() -> statuses.answer(add(intake.submissionOf(job), ownUser())));
  }

  @Override
  public CompletableFuture<JobView> submit(JobSpec job, String submitter) {
    return ask(() -> statuses.answer(add(intake.submissionOf(job), OneLine.of(submitter))));
  }

  public CompletableFuture<JobView> submit(Submission job, String submitter) {
    return ask(() -> statuses.answer(add(job, OneLine.of(submitter))));
  }

  @Override
  public CompletableFuture<JobView> submitOrGoOn(JobSpec job) {
    return ask(() -> statuses.answer(addOrGoOn(intake.submissionOf(job))));
  }

  /** The same with the keys of the job's file. */
  public CompletableFuture<JobView> submitOrGoOn(Submission job) {
    return ask(() -> statuses.answer(addOrGoOn(job)));
  }

  @Override
  public CompletableFuture<List<JobView>> list() {
    return ask(statuses::list);
  }

  @Override
  public CompletableFuture<JobDetails> show(String name) {
    return ask(() -> statuses.details(name));
  }

  @Override
  public CompletableFuture<JobSpec> spec(String name) {
    return ask(() -> views.named(name).spec());
  }

  @Override
  public CompletableFuture<JobStatus> status() {
    return ask(statuses::current);
  }

  @Override
  public CompletableFuture<JobView> pause(String name) {
    return change(name, this::pause);
  }

  @Override
  public CompletableFuture<JobView> resume(String name) {
    return change(name, job -> CompletableFuture.completedFuture(resume(job)));
  }

  @Override
  public CompletableFuture<JobView> stop(String name) {
    return change(name, this::stop);
  }

  @Override
  public CompletableFuture<JobSummary> ended(String name) {
    return OwnerThread.ask(ports.owner(), () -> ended(views.named(name)));
  }

  // ---- jobs come in ----

  /** Who submits from within this process; nobody in a simulation. */
  private String ownUser() {
    return audit == Audit.NONE ? "" : Audit.user();
  }

  private JobRow add(Submission sent, String submitter) {
    // This comes first, because a submitter who got no answer asks again and must hear just this.
    intake.requireFreeName(sent.job());
    requireServing();
    JobRow row = intake.add(sent, submitter);
    ports.crash().reached(CrashMoment.JOB_SUBMITTED);
    LOG.info("job={} submitted as {}", row.name(), row.runId());
    announce(row);
    startQueued();
    return row(row.runId());
  }

  private JobRow addOrGoOn(Submission given) {
    Optional<JobRow> known = ledger.jobNamed(given.job().name());
    if (known.isEmpty()) {
      return add(given, ownUser());
    }
    JobRow row = known.get();
    intake.requireSame(row, given);
    if (row.isStranded()) {
      return resume(row);
    }
    return row; // also a paused one: whoever starts this process again need not be its operator
  }

  // ---- jobs are taken up and come to rest ----

  /** See {@link CoordinatorCore#examine}. */
  public CompletableFuture<Void> examine() {
    return CompletableFuture.allOf(
        ledger.jobs(JobState.LIVE, Integer.MAX_VALUE).stream()
            .map(stores::examine)
            .toArray(CompletableFuture[]::new));
  }

  /** Goes on with every job that ran when the last process ended, then starts queued ones. */
  public void start() {
    stopJobsOfRemovedMethod();
    unconfirmed.holdBack();
    views.changed();
    List<JobRow> all = ledger.jobs();
    all.stream().filter(JobRow::isReplaced).forEach(intake::moveFilesOf); // after a crash
    if (!all.isEmpty() && all.stream().allMatch(row -> row.state().isEnded())) {
      // Whether its sites were told before this process began is not known.
      closed.tellEnded(all.get(all.size() - 1));
    }
    for (JobRow row : all) {
      if (row.state() == JobState.RUNNING) {
        LOG.info("job={} goes on where the ledger says it stands", row.name());
        takeUp(row); // all of them, even if the bound on running jobs was lowered meanwhile
      } else if (row.state() == JobState.PAUSED) {
        LOG.warn(
            "job={} stays paused: `tributary job resume {} --config FILE` lets it go on",
            row.name(),
            row.name());
      } else if (row.state().isEnded()) {
        stores.completeRecords(row);
        kept.updateIfBehind(row);
        clearAway(row); // a crash may have come between a job's end and its clearing up
      }
    }
    all.forEach(this::validate); // a crash may have come between a job's end and this
    startQueued();
  }

  /** Going on would change their learning rate in silence. Their models and logs stay. */
  private void stopJobsOfRemovedMethod() {
    for (JobRow row : ledger.jobs(JobState.LIVE, Integer.MAX_VALUE)) {
      if (new StoredPlans(home).hasRuleForProse(row)) {
        String why =
            "the upgrade has removed its schedule of rounds: `tributary job clone %s --name NEW --from-head` goes on from its model"
                .formatted(row.name());
        ledger.setJobState(row.runId(), JobState.STOPPED, why);
        LOG.warn("job={} is stopped, because {}", row.name(), why);
        announce(row(row.runId()));
      }
    }
  }

  private void validate(JobRow row) {
    try {
      intake
          .validationOf(row, views)
          .ifPresent(job -> add(Submission.of(job), ledger.submitter(row.runId()).orElse("")));
    } catch (UserErrorException e) {
      LOG.warn("job={} is not validated: {}", row.name(), e.getMessage());
    }
    try {
      intake
          .comparisonAfter(row, views)
          .ifPresent(job -> add(job, ledger.submitter(row.runId()).orElse("")));
    } catch (UserErrorException e) {
      LOG.warn("job={} is not compared with its first model: {}", row.name(), e.getMessage());
    }
  }

  /** Starts what waits while slots are free. */
  private void startQueued() {
    for (JobRow row : ledger.jobs(Set.of(JobState.QUEUED), Integer.MAX_VALUE)) {
      if (suspending
          || failure.isPresent()
          || active.slotsTaken() >= options.maxRunningJobs()
          || active.count() >= ActiveJobs.MAX_JOBS) {
        return;
      }
      if (unconfirmed.holds(row)) {
        continue;
      }
      Optional<JobRow> settled;
      try {
        settled = plans.settle(row);
      } catch (UserErrorException e) { // its files, as in takeUp
        fail(e);
        return;
      }
      views.changed();
      if (settled.isEmpty() && plans.isPolling(row)) {
        return; // it keeps its place for these few seconds
      }
      settled.ifPresent(this::leaveQueue);
    }
  }

  private void leaveQueue(JobRow row) {
    boolean hasWaited = plans.release(row);
    ledger.setJobState(row.runId(), JobState.RUNNING, "");
    takeUp(row.in(JobState.RUNNING, ""));
    if (hasWaited) {
      active
          .find(row.runId())
          .ifPresent(job -> job.runner().sites().startWithout(row.spec().round().cohort()));
    }
  }

  private void takeUp(JobRow row) {
    ActiveJob job;
    try {
      job = assemble(row);
    } catch (UserErrorException e) { // its directories: the job is not to blame, and goes on later
      fail(e);
      return;
    }
    kept.update(row);
    announce(row);
    onOwner(
        job.runner().done(),
        (summary, broken) -> rested(job, Optional.ofNullable(summary), broken));
    if (options.discardDamaged()) {
      onOwner(
          job.uploads().discardDamaged(),
          (sites, damage) -> {
            if (damage != null) {
              fail(damage);
            } else if (!job.runner().done().isDone()) { // not stopped meanwhile
              begin(job);
            }
          });
    } else {
      begin(job);
    }
  }

  private ActiveJob assemble(JobRow row) {
    StoredPlans stored = new StoredPlans(home);
    try {
      return active.add(row, stored, stores.open(row), stores.journal(row));
    } catch (IOException e) {
      throw failed(
          ("the coordinator cannot use %s (%s); nothing is lost: put that right and start it again,"
                  + " it goes on where it stood")
              .formatted(CoordinatorHome.job(home, row.name()).root(), OneLine.of(e)),
          e);
    }
  }

  private void begin(ActiveJob job) {
    if (retried.remove(job.runId())) {
      job.runner().forgetRefusals();
    }
    job.start();
  }

  private <T> void onOwner(CompletableFuture<T> work, BiConsumer<T, Throwable> then) {
    var unused =
        work.whenComplete(
            (value, broken) -> ports.owner().execute(() -> then.accept(value, broken)));
  }

  /** Its runner has come to rest; its files are closed before anything else may use them. */
  private void rested(ActiveJob job, Optional<JobSummary> summary, Throwable broken) {
    if (broken != null) {
      fail(broken);
    } else if (!suspending || row(job.runId()).state().isEnded()) { // else a round may still write
      kept.update(row(job.runId()));
    }
    onOwner(
        row(job.runId()).state().isEnded() ? job.uploads().jobEnded() : job.uploads().close(),
        (nothing, notClosed) -> {
          if (notClosed != null) {
            LOG.warn("job={} its spools were not cleared away", job.row().name(), notClosed);
          }
          finished(job, summary);
        });
  }

  private void finished(ActiveJob job, Optional<JobSummary> summary) {
    statuses.rested(job);
    active.remove(job);
    Optional<Asked> wish = Optional.ofNullable(asked.remove(job.runId()));
    if (failure.isPresent()) {
      wish.ifPresent(waiting -> waiting.answer().completeExceptionally(failure.get()));
      return;
    }
    if (ShownState.of(summary.orElseThrow().outcome()) == ShownState.PAUSED) {
      if (wish.filter(Asked::stop).isPresent()) { // it came while the pause was under way
        end(job.row());
      } else if (job.siteWait().failure().isPresent()) {
        strand(job, job.siteWait().failure().get());
      } else if (job.runner().pausedAs() == JobState.STRANDED) { // out of time
        strand(job, summary.orElseThrow().reason());
      } else {
        ledger.setJobState(job.runId(), JobState.PAUSED, summary.orElseThrow().reason());
        announce(row(job.runId()), wish.isPresent());
      }
    } else if (row(job.runId()).state().isEnded()) {
      announce(row(job.runId()));
    }
    JobRow now = row(job.runId());
    if (now.state() == JobState.RUNNING && !suspending) {
      UserErrorException cannotGoOn =
          failed(
              "job %s cannot go on: %s%s"
                  .formatted(now.name(), summary.orElseThrow().reason(), FatalErrors.STOPPED));
      wish.ifPresent(waiting -> waiting.answer().completeExceptionally(cannotGoOn));
      fail(cannotGoOn);
      return;
    }
    validate(now);
    if (now.shownState().isEnded()) {
      statuses.ended(now, withSites(now, summary.orElseThrow()));
    }
    if (now.shownState().isEnded() || suspending) { // this process will not see another end
      Optional.ofNullable(ends.remove(now.runId()))
          .ifPresent(end -> end.complete(summary(now).orElse(summary.orElseThrow())));
    }
    wish.ifPresent(waiting -> waiting.answer().complete(now));
    startQueued();
    answerIdle();
  }

  /** A job fails for lack of sites. All its work stays, here and at the sites. */
  private void strand(ActiveJob job, String why) {
    ledger.setJobState(job.runId(), JobState.STRANDED, why);
    LOG.warn("job={} failed: {}", job.runId(), why);
    job.broadcast(
        Envelope.newBuilder()
            .setFarewell(
                Farewell.newBuilder()
                    .setRunId(job.runId())
                    .setReason(JobRow.STRANDED + " can take part")
                    .setStopped(false)
                    .setMayResume(true))
            .build());
    announce(row(job.runId()));
  }

  /** Empty until the job has ended. */
  private Optional<JobSummary> summary(JobRow row) {
    return row.shownState().isEnded()
        ? statuses.summary(row).or(() -> Optional.of(withSites(row, views.summary(row))))
        : Optional.empty();
  }

  /** Adds what a runner does not know: which sites were missing, and the job's notes. */
  private JobSummary withSites(JobRow row, JobSummary summary) {
    if (row.isStranded()) {
      return Kinds.with(
          Kinds.with(summary, "outcome", ShownState.FAILED.toString()), "reason", row.reason());
    }
    List<JobNote> lines = new ArrayList<>(absence(row).map(JobNote::warning).stream().toList());
    if (active.membership().isDeployed() && row.state().isEnded()) {
      lines.addAll(views.notes(row, List::of));
    }
    return Kinds.with(summary, "remark", JobNote.appended(summary.remark(), lines));
  }

  private Optional<String> absence(JobRow row) {
    return row.state() == JobState.COMPLETED ? views.sites(row).absence() : Optional.empty();
  }

  private void end(JobRow row) {
    ledger.setJobState(
        row.runId(),
        JobState.STOPPED,
        STOPPED_BY_OPERATOR
            + (row.isStranded() ? ", after it had failed with " + JobRow.STRANDED : ""));
    ports.crash().reached(CrashMoment.JOB_ENDED);
    kept.update(row(row.runId()));
    announce(row(row.runId()));
    closed.tellEnded(row(row.runId()));
    clearAway(row);
  }

  private void clearAway(JobRow row) {
    CompletableFuture<Void> erased = stores.eraseSpools(row);
    clearing.put(row.runId(), erased);
    onOwner(
        erased,
        (nothing, broken) -> {
          clearing.remove(row.runId(), erased);
          if (broken != null) {
            LOG.warn("job={} its spools were not cleared away", row.name(), broken);
          }
        });
  }

  // ---- what the operator asks of one job ----

  private CompletableFuture<JobRow> pause(JobRow row) {
    if (row.state() == JobState.QUEUED) {
      ledger.setJobState(row.runId(), JobState.PAUSED, PAUSED_BY_OPERATOR);
      announce(row(row.runId()), /* byOperator= */ true);
      answerIdle();
      return CompletableFuture.completedFuture(row(row.runId()));
    } else if (row.state() == JobState.RUNNING) {
      return ask(row, false);
    }
    requireNotEnded(row);
    return CompletableFuture.completedFuture(row);
  }

  private JobRow resume(JobRow row) {
    requireServing();
    requireNotEnded(row);
    if (asked.containsKey(row.runId())) {
      throw refused("job " + row.name() + " is being paused or stopped: ask again in a moment");
    }
    if (row.state().isPaused()) {
      if (row.isStranded()) {
        retried.add(row.runId());
        closed.resumed(row.runId());
      }
      JobAnswers.forgetDeclines(row, ledger);
      ledger.setJobState(row.runId(), JobState.QUEUED, "");
      announce(row(row.runId()));
      startQueued();
    } else if (row.state() == JobState.RUNNING) {
      active.askAgain(row);
    } else if (unconfirmed.holds(row)) {
      unconfirmed.release(row);
      views.changed();
      startQueued();
    }
    return row(row.runId());
  }

  private CompletableFuture<JobRow> stop(JobRow row) {
    requireNotEnded(row);
    if (row.state() == JobState.RUNNING) {
      return ask(row, true);
    }
    end(row);
    Optional.ofNullable(ends.remove(row.runId()))
        .ifPresent(end -> end.complete(summary(row(row.runId())).orElseThrow()));
    answerIdle();
    return CompletableFuture.completedFuture(row(row.runId()));
  }

  private CompletableFuture<JobRow> ask(JobRow row, boolean stop) {
    requireServing();
    ActiveJob job = active.find(row.runId()).orElseThrow();
    Asked before = asked.get(row.runId());
    Asked now =
        new Asked(
            stop || (before != null && before.stop()),
            before == null ? new CompletableFuture<>() : before.answer());
    asked.put(row.runId(), now);
    if (stop) {
      job.runner().stop(STOPPED_BY_OPERATOR);
    } else if (before == null) {
      job.runner().pause(PAUSED_BY_OPERATOR);
    }
    active.settle();
    return now.answer();
  }

  private CompletableFuture<JobSummary> ended(JobRow row) {
    if (failure.isPresent()) {
      return CompletableFuture.failedFuture(failure.get());
    }
    return summary(row)
        .map(CompletableFuture::completedFuture)
        .orElseGet(() -> ends.computeIfAbsent(row.runId(), runId -> new CompletableFuture<>()));
  }

  /**
   * Lets an ended job's files be taken away, on the owner's thread. A stranded job is stopped for
   * good first.
   */
  public <T> CompletableFuture<T> retire(String name, Function<JobRow, T> removal) {
    return OwnerThread.ask(
        ports.owner(),
        () -> {
          requireServing();
          JobRow row = views.named(name);
          JobEraser.requireEnded(row);
          CompletableFuture<?> filesClosed = CompletableFuture.completedFuture(null);
          if (active.find(row.runId()).isPresent()) {
            filesClosed = ends.computeIfAbsent(row.runId(), runId -> new CompletableFuture<>());
          } else if (row.isStranded()) {
            end(row);
          }
          return filesClosed
              .thenCompose(any ->
                  clearing
                      .getOrDefault(row.runId(), CompletableFuture.completedFuture(null))
                      .exceptionally(logged -> null))
              .thenCompose(any ->
                  ask(() -> {
                    views.changed();
                    statuses.forgetSummary(row);
                    try {
                      return removal.apply(row(row.runId()));
                    } finally {
                      closed.tellDeleted(row(row.runId()));
                    }
                  }));
        });
  }

  /** A site has connected that knows no more than the ledger. */
  public CompletableFuture<Boolean> confirmedBy(SiteName site) {
    return ask(() -> {
      boolean freed = unconfirmed.confirmBy(site);
      if (freed) {
        views.changed();
        startQueued();
      }
      return freed;
    });
  }

  // ---- the whole queue ----

  /** Completes when every job has ended, or nothing runs because this process is to stop. */
  public CompletableFuture<Void> idle() {
    CompletableFuture<Void> answer = idle;
    answerIdle();
    return answer;
  }

  private void answerIdle() {
    if (failure.isPresent()) {
      idle.completeExceptionally(failure.get());
    } else if (active.count() == 0
        && (suspending
            || ledger.jobs(JobState.LIVE, Integer.MAX_VALUE).stream()
                .allMatch(JobRow::isStranded))) {
      idle.complete(null);
      idle = new CompletableFuture<>(); // for whoever asks when there are jobs again
    }
  }

  /** Writes down where every job stands and starts nothing more; {@link #idle} tells when. */
  public void suspend(String reason) {
    if (suspending || failure.isPresent()) {
      return;
    }
    suspending = true;
    active.all().forEach(job -> job.runner().suspend(reason));
    answerIdle();
  }

  /** Gives everything up after a defect: the ledger stays as it is, and the next start goes on. */
  public void fail(Throwable cause) {
    ports
        .owner()
        .execute(() -> {
          if (failure.isPresent()) {
            return;
          }
          failure = Optional.of(cause);
          String why = FatalErrors.explained(cause).getMessage();
          audit.event("failed", "", "The coordinator has stopped: " + why);
          sites.admitNoMore();
          try {
            active.all().forEach(job -> job.runner().abandon(why));
            ends.values().forEach(end -> end.completeExceptionally(cause));
            answerIdle();
          } finally {
            failed.complete(cause);
          }
        });
  }

  // ---- where jobs stand ----

  private JobRow row(String runId) {
    return ledger.job(runId).orElseThrow();
  }

  /** As the ledger says, or what an active job is asked to become. */
  private static Function<JobRow, ShownState> states(Map<String, Asked> asked) {
    return row ->
        Optional.ofNullable(asked.get(row.runId()))
            .map(wish -> wish.stop() ? ShownState.STOPPING : ShownState.PAUSING)
            .orElse(row.shownState());
  }

  /** Throws when this process takes nothing up any more. */
  private void requireServing() {
    if (suspending || failure.isPresent()) {
      throw failed("the coordinator is stopping: ask again when it has been started again");
    }
  }

  private void requireNotEnded(JobRow row) {
    if (row.state().isEnded()) {
      throw refused(
          "job " + row.name() + " has ended, " + described(row) + ": nothing was changed");
    }
  }

  private String described(JobRow row) {
    return (row.state() == JobState.RUNNING
            ? JobViews.state(statuses.answer(row))
            : row.shownState())
        + (row.reason().isEmpty() ? "" : " (" + row.reason() + ")");
  }

  /** The directory of a job's models, by the job's name. */
  Path models(String name) {
    return CoordinatorHome.job(home, name).models();
  }

  private void announce(JobRow row) {
    announce(row, /* byOperator= */ false);
  }

  private void announce(JobRow row, boolean byOperator) {
    if (row.state() != JobState.QUEUED) {
      boolean unusedWaited = plans.release(row);
    }
    views.changed();
    String state = row.shownState().toString();
    audit.note(
        "coordinator",
        "job-" + state,
        "run",
        row.runId(),
        "job",
        row.jobDigest().hex(),
        "reason",
        row.reason());
    if (row.state().isEnded() || (row.state().isPaused() && !byOperator)) {
      audit.event(
          state,
          row.name(),
          "Job "
              + row.name()
              + ": "
              + described(row)
              + absence(row).map(who -> ". " + who).orElse(""));
    }
    sites.names().forEach(site -> active.announce(row, site));
  }
}
