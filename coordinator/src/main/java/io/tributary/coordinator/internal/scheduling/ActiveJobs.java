package io.tributary.coordinator.internal.scheduling;

import com.google.protobuf.ByteString;
import io.tributary.common.audit.Audit;
import io.tributary.common.base.Submission;
import io.tributary.common.config.OneLine;
import io.tributary.common.history.PlanNote;
import io.tributary.common.job.internal.JobStudy;
import io.tributary.common.job.internal.ShownState;
import io.tributary.common.job.internal.ValidationJob;
import io.tributary.common.program.Disclosure;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Caller;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.v1.BaseRequest;
import io.tributary.common.wire.v1.Consent;
import io.tributary.common.wire.v1.ConversationFit;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Farewell;
import io.tributary.common.wire.v1.JobNews;
import io.tributary.common.wire.v1.RefusalCode;
import io.tributary.common.wire.v1.TaskAnswer;
import io.tributary.coordinator.CoordinatorCore;
import io.tributary.coordinator.internal.planning.ConversationNotes;
import io.tributary.coordinator.internal.sites.BaseSender;
import io.tributary.coordinator.internal.sites.ConnectedSites;
import io.tributary.coordinator.internal.sites.SiteVersion;
import io.tributary.coordinator.internal.views.JobViews;
import io.tributary.coordinator.job.Hold;
import io.tributary.coordinator.job.JobMasks;
import io.tributary.coordinator.job.JobRunner;
import io.tributary.coordinator.job.ModelReference;
import io.tributary.coordinator.job.Pace;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.job.SiteChooser;
import io.tributary.coordinator.job.SiteGateway;
import io.tributary.coordinator.ledger.AnswerRow;
import io.tributary.coordinator.ledger.AttemptRow;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.ledger.TaskRow;
import io.tributary.coordinator.store.SpoolUploadStore;
import io.tributary.coordinator.store.StoredPlans;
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
import java.util.stream.Stream;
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

  /** How long a job's start waits for the answers of connected sites. */
  static final long ANSWER_MILLIS = 30_000;

  /** Most jobs that are taken up at once, waiting ones included. A site follows at most 64. */
  static final int MAX_JOBS = 48;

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
    private final JobAnswers answers;
    private final SiteWait wait;
    private final LostSites lost;
    private final String submitter;
    private final StoredPlans stored;
    private final Set<SiteName> described = new HashSet<>(); // have reported their conversations
    private final Countdown answering = new Countdown(ports.timer(), this::lookAgain);
    private boolean starting; // its runner starts when the sites have answered
    private boolean watched = membership.isDeployed(); // in a simulation, once a site has objected
    private boolean changed = true;
    private boolean parked; // it lacks sites, or an older job has taken its slot back

    private Job(
        JobRow row, StoredPlans stored, JobStores.Stores stores, Consumer<RoundRecord> journal) {
      Set<String> openKeys = stored.openKeys(row);
      List<String> statedTimes = stored.statedTimes(row);
      this.row = row;
      this.stored = stored;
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
              ports.remote().isPresent(),
              statedTimes);
      ports.test().ifPresent(runner::judgeOn);
      if (ports.foldHook().orElse(null) instanceof SiteChooser chooser) {
        runner.chooseBy(chooser);
      }
      if (openKeys.contains(Submission.COHORT)) {
        runner.takeAllSites();
      }
      stored.notes(row).stream()
          .filter(note -> note.kind() == PlanNote.Kind.POOLED_CELLS)
          .forEach(note -> runner.hideSmallSites(note.sites()));
      this.answers = new JobAnswers(row, ledger, membership);
      this.wait =
          new SiteWait(
              row,
              openKeys,
              statedTimes,
              new NeededSites(
                  row,
                  stored.stated(row),
                  openKeys,
                  membership,
                  ports.timer(),
                  ports.clock(),
                  this::lookAgain),
              new Unmasking(row, ledger, stored),
              runner,
              answers,
              membership,
              ports.timer(),
              audit,
              this::lookAgain);
      this.lost = new LostSites(row, answers, membership, ports.timer(), audit, this::lookAgain);
      this.submitter = JobStudy.asker(row.spec(), ledger.submitter(row.runId()).orElse(""));
    }

    /**
     * Starts once the connected sites have answered, so that the fastest do not decide the draw.
     */
    void start() {
      starting = true;
      lookAgain();
    }

    private void lookAgain() {
      changed = true;
      settle();
    }

    private void look() {
      if (!changed) {
        return;
      }
      changed = false;
      answering.runWhile(starting && answers.awaitsAny(), ANSWER_MILLIS);
      if (starting && (answering.isOver() || !answers.awaitsAny())) {
        starting = false;
        answering.reset();
        if (!runner.done().isDone()) {
          runner.start();
        }
      }
      if (watched) {
        wait.look();
      }
      if (membership.isDeployed() && !runner.done().isDone()) {
        lost.look(!starting && wait.cause().isEmpty());
      }
    }

    @Override
    public void needChanged() {
      if (watched) {
        changed = true;
        leasesChanged();
      }
    }

    @Override
    public boolean holds(Hold hold) {
      return watched && wait.holds(hold);
    }

    @Override
    public boolean waitsForSites() {
      return membership.isDeployed();
    }

    @Override
    public void delayed(TaskId.Kind kind, String cause) {
      wait.tellDelay(kind, cause);
    }

    /** A site that had no tokenizer for the plan, or came late, reports with its first task. */
    private void noteConversations(SiteName site, ConversationFit fit) {
      if (!Disclosure.describesConversations(row.spec()) || !described.add(site)) {
        return;
      }
      List<PlanNote> known = stored.notes(row);
      // A simulation has counted before its start, and may have thousands of sites.
      List<PlanNote> added =
          ConversationNotes.added(known, row.spec(), site.value(), fit).stream()
              .filter(note -> membership.isDeployed() || !note.warns())
              .toList();
      if (!added.isEmpty()) {
        stored.keepNotes(row.runId(), Stream.concat(known.stream(), added.stream()).toList());
      }
      added.stream()
          .filter(PlanNote::warns)
          .forEach(note -> LOG.warn("job={} {}", row.name(), note.text()));
    }

    boolean isDeclinedBy(SiteName site) {
      return answers.of(site).kind() == AnswerRow.Kind.DECLINED;
    }

    private boolean completed() {
      return runner.done().isDone()
          && !runner.done().isCompletedExceptionally()
          && ShownState.of(runner.done().join().outcome()) == ShownState.COMPLETED;
    }

    SiteWait siteWait() {
      return wait;
    }

    /** Why it does not advance, if it waits for sites or for its slot. */
    Optional<String> cause() {
      if (starting) {
        return Optional.of(JobViews.ASKS_SITES);
      }
      return wait.cause()
          .or(runner::delay)
          .or(() ->
              parked
                  ? Optional.of("waits for an older job, whose sites are back")
                  : Optional.empty());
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
      return lacking(site, this).isEmpty()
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

  private final Ledger ledger;
  private final WireLimits limits;
  private final Pace pace;
  private final CoordinatorCore.Ports ports;
  private final ConnectedSites sites;
  private final ClosedJobs closed;
  private final BaseSender bases;
  private final Supplier<Audit> audit;
  private final Runnable slotFreed;
  private final Membership membership;
  private final int slots;
  private int vacated; // slots that jobs have left for lack of sites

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
      Runnable slotFreed,
      Membership membership,
      int slots) {
    this.membership = membership;
    this.slots = slots;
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
  Job add(JobRow row, StoredPlans stored, JobStores.Stores stores, Consumer<RoundRecord> journal) {
    membership.refresh();
    membership.refreshExpiries();
    Job job = new Job(row, stored, stores, journal);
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
    job.wait.close();
    job.lost.close(job.completed());
    job.answering.reset();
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
            .filter(job -> !job.wait.stepsAside() || !membership.isAnyConnected())
            .count();
  }

  /** Where a job's chunks go; may be asked on any thread. */
  Optional<SpoolUploadStore> uploads(String runId) {
    return Optional.ofNullable(spools.get(runId));
  }

  /** A site is there, or there again. */
  void connected(SiteName site) {
    membership.connected(site);
    byId.values().forEach(job -> job.changed = true);
    leases.connected(site);
    settle();
    all().forEach(job -> job.runner().memberConnected(site));
  }

  /** A site is gone. */
  void disconnected(SiteName site) {
    membership.disconnected(site);
    byId.values().forEach(job -> job.changed = true);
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
          .execute(() -> {
            settlePosted = false;
            settle();
          });
    }
  }

  /** Tells every job what has changed for it. Never called from within a job's step. */
  void settle() {
    all().forEach(Job::look);
    shareSlots();
    List<ClientScheduler.Change> changes = leases.settle();
    while (!changes.isEmpty()) { // ends: only an offer moves the turn, and there are so many sites
      changes.forEach(this::tell);
      changes = leases.settle();
    }
    byId.values()
        .forEach(job ->
            job.timer.standStill(
                job.wait.stopsClock()
                    || (leases.isHeldUp(job.runId())
                        && !job.runner.isOpening()
                        && !(job.wait.stepsAside() && !job.runner.sites().onlyWaits()))));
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

  /** Tells a site a job's state, and asks it for its answer if the job runs. */
  void announce(JobRow row, SiteName site) {
    Optional<Job> job = find(row.runId()).filter(found -> !found.runner.done().isDone());
    if (!ValidationJob.trainsAt(row.spec(), site.value())) {
      job.ifPresent(any -> leases.withhold(row.runId(), site, true));
      return;
    }
    List<String> can = capabilities.getOrDefault(site, List.of());
    Optional<String> lacking =
        sites.addressOf(site).isPresent() ? version(site).objection(row.spec()) : Optional.empty();
    boolean asks =
        job.isPresent()
            && lacking.isEmpty()
            && (can.contains(Caller.CONSENT) || can.contains(Caller.ANSWERS));
    if (asks) {
      job.get().answers.ask(site);
      job.get().changed = true;
      leases.withhold(row.runId(), site, true);
    } else if (job.isPresent() && lacking.isPresent()) {
      LOG.warn("job={} site={} is not asked: {}", row.name(), site, lacking.get());
      take(job.get(), new AnswerRow(site, AnswerRow.Kind.DECLINED, lacking.get()));
    } else if (job.isPresent()) { // a simulated site answers by what it does with its next task
      AnswerRow before = job.get().answers.of(site);
      take(job.get(), before.kind() == AnswerRow.Kind.ACCEPTED ? before : AnswerRow.none(site));
    }
    if (asks || can.contains(Caller.JOB_NEWS)) {
      ByteString json = row.jobJson();
      boolean unusedSent =
          sites.send(
              site,
              Envelope.newBuilder()
                  .setJobNews(
                      JobNews.newBuilder()
                          .setRunId(row.runId())
                          .setState(row.shownState().toString())
                          .setSubmittedBy(asks ? job.get().submitter : "")
                          .setJobDigest(Digest.sha256(json.toByteArray()).toProto())
                          .setJobJson(asks ? json : ByteString.EMPTY))
                  .build());
    }
  }

  /** Asks those connected sites again that a running job cannot use. */
  void askAgain(JobRow row) {
    find(row.runId())
        .ifPresent(job -> {
          job.wait.goOnWithoutOthers();
          job.changed = true;
        });
    find(row.runId())
        .ifPresent(job ->
            job.wait.missing().keySet().stream()
                .map(SiteName::new)
                .filter(membership::isConnected)
                .forEach(site -> announce(row, site)));
    settle();
  }

  /** A site says whether it takes a job's tasks. If not, the job sees it as away. */
  void answered(SiteName site, Consent answer) {
    Job job = byId.get(answer.getRunId());
    if (job == null || !job.answers.concerns(site) || lacking(site, job).isPresent()) {
      return;
    }
    AnswerRow.Kind kind =
        switch (answer.getVerdict()) {
          case VERDICT_AGREES -> AnswerRow.Kind.ACCEPTED;
          case VERDICT_WAITS -> AnswerRow.Kind.UNDECIDED;
          case VERDICT_RESTS -> AnswerRow.Kind.RESTING;
          case VERDICT_REFUSES, VERDICT_UNSPECIFIED, UNRECOGNIZED -> AnswerRow.Kind.DECLINED;
        };
    job.watched |= kind != AnswerRow.Kind.ACCEPTED;
    take(
        job,
        new AnswerRow(
            site, kind, kind == AnswerRow.Kind.ACCEPTED ? "" : OneLine.of(answer.getReason())));
  }

  /**
   * Hears a site's answer to a task before the job does. A site without {@link Caller#ANSWERS},
   * such as a simulated one, declines a job by turning down the offer of a round.
   */
  void taskAnswered(Job job, SiteName site, TaskId task, TaskAnswer answer) {
    boolean answersJob =
        !version(site).capabilities().contains(Caller.ANSWERS)
            && job.runner.awaitsAnswer(site, task);
    if (answer.hasAccepted()) {
      if (answer.getAccepted().hasConversations() && job.runner.awaitsAnswer(site, task)) {
        job.noteConversations(site, answer.getAccepted().getConversations());
      }
      if (answersJob
          && membership.isDeployed()
          && job.answers.of(site).kind() == AnswerRow.Kind.NONE) {
        take(job, new AnswerRow(site, AnswerRow.Kind.ACCEPTED, ""));
      }
    } else if (task.kind() == TaskId.Kind.TRAIN) {
      if (answersJob) {
        take(
            job,
            new AnswerRow(
                site, AnswerRow.Kind.DECLINED, OneLine.of(answer.getRefused().getReason())));
      } else {
        job.answers.taskFailed(site);
      }
    }
  }

  private void take(Job job, AnswerRow answer) {
    if (job.runner.done().isDone()) {
      return;
    }
    SiteName site = answer.site();
    boolean declines = answer.kind() == AnswerRow.Kind.DECLINED;
    boolean available =
        answer.kind() == AnswerRow.Kind.ACCEPTED || answer.kind() == AnswerRow.Kind.NONE;
    if (job.answers.keep(answer) && !available) {
      LOG.info(
          "job={} site={} {}{}",
          job.row.name(),
          site,
          declines ? "declined: " : "",
          answer.reason());
      if (answer.kind() != AnswerRow.Kind.RESTING && job.answers.mayCallOperator(site)) {
        audit
            .get()
            .event(
                declines ? "refused" : "waits",
                job.row.name(),
                "Job %s, site %s: %s".formatted(job.row.name(), site, answer.reason()));
      }
    }
    job.changed = true;
    leases.withhold(job.runId(), site, !available);
    if (!available) {
      leases.taskOf(site).ifPresent(task -> leases.release(job.runId(), site, task));
    }
    if (declines) {
      job.runner.declined(site, answer.reason());
    } else if (!available) {
      job.runner.postponed(site);
    }
    job.runner.sites().absent(site, available ? null : answer.reason());
  }

  /** Gives the slots to the oldest jobs that have their sites. */
  private void shareSlots() {
    int free = membership.isDeployed() ? slots : count();
    for (Job job : byId.values()) {
      job.parked = job.wait.stepsAside() || free-- <= 0;
      leases.park(job.runId(), job.parked);
    }
    int vacant = count() - slotsTaken();
    if (vacant > vacated) {
      ports.owner().execute(slotFreed);
    }
    vacated = vacant;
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
