package io.tributary.coordinator;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.RefusalCode;
import io.tributary.coordinator.job.JobRunner;
import io.tributary.coordinator.job.ModelReference;
import io.tributary.coordinator.job.Pace;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.job.SiteGateway;
import io.tributary.coordinator.ledger.AttemptRow;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.LedgerException;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.ledger.TaskRow;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.FileModelStore;
import io.tributary.coordinator.store.JobDirectory;
import io.tributary.coordinator.store.LedgerRoundJournal;
import io.tributary.coordinator.store.SpoolUploadStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The jobs that are being worked on side by side, and the sites that they share: puts each job
 * together and tells it which sites it may use now. Confined to the owner's thread, but for {@link
 * #uploads}.
 */
final class ActiveJobs {
  private static final Logger LOG = LoggerFactory.getLogger(ActiveJobs.class);

  /** How long a job may have the turn, and see every site, without beginning anything. */
  static final long TURN_MILLIS = 2_000;

  private record Stores(SpoolUploadStore uploads, FileModelStore models) {}

  /**
   * One job, with all that belongs to it alone. To its runner it is the sites: an offer leases the
   * site to the job, the task's outcome frees it. What the job tells a site about older tasks
   * passes whoever the site works for.
   */
  final class Job implements SiteGateway {
    private final JobRow row;
    private final SpoolUploadStore uploads;
    private final JobTimer timer = new JobTimer(ports.timer());
    private final JobRunner runner;
    private final SortedSet<SiteName> participants = new TreeSet<>();

    private Job(JobRow row, Stores stores, Consumer<RoundRecord> journal) {
      this.row = row;
      this.uploads = stores.uploads();
      this.runner =
          new JobRunner(
              row,
              limits,
              pace,
              ports.owner(),
              timer,
              ports.clock(),
              this,
              uploads,
              stores.models(),
              ledger,
              journal,
              ports.crash());
    }

    /** As it was when it was taken up. */
    JobRow row() {
      return row;
    }

    String runId() {
      return row.runId();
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
      if (message.hasTaskOffer()) {
        TaskId task = TaskId.fromProto(message.getTaskOffer().getKey());
        if (!leases.lease(row.runId(), site, task)) {
          return false; // the job is about to hear that it does not see this site any more
        }
        leasesChanged();
        participants.add(site);
        sites.countFor(row.runId(), site);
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
      leasesChanged();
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
        if (leases.mayUse(row.runId(), site)) {
          told.add(site);
        }
      }
      if (message.hasFarewell()) {
        closed.tellEnded(told, message);
      } else {
        told.forEach(site -> sites.send(site, message));
      }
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

  private final Path home;
  private final Ledger ledger;
  private final WireLimits limits;
  private final Pace pace;
  private final CoordinatorCore.Options options;
  private final CoordinatorCore.Ports ports;
  private final ConnectedSites sites;
  private final ClosedJobs closed;
  private final ClientScheduler leases = new ClientScheduler();
  private final Map<String, Stores> examined = new HashMap<>();
  private final Map<String, Job> byId = new LinkedHashMap<>();
  private final Map<String, SpoolUploadStore> spools = new ConcurrentHashMap<>();
  private final Set<SiteName> withoutPrivacy = new HashSet<>();
  private boolean settlePosted;
  private Optional<Runnable> turnTimer = Optional.empty();

  ActiveJobs(
      Path home,
      Ledger ledger,
      WireLimits limits,
      Pace pace,
      CoordinatorCore.Options options,
      CoordinatorCore.Ports ports,
      ConnectedSites sites,
      ClosedJobs closed) {
    this.home = home;
    this.ledger = ledger;
    this.limits = limits;
    this.pace = pace;
    this.options = options;
    this.ports = ports;
    this.sites = sites;
    this.closed = closed;
  }

  // ---- a job's directories and stores ----

  /** The directory of a job's models, by the job's name. */
  Path models(String name) {
    return CoordinatorHome.job(home, name).models();
  }

  /**
   * Fails when what a job rests on is damaged, and changes nothing; what was read is not read a
   * second time when the job is taken up now.
   */
  CompletableFuture<Void> examine(JobRow row) {
    Stores stores = stores(row);
    CompletableFuture<Void> sound =
        CompletableFuture.allOf(
            stores.models().examine(), stores.uploads().examine(options.discardDamaged()));
    if (row.state() == JobState.RUNNING) {
      examined.put(row.runId(), stores);
      return sound;
    }
    return sound.thenCompose(nothing -> stores.uploads().close()); // it is taken up later
  }

  private Stores stores(JobRow row) {
    FileModelStore models =
        new FileModelStore(
            CoordinatorHome.job(home, row.name()).modelDirectory(),
            row,
            limits,
            row.spec().aggregator(),
            ledger,
            ports.signer(),
            ports.clock(),
            ports.disk(),
            ports.crash(),
            options.keepSpools());
    return new Stores(uploads(row), models);
  }

  private SpoolUploadStore uploads(JobRow row) {
    JobDirectory directory = CoordinatorHome.job(home, row.name());
    return new SpoolUploadStore(
        directory.spool(),
        directory.keys(),
        options.keepSpools() ? Optional.of(directory.kept()) : Optional.empty(),
        row,
        ledger,
        ports.signer(),
        ports.clock(),
        options.encryption(),
        ports.disk(),
        ports.crash(),
        (site, task, done, total) ->
            ports
                .owner()
                .execute(
                    () ->
                        find(row.runId())
                            .ifPresent(
                                job -> job.runner().uploadAdvanced(site, task, done, total))));
  }

  /** Brings {@code rounds.jsonl} of a job that ended before this start level with the ledger. */
  void completeRecords(JobRow row) {
    Path file = CoordinatorHome.job(home, row.name()).rounds();
    try {
      LedgerRoundJournal.complete(row.runId(), ledger, file);
    } catch (IOException | LedgerException e) {
      LOG.warn("job={} {} may lack records: {}", row.name(), file, e.toString());
    }
  }

  /** Erases what an ended job still has on disk, but for its models and what is to be kept. */
  CompletableFuture<Void> clearAway(JobRow row) {
    return Files.isDirectory(CoordinatorHome.job(home, row.name()).spool())
        ? uploads(row).jobEnded()
        : CompletableFuture.completedFuture(null);
  }

  // ---- which jobs ----

  /**
   * Takes a job up; nothing happens before its runner is started. Sites that owe it a task are its
   * own.
   *
   * @throws UserErrorException when its directories cannot be used
   */
  Job takeUp(JobRow row) {
    JobDirectory directory = CoordinatorHome.job(home, row.name());
    try {
      directory.create();
      Stores stores =
          Optional.ofNullable(examined.remove(row.runId())).orElseGet(() -> stores(row));
      Job job =
          new Job(
              row,
              stores,
              LedgerRoundJournal.open(
                  row.runId(), ledger, directory.rounds(), ports.disk(), ports.crash()));
      byId.put(job.runId(), job);
      spools.put(job.runId(), job.uploads());
      leases.join(job.runId());
      restoreLeases(job);
      return job;
    } catch (IOException e) {
      throw new UserErrorException(
          UserErrorException.Kind.FAILED,
          ("the coordinator cannot use %s (%s); nothing is lost: put that right and start it again,"
                  + " it goes on where it stood")
              .formatted(directory.root(), e),
          e);
    }
  }

  /** A site that still owed a task when the last process ended is this job's until that is over. */
  private void restoreLeases(Job job) {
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
  void remove(Job job) {
    byId.remove(job.runId());
    spools.remove(job.runId());
    leases.leave(job.runId());
    settle();
    sites.forget(job.runId());
  }

  Optional<Job> find(String runId) {
    return Optional.ofNullable(byId.get(runId));
  }

  /** All, oldest first. */
  Collection<Job> all() {
    return List.copyOf(byId.values());
  }

  int count() {
    return byId.size();
  }

  /** Where a job's chunks go; may be asked on any thread. */
  Optional<SpoolUploadStore> uploads(String runId) {
    return Optional.ofNullable(spools.get(runId));
  }

  /** A site is there, or there again. */
  void connected(SiteName site) {
    leases.connected(site);
    settle();
  }

  /** A site is gone. */
  void disconnected(SiteName site) {
    leases.disconnected(site);
    settle();
  }

  /** The task that a site owes, if it owes one. */
  Optional<TaskId> taskOf(SiteName site) {
    return leases.taskOf(site);
  }

  /** Leases have changed in the middle of a job's step: {@link #settle} when the step is over. */
  void leasesChanged() {
    if (!settlePosted) {
      settlePosted = true;
      ports
          .owner()
          .execute(
              () -> {
                settlePosted = false;
                settle();
              });
    }
  }

  /** Tells every job what has changed for it. Never called from within a job's step. */
  void settle() {
    List<ClientScheduler.Change> changes = leases.settle();
    while (!changes.isEmpty()) { // ends: only an offer moves the turn, and there are so many sites
      changes.forEach(this::tell);
      changes = leases.settle();
    }
    byId.values().forEach(job -> job.timer.standStill(leases.isHeldUp(job.runId())));
    watchTurn();
  }

  /**
   * Notes what a site's client can do, before it is {@link #connected}: a private job sees no
   * other.
   */
  void protectsRecords(SiteName site, boolean can) {
    boolean unusedChanged = can ? withoutPrivacy.remove(site) : withoutPrivacy.add(site);
  }

  private void tell(ClientScheduler.Change change) {
    Optional<JobRunner> runner =
        find(change.runId())
            .filter(
                job ->
                    !(withoutPrivacy.contains(change.site()) && job.row().spec().protectsRecords()))
            .map(Job::runner);
    if (change.isSeen()) {
      runner.ifPresent(job -> job.siteConnected(change.site()));
    } else {
      runner.ifPresent(job -> job.siteDisconnected(change.site()));
    }
  }

  /** While several jobs share the sites, a look now and then keeps any of them from waiting. */
  private void watchTurn() {
    if (!leases.isContended()) {
      turnTimer.ifPresent(Runnable::run);
      turnTimer = Optional.empty();
    } else if (turnTimer.isEmpty()) {
      boolean idleBefore = leases.isIdleTurn();
      turnTimer =
          Optional.of(
              ports
                  .timer()
                  .schedule(ports.timer().nowMillis() + TURN_MILLIS, () -> lookAtTurn(idleBefore)));
    }
  }

  private void lookAtTurn(boolean idleBefore) {
    turnTimer = Optional.empty();
    leases.keep(
        (runId, site) -> find(runId).filter(job -> job.runner().worksFor(site)).isPresent());
    if (idleBefore && leases.isIdleTurn()) {
      leases.passTurn();
    }
    settle();
  }
}
