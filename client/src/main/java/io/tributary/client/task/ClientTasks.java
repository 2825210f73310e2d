package io.tributary.client.task;

import io.netty.buffer.ByteBuf;
import io.tributary.client.config.SessionBounds;
import io.tributary.client.config.SiteSetup;
import io.tributary.client.consent.JobExaminer.Finding;
import io.tributary.client.consent.JobExaminer.Kind;
import io.tributary.client.consent.JobMeter;
import io.tributary.client.consent.SiteConsent;
import io.tributary.client.home.ModelDownload;
import io.tributary.client.home.Outbox;
import io.tributary.client.ports.ClientPorts;
import io.tributary.client.ports.TaskExecutor;
import io.tributary.client.ports.TaskExecutor.Ending;
import io.tributary.client.ports.TaskExecutor.Ticket;
import io.tributary.client.privacy.SiteMasks;
import io.tributary.client.storage.ClientStorage;
import io.tributary.client.task.ClientStatus.Doing;
import io.tributary.client.task.ClientTask.State;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.TaskCancelledException;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.Method;
import io.tributary.common.model.BaseModel;
import io.tributary.common.program.Stage;
import io.tributary.common.receipts.Receipt;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.CrashPoint;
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
import io.tributary.common.wire.v1.TaskOffer;
import io.tributary.common.wire.v1.TaskOutcome;
import io.tributary.common.wire.v1.UploadStatus;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Locale;
import java.util.Optional;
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
 * <p>This class decides what happens next. {@link HeldTasks}, {@link TaskOffers}, {@link
 * ModelDownloads}, {@link ResultUpload} and {@link UpdateReceipts} carry out its steps.
 *
 * <p>Confined to the agent's thread, but for {@link #chunk}; what comes from the task executor is
 * handed over to it.
 */
public final class ClientTasks {
  /** Connections on which a newer offer waits in vain for the answer to an older update. */
  public static final int MAX_UNANSWERED = 3;

  /** The parts log here too, so that a task's lines have one name in a site's log. */
  static final Logger LOG = LoggerFactory.getLogger(ClientTasks.class);

  private final SiteSetup setup;
  private final ClientPorts ports;
  private final TaskAdmission admission;
  private final SiteConsent consent;
  private final JobMeter meter;
  private final Consumer<TaskOrder> beforeWork;
  private final ClientTraining training;
  private final ClientStorage storage;
  private final Executor agentThread;
  private final CrashPoint crash;
  private final HeldTasks held;
  private final TaskOffers offers;
  private final ModelDownloads downloads;
  private final ResultUpload upload;
  private final UpdateReceipts receipts;
  private final Reservations reservations;
  private final WaitingChecks checks;
  private final DiskWatch disk;
  private String refusalByBudget;

  // Of the connection of the moment.
  private WireConnection connection; // null while there is none
  private ClientTask told; // the task that it is about; null until one is offered on it, or sent
  private TaskOffer waitingOffer; // until an older update is answered for
  private boolean useful;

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
      Optional<SiteMasks> masks,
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
            admission.classes());
    this.storage = storage;
    this.reservations = new Reservations(storage.account(setup.site()), masks);
    this.checks =
        new WaitingChecks(admission, consent, ports.clock(), answer -> connection.send(answer));
    this.agentThread = agentThread;
    this.crash = crash;
    this.disk = new DiskWatch(storage, ports.clock());
    this.held = new HeldTasks(storage);
    this.offers = new TaskOffers(admission, consent, meter, masks, storage.isSimulated());
    this.downloads = new ModelDownloads(storage, ports.clock());
    this.upload = new ResultUpload(consent, ports.clock(), agentThread, crash);
    this.receipts = new UpdateReceipts(setup.site(), storage, ports.verifier(), crash);
  }

  /** What the site does now. The connection, if any, may be one that is being closed. */
  public ClientStatus status(Optional<WireConnection> open) {
    ClientTask task = held.current();
    State state = task == null ? null : task.state;
    long done = 0;
    long total = 0;
    Doing doing;
    if (state instanceof State.Working) {
      boolean trains = task.id.kind() == TaskId.Kind.TRAIN;
      doing = trains ? Doing.TRAINING : Doing.EVALUATING;
      done = task.done;
      total = task.total;
      if (trains
          && total > 0
          && offers
              .lastTerms()
              .filter(terms -> terms.job().method() == Method.JOINT_STEPS)
              .isPresent()) {
        // A status counts steps, and a joint step reports records.
        done /= total;
        total = 1;
      }
    } else if (open.isEmpty()) {
      doing = Doing.CONNECTING;
    } else if (task != null && task.download().isPresent()) {
      doing = Doing.RECEIVING;
      ChunkSet lacking = task.download().get().lacking();
      total = lacking.size();
      done = total - lacking.cardinality();
    } else {
      boolean ready = state instanceof State.UpdateReady || state instanceof State.ReportReady;
      doing = ready ? Doing.SENDING : Doing.WAITING;
    }
    return new ClientStatus(
        setup.site().value(),
        doing,
        task == null ? 0 : task.stage.round(),
        done,
        total,
        open.map(WireConnection::bytesReceived).orElse(0L),
        open.map(WireConnection::bytesSent).orElse(0L),
        task == null ? 0 : task.stage.exchange());
  }

  /** Whether the update at hand may be counted already, so that its receipt is awaited. */
  public boolean awaitsReceipt() {
    return held.current() != null && held.current().mayBeCommitted();
  }

  /** Why the site's budget has refused a whole job, if it has. */
  public Optional<String> refusalByBudget() {
    return Optional.ofNullable(refusalByBudget).or(consent::refusalByBudget);
  }

  /** See {@link ClientStorage#tidy}. */
  public void tidy(boolean counted) {
    ClientTask current = held.current();
    storage.tidy(setup.site(), counted, current == null ? null : current.id.runId());
  }

  // ---- the connection ----

  /** A connection has opened: says at once what waits for the coordinator. */
  public void connected(WireConnection opened) {
    connection = opened;
    useful = false;
    if (held.current() != null) {
      tell(held.current());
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
      ClientTask current = held.current();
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
    if (log.getDeleted()) {
      try {
        storage.forget(log.getRunId());
      } catch (IOException e) {
        LOG.warn("run={} its state is not deleted: {}", log.getRunId(), e.toString());
      }
    }
  }

  /** Acts on data that has been read or mended meanwhile. Cheap while nothing waits for that. */
  public void lookAgain() {
    checks.lookAgain();
    if (consent.lookAgain()) {
      reconsider();
    }
    ClientTask current = held.current();
    if (current != null && told == current && current.state instanceof State.Reading waits) {
      begin(current, waits.offer(), waits.model());
      answer(current, waits.model());
    }
    reservations.renewIfDue(ports.clock().millis(), consent.unfinishedRuns());
    goOnIfThereIsRoom();
  }

  /** The coordinator asks a site that has refused once more if it connects anew. */
  private void goOnIfThereIsRoom() {
    ClientTask current = held.current();
    if ((current == null || current.state instanceof State.Refused) && disk.hasRecovered()) {
      if (current != null) {
        held.drop(current, Level.INFO, "the disk has room again");
      }
      hangUp(RefusalCode.REFUSAL_CODE_SHUTTING_DOWN, "this site's disk has room again");
    }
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
    held.dropLateIf(
        late -> !consent.approval(late.job).agrees(), "its job is not approved any more");
    ClientTask current = held.current();
    if (current != null
        && !(current.state instanceof State.Refused)
        && !consent.approval(current.job).agrees()) {
      held.drop(current, Level.WARN, "its job is not approved any more");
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
    long boundMillis = setup.sessionBounds().replyMillis();
    if (told.state instanceof State.Receiving || told.state instanceof State.ReceivingBase) {
      if (downloads.isOverdue(boundMillis)) {
        giveUp("no new chunk of the model");
      }
      return;
    }
    if (told.state instanceof State.Working working && working.ticket().isWaiting()) {
      progressed(told, 0, 0); // no fault of this task: another site of this process has the turn
    }
    upload.overdue(connection, boundMillis).ifPresent(this::giveUp);
  }

  private void giveUp(String what) {
    String time = Durations.ofMillis(setup.sessionBounds().replyMillis());
    LOG.warn("{} for {}: connecting anew", what, time);
    if (waitingOffer != null) {
      told.unanswered++;
    }
    hangUp(RefusalCode.REFUSAL_CODE_PROTOCOL_ERROR, what + " for " + time);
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
    downloads.stop();
    told = null;
    upload.stop();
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
      if (!upload.hasBegun()) {
        upload.offer(connection, task.id, ready.update(), () -> offers.siteKey(task.id));
      }
    } else if (told != task) {
      return; // offered on another connection: this one's offer is still to come
    } else if (task.state instanceof State.Refused refused) {
      connection.send(ClientMessages.refused(task.id, refused.reason()));
    } else if (task.state instanceof State.ReportReady ready && !upload.hasBegun()) {
      upload.report(connection, task.id, ready.report());
    }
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
    ClientTask current = held.current();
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
      if (current != null) {
        makeWay(current, id);
      }
      reconsider();
      held.dropLateIf(late -> !late.mayCountIn(id, job), "it cannot count any more");
      if (consent.isAwayFor(id.runId())) {
        forget();
        return;
      }
      current = held.open(id, job, model.digest());
      if (current.state instanceof State.Offered) {
        begin(current, offer, model);
      }
    }
    take(current);
    answer(current, model);
  }

  private void makeWay(ClientTask current, TaskId next) {
    if (current.mayBeCommitted()) {
      held.drop(
          current, Level.INFO, "the coordinator never says what became of it, and offers " + next);
    } else if (current.outlastsItsRound()) {
      held.putAside(current);
      forget();
    } else {
      held.takeBack(current);
      held.drop(current, Level.INFO, "the coordinator has moved on, and offers " + next);
    }
  }

  private void answer(ClientTask task, Manifest model) {
    if (task.state instanceof State.Reading waits) {
      if (task.declinedJob) { // the coordinator repeats its offer when this site is ready
        held.drop(task, Level.INFO, "this site is still reading its data");
        forget();
      } else if (waits.prepares()) {
        connection.send(ClientMessages.progress(task.id, 0, 0));
      }
      return;
    }
    if (task.state instanceof State.ReceivingBase lacks) {
      downloads.waitAnew();
      connection.send(ClientMessages.baseRequest(task.id, lacks.base().digest(), null));
      return;
    }
    if (!(task.state instanceof State.Refused)) {
      ChunkSet lacking = ChunkSet.none(model.chunkCount());
      if (task.state instanceof State.Receiving receives) {
        downloads.receiveFor(task);
        lacking = receives.download().lacking();
      }
      connection.send(offers.acceptance(task, lacking));
    }
    tell(task);
  }

  private void begin(ClientTask task, TaskOffer offer, Manifest model) {
    task.stage = Stage.of(offer);
    if (offer.getJoinsSolve()) {
      storage.joinsSolve(task.id);
    }
    task.diskBytes = 2 * model.totalBytes();
    byte[] job = offer.getJobJson().toByteArray();
    Optional<String> objection = consent.objection(job);
    if (objection.isPresent()) {
      held.refuse(task, objection.get());
      return;
    }
    try {
      Optional<BaseModel> base = admission.lackingBase(job);
      if (base.isPresent()) {
        task.diskBytes += base.get().bytes();
        task.state = new State.ReceivingBase(offer, base.get(), admission.files(job), null);
        return;
      }
      TaskOrder order = offers.admit(task, offer, model);
      ModelDownload download =
          downloads.openModel(order, model, () -> agentThread.execute(() -> modelReceived(task)));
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
        held.refuse(task, e.getMessage());
      }
      if (isOfTheDisk(e)) {
        disk.failed(task.diskBytes);
      }
      answerJob(task, () -> admission.afterRefusal(task.id.runId(), job, e));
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
        || task != held.current()
        || !task.id.equals(TaskId.fromProto(offer.getKey()))
        || !(task.state instanceof State.ReceivingBase lacks)) {
      return;
    }
    task.closeDownload();
    if (offer.getManifest().getTotalBytes() != lacks.base().bytes()) {
      held.refuse(
          task,
          "the coordinator's file of the base model is missing or damaged: its log says what to do");
      tell(task);
      return;
    }
    try {
      Manifest file = Manifest.fromProto(offer.getManifest(), setup.limits().forBases());
      ModelDownload download =
          downloads.openBase(
              lacks.base(),
              lacks.files(),
              file,
              () -> agentThread.execute(() -> baseReceived(task)));
      task.state = new State.ReceivingBase(lacks.offer(), lacks.base(), lacks.files(), download);
      LOG.info(
          "task={} receives the base model {}: lacks {}",
          task.id,
          lacks.base(),
          download.lacking());
      downloads.receiveFor(task);
      if (download.complete()) {
        baseReceived(task);
      } else {
        connection.send(
            ClientMessages.baseRequest(task.id, lacks.base().digest(), download.lacking()));
      }
    } catch (IOException e) {
      cannotStore(task, e);
      tell(task);
    }
  }

  private void baseReceived(ClientTask task) {
    if (task != held.current()
        || !(task.state instanceof State.ReceivingBase lacks)
        || lacks.download() == null
        || !lacks.download().complete()) {
      return;
    }
    useful = true;
    task.closeDownload();
    Manifest model = Manifest.fromProto(lacks.offer().getModel(), setup.limits());
    try {
      downloads.keepBase(lacks.base());
      begin(task, lacks.offer(), model);
    } catch (TaskRefusedException e) {
      held.refuse(task, e.getMessage());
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
    downloads.chunk(id, index, data, (task, e) -> agentThread.execute(() -> modelFailed(task, e)));
  }

  private void modelReceived(ClientTask task) {
    useful = true;
    if (task == held.current() && task.state instanceof State.Receiving receives) {
      startWork(task, receives.order(), receives.download());
      tell(task);
    }
  }

  private void modelFailed(ClientTask task, IOException cause) {
    if (task == held.current() && task.download().isPresent()) {
      task.closeDownload();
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
    held.refuse(task, "this site cannot store the model");
    disk.failed(task.diskBytes);
  }

  /** Whether the site's account or the key of a run could not be written. */
  private static boolean isOfTheDisk(TaskRefusedException refusal) {
    Throwable cause = refusal.getCause();
    return (Outlook.PASSING.isThatOf(refusal) ? cause.getCause() : cause) instanceof IOException;
  }

  // ---- its work ----

  private void startWork(ClientTask task, TaskOrder order, ModelDownload model) {
    task.closeDownload();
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
          } catch (IOException | UncheckedIOException e) {
            agentThread.execute(() -> disk.failed(task.diskBytes));
            throw e;
          }
        };
    Ticket ticket =
        ports
            .taskExecutor()
            .submit(
                task.id,
                decliningIfUsedUp(task, meter.metered(order, work)),
                (done, total) -> {
                  if ((total > 0 && done >= total)
                      || task.mayReport(ports.clock().millis(), total)) {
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
    if (task == held.current()) {
      held.drop(task, Level.WARN, damage.getMessage());
      hangUp(
          RefusalCode.REFUSAL_CODE_SHUTTING_DOWN,
          "the " + what + " was damaged on this site's disk");
    }
  }

  private void progressed(ClientTask task, long done, long total) {
    if (task == held.current() && task.state instanceof State.Working) {
      if (total > 0 || task.done == 0) { // uncounted work leaves the last count standing
        task.done = done;
        task.total = total;
      }
      if (connection != null && told == task) {
        connection.send(ClientMessages.progress(task.id, done, total));
      }
    }
  }

  private void worked(ClientTask task, Ending<State> ending) {
    if (held.worked(task, ending)) {
      tell(task);
    }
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
        || !upload.takesStatus()
        || !(uploading.state instanceof State.UpdateReady ready)) {
      LOG.warn("task={} upload status ignored: it was not asked for", id);
      return;
    }
    upload.sendChunks(connection, id, ready.update(), status, failure -> sent(uploading, failure));
  }

  private void sent(ClientTask task, Throwable failure) {
    if (failure != null && failure.getCause() instanceof Outbox.ChangedException damage) {
      damaged(task, "update", damage);
    } else if (failure instanceof ChunkReadException) {
      // Over another connection it would fail alike: there is nothing to send.
      LOG.error("task={} cannot read its update", task.id, failure);
      upload.stop();
      if (task == held.current() && task.state instanceof State.UpdateReady ready) {
        held.erase(ready.update());
        held.refuse(task, "this site cannot read its update");
        tell(task);
      }
    } else if (failure != null) {
      LOG.warn("task={} upload stopped: {}", task.id, failure.getMessage());
      LOG.debug("task={} upload stopped", task.id, failure);
      hangUp(RefusalCode.REFUSAL_CODE_SHUTTING_DOWN, "the upload stopped; it resumes");
    } else {
      task.commitSent = true;
      upload.commit(connection, task.id);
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
    ClientTask current = held.current();
    if (current == null || !current.id.equals(id)) {
      receipts.keepIfMissed(id, outcome, askedFor);
      return;
    }
    switch (outcome.getCode()) {
      case OUTCOME_CODE_ACCEPTED -> {
        if (!accepted(current, outcome)) {
          return;
        }
        useful = true;
      }
      case OUTCOME_CODE_REFUSED, OUTCOME_CODE_LATE, OUTCOME_CODE_WITHDRAWN ->
          uncounted(current, outcome);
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

  private void uncounted(ClientTask current, TaskOutcome outcome) {
    if (outcome.getCode() == OutcomeCode.OUTCOME_CODE_LATE && current.outlastsItsRound()) {
      held.putAside(current);
      forget();
      return;
    }
    if (outcome.getCode() != OutcomeCode.OUTCOME_CODE_REFUSED) {
      held.takeBack(current);
    }
    held.drop(
        current,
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
  private boolean accepted(ClientTask current, TaskOutcome outcome) {
    if (!(current.state instanceof State.UpdateReady ready)) {
      held.drop(current, Level.INFO, "accepted by the coordinator");
      return true;
    }
    Optional<Receipt> kept = receipts.keep(current.id, outcome, ready.update(), this::hangUp);
    if (kept.isPresent()) {
      held.drop(
          current, Level.INFO, "accepted, its receipt is kept, weight " + kept.get().weight());
      disk.worked();
      crash.reached(CrashMoment.OUTBOX_ERASED);
    }
    return kept.isPresent();
  }

  /**
   * A job is over: its task goes, unless the update may have been counted. Its state stays until
   * the job is deleted.
   */
  public void jobEnded(String run, String reason) {
    training.closeAnalysis(run);
    held.dropLateIf(late -> late.id.runId().equals(run), reason);
    reservations.freeBudget(run);
    training.deleteResults(run);
    if (waitingOffer != null && waitingOffer.getKey().getRunId().equals(run)) {
      waitingOffer = null;
    }
    ClientTask current = held.current();
    if (current == null || !current.id.runId().equals(run)) {
      return;
    }
    if (current.mayBeCommitted()) {
      LOG.info("task={} its job is over; its update waits for its receipt", current.id);
    } else {
      held.drop(current, Level.INFO, reason);
      forget();
    }
  }

  /** Gives up what is being done. What is done stays: an update is kept. */
  public void release() {
    held.release();
  }
}
