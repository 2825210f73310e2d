package io.tributary.coordinator.internal.scheduling;

import com.google.protobuf.ByteString;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.RoundRules;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Caller;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.v1.BaseRequest;
import io.tributary.common.wire.v1.Consent;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.JobNews;
import io.tributary.common.wire.v1.RefusalCode;
import io.tributary.common.wire.v1.Verdict;
import io.tributary.coordinator.CoordinatorCore;
import io.tributary.coordinator.internal.sites.BaseSender;
import io.tributary.coordinator.internal.sites.ConnectedSites;
import io.tributary.coordinator.internal.sites.SiteVersion;
import io.tributary.coordinator.internal.views.JobViews;
import io.tributary.coordinator.job.JobMasks;
import io.tributary.coordinator.job.JobRunner;
import io.tributary.coordinator.job.ModelReference;
import io.tributary.coordinator.job.Pace;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.job.SiteGateway;
import io.tributary.coordinator.ledger.AttemptRow;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.ledger.TaskRow;
import io.tributary.coordinator.store.SpoolUploadStore;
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
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The jobs at work, and how they share the sites: which site a job sees, and what sites are told of
 * jobs and answer. All but {@link #uploads} is confined to the owner's thread.
 */
final class ActiveJobs {
  private static final Logger LOG = LoggerFactory.getLogger(ActiveJobs.class);

  /** How long a job may have the turn, and see every site, without beginning anything. */
  static final long TURN_MILLIS = 2_000;

  /** Longest wait of a job for stewards and quiet hours; then its own deadlines run again. */
  private static final long MAX_PARKED_MILLIS = RoundRules.MAX_WAIT_MILLIS;

  /** How often one site may call the operator about one job. */
  private static final int MAX_EVENTS = 32;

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
    private final Set<SiteName> unable = new HashSet<>(); // the log has said so
    private final Map<SiteName, Verdict> absent = new HashMap<>(); // kept while a site is away
    private boolean parked; // too few sites agree: it holds no slot, and its clock stands still
    private boolean waitedTooLong;
    private final Map<SiteName, Integer> events = new HashMap<>();
    private Runnable cancelPatience = () -> {};

    private Job(JobRow row, JobStores.Stores stores, Consumer<RoundRecord> journal) {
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
              ports.crash(),
              ports
                  .siteVerifier()
                  .filter(any -> row.spec().masksUpdates())
                  .map(verifier -> new JobMasks(row, ledger, verifier, ports.disk())),
              ports.remote().isPresent());
      ports.test().ifPresent(runner::judgeOn);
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

    /** Whether no site keeps away from it, or is unable to do it. */
    boolean seesAllSites() {
      return absent.isEmpty() && unable.isEmpty();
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
      if (message.hasOpenRequest() && lacking(site, this).isPresent()) {
        return false;
      }
      if (message.hasTaskOffer()) {
        TaskId task = TaskId.fromProto(message.getTaskOffer().getKey());
        if (!leases.lease(row.runId(), site, task)) {
          return false; // the job is about to hear that it does not see this site any more
        }
        leasesChanged();
        participants.add(site);
        sites.countFor(row.runId(), site);
        return sites.send(
            site,
            message.toBuilder()
                .setTaskOffer(
                    message.getTaskOffer().toBuilder().setJobJson(version(site).spelling(row)))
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

  private final Ledger ledger;
  private final WireLimits limits;
  private final Pace pace;
  private final CoordinatorCore.Ports ports;
  private final ConnectedSites sites;
  private final ClosedJobs closed;
  private final BaseSender bases;
  private final Supplier<Audit> audit;
  private final Runnable slotFreed;
  private final ClientScheduler leases = new ClientScheduler();
  private final Map<String, Job> byId = new LinkedHashMap<>();
  private final Map<String, SpoolUploadStore> spools = new ConcurrentHashMap<>();
  private final Map<SiteName, List<String>> capabilities = new HashMap<>();
  private boolean settlePosted;
  private Optional<Runnable> turnTimer = Optional.empty();

  ActiveJobs(
      Ledger ledger,
      WireLimits limits,
      Pace pace,
      CoordinatorCore.Ports ports,
      ConnectedSites sites,
      ClosedJobs closed,
      BaseSender bases,
      Supplier<Audit> audit,
      Runnable slotFreed) {
    this.ledger = ledger;
    this.limits = limits;
    this.pace = pace;
    this.ports = ports;
    this.sites = sites;
    this.closed = closed;
    this.bases = bases;
    this.audit = audit;
    this.slotFreed = slotFreed;
  }

  /**
   * Takes a job up; nothing happens before its runner is started. Sites that owe it a task are its
   * own.
   */
  Job add(JobRow row, JobStores.Stores stores, Consumer<RoundRecord> journal) {
    Job job = new Job(row, stores, journal);
    byId.put(job.runId(), job);
    spools.put(job.runId(), job.uploads());
    leases.join(job.runId());
    restoreLeases(job);
    return job;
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
    job.cancelPatience.run();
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

  /** A parked job holds no slot. */
  int slotsTaken() {
    return count() - leases.parkedJobs();
  }

  /** Where a job's chunks go; may be asked on any thread. */
  Optional<SpoolUploadStore> uploads(String runId) {
    return Optional.ofNullable(spools.get(runId));
  }

  /** A site is there, or there again. */
  void connected(SiteName site) {
    leases.connected(site);
    settle();
    all().forEach(job -> job.runner().memberConnected(site));
  }

  /** A site is gone. */
  void disconnected(SiteName site) {
    leases.disconnected(site);
    settle();
  }

  /** Only the site that owes a task gets that task's base model. */
  void baseAsked(SiteName site, BaseRequest request) {
    TaskId task = TaskId.fromProto(request.getKey());
    taskOf(site)
        .filter(task::equals)
        .flatMap(owed -> find(owed.runId()))
        .map(job -> job.row.spec().model().base())
        .ifPresent(base -> bases.asked(site, task, base, request.getLackingChunks()));
  }

  /** The task that a site owes, if it owes one. */
  Optional<TaskId> taskOf(SiteName site) {
    return leases.taskOf(site);
  }

  /** Leases have changed in the middle of a job's step: {@link #settle} when the step is over. */
  private void leasesChanged() {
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
    byId.values().forEach(this::park);
    List<ClientScheduler.Change> changes = leases.settle();
    while (!changes.isEmpty()) { // ends: only an offer moves the turn, and there are so many sites
      changes.forEach(this::tell);
      changes = leases.settle();
    }
    byId.values()
        .forEach(
            job ->
                job.timer.standStill(
                    (job.parked || leases.isHeldUp(job.runId())) && !job.runner.isOpening()));
    watchTurn();
  }

  /**
   * Notes what a site's client can do, before it is {@link #connected}: a job sees only those that
   * can do it.
   */
  void capable(SiteName site, List<String> can) {
    capabilities.put(site, can);
    all().forEach(job -> announce(job.row, site));
  }

  void announce(JobRow row, SiteName site) {
    List<String> can = capabilities.getOrDefault(site, List.of());
    Optional<String> lacking =
        sites.names().contains(site) ? version(site).objection(row.spec()) : Optional.empty();
    boolean asks =
        row.state() == JobState.RUNNING
            && lacking.isEmpty()
            && (can.contains(Caller.CONSENT) || can.contains(Caller.ANSWERS));
    find(row.runId())
        .ifPresent(
            job -> {
              leases.withhold(row.runId(), site, asks);
              if (!asks && job.absent.remove(site) != null) {
                job.runner.absent(site, null);
              }
              if (lacking.isEmpty() && job.unable.remove(site)) {
                job.runner.absent(site, null);
              } else if (lacking.isPresent() && job.unable.add(site)) {
                LOG.warn("job={} site={} is not asked: {}", row.name(), site, lacking.get());
                job.runner.absent(site, lacking.get());
              }
            });
    if (asks || can.contains(Caller.JOB_NEWS)) {
      ByteString json = version(site).spelling(row);
      boolean unusedSent =
          sites.send(
              site,
              Envelope.newBuilder()
                  .setJobNews(
                      JobNews.newBuilder()
                          .setRunId(row.runId())
                          .setState(JobViews.label(row.state()))
                          .setJobDigest(Digest.sha256(json.toByteArray()).toProto())
                          .setJobJson(asks ? json : ByteString.EMPTY))
                  .build());
    }
  }

  /** A site says whether it takes a job's tasks. If not, the job sees it as away. */
  void answered(SiteName site, Consent answer) {
    Job job = byId.get(answer.getRunId());
    if (job == null) {
      return;
    }
    boolean agrees = answer.getVerdict() == Verdict.VERDICT_AGREES;
    String why = OneLine.of(answer.getReason());
    Verdict before = agrees ? job.absent.remove(site) : job.absent.put(site, answer.getVerdict());
    leases.withhold(job.runId(), site, !agrees);
    if (!agrees) {
      leases.taskOf(site).ifPresent(task -> leases.release(job.runId(), site, task));
      LOG.info("job={} site={} {}", job.row.name(), site, why);
      if (answer.getVerdict() != before
          && answer.getVerdict() != Verdict.VERDICT_RESTS
          && job.events.merge(site, 1, Integer::sum) <= MAX_EVENTS) {
        audit
            .get()
            .event(
                answer.getVerdict() == Verdict.VERDICT_WAITS ? "waits" : "refused",
                job.row.name(),
                "Job %s, site %s: %s".formatted(job.row.name(), site, why));
      }
    }
    job.runner.absent(site, agrees ? null : why);
  }

  private void park(Job job) {
    job.parked =
        !job.absent.isEmpty()
            && !job.waitedTooLong
            && job.runner.needsMoreThan(leases.willing(job.runId()));
    if (leases.park(job.runId(), job.parked)) {
      job.runner.parked(job.parked);
      job.cancelPatience.run();
      if (job.parked) {
        job.cancelPatience =
            ports
                .timer()
                .schedule(
                    ports.timer().nowMillis() + MAX_PARKED_MILLIS,
                    () -> {
                      job.waitedTooLong = true;
                      settle();
                    });
        ports.owner().execute(slotFreed);
      }
    }
  }

  SiteVersion version(SiteName site) {
    return new SiteVersion(capabilities.getOrDefault(site, Caller.CAPABILITIES));
  }

  private Optional<String> lacking(SiteName site, Job job) {
    return version(site).objection(job.row().spec());
  }

  private void tell(ClientScheduler.Change change) {
    Optional<JobRunner> runner =
        find(change.runId()).filter(job -> lacking(change.site(), job).isEmpty()).map(Job::runner);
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
