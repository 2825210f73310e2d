package io.tributary.coordinator;

import static io.tributary.common.config.UserErrorException.failed;
import static io.tributary.common.config.UserErrorException.refused;

import com.google.protobuf.ByteString;
import io.tributary.common.algorithm.CheckedMean;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.RoundRules;
import io.tributary.common.job.TaskJobs;
import io.tributary.common.receipts.Pseudonyms;
import io.tributary.common.store.CrashMoment;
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
import io.tributary.coordinator.job.JobMasks;
import io.tributary.coordinator.job.JobRunner;
import io.tributary.coordinator.job.JobStatus;
import io.tributary.coordinator.job.JobSummary;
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
import io.tributary.coordinator.ledger.NewestMap;
import io.tributary.coordinator.ledger.TaskRow;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.FileModelStore;
import io.tributary.coordinator.store.ImportedModels;
import io.tributary.coordinator.store.JobDirectory;
import io.tributary.coordinator.store.LedgerRoundJournal;
import io.tributary.coordinator.store.SpoolUploadStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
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
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes jobs from QUEUED to their end, as many side by side as there are slots, and shares the
 * sites among them. The ledger says where each one stands; what is here is only what this process
 * does about it. The methods of {@link Jobs} may be called on any thread and take every question to
 * the owner's, to which all else but {@link #uploads} is confined.
 */
final class ServedJobs implements Jobs {
  private static final Logger LOG = LoggerFactory.getLogger(ServedJobs.class);
  static final String PAUSED_BY_OPERATOR = "paused by its operator";
  static final String STOPPED_BY_OPERATOR = "stopped by its operator";

  /** Most ended jobs whose status and summary are kept; of older ones the ledger tells the rest. */
  private static final int MAX_KEPT = 16;

  /** What the operator has asked of an active job and waits for. */
  private record Asked(boolean stop, CompletableFuture<JobRow> answer) {}

  /** How long a job may have the turn, and see every site, without beginning anything. */
  static final long TURN_MILLIS = 2_000;

  /** Longest wait of a job for stewards and quiet hours; then its own deadlines run again. */
  private static final long MAX_PARKED_MILLIS = RoundRules.MAX_WAIT_MILLIS;

  /** How often one site may call the operator about one job. */
  private static final int MAX_EVENTS = 32;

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
    private final Set<SiteName> unable = new HashSet<>(); // the log has said so
    private final Map<SiteName, Verdict> absent = new HashMap<>(); // kept while a site is away
    private boolean parked; // too few sites agree: it holds no slot, and its clock stands still
    private boolean waitedTooLong;
    private final Map<SiteName, Integer> events = new HashMap<>();
    private Runnable cancelPatience = () -> {};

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

  private final Path home;
  private final Ledger ledger;
  private final WireLimits limits;
  private final Pace pace;
  private final CoordinatorCore.Options options;
  private final CoordinatorCore.Ports ports;
  private final ConnectedSites sites;
  private final ClosedJobs closed;
  private final BaseSender bases;
  private final ClientScheduler leases = new ClientScheduler();
  private final Map<String, Stores> examined = new HashMap<>();
  private final Map<String, Job> byId = new LinkedHashMap<>();
  private final Map<String, SpoolUploadStore> spools = new ConcurrentHashMap<>();
  private final Map<SiteName, List<String>> capabilities = new HashMap<>();
  private boolean settlePosted;
  private Optional<Runnable> turnTimer = Optional.empty();
  private final JobViews views;
  private final Map<String, Asked> asked = new HashMap<>();
  private final Map<String, JobStatus> lastStatuses = new NewestMap<>(MAX_KEPT);
  private final Map<String, JobSummary> summaries = new NewestMap<>(MAX_KEPT);
  private final Map<String, CompletableFuture<JobSummary>> ends = new HashMap<>();
  private CompletableFuture<Void> idle = new CompletableFuture<>();
  final CompletableFuture<Throwable> failed = new CompletableFuture<>();
  private boolean suspending;
  Audit audit = Audit.NONE;
  private Optional<Throwable> failure = Optional.empty();

  /** Nothing happens before {@link #start}. */
  ServedJobs(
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
    this.bases = new BaseSender(home, limits, ports, sites);
    this.views = new JobViews(ledger, home, states(asked));
  }

  // ---- what is asked from other threads ----

  private <T> CompletableFuture<T> ask(Supplier<T> question) {
    return OwnerThread.ask(ports.owner(), () -> CompletableFuture.completedFuture(question.get()));
  }

  private CompletableFuture<JobView> change(
      String name, Function<JobRow, CompletableFuture<JobRow>> change) {
    return OwnerThread.ask(
        ports.owner(), () -> change.apply(views.named(name)).thenApply(views::of));
  }

  @Override
  public CompletableFuture<JobView> submit(JobSpec job) {
    return ask(() -> views.of(add(job)));
  }

  @Override
  public CompletableFuture<JobView> submitOrGoOn(JobSpec job) {
    return ask(() -> views.of(addOrGoOn(job)));
  }

  @Override
  public CompletableFuture<List<JobView>> list() {
    return ask(() -> views.all().stream().map(this::withAbsent).toList());
  }

  private JobView withAbsent(JobView view) {
    return find(view.runId())
        .flatMap(job -> job.runner.absence())
        .map(why -> Kinds.with(view, "reason", why))
        .orElse(view);
  }

  @Override
  public CompletableFuture<JobDetails> show(String name) {
    return ask(
        () -> {
          JobRow job = views.named(name);
          return new JobDetails(withAbsent(views.of(job)), statusOf(job));
        });
  }

  @Override
  public CompletableFuture<JobSpec> spec(String name) {
    return ask(() -> views.named(name).spec());
  }

  @Override
  public CompletableFuture<JobStatus> status() {
    return ask(
        () ->
            all().stream()
                .min(Comparator.comparing(job -> job.parked))
                .map(this::liveStatus)
                .orElseGet(() -> statusOf(views.newest())));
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

  private JobRow add(JobSpec job) {
    requireServing();
    if (job.evaluatesOnTest() && ports.test().isEmpty()) {
      throw UserErrorException.usage(
          "evaluate.on is test, but a coordinator has no data: leave it out and let the sites hold some out, or use `tributary simulate --test FILE`");
    }
    ImportedModels.of(home).require(job);
    JobFit.require(job, limits, options.usableDiskBytes().getAsLong(), ports.remote());
    int queued = ledger.countJobs(Set.of(JobState.QUEUED));
    if (queued >= options.maxQueuedJobs()) {
      throw refused(
          ("%s jobs are waiting and limits.max-queued-jobs is %s: submit it again when some are"
                  + " done, or stop some")
              .formatted(queued, options.maxQueuedJobs()));
    }
    byte[] pseudonymKey = new byte[Pseudonyms.KEY_BYTES];
    ports.random().nextBytes(pseudonymKey);
    JobRow row =
        new JobRow(
            "%s.%08x".formatted(job.name(), ports.random().nextInt()),
            job.name(),
            job,
            JobState.QUEUED,
            "",
            ByteString.copyFrom(pseudonymKey),
            ports.clock().instant());
    if (!ledger.addJob(row)) {
      throw refused(
          "this home already has a job %s, %s: give the new one another name"
              .formatted(job.name(), described(views.named(job.name()))));
    }
    ports.crash().reached(CrashMoment.JOB_SUBMITTED);
    LOG.info("job={} submitted as {}", row.name(), row.runId());
    announce(row);
    startQueued();
    return row(row.runId());
  }

  private JobRow addOrGoOn(JobSpec job) {
    Optional<JobRow> known = ledger.jobNamed(job.name());
    if (known.isEmpty()) {
      return add(job);
    }
    JobRow row = known.get();
    if (!Arrays.equals(
        row.spec().toJson(), TaskJobs.continuing(row.jobJson().toByteArray(), job).toJson())) {
      throw refused(
          ("this home already has a job %s that is not the same as this one, %s: give the new one"
                  + " another name or choose another `home` in the configuration")
              .formatted(row.name(), described(row)));
    }
    if (row.state().isEnded()) {
      throw refused(
          ("this very job %1$s was run already, %2$s; `tributary job show %1$s` says where its"
                  + " model is: to train again, give it another name or choose another `home` in the"
                  + " configuration")
              .formatted(row.name(), described(row)));
    }
    return row; // also a paused one: whoever starts this process again need not be its operator
  }

  // ---- jobs are taken up and come to rest ----

  /** See {@link CoordinatorCore#examine}. */
  CompletableFuture<Void> examine() {
    return CompletableFuture.allOf(
        ledger.jobs(JobState.LIVE, Integer.MAX_VALUE).stream()
            .map(this::examine)
            .toArray(CompletableFuture[]::new));
  }

  /** Goes on with every job that ran when the last process ended, then starts queued ones. */
  void start() {
    List<JobRow> all = ledger.jobs();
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
        completeRecords(row);
        clearAway(row); // a crash may have come between a job's end and its clearing up
      }
    }
    startQueued();
  }

  /** Starts what waits while slots are free. */
  private void startQueued() {
    for (JobRow row : ledger.jobs(Set.of(JobState.QUEUED), Integer.MAX_VALUE)) {
      if (suspending
          || failure.isPresent()
          || count() - leases.parkedJobs() >= options.maxRunningJobs()
          || count() >= CoordinatorConfig.Limits.MOST_RUNNING_JOBS) {
        return;
      }
      ledger.setJobState(row.runId(), JobState.RUNNING, "");
      takeUp(row.in(JobState.RUNNING, ""));
    }
  }

  private void takeUp(JobRow row) {
    Job job;
    try {
      job = assemble(row);
    } catch (UserErrorException e) { // its directories: the job is not to blame, and goes on later
      fail(e);
      return;
    }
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

  private void begin(Job job) {
    job.runner().start();
    settle();
  }

  private <T> void onOwner(CompletableFuture<T> work, BiConsumer<T, Throwable> then) {
    var unused =
        work.whenComplete(
            (value, broken) -> ports.owner().execute(() -> then.accept(value, broken)));
  }

  /** Its runner has come to rest; its files are closed before anything else may use them. */
  private void rested(Job job, Optional<JobSummary> summary, Throwable broken) {
    if (broken != null) {
      fail(broken);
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

  private void finished(Job job, Optional<JobSummary> summary) {
    lastStatuses.put(job.runId(), job.runner().status());
    remove(job);
    Optional<Asked> wish = Optional.ofNullable(asked.remove(job.runId()));
    if (failure.isPresent()) {
      wish.ifPresent(waiting -> waiting.answer().completeExceptionally(failure.get()));
      return;
    }
    if (summary.orElseThrow().outcome().equals("paused")) {
      if (wish.filter(Asked::stop).isPresent()) { // it came while the pause was under way
        end(job.row());
      } else {
        ledger.setJobState(job.runId(), JobState.PAUSED, summary.orElseThrow().reason());
        announce(row(job.runId()));
      }
    } else if (row(job.runId()).state().isEnded()) {
      announce(row(job.runId()));
    }
    JobRow now = row(job.runId());
    if (now.state() == JobState.RUNNING && !suspending) {
      UserErrorException cannotGoOn =
          failed(
              "job %s cannot go on: %s%s"
                  .formatted(
                      now.name(), summary.orElseThrow().reason(), CoordinatorServer.STOPPED));
      wish.ifPresent(waiting -> waiting.answer().completeExceptionally(cannotGoOn));
      fail(cannotGoOn);
      return;
    }
    if (now.state().isEnded()) {
      summaries.put(now.runId(), summary.orElseThrow());
    }
    if (now.state().isEnded() || suspending) { // this process will not see another end
      Optional.ofNullable(ends.remove(now.runId()))
          .ifPresent(end -> end.complete(summary.orElseThrow()));
    }
    wish.ifPresent(waiting -> waiting.answer().complete(now));
    startQueued();
    answerIdle();
  }

  private void end(JobRow row) {
    ledger.setJobState(row.runId(), JobState.STOPPED, STOPPED_BY_OPERATOR);
    ports.crash().reached(CrashMoment.JOB_ENDED);
    announce(row(row.runId()));
    closed.tellEnded(row(row.runId()));
    clearAway(row);
  }

  private void clearAway(JobRow row) {
    onOwner(
        eraseSpools(row),
        (nothing, broken) -> {
          if (broken != null) {
            LOG.warn("job={} its spools were not cleared away", row.name(), broken);
          }
        });
  }

  // ---- what the operator asks of one job ----

  private CompletableFuture<JobRow> pause(JobRow row) {
    if (row.state() == JobState.QUEUED) {
      ledger.setJobState(row.runId(), JobState.PAUSED, PAUSED_BY_OPERATOR);
      announce(row(row.runId()));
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
    if (row.state() == JobState.PAUSED) {
      ledger.setJobState(row.runId(), JobState.QUEUED, "");
      announce(row(row.runId()));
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
    answerIdle();
    return CompletableFuture.completedFuture(row(row.runId()));
  }

  private CompletableFuture<JobRow> ask(JobRow row, boolean stop) {
    requireServing();
    Job job = find(row.runId()).orElseThrow();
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
    settle();
    return now.answer();
  }

  private CompletableFuture<JobSummary> ended(JobRow row) {
    if (failure.isPresent()) {
      return CompletableFuture.failedFuture(failure.get());
    }
    JobSummary known = summaries.get(row.runId());
    if (known != null || row.state().isEnded()) {
      return CompletableFuture.completedFuture(known == null ? views.summary(row) : known);
    }
    return ends.computeIfAbsent(row.runId(), runId -> new CompletableFuture<>());
  }

  // ---- the whole queue ----

  /** Completes when every job has ended, or nothing runs because this process is to stop. */
  CompletableFuture<Void> idle() {
    CompletableFuture<Void> answer = idle;
    answerIdle();
    return answer;
  }

  private void answerIdle() {
    if (failure.isPresent()) {
      idle.completeExceptionally(failure.get());
    } else if (count() == 0 && (suspending || ledger.countJobs(JobState.LIVE) == 0)) {
      idle.complete(null);
      idle = new CompletableFuture<>(); // for whoever asks when there are jobs again
    }
  }

  /** Writes down where every job stands and starts nothing more; {@link #idle} tells when. */
  void suspend(String reason) {
    if (suspending || failure.isPresent()) {
      return;
    }
    suspending = true;
    all().forEach(job -> job.runner().suspend(reason));
    answerIdle();
  }

  /** Gives everything up after a defect: the ledger stays as it is, and the next start goes on. */
  void fail(Throwable cause) {
    ports
        .owner()
        .execute(
            () -> {
              if (failure.isPresent()) {
                return;
              }
              failure = Optional.of(cause);
              String why = CoordinatorServer.explained(cause).getMessage();
              audit.event("failed", "", "The coordinator has stopped: " + why);
              sites.admitNoMore();
              try {
                all().forEach(job -> job.runner().abandon(why));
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
  private static Function<JobRow, String> states(Map<String, Asked> asked) {
    return row ->
        Optional.ofNullable(asked.get(row.runId()))
            .map(wish -> wish.stop() ? "stopping" : "pausing")
            .orElse(JobViews.label(row.state()));
  }

  /** A job sees a site that has not agreed as away; people are told whether it is connected. */
  private JobStatus liveStatus(Job job) {
    JobStatus status = job.runner().status();
    return job.absent.isEmpty() && job.unable.isEmpty() ? status : withConnections(status);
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
    return find(row.runId())
        .map(this::liveStatus)
        .or(
            () ->
                Optional.ofNullable(lastStatuses.get(row.runId()))
                    .map(last -> withConnections(JobViews.in(last, row))))
        .orElseGet(() -> views.status(row, sites.names()));
  }

  /** Throws when this process takes nothing up any more. */
  private void requireServing() {
    if (suspending || failure.isPresent()) {
      throw failed("the coordinator is stopping: ask again when it has been started again");
    }
  }

  private static void requireNotEnded(JobRow row) {
    if (row.state().isEnded()) {
      throw refused(
          "job " + row.name() + " has ended, " + described(row) + ": nothing was changed");
    }
  }

  private static String described(JobRow row) {
    return JobViews.label(row.state()) + (row.reason().isEmpty() ? "" : " (" + row.reason() + ")");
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
  private CompletableFuture<Void> examine(JobRow row) {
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
            CheckedMean.of(row.spec().aggregator(), row.spec().local()),
            ledger,
            ports.signer(),
            ports.clock(),
            ports.disk(),
            ports.crash(),
            options.keepSpools());
    ports.remote().ifPresent(models::sumBy);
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
  private void completeRecords(JobRow row) {
    Path file = CoordinatorHome.job(home, row.name()).rounds();
    try {
      LedgerRoundJournal.complete(row.runId(), ledger, file);
    } catch (IOException | LedgerException e) {
      LOG.warn("job={} {} may lack records: {}", row.name(), file, e.toString());
    }
  }

  /** Erases what an ended job still has on disk, but for its models and what is to be kept. */
  private CompletableFuture<Void> eraseSpools(JobRow row) {
    return Files.isDirectory(CoordinatorHome.job(home, row.name()).spool())
        ? uploads(row).jobEnded()
        : CompletableFuture.completedFuture(null);
  }

  // ---- the jobs at work, and the sites that they share ----

  /**
   * Takes a job up; nothing happens before its runner is started. Sites that owe it a task are its
   * own.
   *
   * @throws UserErrorException when its directories cannot be used
   */
  private Job assemble(JobRow row) {
    JobDirectory directory = CoordinatorHome.job(home, row.name());
    try {
      directory.create();
      Stores stores =
          Optional.ofNullable(examined.remove(row.runId())).orElseGet(() -> stores(row));
      Job job =
          new Job(
              row,
              stores,
              LedgerRoundJournal.open(row.runId(), ledger, directory.rounds(), ports.disk()));
      byId.put(job.runId(), job);
      spools.put(job.runId(), job.uploads());
      leases.join(job.runId());
      restoreLeases(job);
      return job;
    } catch (IOException e) {
      throw failed(
          ("the coordinator cannot use %s (%s); nothing is lost: put that right and start it again,"
                  + " it goes on where it stood")
              .formatted(directory.root(), OneLine.of(e)),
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
  private void remove(Job job) {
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
  private Collection<Job> all() {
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

  // ---- what sites are told of jobs, and what they answer ----

  private void announce(JobRow row) {
    views.changed();
    String state = JobViews.label(row.state());
    audit.note(
        "coordinator",
        "job-" + state,
        "run",
        row.runId(),
        "job",
        row.jobDigest().hex(),
        "reason",
        row.reason());
    if (row.state().isEnded()
        || (row.state() == JobState.PAUSED && !row.reason().equals(PAUSED_BY_OPERATOR))) {
      audit.event(state, row.name(), "Job " + row.name() + ": " + described(row));
    }
    sites.names().forEach(site -> announce(row, site));
  }

  private void announce(JobRow row, SiteName site) {
    List<String> can = capabilities.getOrDefault(site, List.of());
    Optional<String> lacking =
        sites.names().contains(site) ? version(site).objection(row.spec()) : Optional.empty();
    boolean asks =
        row.state() == JobState.RUNNING && lacking.isEmpty() && can.contains(Caller.CONSENT);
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
        audit.event(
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
        ports.owner().execute(this::startQueued);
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
