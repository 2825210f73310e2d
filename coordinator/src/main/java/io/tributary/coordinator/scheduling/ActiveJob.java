package io.tributary.coordinator.scheduling;

import io.tributary.common.audit.Audit;
import io.tributary.common.history.PlanNote;
import io.tributary.common.job.ShownState;
import io.tributary.common.stated.Submission;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Farewell;
import io.tributary.common.wire.v1.RefusalCode;
import io.tributary.coordinator.job.Hold;
import io.tributary.coordinator.job.JobMasks;
import io.tributary.coordinator.job.JobRunner;
import io.tributary.coordinator.job.ModelReference;
import io.tributary.coordinator.job.Pace;
import io.tributary.coordinator.job.RoundPlans;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.job.SiteChooser;
import io.tributary.coordinator.job.SiteGateway;
import io.tributary.coordinator.ledger.AnswerRow;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.round.Listing;
import io.tributary.coordinator.sites.ConnectedSites;
import io.tributary.coordinator.store.SpoolUploadStore;
import io.tributary.coordinator.store.StoredPlans;
import io.tributary.coordinator.views.JobViews;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One job, with all that belongs to it alone. To its runner it is the sites: an offer leases the
 * site to the job, the task's outcome frees it. What the job tells a site about older tasks passes
 * whoever the site works for. Confined to the owner's thread.
 */
final class ActiveJob implements SiteGateway {
  /** How long a job's start waits for the answers of connected sites. */
  private static final long ANSWER_MILLIS = 30_000;

  /** What all jobs of a coordinator work with. */
  record Shared(
      Ledger ledger,
      WireLimits limits,
      Pace pace,
      CoordinatorCore.Ports ports,
      ConnectedSites sites,
      ClosedJobs closed,
      Membership membership,
      Supplier<Audit> audit) {}

  /** Who looks at all jobs and shares the sites among them anew. */
  interface Scheduler {
    /** Does so at once. Never called from within a job's step. */
    void settle();

    /** Does so when the job's step is over. */
    void settleLater();
  }

  private final JobRow row;
  private final Ledger ledger;
  private final ConnectedSites sites;
  private final ClosedJobs closed;
  private final Membership membership;
  private final ClientScheduler leases;
  private final Scheduler scheduler;
  private final SpoolUploadStore uploads;
  private final JobTimer timer;
  private final JobRunner runner;
  private final JobAnswers answers;
  private final JobConsent consent;
  private final SiteWait wait;
  private final LostSites lost;
  private final SolveWait solveWait;
  private final Countdown answering;
  private final boolean deployed;
  private final SortedSet<SiteName> participants = new TreeSet<>();
  private boolean starting; // its runner starts when the sites have answered
  private boolean changed = true;
  private boolean parked; // it lacks sites, or an older job has taken its slot back

  ActiveJob(
      JobRow row,
      StoredPlans stored,
      JobStores.Stores stores,
      Consumer<RoundRecord> journal,
      Shared shared,
      ClientScheduler leases,
      Scheduler scheduler) {
    CoordinatorCore.Ports ports = shared.ports();
    Supplier<Audit> audit = shared.audit();
    Set<String> openKeys = stored.openKeys(row);
    List<String> statedTimes = stored.statedTimes(row);
    this.row = row;
    this.ledger = shared.ledger();
    this.sites = shared.sites();
    this.closed = shared.closed();
    this.membership = shared.membership();
    this.leases = leases;
    this.scheduler = scheduler;
    this.uploads = stores.uploads();
    this.timer = new JobTimer(ports.timer());
    this.answering = new Countdown(ports.timer(), this::lookAgain);
    this.deployed = membership.isDeployed();
    this.runner =
        new JobRunner(
            row,
            shared.limits(),
            shared.pace(),
            ports.owner(),
            timer,
            ports.clock(),
            this,
            uploads,
            stores.models(),
            ledger,
            journal,
            ports.crash(),
            ports
                .siteVerifier()
                .filter(any -> row.spec().masksUpdates())
                .map(verifier -> new JobMasks(row, shared.ledger(), verifier, ports.disk())),
            ports.remote().isPresent(),
            statedTimes,
            ports.test(),
            new RoundPlans.Selection(
                ports.foldHook().filter(SiteChooser.class::isInstance).map(SiteChooser.class::cast),
                openKeys.contains(Submission.COHORT),
                smallSites(stored.notes(row))));
    this.answers = new JobAnswers(row, ledger, membership);
    NeededSites needed =
        new NeededSites(
            row,
            stored.stated(row),
            openKeys,
            membership,
            ports.timer(),
            ports.clock(),
            this::lookAgain);
    this.solveWait =
        new SolveWait(
            row, runner.sites(), ports.timer(), this::lookAgain, () -> consent().askAgain());
    this.wait =
        new SiteWait(
            row,
            openKeys,
            statedTimes,
            needed,
            solveWait,
            runner,
            answers,
            membership,
            ports.timer(),
            audit,
            this::lookAgain);
    this.lost = new LostSites(row, answers, membership, ports.timer(), audit, this::lookAgain);
    this.consent =
        new JobConsent(row, stored, answers, solveWait, runner, shared, leases, this::markChanged);
  }

  private static List<String> smallSites(List<PlanNote> notes) {
    return notes.stream()
        .filter(note -> note.kind() == PlanNote.Kind.POOLED_CELLS)
        .map(PlanNote::sites)
        .reduce(List.of(), (_, newer) -> newer);
  }

  /** Starts once the connected sites have answered, so that the fastest do not decide the draw. */
  void start() {
    starting = true;
    wait.beforeStart(ledger.head(runId()).isEmpty());
    lookAgain();
  }

  private void lookAgain() {
    changed = true;
    scheduler.settle();
  }

  /** Makes the next {@link #look} do its work. */
  void markChanged() {
    changed = true;
  }

  /** A simulated job waits for sites only once one of them has objected. */
  private boolean isWatched() {
    return deployed || consent.hasObjection();
  }

  /** Works out anew whether the job can start, and whom it lacks. */
  void look() {
    if (!changed) {
      return;
    }
    changed = false;
    answering.runWhile(starting && answers.awaitsAny(), ANSWER_MILLIS);
    if (starting && !wait.holdsStart() && (answering.isOver() || !answers.awaitsAny())) {
      starting = false;
      wait.beforeStart(false);
      answering.reset();
      if (!runner.done().isDone()) {
        runner.start();
      }
    }
    if (isWatched()) {
      wait.look();
    }
    if (membership.isDeployed() && !runner.done().isDone()) {
      lost.look(!starting && wait.cause().isEmpty());
    }
  }

  @Override
  public void needChanged() {
    if (isWatched()) {
      changed = true;
      scheduler.settleLater();
    }
  }

  @Override
  public boolean holds(Hold hold) {
    return isWatched() && wait.holds(hold);
  }

  @Override
  public boolean waitsForSites() {
    return membership.isDeployed();
  }

  @Override
  public void delayed(TaskId.Kind kind, String cause) {
    wait.tellDelay(kind, cause);
  }

  boolean isDeclinedBy(SiteName site) {
    return answers.of(site).kind() == AnswerRow.Kind.DECLINED;
  }

  /** Cancels its timers. */
  void close() {
    wait.close();
    lost.close(
        runner.done().isDone()
            && !runner.done().isCompletedExceptionally()
            && ShownState.of(runner.done().join().outcome()) == ShownState.COMPLETED);
    answering.reset();
  }

  /** Stops the job's clock while it can only wait for sites, and lets it go on otherwise. */
  void updateClock() {
    timer.standStill(
        wait.stopsClock()
            || (leases.isHeldUp(runId())
                && !runner.sites().isOpening()
                && !(wait.stepsAside() && !runner.sites().onlyWaits())));
  }

  void park(boolean waits) {
    parked = waits;
    leases.park(runId(), waits);
  }

  JobConsent consent() {
    return consent;
  }

  SiteWait siteWait() {
    return wait;
  }

  /** Why it does not advance, if it waits for sites or for its slot. */
  Optional<Listing> cause() {
    if (starting && !wait.holdsStart()) {
      return Optional.of(Listing.of(JobViews.ASKS_SITES));
    }
    return wait.cause()
        .or(runner.sites()::delay)
        .or(() ->
            parked
                ? Optional.of(Listing.of("waits for an older job, whose sites are back"))
                : Optional.empty());
  }

  /** Returns the kind of its {@link #cause}, if that is a wait. */
  Optional<JobView.Wait> waitKind() {
    return cause()
        .filter(_ -> (!starting || wait.holdsStart()) && !wait.isHopeless())
        .map(_ -> wait.isOptional() ? JobView.Wait.OPTIONAL : JobView.Wait.NEEDED);
  }

  /** As it was when it was taken up. */
  JobRow row() {
    return row;
  }

  String runId() {
    return row.runId();
  }

  boolean isParked() {
    return parked;
  }

  /** Plays it. */
  JobRunner runner() {
    return runner;
  }

  /** Its spools; chunks reach them from the connections directly. */
  SpoolUploadStore uploads() {
    return uploads;
  }

  @Override
  public boolean send(SiteName site, Envelope message) {
    if (message.hasOpenRequest() && !consent.isCapable(site)) {
      return false;
    }
    if (message.hasTaskOffer()) {
      TaskId task = TaskId.fromProto(message.getTaskOffer().getKey());
      if (!leases.lease(row.runId(), site, task)) {
        return false; // the job is about to hear that it does not see this site any more
      }
      scheduler.settleLater();
      participants.add(site);
      sites.countFor(row.runId(), site);
      return sites.send(
          site,
          message.toBuilder()
              .setTaskOffer(message.getTaskOffer().toBuilder().setJobJson(row.jobJson()))
              .build());
    }
    boolean sent = sites.send(site, message);
    if (message.hasTaskOutcome()) {
      ended(site, TaskId.fromProto(message.getTaskOutcome().getKey()));
    }
    return sent;
  }

  /** A task has ended, whether or not its site could be told. */
  void ended(SiteName site, TaskId task) {
    leases.release(row.runId(), site, task);
    scheduler.settleLater();
  }

  @Override
  public void sendModel(SiteName site, TaskId task, ModelReference model, ChunkSet lacking) {
    if (leases.mayUse(row.runId(), site)) {
      sites.sendModel(row.runId(), site, task, model, lacking);
    }
  }

  @Override
  public void stopModel(SiteName site) {
    sites.stopModel(row.runId(), site);
  }

  @Override
  public void refuse(SiteName site, RefusalCode code, String reason) {
    sites.refuse(site, code, reason);
  }

  @Override
  public void disconnect(SiteName site, String reason) {
    sites.disconnect(site, reason);
  }

  /** Every site that has worked for this job, or may: sites of other jobs have no part in it. */
  @Override
  public void broadcast(Envelope message) {
    SortedSet<SiteName> told = new TreeSet<>(participants);
    for (SiteName site : sites.names()) {
      if (leases.mayUse(row.runId(), site)
          || (message.hasFarewell() && awaitsEnd(site, message.getFarewell()))) {
        told.add(site);
      }
    }
    if (message.hasFarewell()) {
      if (message.getFarewell().getCompleted()) {
        // A site that has left the job lacks the log's end, against which it holds the model.
        ledger
            .job(row.runId())
            .flatMap(closed::newestEntry)
            .ifPresent(entry ->
                ledger.contributors(row.runId()).stream()
                    .filter(this::isDeclinedBy)
                    .forEach(site -> sites.send(site, entry)));
      }
      closed.tellEnded(told, message);
    } else {
      told.forEach(site -> sites.send(site, message));
    }
  }

  /** A job that fails for lack of sites holds no leases, and a site may have given no answer. */
  private boolean awaitsEnd(SiteName site, Farewell end) {
    return consent.isCapable(site)
        && (answers.of(site).kind() != AnswerRow.Kind.NONE
            || (end.getMayResume() && answers.concerns(site)));
  }

  @Override
  public long movedBytes(SiteName site) {
    return sites.movedBytes(site);
  }

  @Override
  public long bytesUp() {
    return sites.bytesUp(row.runId());
  }

  @Override
  public long bytesDown() {
    return sites.bytesDown(row.runId());
  }
}
