package io.tributary.client.internal.task;

import io.netty.buffer.ByteBuf;
import io.tributary.client.ClientPorts;
import io.tributary.client.SessionBounds;
import io.tributary.client.SitePolicy;
import io.tributary.client.SiteSetup;
import io.tributary.client.TaskExecutor;
import io.tributary.client.TaskExecutor.Ending;
import io.tributary.client.TaskExecutor.Ticket;
import io.tributary.client.internal.consent.JobExaminer.Finding;
import io.tributary.client.internal.consent.JobExaminer.Kind;
import io.tributary.client.internal.consent.JobMeter;
import io.tributary.client.internal.consent.PolicyChecks;
import io.tributary.client.internal.consent.SiteConsent;
import io.tributary.client.internal.home.ModelDownload;
import io.tributary.client.internal.home.Outbox;
import io.tributary.client.internal.log.ReceiptStore;
import io.tributary.client.internal.privacy.SiteMasks;
import io.tributary.client.internal.storage.ClientStorage;
import io.tributary.client.internal.task.ClientTask.State;
import io.tributary.client.internal.terms.ReadyUpdate;
import io.tributary.client.internal.terms.TaskOrder;
import io.tributary.client.internal.terms.UpdateTerms;
import io.tributary.client.refusals.Outlook;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.TaskCancelledException;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.algorithm.FedBuff;
import io.tributary.common.config.OneLine;
import io.tributary.common.exchange.Stage;
import io.tributary.common.model.BaseModel;
import io.tributary.common.receipts.Receipt;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.runtime.Logs;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.tensor.Layout;
import io.tributary.common.time.Durations;
import io.tributary.common.wire.ChunkReadException;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireConnection;
import io.tributary.common.wire.v1.BaseOffer;
import io.tributary.common.wire.v1.CheckRequest;
import io.tributary.common.wire.v1.JobNews;
import io.tributary.common.wire.v1.LogEntries;
import io.tributary.common.wire.v1.OutcomeCode;
import io.tributary.common.wire.v1.RefusalCode;
import io.tributary.common.wire.v1.SignedStatement;
import io.tributary.common.wire.v1.TaskOffer;
import io.tributary.common.wire.v1.TaskOutcome;
import io.tributary.common.wire.v1.UploadStatus;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * A client's work: at most one task at a time, from its offer to its outcome. {@code ClientCore}
 * brings the coordinator's messages, and says when a connection opens or is gone.
 *
 * <pre>
 *   (an update that waits) ──────────────────────────────────┐
 *   TaskOffer ──► TaskAnswer ──► (chunks) ──► TaskProgress* ─┬─► UploadOffer ──► UploadStatus
 *                                                            │      ──► (chunks) ──► UploadCommit ─┐
 *                                                            └─► EvaluationReport ─────────────────┴─► TaskOutcome
 * </pre>
 *
 * <p>A cut connection disturbs no task: whatever is received, running or ready stays, and is never
 * done twice. The coordinator decides what a client works on, so a newer offer takes the place of
 * the task at hand, whose training is cancelled and whose update is dropped.
 *
 * <p>One thing comes before a newer offer: an update whose commit may have been sent. The
 * coordinator may have counted it, and then its receipt must be fetched. Such an update is kept
 * until the coordinator has answered for it; the newer offer waits meanwhile, which is a matter of
 * one message each way. A coordinator that offers other tasks but leaves the question open on
 * {@link #MAX_UNANSWERED} connections has lost the job: then the update is dropped.
 *
 * <p>In an asynchronous job late work is not cancelled. It is put aside and goes on, and answers
 * the next training offer of its job; evaluations are declined meanwhile.
 *
 * <p>Every wait for the coordinator is bounded by {@link SessionBounds#replyMillis}: {@link
 * #checkWaits} hangs up when it passes, and the task goes on over the next connection.
 *
 * <p>Confined to the agent's thread, but for {@link #chunk}; what comes from the task executor is
 * handed over to it.
 */
public final class ClientTasks {
  /** Connections on which a newer offer waits in vain for the answer to an older update. */
  public static final int MAX_UNANSWERED = 3;

  private static final int MAX_ASKED = 12;

  private static final Logger LOG = LoggerFactory.getLogger(ClientTasks.class);

  private final SiteSetup setup;
  private final ClientPorts ports;
  private final TaskAdmission admission;
  private final SiteConsent consent;
  private final JobMeter meter;
  private final Consumer<TaskOrder> beforeWork;
  private final ClientTraining training;
  public final Optional<SiteMasks> masks;
  private final ClientStorage storage;
  private final Executor agentThread;
  private final CrashPoint crash;

  private ClientTask current; // null without a task
  private ClientTask late; // work that goes on without an open task; else null
  private final Deque<Asked> asked = new ArrayDeque<>(); // the newest first
  private UpdateTerms lastTerms;
  private final Reservations reservations;
  private boolean missesReceipt; // of an update that the outbox has lost: one may come unasked

  /** A task that has ended, for the site's page. */
  public record Asked(Instant at, TaskId task, String outcome) {}

  // Of the connection of the moment.
  private WireConnection connection; // null while there is none
  private ClientTask told; // the task that it is about; null until one is offered on it, or sent
  private TaskOffer waitingOffer; // until an older update is answered for
  private String awaited; // what is not here yet after the model, as a complaint; null for nothing
  private long awaitedSinceMillis;
  private long bytesSentAtLastCheck;
  private CompletableFuture<Void> transfer; // of the update's chunks, while they go out
  private final WaitingChecks checks;
  private boolean useful;
  private String refusalByBudget;

  // Read on the event loop, written on the agent's thread.
  private volatile ClientTask receiving;
  private volatile long lastChunkMillis;

  /**
   * Takes up the update that an earlier process left, if there is one.
   *
   * @param agentThread that of the ports, guarded
   * @param crash that of the ports, guarded
   */
  public ClientTasks(
      SiteSetup setup,
      LocalTrainer trainer,
      TaskAdmission admission,
      ClientStorage storage,
      ClientPorts ports,
      Executor agentThread,
      CrashPoint crash,
      SiteConsent consent,
      JobMeter meter,
      Consumer<TaskOrder> beforeWork) {
    this.beforeWork = beforeWork;
    this.meter = meter;
    this.consent = consent;
    this.setup = setup;
    this.ports = ports;
    this.admission = admission;
    this.training =
        new ClientTraining(
            setup.site(),
            trainer,
            storage,
            crash,
            admission.datasets(),
            admission.gate(),
            admission.classes);
    this.masks =
        ports
            .masks()
            .map(given ->
                new SiteMasks(
                    setup, admission.datasets(), given, storage.logs(), ports.clock(), crash));
    this.storage = storage;
    this.reservations = new Reservations(storage.account(setup.site()), masks);
    this.checks =
        new WaitingChecks(admission, consent, ports.clock(), answer -> connection.send(answer));
    this.agentThread = agentThread;
    this.crash = crash;
    this.current = storage.restore().map(ClientTask::restored).orElse(null);
    this.missesReceipt = storage.lostAnUpdate();
  }

  /** The task at hand, if any. */
  public Optional<ClientTask> current() {
    return Optional.ofNullable(current);
  }

  /** Whether the update at hand may be counted already, so that its receipt is awaited. */
  public boolean awaitsReceipt() {
    return current != null && current.mayBeCommitted();
  }

  public List<Asked> asked() {
    return List.copyOf(asked);
  }

  /** Of the last task that was taken. */
  public Optional<UpdateTerms> lastTerms() {
    return Optional.ofNullable(lastTerms);
  }

  private void remember(TaskId task, String outcome) {
    asked.addFirst(new Asked(ports.clock().instant(), task, outcome));
    if (asked.size() > MAX_ASKED) {
      asked.removeLast();
    }
  }

  /** Why the site's budget has refused a whole job, if it has. */
  public Optional<String> refusalByBudget() {
    return Optional.ofNullable(refusalByBudget).or(consent::refusalByBudget);
  }

  /** See {@link ClientStorage#tidy}. */
  public void tidy(boolean counted) {
    storage.tidy(setup.site(), counted, current == null ? null : current.id.runId());
  }

  // ---- the connection ----

  /** A connection has opened: says at once what waits for the coordinator. */
  public void connected(WireConnection opened) {
    connection = opened;
    useful = false;
    if (current != null) {
      tell(current);
    }
  }

  /** The connection of the moment is gone, or about to go: nothing more is said on it. */
  public void disconnected() {
    consent.disconnected();
    checks.clear();
    waitingOffer = null;
    forget();
    connection = null;
  }

  /** Acts on the steward's decisions and on the time of day. */
  public void reconsider() {
    if (!awaitsReceipt()) {
      dropIfRefused();
    }
    if (connection != null) {
      consent.tell(
          current == null || current.state instanceof State.Refused ? null : current.id.runId(),
          connection::send);
    }
  }

  /** The coordinator tells of a job, or asks about it. */
  public void heard(JobNews news) {
    consent.heard(news);
    reservations.renewSoon();
    reconsider();
  }

  /** The log of a job that ended while this site was away says so. */
  public void logged(LogEntries log) {
    consent.logged(log);
    if (log.getEnded()) {
      reservations.freeBudget(log.getRunId());
      training.deleteResults(log.getRunId());
    }
  }

  /** Acts on data that has been read or mended meanwhile. Cheap while nothing waits for that. */
  public void lookAgain() {
    checks.lookAgain();
    if (consent.lookAgain()) {
      reconsider();
    }
    if (current != null && told == current && current.state instanceof State.Reading waits) {
      begin(current, waits.offer(), waits.model());
      answer(current, waits.model());
    }
    reservations.renewIfDue(ports.clock().millis(), consent.unfinishedRuns());
  }

  /** The answer to the job leaves before that to the task, so that a decline costs no attempt. */
  private void answerJob(ClientTask task, Supplier<Finding> finding) {
    if (connection != null && consent.found(task.id.runId(), finding)) {
      consent.tell(task.id.runId(), connection::send);
      task.declinedJob = consent.isAwayFor(task.id.runId());
    }
  }

  /** Ends the task at hand if its approval is gone. */
  private void dropIfRefused() {
    if (late != null && !consent.approval(late.job).agrees()) {
      dropLate("its job is not approved any more");
    }
    if (current != null
        && !(current.state instanceof State.Refused)
        && !consent.approval(current.job).agrees()) {
      drop(Level.WARN, "its job is not approved any more");
      forget();
      if (connection != null) {
        consent.tell(null, connection::send);
      }
    }
  }

  /** Whether messages are still taken and sent. */
  public boolean isConnected() {
    return connection != null && connection.isOpen();
  }

  /** Whether the last connection has brought a model, or the outcome of a task that counts. */
  public boolean wasUseful() {
    return useful;
  }

  /** Closes the connection, saying why; the task goes on over the next one. */
  public void hangUp(RefusalCode code, String reason) {
    WireConnection closing = connection;
    disconnected();
    if (closing != null) {
      closing.close(ClientMessages.refusal(code, reason));
    }
  }

  /** Hangs up if the coordinator has kept this client waiting beyond the bound. */
  public void checkWaits() {
    if (connection == null || told == null) {
      return;
    }
    long now = ports.clock().millis();
    if (told.state instanceof State.Receiving || told.state instanceof State.ReceivingBase) {
      if (now - lastChunkMillis > setup.sessionBounds().replyMillis()) {
        giveUp("no new chunk of the model");
      }
      return;
    }
    if (told.state instanceof State.Working working && working.ticket().isWaiting()) {
      progressed(told, 0, 0); // no fault of this task: another site of this process has the turn
    }
    if (transfer != null && connection.bytesSent() != bytesSentAtLastCheck) {
      bytesSentAtLastCheck = connection.bytesSent();
      awaitedSinceMillis = now;
    }
    if (awaited != null && now - awaitedSinceMillis > setup.sessionBounds().replyMillis()) {
      giveUp(awaited);
    }
  }

  private void giveUp(String what) {
    String time = Durations.ofMillis(setup.sessionBounds().replyMillis());
    LOG.warn("{} for {}: connecting anew", what, time);
    if (waitingOffer != null) {
      told.unanswered++;
    }
    hangUp(RefusalCode.REFUSAL_CODE_PROTOCOL_ERROR, what + " for " + time);
  }

  private void await(String complaint) {
    awaited = complaint;
    awaitedSinceMillis = ports.clock().millis();
  }

  /** From here on the connection is about this task. */
  private void take(ClientTask taken) {
    if (told != taken) {
      forget();
      told = taken;
    }
  }

  /** Nothing more of the task is sent or received on this connection. */
  private void forget() {
    receiving = null;
    told = null;
    stopUpload();
  }

  private void stopUpload() {
    awaited = null;
    if (transfer != null) {
      transfer.cancel(false);
      transfer = null;
    }
  }

  /** Sends what a task has for the coordinator, unless it was sent on this connection. */
  private void tell(ClientTask task) {
    if (!awaitsReceipt()) {
      dropIfRefused();
    }
    if (connection == null) {
      return;
    }
    if (task.state instanceof State.UpdateReady ready) {
      // Without waiting for an offer: the coordinator may have counted it, and will not offer
      // again.
      take(task);
      if (awaited == null) {
        ReadyUpdate update = ready.update();
        connection.send(
            ClientMessages.masked(
                ClientMessages.uploadOffer(
                    task.id, update.manifest(), update.weight(), allowed(update)),
                siteKey(task),
                update.context()));
        await("no answer to the upload offer");
        crash.reached(CrashMoment.UPLOAD_OFFERED);
      }
    } else if (told != task) {
      return; // offered on another connection: this one's offer is still to come
    } else if (task.state instanceof State.Refused refused) {
      connection.send(ClientMessages.refused(task.id, refused.reason()));
    } else if (task.state instanceof State.ReportReady ready && awaited == null) {
      connection.send(ready.report().message(task.id));
      await("no outcome of the task");
    }
  }

  /** An earlier process may have left the update, under a policy that let more leave. */
  private Map<String, Double> allowed(ReadyUpdate update) {
    SitePolicy policy = consent.policies().of(update.job());
    Map<String, Double> allowed = new LinkedHashMap<>(update.metrics());
    allowed.keySet().removeIf(name -> !PolicyChecks.lets(policy, name));
    return allowed;
  }

  /** Answers whether this site could take part in a job; the task at hand goes on. */
  public void check(CheckRequest request) {
    checks.add(request);
  }

  // ---- the offer and its model ----

  /** Takes an offer: the task at hand come again, or a new one in its place. */
  public void offered(TaskOffer offer) {
    TaskId id = TaskId.fromProto(offer.getKey());
    Manifest model = Manifest.fromProto(offer.getModel(), setup.limits());
    Digest job = Digest.sha256(offer.getJobJson().toByteArray());
    reconsider();
    boolean again =
        current != null
            && !current.declinedJob
            && current.isOfferedAgainBy(id, job, model.digest());
    if (!again && awaitsReceipt() && current.unanswered < MAX_UNANSWERED) {
      LOG.info("task={} waits until an older update is answered for", id);
      waitingOffer = offer;
      return;
    }
    waitingOffer = null;
    if (again) {
      LOG.info("task={} offered again: it goes on from {}", id, current);
    } else {
      if (current != null && !current.mayBeCommitted() && current.outlastsItsRound()) {
        putAside();
      } else if (current != null) {
        if (!current.mayBeCommitted()) {
          takeBack();
        }
        drop(
            Level.INFO,
            current.mayBeCommitted()
                ? "the coordinator never says what became of it, and offers " + id
                : "the coordinator has moved on, and offers " + id);
      }
      reconsider();
      if (late != null
          && (!late.job.equals(job)
              || !late.id.runId().equals(id.runId())
              || id.publishedRounds() >= late.lastRound)) {
        dropLate("it cannot count any more");
      }
      if (consent.isAwayFor(id.runId())) {
        forget();
        return;
      }
      if (late == null) {
        current = new ClientTask(id, job, model.digest());
        begin(current, offer, model);
      } else if (id.kind() == TaskId.Kind.TRAIN) {
        LOG.info("task={} goes on as {}", late.id, id);
        current = late;
        late = null;
        current.goOnAs(id, model.digest());
        renameUpdate();
      } else {
        current = new ClientTask(id, job, model.digest());
        current.state =
            new State.Refused("this site's update from an earlier model is still to come");
      }
    }
    take(current);
    answer(current, model);
  }

  private void putAside() {
    LOG.info("task={} is late: it goes on, for a later round", current.id);
    late = current;
    current = null;
    forget();
  }

  private void dropLate(String reason) {
    ClientTask atHand = current;
    current = late;
    late = null;
    drop(Level.INFO, reason);
    current = atHand;
  }

  /**
   * The outbox names the task at hand before its update is offered: a later process asks for that
   * receipt.
   */
  private void renameUpdate() {
    if (current.state instanceof State.UpdateReady ready
        && !ready.update().task().equals(current.id)) {
      try {
        current.state = new State.UpdateReady(storage.rename(ready.update(), current.id));
      } catch (IOException e) {
        LOG.error("task={} cannot keep its update", current.id, e);
        erase(ready.update());
        refuse(current, "this site cannot keep its update");
      }
    }
  }

  /**
   * What the encoding leaves over takes back the update at hand, which is sound and will not count.
   */
  private void takeBack() {
    try {
      if (current.state instanceof State.UpdateReady) {
        storage.takeBack(current.id);
      }
    } catch (IOException e) {
      LOG.warn("task={} its update is not added to the next one: {}", current.id, e.toString());
    }
  }

  private void answer(ClientTask task, Manifest model) {
    if (task.state instanceof State.Reading waits) {
      if (task.declinedJob) { // the coordinator repeats its offer when this site is ready
        drop(Level.INFO, "this site is still reading its data");
        forget();
      } else if (waits.prepares()) {
        connection.send(ClientMessages.progress(task.id, 0, 0));
      }
      return;
    }
    if (task.state instanceof State.ReceivingBase) {
      lastChunkMillis = ports.clock().millis();
      connection.send(ClientMessages.baseRequest(task.id, null));
      return;
    }
    if (!(task.state instanceof State.Refused)) {
      ChunkSet lacking = ChunkSet.none(model.chunkCount());
      if (task.state instanceof State.Receiving receives) {
        lastChunkMillis = ports.clock().millis(); // the wait starts anew, on this connection
        receiving = task;
        lacking = receives.download().lacking();
      }
      var accepted =
          ClientMessages.masked(ClientMessages.accepted(task.id, lacking), siteKey(task), null)
              .toBuilder();
      task.conversations.ifPresent(
          accepted.getTaskAnswerBuilder().getAcceptedBuilder()::setConversations);
      connection.send(accepted.build());
    }
    tell(task);
  }

  private Optional<SignedStatement> siteKey(ClientTask task) {
    return masks.flatMap(own -> own.statement(task.id.runId()));
  }

  private void begin(ClientTask task, TaskOffer offer, Manifest model) {
    task.stage = Stage.of(offer);
    Optional<String> objection = consent.objection(offer.getJobJson().toByteArray());
    if (objection.isPresent()) {
      refuse(task, objection.get());
      return;
    }
    try {
      Optional<BaseModel> base = admission.lackingBase(offer.getJobJson().toByteArray());
      if (base.isPresent()) {
        task.state = new State.ReceivingBase(offer, base.get(), null);
        return;
      }
      TaskOrder order =
          admission.admit(
              task.id,
              offer.getJobJson().toByteArray(),
              model,
              Integer.toUnsignedLong(offer.getUpdatesHeld()));
      task.conversations = admission.conversations(order);
      if (order.terms().job().masksUpdates() && (masks.isPresent() || !storage.isSimulated())) {
        order =
            masks
                .orElseThrow(() -> new TaskRefusedException("this client cannot mask"))
                .admit(order, offer);
      }
      lastTerms = order.terms();
      consent.policies().keep(order.jobDigest(), lastTerms.job());
      meter.admitted(order, offer.getJobJson());
      if (task.id.kind() == TaskId.Kind.TRAIN
          && lastTerms.job().algorithmUsed() instanceof FedBuff buffered) {
        task.lastRound =
            Math.min(lastTerms.job().rounds(), task.id.round() + buffered.maxStaleness());
      }
      order = order.at(task.stage);
      Layout layout = order.terms().job().updateLayout();
      boolean partlyFrozen =
          layout.trainableCount() < layout.parameterCount()
              || lastTerms.job().analysis() != null
              || order.stage().isExchange();
      ModelDownload download =
          storage.receive(
              model, partlyFrozen, () -> agentThread.execute(() -> modelReceived(task)));
      task.state = new State.Receiving(order, download);
      LOG.info("task={} accepted: model {}, lacks {}", task.id, model, download.lacking());
      if (download.complete()) {
        startWork(task, order, download);
      }
    } catch (TaskRefusedException e) {
      if (Outlook.PREPARING.isThatOf(e)) {
        task.state = new State.Reading(offer, model, true);
        return;
      }
      if (Outlook.READING.isThatOf(e)) {
        task.state = new State.Reading(offer, model, false);
      } else {
        refuse(task, e.getMessage());
      }
      answerJob(
          task, () -> admission.afterRefusal(task.id.runId(), offer.getJobJson().toByteArray(), e));
      if (DataChecks.isByBudget(e)) {
        refusalByBudget = e.getMessage();
      }
    } catch (IOException | UncheckedIOException e) {
      cannotStore(task, e);
    }
  }

  /** The manifest of the base model that the task at hand waits for. */
  public void baseOffered(BaseOffer offer) {
    ClientTask task = told;
    if (task == null
        || task != current
        || !task.id.equals(TaskId.fromProto(offer.getKey()))
        || !(task.state instanceof State.ReceivingBase lacks)) {
      return;
    }
    task.download().ifPresent(earlier -> closeQuietly(task, earlier));
    if (offer.getManifest().getTotalBytes() != lacks.base().bytes()) {
      refuse(
          task,
          "the coordinator's file of the base model is missing or damaged: its log says what to do");
      tell(task);
      return;
    }
    try {
      ModelDownload download =
          storage
              .bases()
              .orElseThrow()
              .receive(
                  lacks.base(),
                  Manifest.fromProto(offer.getManifest(), setup.limits().forBases()),
                  () -> agentThread.execute(() -> baseReceived(task)));
      task.state = new State.ReceivingBase(lacks.offer(), lacks.base(), download);
      LOG.info(
          "task={} receives the base model {}: lacks {}",
          task.id,
          lacks.base(),
          download.lacking());
      lastChunkMillis = ports.clock().millis();
      receiving = task;
      if (download.complete()) {
        baseReceived(task);
      } else {
        connection.send(ClientMessages.baseRequest(task.id, download.lacking()));
      }
    } catch (IOException e) {
      cannotStore(task, e);
      tell(task);
    }
  }

  private void baseReceived(ClientTask task) {
    if (task != current
        || !(task.state instanceof State.ReceivingBase lacks)
        || lacks.download() == null
        || !lacks.download().complete()) {
      return;
    }
    useful = true;
    closeQuietly(task, lacks.download());
    Manifest model = Manifest.fromProto(lacks.offer().getModel(), setup.limits());
    try {
      storage.bases().orElseThrow().keep(lacks.base());
      begin(task, lacks.offer(), model);
    } catch (TaskRefusedException e) {
      refuse(task, e.getMessage());
    } catch (IOException e) {
      cannotStore(task, e);
    }
    if (connection != null && told == task) {
      answer(task, model);
    }
  }

  /**
   * A chunk of a model has come; on the connection's event loop.
   *
   * @throws ProtocolException if it is not one of the model
   */
  public void chunk(TaskId id, int index, ByteBuf data) {
    ClientTask into = receiving;
    Optional<ModelDownload> download = into == null ? Optional.empty() : into.download(id);
    if (download.isEmpty()) {
      return; // of a task that was taken back while its chunks were under way
    }
    try {
      if (download.get().accept(index, data)) {
        lastChunkMillis = ports.clock().millis();
      }
    } catch (IOException e) {
      agentThread.execute(() -> modelFailed(into, e));
    }
  }

  private void modelReceived(ClientTask task) {
    useful = true;
    if (task == current && task.state instanceof State.Receiving receives) {
      startWork(task, receives.order(), receives.download());
      tell(task);
    }
  }

  private void modelFailed(ClientTask task, IOException cause) {
    if (task == current && task.download().isPresent()) {
      closeQuietly(task, task.download().get());
      cannotStore(task, cause);
      tell(task);
    }
  }

  private void cannotStore(ClientTask task, Exception cause) {
    LOG.error(
        "task={} cannot store the model ({}): {}",
        task.id,
        OneLine.of(cause),
        TaskRunner.MEND_DISK);
    refuse(task, "this site cannot store the model");
  }

  // ---- its work ----

  private void startWork(ClientTask task, TaskOrder order, ModelDownload model) {
    closeQuietly(task, model);
    crash.reached(CrashMoment.MODEL_RECEIVED);
    TaskExecutor.Work<State> work =
        control -> {
          beforeWork.accept(order);
          try {
            return storage.saving(
                order.terms().job(),
                order.id().runId(),
                order.inputs(),
                () ->
                    switch (order.id().kind()) {
                      case TRAIN -> new State.UpdateReady(training.train(order, model, control));
                      case EVALUATE ->
                          new State.ReportReady(training.evaluate(order, model, control));
                    });
          } catch (Outbox.ChangedException damage) {
            agentThread.execute(() -> damaged(task, "model", damage));
            throw new TaskCancelledException(order.id().toString());
          }
        };
    Ticket ticket =
        ports
            .taskExecutor()
            .submit(
                task.id,
                decliningIfUsedUp(task, meter.metered(order, work)),
                (done, total) -> {
                  if ((total > 0 && done >= total) || task.mayReport(ports.clock().millis())) {
                    agentThread.execute(() -> progressed(task, done, total));
                  }
                },
                ending -> agentThread.execute(() -> worked(task, ending)));
    // The ending is always handed over to this thread, so it comes after this line.
    task.state = new State.Working(ticket);
  }

  private TaskExecutor.Work<State> decliningIfUsedUp(
      ClientTask task, TaskExecutor.Work<State> work) {
    return control -> {
      try {
        return work.run(control);
      } catch (TaskRefusedException e) {
        if (Outlook.LASTING.isThatOf(e)) {
          agentThread.execute(
              () -> answerJob(task, () -> new Finding(Kind.USED_UP, e.getMessage())));
        }
        throw e;
      }
    };
  }

  /** As after a start with a damaged file: the next connection brings the offer again. */
  private void damaged(ClientTask task, String what, Outbox.ChangedException damage) {
    if (task == current) {
      drop(Level.WARN, damage.getMessage());
      hangUp(
          RefusalCode.REFUSAL_CODE_SHUTTING_DOWN,
          "the " + what + " was damaged on this site's disk");
    }
  }

  private void progressed(ClientTask task, long done, long total) {
    if (task == current && task.state instanceof State.Working) {
      task.done = done;
      task.total = total;
      if (connection != null && told == task) {
        connection.send(ClientMessages.progress(task.id, done, total));
      }
    }
  }

  private void worked(ClientTask task, Ending<State> ending) {
    State result = ending instanceof Ending.Finished<State> finished ? finished.result() : null;
    ReadyUpdate update = result instanceof State.UpdateReady ready ? ready.update() : null;
    if (task == late) {
      if (update == null) {
        dropLate("it gave no update");
      } else {
        task.state = result;
      }
      return;
    }
    if (update != null && current == null && !task.unwanted) {
      current = task; // let go of, but done before it noticed: it need not be done again
    }
    if (task != current) {
      LOG.info("task={} stopped", task.id);
      if (update != null) {
        erase(update);
      }
      return;
    }
    if (update != null) {
      LOG.info(
          "task={} trained: update {}, weight {}", task.id, update.manifest(), update.weight());
    }
    if (result != null) {
      task.state = result;
      renameUpdate();
    } else if (ending instanceof Ending.Refused<State> refused) {
      refuse(task, refused.reason());
    } else {
      refuse(task, "this site stopped the task");
    }
    tell(task);
  }

  // ---- its update ----

  /**
   * Sends what the coordinator lacks of the update. What it has is its own to say, so nothing is
   * sent twice that arrived before a cut.
   */
  public void uploadStatus(UploadStatus status) {
    TaskId id = TaskId.fromProto(status.getKey());
    dropIfRefused(); // what the coordinator still asks for, it has not counted
    ClientTask uploading = told;
    if (uploading == null
        || !uploading.id.equals(id)
        || awaited == null
        || transfer != null
        || !(uploading.state instanceof State.UpdateReady ready)) {
      LOG.warn("task={} upload status ignored: it was not asked for", id);
      return;
    }
    ReadyUpdate update = ready.update();
    ChunkSet lacking = ClientMessages.lackingOf(update.manifest(), status);
    LOG.info("task={} uploading {}", id, lacking);
    await("no chunk of the update went out");
    bytesSentAtLastCheck = connection.bytesSent();
    CompletableFuture<Void> sending = connection.sendChunks(id, update.bytes(), lacking);
    transfer = sending;
    var unused =
        sending.whenComplete(
            (nothing, failure) -> agentThread.execute(() -> sent(uploading, sending, failure)));
  }

  private void sent(ClientTask task, CompletableFuture<Void> sending, Throwable failure) {
    if (transfer != sending) {
      return; // cancelled
    }
    transfer = null;
    if (failure != null && failure.getCause() instanceof Outbox.ChangedException damage) {
      damaged(task, "update", damage);
    } else if (failure instanceof ChunkReadException) {
      // Over another connection it would fail alike: there is nothing to send.
      LOG.error("task={} cannot read its update", task.id, failure);
      stopUpload();
      if (task == current && task.state instanceof State.UpdateReady ready) {
        erase(ready.update());
        refuse(task, "this site cannot read its update");
        tell(task);
      }
    } else if (failure != null) {
      LOG.warn("task={} upload stopped: {}", task.id, failure.getMessage());
      LOG.debug("task={} upload stopped", task.id, failure);
      hangUp(RefusalCode.REFUSAL_CODE_SHUTTING_DOWN, "the upload stopped; it resumes");
    } else {
      crash.reached(CrashMoment.UPLOAD_SENT);
      task.commitSent = true;
      connection.send(ClientMessages.uploadCommit(task.id));
      await("no outcome of the task");
    }
  }

  // ---- its end ----

  /**
   * The coordinator says what became of a task.
   *
   * @param askedFor whether {@code LogFollower} has asked for this receipt
   */
  public void outcome(TaskOutcome outcome, boolean askedFor) {
    TaskId id = TaskId.fromProto(outcome.getKey());
    if (waitingOffer != null && TaskId.fromProto(waitingOffer.getKey()).equals(id)) {
      waitingOffer = null; // taken back before it was looked at
    }
    if (current == null || !current.id.equals(id)) {
      if ((askedFor || missesReceipt) && outcome.hasReceipt()) {
        keepMissedReceipt(id, outcome.getReceipt());
      } else {
        LOG.info("task={} outcome {} ignored: it is not at hand", id, outcome.getCode());
      }
      return;
    }
    switch (outcome.getCode()) {
      case OUTCOME_CODE_ACCEPTED -> {
        if (!accepted(outcome)) {
          return;
        }
        useful = true;
      }
      case OUTCOME_CODE_REFUSED, OUTCOME_CODE_LATE, OUTCOME_CODE_WITHDRAWN -> uncounted(outcome);
      case OUTCOME_CODE_UNSPECIFIED, UNRECOGNIZED ->
          throw new ProtocolException("outcome code of task " + id + " is unknown");
    }
    tidy(outcome.hasReceipt());
    forget();
    TaskOffer next = waitingOffer;
    if (next != null && isConnected()) {
      offered(next);
    }
  }

  /** The update is gone, so only signature, site and task can be checked. */
  private void keepMissedReceipt(TaskId id, SignedStatement statement) {
    try {
      Receipt receipt = ports.verifier().receipt(statement);
      if (!receipt.site().equals(setup.site()) || !receipt.task().equals(id)) {
        throw new StatementException("it is of another site or task");
      }
      missesReceipt &= storage.keepReceipt(statement, id) == ReceiptStore.Kept.KNOWN;
      LOG.info("task={} its receipt is kept, though its update has left the outbox", id);
    } catch (StatementException | IOException e) {
      LOG.error("task={} its receipt is not kept: {}", id, OneLine.of(e));
    }
  }

  private void uncounted(TaskOutcome outcome) {
    if (outcome.getCode() == OutcomeCode.OUTCOME_CODE_LATE && current.outlastsItsRound()) {
      putAside();
      return;
    }
    if (outcome.getCode() != OutcomeCode.OUTCOME_CODE_REFUSED) {
      takeBack();
    }
    drop(
        Level.WARN,
        outcome.getCode().name().replace("OUTCOME_CODE_", "").toLowerCase(Locale.ROOT)
            + " ("
            + OneLine.of(outcome.getReason())
            + ")");
  }

  /**
   * The coordinator counts the result of the task at hand. The receipt of an update is kept before
   * the update is let go.
   *
   * @return whether the task is at its end: an update is not before its receipt is kept
   */
  private boolean accepted(TaskOutcome outcome) {
    TaskId id = current.id;
    if (!(current.state instanceof State.UpdateReady ready)) {
      drop(Level.INFO, "accepted by the coordinator");
      return true;
    }
    crash.reached(CrashMoment.RECEIPT_RECEIVED);
    try {
      if (!outcome.hasReceipt()) {
        throw new StatementException("no receipt came with it");
      }
      Receipt receipt =
          ReceiptStore.check(outcome.getReceipt(), ready.update(), setup.site(), ports.verifier());
      if (storage.keepReceipt(outcome.getReceipt(), id) == ReceiptStore.Kept.CONFLICT) {
        LOG.error(
            "task={} THE COORDINATOR HAS SIGNED TWO RECEIPTS for this round: both are kept; see"
                + " 'tributary client receipts verify'",
            id);
      }
      crash.reached(CrashMoment.RECEIPT_STORED);
      drop(Level.INFO, "accepted, its receipt is kept, weight " + receipt.weight());
      crash.reached(CrashMoment.OUTBOX_ERASED);
      return true;
    } catch (StatementException e) {
      LOG.error(
          "task={} THE RECEIPT IS NOT VALID: {}. The update stays in the outbox; ask whoever runs"
              + " the coordinator",
          id,
          e.getMessage());
      hangUp(
          RefusalCode.REFUSAL_CODE_PROTOCOL_ERROR,
          "the receipt of task " + id + " is not valid: " + e.getMessage());
    } catch (IOException e) {
      LOG.error(
          "task={} cannot keep its receipt ({}): make room, check permissions", id, OneLine.of(e));
      hangUp(RefusalCode.REFUSAL_CODE_SHUTTING_DOWN, "this site cannot keep the receipt now");
    }
    return false;
  }

  /** A job is over: its task goes, unless the update may have been counted. */
  public void jobEnded(String run, String reason, boolean completed) {
    training.analyses.ended(run);
    if (late != null && late.id.runId().equals(run)) {
      dropLate(reason);
    }
    try {
      if (!completed) {
        storage.forget(run);
      }
    } catch (IOException e) {
      LOG.warn("run={} its state is not deleted: {}", run, e.toString());
    }
    reservations.freeBudget(run);
    training.deleteResults(run);
    if (waitingOffer != null && waitingOffer.getKey().getRunId().equals(run)) {
      waitingOffer = null;
    }
    if (current == null || !current.id.runId().equals(run)) {
      return;
    }
    if (current.mayBeCommitted()) {
      LOG.info("task={} its job is over; its update waits for its receipt", current.id);
    } else {
      drop(Level.INFO, reason);
      forget();
    }
  }

  private void refuse(ClientTask task, String reason) {
    LOG.warn("task={} refused: {}", task.id, OneLine.of(reason)); // may quote the job
    task.state = new State.Refused(reason);
    remember(task.id, "refused here: " + OneLine.of(reason));
  }

  /** Ends the task at hand, whatever its state: cancels its work and erases its update. */
  private void drop(Level level, String reason) {
    ClientTask dropped = current;
    dropped.unwanted = true;
    releaseCurrent();
    current = null;
    State last = dropped.state;
    if (!(last instanceof State.Refused)) {
      remember(dropped.id, reason);
    }
    // The task may have grown old in memory, and would keep its update there though nothing asks
    // for it: a simulation of many clients needed half as much memory again.
    dropped.state = new State.Over();
    if (last instanceof State.UpdateReady ready) {
      Logs.at(LOG, level, "task={} update leaves the outbox: {}", dropped.id, reason);
      erase(ready.update());
    } else {
      Logs.at(LOG, level, "task={} ended: {}", dropped.id, reason);
    }
  }

  /** Gives up what is being done. What is done stays: an update is kept. */
  public void release() {
    if (late != null && late.state instanceof State.Working) {
      dropLate("this client lets go of its work");
    }
    releaseCurrent();
  }

  private void releaseCurrent() {
    if (current == null || current.state instanceof State.UpdateReady) {
      return;
    }
    ClientTask released = current;
    current = null;
    released.download().ifPresent(download -> closeQuietly(released, download));
    if (released.state instanceof State.Working working) {
      working.ticket().cancel();
    }
  }

  private static void closeQuietly(ClientTask task, ModelDownload download) {
    try {
      download.close();
    } catch (IOException e) {
      // Its chunks are verified again whenever it is opened, so nothing is lost by this.
      LOG.warn("task={} cannot close the model's file", task.id, e);
    }
  }

  private void erase(ReadyUpdate update) {
    try {
      storage.erase(update);
    } catch (IOException e) {
      // It is found again at the next start, and the coordinator is asked what became of it.
      LOG.error("task={} cannot empty the outbox", update.task(), e);
    }
  }
}
