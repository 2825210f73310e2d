package io.tributary.coordinator.scheduling;

import io.tributary.common.job.ValidationJob;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Caller;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.BaseRequest;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.JobNews;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.job.Timer;
import io.tributary.coordinator.ledger.AttemptRow;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.ledger.TaskRow;
import io.tributary.coordinator.store.SpoolUploadStore;
import io.tributary.coordinator.store.StoredPlans;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * The jobs at work, and how they share the sites and the slots. All but {@link #uploads} is
 * confined to the owner's thread.
 */
final class ActiveJobs implements ActiveJob.Scheduler {
  /** How long a job may have the turn, and see every site, without beginning anything. */
  static final long TURN_MILLIS = 2_000;

  /** Most jobs that are taken up at once, waiting ones included. A site follows at most 64. */
  static final int MAX_JOBS = 48;

  private final ActiveJob.Shared shared;
  private final Membership membership;
  private final BaseSender bases;
  private final Runnable slotFreed;
  private final int slots;
  private int vacated; // slots that jobs have left for lack of sites

  private final ClientScheduler leases = new ClientScheduler();
  private final Map<String, ActiveJob> byId = new LinkedHashMap<>();
  private final Map<String, SpoolUploadStore> spools = new ConcurrentHashMap<>();
  private boolean settlePosted;
  private Optional<Runnable> turnTimer = Optional.empty();

  ActiveJobs(ActiveJob.Shared shared, BaseSender bases, Runnable slotFreed, int slots) {
    this.shared = shared;
    this.membership = shared.membership();
    this.bases = bases;
    this.slotFreed = slotFreed;
    this.slots = slots;
  }

  /**
   * Takes a job up; nothing happens before its runner is started. Sites that owe it a task are its
   * own.
   */
  ActiveJob add(
      JobRow row, StoredPlans stored, JobStores.Stores stores, Consumer<RoundRecord> journal) {
    membership.refresh();
    membership.refreshExpiries();
    ActiveJob job = new ActiveJob(row, stored, stores, journal, shared, leases, this);
    byId.put(job.runId(), job);
    spools.put(job.runId(), job.uploads());
    leases.join(job.runId());
    restoreLeases(job);
    return job;
  }

  /** A site that still owed a task when the last process ended is this job's until that is over. */
  private void restoreLeases(ActiveJob job) {
    Ledger ledger = shared.ledger();
    int round = ledger.head(job.runId()).map(ModelRow::round).orElse(0) + 1;
    Optional<AttemptRow> open =
        ledger
            .attempt(job.runId(), round)
            .filter(attempt -> attempt.phase() == AttemptRow.Phase.OPEN);
    for (TaskRow task : open.map(AttemptRow::tasks).orElse(List.of())) {
      if (task.state().equals(TaskRow.WORKING)) {
        boolean unusedFree =
            leases.restore(
                job.runId(),
                task.site(),
                new TaskId(job.runId(), round, task.attempt(), TaskId.Kind.TRAIN));
      }
    }
  }

  /** A job is not worked on any more. */
  void remove(ActiveJob job) {
    byId.remove(job.runId());
    job.close();
    spools.remove(job.runId());
    leases.leave(job.runId());
    settle();
    shared.sites().forget(job.runId());
  }

  Optional<ActiveJob> find(String runId) {
    return Optional.ofNullable(byId.get(runId));
  }

  /** All, oldest first. */
  Collection<ActiveJob> all() {
    return List.copyOf(byId.values());
  }

  Membership membership() {
    return membership;
  }

  int count() {
    return byId.size();
  }

  /** A job that lacks sites holds no slot, unless no site is there for another job either. */
  int slotsTaken() {
    return (int)
        byId.values().stream()
            .filter(job -> !job.siteWait().stepsAside() || !membership.isAnyConnected())
            .count();
  }

  /** Where a job's chunks go; may be asked on any thread. */
  Optional<SpoolUploadStore> uploads(String runId) {
    return Optional.ofNullable(spools.get(runId));
  }

  /** A site is there, or there again. */
  void connected(SiteName site) {
    all().forEach(job -> job.runner().inbox().connectionChanged(site));
    membership.connected(site);
    byId.values().forEach(ActiveJob::markChanged);
    leases.connected(site);
    settle();
    all().forEach(job -> job.runner().inbox().memberConnected(site));
  }

  /** A site is gone. */
  void disconnected(SiteName site) {
    all().forEach(job -> job.runner().inbox().connectionChanged(site));
    membership.disconnected(site);
    byId.values().forEach(ActiveJob::markChanged);
    leases.disconnected(site);
    settle();
  }

  /** Only the site that owes a task gets a file of that task's job. */
  void baseAsked(SiteName site, BaseRequest request) {
    TaskId task = TaskId.fromProto(request.getKey());
    taskOf(site)
        .filter(task::equals)
        .flatMap(owed -> find(owed.runId()))
        .flatMap(job ->
            job.row().spec().files().stream()
                .filter(file ->
                    request.getDigest().isEmpty() || file.digest().equals(request.getDigest()))
                .findFirst())
        .ifPresent(base -> bases.asked(site, task, base, request.getLackingChunks()));
  }

  /** The task that a site owes, if it owes one. */
  Optional<TaskId> taskOf(SiteName site) {
    return leases.taskOf(site);
  }

  @Override
  public void settleLater() {
    if (!settlePosted) {
      settlePosted = true;
      Executor owner = shared.ports().owner();
      owner.execute(() -> {
        settlePosted = false;
        settle();
      });
    }
  }

  /** Tells every job what has changed for it. */
  @Override
  public void settle() {
    all().forEach(ActiveJob::look);
    shareSlots();
    List<ClientScheduler.Change> changes = leases.settle();
    while (!changes.isEmpty()) { // ends: only an offer moves the turn, and there are so many sites
      changes.forEach(this::tell);
      changes = leases.settle();
    }
    byId.values().forEach(ActiveJob::updateClock);
    watchTurn();
  }

  /**
   * Notes what a site's client can do, before it is {@link #connected}: a job sees only those that
   * can do it.
   */
  void capable(SiteName site, List<String> can) {
    membership.capable(site, can);
    all().forEach(job -> announce(job.row(), site));
  }

  /** Tells a site a job's state, and asks it for its answer if the job runs. */
  void announce(JobRow row, SiteName site) {
    Optional<ActiveJob> job = find(row.runId()).filter(found -> !found.runner().done().isDone());
    boolean asks = job.isPresent() && job.get().consent().ask(site);
    if (asks
        || (ValidationJob.trainsAt(row.spec(), site.value())
            && membership.can(site, Caller.JOB_NEWS))) {
      JobNews plain = JobConsent.news(row, row.shownState());
      JobNews news = asks ? job.get().consent().asking(plain) : plain;
      boolean unusedSent =
          shared.sites().send(site, Envelope.newBuilder().setJobNews(news).build());
    }
  }

  /** Asks those connected sites again that a running job cannot use. */
  void askAgain(JobRow row) {
    find(row.runId())
        .ifPresent(job -> {
          job.siteWait().goOnWithoutOthers();
          job.markChanged();
          job.siteWait().missing().keySet().stream()
              .map(SiteName::new)
              .filter(membership::isConnected)
              .forEach(site -> announce(row, site));
        });
    settle();
  }

  /** Gives the slots to the oldest jobs that have their sites. */
  private void shareSlots() {
    int free = membership.isDeployed() ? slots : count();
    for (ActiveJob job : byId.values()) {
      job.park(job.siteWait().stepsAside() || free-- <= 0);
    }
    int vacant = count() - slotsTaken();
    if (vacant > vacated) {
      shared.ports().owner().execute(slotFreed);
    }
    vacated = vacant;
  }

  private void tell(ClientScheduler.Change change) {
    ActiveJob job = byId.get(change.runId());
    if (job == null || !job.consent().isCapable(change.site())) {
      return;
    }
    if (change.isSeen()) {
      job.runner().inbox().siteConnected(change.site());
    } else {
      job.runner().inbox().siteDisconnected(change.site());
    }
  }

  /** While several jobs share the sites, a look now and then keeps any of them from waiting. */
  private void watchTurn() {
    if (!leases.isContended()) {
      turnTimer.ifPresent(Runnable::run);
      turnTimer = Optional.empty();
    } else if (turnTimer.isEmpty()) {
      boolean idleBefore = leases.isIdleTurn();
      Timer timer = shared.ports().timer();
      turnTimer =
          Optional.of(
              timer.schedule(timer.nowMillis() + TURN_MILLIS, () -> lookAtTurn(idleBefore)));
    }
  }

  private void lookAtTurn(boolean idleBefore) {
    turnTimer = Optional.empty();
    leases.keep((runId, site) ->
        find(runId).filter(job -> job.runner().sites().worksFor(site)).isPresent());
    if (idleBefore && leases.isIdleTurn()) {
      leases.passTurn();
    }
    settle();
  }
}
