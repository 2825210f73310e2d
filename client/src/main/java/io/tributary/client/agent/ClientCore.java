package io.tributary.client.agent;

import io.netty.buffer.ByteBuf;
import io.tributary.client.analysis.ReleaseGate;
import io.tributary.client.config.Budgets;
import io.tributary.client.config.SiteDatasets;
import io.tributary.client.config.SiteSetup;
import io.tributary.client.consent.JobMeter;
import io.tributary.client.consent.JobRemarks;
import io.tributary.client.consent.SiteConsent;
import io.tributary.client.consent.ToldLimits;
import io.tributary.client.home.SiteHome;
import io.tributary.client.home.WorkDirectory;
import io.tributary.client.log.LogFollower;
import io.tributary.client.ports.ClientPorts;
import io.tributary.client.privacy.SiteMasks;
import io.tributary.client.storage.ClientStorage;
import io.tributary.client.storage.FinishedModels;
import io.tributary.client.storage.HomeStorage;
import io.tributary.client.task.ClientStatus;
import io.tributary.client.task.ClientTasks;
import io.tributary.client.task.TaskAdmission;
import io.tributary.client.train.LocalTrainer;
import io.tributary.common.audit.Audit;
import io.tributary.common.job.ShownState;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.time.Durations;
import io.tributary.common.wire.Caller;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireConnectException;
import io.tributary.common.wire.WireConnection;
import io.tributary.common.wire.WireListener;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Evidence;
import io.tributary.common.wire.v1.Farewell;
import io.tributary.common.wire.v1.RefusalCode;
import io.tributary.common.wire.v1.TaskOutcome;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A whole client without threads, sockets and disk: it keeps a connection to the coordinator for
 * ever, and has {@link ClientTasks} do what comes over it. {@link io.tributary.client.ClientAgent}
 * gives it threads and Netty, a simulation virtual time, connections in memory and {@link
 * SharedMemory}, the fault simulator a fake network and a fake disk too.
 *
 * <pre>
 *   Connecting ──► Connected ──► (closed) ──► Waiting ──► Connecting …
 *        │             │                        ▲
 *        ├─ network ───│────────────────────────┘     {@link ReconnectBackoff}
 *        ├─ certificate, version ──► FAILED           (before the first connection only)
 *        └─────────────┴─ farewell, if until-done ──► COMPLETED | FAILED
 *   {@link #stop} in any state ──► STOPPED
 * </pre>
 *
 * <p>How to use it:
 *
 * <ol>
 *   <li>{@link #open} with a {@link SiteSetup}, a trainer, a home (any {@link
 *       java.nio.file.FileSystem}'s; the caller sees to it that no other core uses it) or {@link
 *       SharedMemory}, and {@link ClientPorts}. It restores the update that a home's outbox holds;
 *       nothing is connected.
 *   <li>{@link #start}, once: from then on everything happens on the agent's thread of the ports,
 *       in answer to the connector's listener, the timer and the task executor.
 *   <li>{@link #stop} ends it in order, from any thread; {@link #ending} completes then. {@link
 *       #left} completes when the connection of that moment is gone.
 *   <li>To kill it, just drop it and whatever its ports still hold for it. A new core on the same
 *       home goes on where the disk says.
 * </ol>
 *
 * <p>A cut connection never disturbs a task that runs. A {@link CrashPoint} that throws kills the
 * core on the spot: nothing is tidied up, the throwable goes on to whoever ran the action, and
 * every later event is dropped.
 */
public final class ClientCore {
  private static final Logger LOG = LoggerFactory.getLogger(ClientCore.class);

  private static final long CHECK_INTERVAL_MILLIS = 1_000;
  private static final long LOG_PATIENCE_MILLIS = 3_000;

  private final SiteSetup setup;
  private final ClientPorts ports;
  private final ClientStorage storage;
  private final ClientTasks tasks;
  private final Optional<SiteMasks> masks;
  private final boolean solvesHeads;
  private final SiteConsent consent;
  private final SiteCatalogue catalogue;
  private final SiteRestore restores;
  private final Optional<FinishedModels> finished;
  private final ReconnectBackoff backoff;
  private final CompletableFuture<AgentEnding> ending = new CompletableFuture<>();

  private volatile CompletableFuture<Void> left = CompletableFuture.completedFuture(null);
  private volatile boolean dead;

  // The agent's thread only.
  private Link link; // the connection of the moment, or the attempt to make one
  private Runnable nextAttempt; // cancels it, while one is due
  private boolean everOpened;
  private Evidence evidence; // null once a connection may have added to it

  private AgentEnding lastWord; // once what the coordinator owes is here, or the connection is gone
  private long lastWordMillis;
  private boolean ended;

  private ClientCore(
      SiteSetup setup,
      SiteDatasets datasets,
      LocalTrainer trainer,
      ClientStorage storage,
      ClientPorts ports,
      Path home,
      Audit audit) {
    ReleaseGate gate = SiteTrainers.gate(trainer, home, audit);
    TaskAdmission admission =
        new TaskAdmission(
            setup,
            datasets,
            trainer,
            config -> SiteTrainers.need(trainer, config),
            job -> SiteTrainers.data(trainer, job),
            storage,
            gate,
            ports.clock());
    Budgets budgets = new Budgets(setup.budget(), datasets);
    this.consent =
        new SiteConsent(
            datasets, job -> budgets.demandsNoise(job), admission, home, audit, ports.clock());
    this.setup = setup;
    this.catalogue =
        new SiteCatalogue(
            datasets,
            new ToldLimits(datasets),
            home == null ? List::of : new JobRemarks(home),
            this::execute,
            ports.clock());
    this.ports = ports;
    this.storage = storage;
    this.restores = new SiteRestore(setup, storage, ports.verifier(), audit);
    this.solvesHeads = trainer.solvesHeads();
    this.finished = storage.finishedModels(datasets, trainer);
    this.masks =
        ports
            .masks()
            .map(given ->
                new SiteMasks(setup, datasets, given, storage.logs(), ports.clock(), this::reached)
                    .askingFirst((task, job, digest, base, sites) ->
                        gate.objectionToTotal(
                            task, job, digest, base, sites, datasets.policyFor(job))));
    this.tasks =
        new ClientTasks(
            setup,
            trainer,
            admission,
            storage,
            ports,
            this::execute,
            this::reached,
            consent,
            new JobMeter(datasets, home, ports.clock()),
            masks,
            SiteTrainers.precisionKeeper(trainer, home)
                .andThen(order -> gate.begin(order, datasets.policyFor(order.terms().job()))));
    // Sites that share a seed would come back together; their names and clocks set them apart.
    this.backoff =
        new ReconnectBackoff(
            setup.reconnect(),
            ports.clock(),
            CounterRandom.deriveSeed(
                setup.jitterSeed(),
                CounterRandom.streamOf(setup.site().value()),
                ports.clock().millis()));
  }

  /**
   * Reads the home, creating what is missing, and stands ready.
   *
   * @param home held by the caller for as long as the core lives
   * @throws io.tributary.common.config.UserErrorException if the home has another layout or cannot
   *     be used
   */
  public static ClientCore open(
      SiteSetup setup, LocalTrainer trainer, Path home, ClientPorts ports) {
    return open(setup, SiteDatasets.single(setup.policy()), trainer, home, ports, Audit.NONE);
  }

  public static ClientCore open(
      SiteSetup setup,
      SiteDatasets datasets,
      LocalTrainer trainer,
      Path home,
      ClientPorts ports,
      Audit audit) {
    HomeStorage storage =
        new HomeStorage(
            SiteHome.open(home),
            setup.site(),
            setup.limits(),
            ports.verifier(),
            ports.clock(),
            new Budgets(setup.budget(), datasets));
    return new ClientCore(setup, datasets, trainer, storage, ports, home, audit);
  }

  /** Stands ready with a memory that other clients of this process share. */
  public static ClientCore open(
      SiteSetup setup, LocalTrainer trainer, SharedMemory memory, ClientPorts ports) {
    return new ClientCore(
        setup,
        SiteDatasets.single(setup.policy()),
        trainer,
        memory.storage(),
        ports,
        null,
        Audit.NONE);
  }

  /** Connects and goes on until {@link #ending} is complete. Once. */
  public void start() {
    execute(() -> {
      masks.ifPresent(SiteMasks::sweep);
      reconsiderFromNowOn();
      checkWaitsFromNowOn();
      connect();
    });
  }

  /**
   * Ends in order, with {@link AgentEnding.Kind#STOPPED}: gives the work at hand up, takes leave of
   * the coordinator. What is in the outbox stays there. Harmless when it has ended.
   */
  public void stop() {
    AgentEnding stopped = stopped();
    execute(() -> end(stopped));
  }

  /** Completes when the site has ended; never exceptionally. */
  public CompletableFuture<AgentEnding> ending() {
    return ending.copy();
  }

  /** Completes when the connection is gone from which the core took leave last. */
  public CompletableFuture<Void> left() {
    return left.copy();
  }

  /** What the site does now; never completes once it has ended. */
  public CompletableFuture<ClientStatus> status() {
    return CompletableFuture.supplyAsync(
        () -> tasks.status(Optional.ofNullable(link).map(each -> each.connection)), this::execute);
  }

  /**
   * Names who is given the directory of each finished model that arrives, on the agent's thread.
   */
  public void whenFinished(Consumer<Path> audience) {
    finished.ifPresent(models -> models.whenKept(audience));
  }

  /** Reads something on the agent's thread. */
  public <T> CompletableFuture<T> look(BiFunction<ClientTasks, ClientStorage, T> at) {
    return CompletableFuture.supplyAsync(() -> at.apply(tasks, storage), this::execute);
  }

  /** Says that it has ended although its thread does not answer. */
  public void leaveBehind() {
    ending.complete(stopped());
  }

  private AgentEnding stopped() {
    return new AgentEnding(AgentEnding.Kind.STOPPED, "site " + setup.site() + " stopped");
  }

  // ---- the agent's thread ----

  /** Hands an action over; once the thread has ended, it is dropped. */
  private void execute(Runnable action) {
    try {
      ports.agentThread().execute(() -> guarded(action));
    } catch (RejectedExecutionException e) {
      LOG.debug("site={} has stopped: an event came too late", setup.site());
    }
  }

  /**
   * Runs an action on this thread. An error must not silence the agent: what was at hand is given
   * up, the site goes on. Errors too, since the executor would swallow them: a heap that is full
   * for one task is not for the next.
   */
  private void guarded(Runnable action) {
    if (dead) {
      return;
    }
    try {
      action.run();
    } catch (Throwable e) {
      if (dead) {
        throw e;
      }
      try {
        LOG.error("site={} internal error: giving up the task at hand", setup.site(), e);
        startOver();
      } catch (Throwable again) {
        // Left to the regular check, which finds that nothing is under way.
        LOG.error("site={} internal error while giving up", setup.site(), again);
      }
    }
  }

  /** Passes a crash moment on, on any thread; one that throws is the death of the core. */
  private void reached(CrashMoment moment) {
    try {
      ports.crash().reached(moment);
    } catch (Throwable e) {
      dead = true;
      throw e;
    }
  }

  private void connect() {
    nextAttempt = null;
    if (ended) {
      return;
    }
    evidence = evidence == null ? storage.evidence() : evidence;
    Link attempt = new Link();
    link = attempt;
    attempt.dialing = ports.connector().dial(attempt);
    var _ =
        attempt.dialing.whenComplete((connection, failure) -> {
          if (failure != null) {
            execute(() -> failedToConnect(attempt, failure));
          }
        });
  }

  private void failedToConnect(Link attempt, Throwable failure) {
    if (link != attempt || ended) {
      return;
    }
    link = null;
    // Once a connection has opened, this site's files are good: a wrong answer later is another
    // one's mistake for a while, a renewed certificate or another server at that address.
    if (failure instanceof WireConnectException explained
        && !explained.mayPass()
        && (!everOpened || explained.isRevoked())) {
      end(
          new AgentEnding(
              explained.isRevoked() ? AgentEnding.Kind.REFUSED : AgentEnding.Kind.FAILED,
              "site " + setup.site() + ": " + failure.getMessage()));
      return;
    }
    retry(failure.getMessage());
  }

  private void retry(String reason) {
    long millis = backoff.closedOrFailed(tasks.wasUseful());
    LOG.warn(
        "site={} not connected: {}; trying again in {}",
        setup.site(),
        reason,
        Durations.ofMillis(millis));
    nextAttempt = ports.timer().schedule(millis, () -> guarded(this::connect));
  }

  /** A wait for the coordinator is noticed at most this much after its bound. */
  private void checkWaitsFromNowOn() {
    if (ended || setup.sessionBounds().replyMillis() == Long.MAX_VALUE) {
      return;
    }
    var _ =
        ports
            .timer()
            .schedule(
                CHECK_INTERVAL_MILLIS,
                () -> {
                  guarded(this::checkWaits);
                  guarded(this::checkWaitsFromNowOn);
                });
  }

  private void reconsiderFromNowOn() {
    if (!ended && consent.isAsked()) {
      var _ =
          ports.timer().schedule(SiteConsent.LOOK_MILLIS, () -> guarded(this::reconsiderFromNowOn));
      tasks.reconsider();
    }
  }

  private void endIfBudgetRefuses() {
    if (!setup.untilDone()) {
      return;
    }
    tasks
        .refusalByBudget()
        .ifPresent(why ->
            end(
                new AgentEnding(
                    AgentEnding.Kind.REFUSED,
                    "site " + setup.site() + " refuses the job: " + why)));
  }

  private void checkWaits() {
    tasks.lookAgain();
    catalogue.lookAgain();
    endIfBudgetRefuses(); // an offer that waited for its base model is answered later

    masks.ifPresent(SiteMasks::sweep);
    endIfNothingIsOwed();
    if (link != null) {
      tasks.checkWaits();
    } else if (nextAttempt == null && !ended) {
      retry("an internal error"); // which struck while the next attempt was being arranged
    }
  }

  private void farewell(Farewell farewell) {
    AgentEnding over = AgentEnding.after(farewell);
    LOG.info("site={} {}", setup.site(), over.message());
    consent.ended(
        farewell.getRunId(),
        farewell.getCompleted()
            ? ShownState.COMPLETED
            : farewell.getStopped() ? ShownState.STOPPED : ShownState.FAILED,
        farewell.getReason(),
        farewell.getMayResume());
    if (!farewell.getMayResume()) {
      tasks.jobEnded(farewell.getRunId(), over.message());
      masks.ifPresent(own -> own.ended(farewell.getRunId()));
      tasks.tidy(false);
    }
    if (farewell.hasModel()) {
      finished.ifPresent(models -> models.completed(farewell.getModel(), this::send));
    }
    if (setup.untilDone()) {
      lastWord = over;
      lastWordMillis = ports.clock().millis();
      endIfNothingIsOwed();
    }
  }

  private void send(Envelope message) {
    if (link != null && tasks.isConnected()) {
      link.connection.send(message);
    }
  }

  /**
   * A farewell may come before a receipt; the wait for log entries or a model's next piece is worth
   * a moment only.
   */
  private void endIfNothingIsOwed() {
    if (lastWord == null) {
      return;
    }
    boolean patient = ports.clock().millis() - lastWordMillis < LOG_PATIENCE_MILLIS;
    boolean lacking =
        (link != null && link.isOwedEntries())
            || finished.filter(FinishedModels::isOwed).isPresent();
    boolean owed = tasks.awaitsReceipt() || (patient && lacking);
    if (link == null || !owed) {
      end(lastWord);
    }
  }

  private void end(AgentEnding how) {
    if (ended) {
      return;
    }
    ended = true;
    try {
      if (nextAttempt != null) {
        nextAttempt.run();
      }
      tasks.release();
      storage.work().ifPresent(WorkDirectory::close);
    } finally {
      try {
        leave("the site stops");
      } finally {
        ending.complete(how); // whatever failed: it is waited for
      }
    }
  }

  private void startOver() {
    try {
      tasks.release();
    } finally {
      try {
        leave("internal error");
      } finally {
        if (!ended && nextAttempt == null) {
          retry("an internal error");
        }
      }
    }
  }

  /** Ends the connection, or the attempt to make one, and forgets it. */
  private void leave(String reason) {
    Link leaving = link;
    link = null;
    if (leaving != null) {
      tasks.disconnected();
      leaving.close(reason);
    }
  }

  /** One connection, from the attempt to make it to its end; only the newest one counts. */
  private final class Link implements WireListener {
    private final Optional<LogFollower> log = storage.followLogs();
    private final Evidence shown = evidence;
    private final AtomicInteger pendingMessages = new AtomicInteger();
    private final CompletableFuture<Void> gone = new CompletableFuture<>();

    // The agent's thread only.
    private CompletableFuture<WireConnection> dialing; // null until that has begun
    private WireConnection connection; // once it has opened

    @Override
    public Evidence evidence() {
      return shown;
    }

    @Override
    public List<String> capabilities() {
      return Caller.KNOWN.stream()
          .filter(each -> !storage.isSimulated() || !each.equals(Caller.ANSWERS))
          .filter(each -> solvesHeads || !each.equals(Caller.SOLVED_HEADS))
          .filter(each -> consent.isAsked() || !each.equals(Caller.CONSENT))
          .toList();
    }

    @Override
    public void opened(WireConnection opened) {
      execute(() -> {
        connection = opened;
        if (link != this) {
          close("the site stops");
          return;
        }
        everOpened = true;
        evidence = null;
        backoff.opened();
        LOG.info("site={} connected", setup.site());
        tasks.connected(opened);
        catalogue.connected();
        finished.ifPresent(FinishedModels::connected);
        log.ifPresent(each -> each.opened(opened));
      });
    }

    @Override
    public void control(WireConnection from, Envelope message) {
      // At every message beyond the bound, not only the first: a resume that was on its way when
      // the bound was reached again may have come after that pause.
      int most = setup.sessionBounds().maxPendingMessages();
      if (pendingMessages.incrementAndGet() >= most) {
        from.pauseReading();
      }
      execute(() -> {
        try {
          handle(message);
        } catch (ProtocolException e) {
          LOG.warn("coordinator broke the protocol: {}", e.getMessage());
          tasks.hangUp(e.code(), e.getMessage());
        } finally {
          if (pendingMessages.decrementAndGet() == most - 1) {
            from.resumeReading();
          }
        }
      });
    }

    private void handle(Envelope message) {
      if (message.getMessageCase() == Envelope.MessageCase.FAREWELL) {
        // The coordinator may close right behind it, so by now the connection is often gone; and
        // it does not say it again.
        farewell(message.getFarewell());
        return;
      }
      if (link != this || !tasks.isConnected()) {
        return; // closed meanwhile: whatever it says is said again on the next one
      }
      switch (message.getMessageCase()) {
        case TASK_OFFER -> {
          tasks.offered(message.getTaskOffer());
          endIfBudgetRefuses();
        }
        case JOB_NEWS -> {
          tasks.heard(message.getJobNews());
          endIfBudgetRefuses();
        }
        case CATALOGUE_REQUEST -> catalogue.asked(ClientCore.this::send);
        case PRIVATE_RELEASES -> restores.compare(message.getPrivateReleases());
        case BASE_OFFER -> tasks.baseOffered(message.getBaseOffer());
        case UPLOAD_STATUS -> tasks.uploadStatus(message.getUploadStatus());
        case TASK_OUTCOME -> {
          TaskOutcome outcome = message.getTaskOutcome();
          tasks.outcome(outcome, log.isPresent() && log.get().cameAsAsked(outcome));
        }
        case CHECK_REQUEST -> tasks.check(message.getCheckRequest());
        case OPEN_REQUEST -> masks.ifPresent(own -> send(own.asked(message.getOpenRequest())));
        case SITE_KEYS -> masks.ifPresent(own -> own.received(message.getSiteKeys()));
        case LOG_ENTRIES -> {
          log.ifPresent(each -> each.received(message.getLogEntries(), connection));
          tasks.logged(message.getLogEntries());
          masks
              .flatMap(own -> own.logged(message.getLogEntries()))
              .ifPresent(ClientCore.this::send);
          tasks.tidy(false);
          finished.ifPresent(
              models -> models.logged(message.getLogEntries(), ClientCore.this::send));
        }
        case FINISHED_MODEL -> {
          finished.ifPresent(
              models -> models.received(message.getFinishedModel(), ClientCore.this::send));
          lastWordMillis = ports.clock().millis();
        }
        default ->
            throw new ProtocolException(
                "a site does not take " + message.getMessageCase() + " messages");
      }
      endIfNothingIsOwed();
    }

    @Override
    public void chunk(WireConnection from, TaskId task, int index, ByteBuf data) {
      tasks.chunk(task, index, data);
    }

    @Override
    public void closed(WireConnection closed, String reason) {
      gone.complete(null);
      execute(() -> {
        if (link != this || ended) {
          return;
        }
        link = null;
        tasks.disconnected();
        if (lastWord == null) {
          retry(reason);
        } else {
          end(lastWord);
        }
      });
    }

    /** Whether log entries or receipts that were asked for are still to come. */
    private boolean isOwedEntries() {
      return log.isPresent() && log.get().isOwed();
    }

    /**
     * Takes leave of the coordinator; {@link #left} completes when it has read the reason, or took
     * too long.
     */
    private void close(String reason) {
      if (connection != null) {
        left = gone;
        connection.close(ClientMessages.refusal(RefusalCode.REFUSAL_CODE_SHUTTING_DOWN, reason));
      }
      if (dialing != null) {
        dialing.cancel(false); // does nothing once it is connected
      }
    }
  }
}
