package io.tributary.coordinator.job;

import com.google.protobuf.ByteString;
import io.tributary.common.algorithm.FoldInput;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.masks.MaskKey;
import io.tributary.common.masks.MaskedRound;
import io.tributary.common.masks.MaskedSum;
import io.tributary.common.masks.Members;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.RoundStep;
import io.tributary.common.runtime.Logs;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.time.Timeout;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.OpenAnswer;
import io.tributary.common.wire.v1.TaskStage;
import io.tributary.common.wire.v1.UploadOffer;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.LedgerException;
import io.tributary.coordinator.ledger.MaskRow;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.coordinator.round.Attendance;
import io.tributary.coordinator.round.EvaluationEvent;
import io.tributary.coordinator.round.Recovered;
import io.tributary.coordinator.round.RoundEffect;
import io.tributary.coordinator.round.RoundEvent;
import io.tributary.coordinator.round.RoundMachine;
import io.tributary.coordinator.round.RoundPlan;
import io.tributary.coordinator.round.RoundState;
import io.tributary.coordinator.round.RoundState.Collecting;
import io.tributary.coordinator.round.SiteState;
import io.tributary.coordinator.round.SiteTask;
import io.tributary.coordinator.round.SiteTasks;
import io.tributary.coordinator.round.Step;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Plays one training round: turns messages, timers and finished work into events for {@link
 * RoundMachine}, and performs its effects through the interfaces of {@link JobContext}. What is to
 * persist is durable in the ledger before the next effect. An update's way from its offer to what
 * became of its commit goes through the {@link UploadStore}. All calls come on the owner's thread.
 */
final class RoundDriver extends Phase {
  private static final Logger LOG = LoggerFactory.getLogger(RoundDriver.class);

  /** Most of a deadline that a crash can give back. */
  private static final long ELAPSED_INTERVAL_MILLIS = 1_000;

  /** How the driver's part in a round ends. */
  sealed interface Ending {}

  /** The round has a new model; it is recorded when that was evaluated. */
  record Published(RoundEffect.RecordAttempt attempt, ModelReference model) implements Ending {}

  /** The round failed for good. */
  record Failed(String reason) implements Ending {}

  /** The ledger keeps the round for a later driver. */
  record SetAside(JobState state, String reason) implements Ending {}

  private record Offered(TaskId task, UploadStore.UploadFacts facts) {}

  private final RoundPlan plan;
  private final Optional<Set<SiteName>> chosen;
  private final RoundMachine machine;
  private final Optional<Recovered> recovered;
  private final Ledger ledger;
  private final PendingWork pending;
  private final RoundHistory history;
  private final Consumer<Ending> then;
  private final Map<SiteName, Offered> offered = new HashMap<>();

  /** Whose commits are under way: each may still become a row in the ledger. */
  private final Set<SiteName> committing = new HashSet<>();

  private final Queue<UploadRow> committedRows = new ArrayDeque<>(); // read, and not taken yet
  private int uploadsRead;
  private int abortedAttempts;
  private Optional<Opening> opening = Optional.empty(); // while members are asked

  private RoundState state;
  private Optional<ModelReference> published = Optional.empty();
  private RoundEffect.RecordAttempt committed;

  private Runnable cancelTick = () -> {};
  private boolean ended;
  private String pausing; // why; null unless the round is to be set aside
  private JobState pausesAs = JobState.PAUSED;

  private boolean detached;

  /**
   * Makes the driver of one round.
   *
   * @param chosen the only sites that may be asked; empty for all
   * @param recovered what outlived a crash; empty for a round of which nothing is known
   */
  RoundDriver(
      JobContext context,
      TaskMessages messages,
      RoundPlan plan,
      Optional<Set<SiteName>> chosen,
      ModelReference model,
      Optional<Recovered> recovered,
      RoundHistory history,
      Consumer<Ending> then) {
    super(context, messages, model);
    this.plan = plan;
    this.chosen = chosen;
    this.machine = new RoundMachine(plan, context.outlastsLostSites());
    this.recovered = recovered;
    this.ledger = context.ledger();
    this.pending = context.pending();
    this.history = history;
    this.then = then;
    this.state = machine.initial();
  }

  @Override
  void begin(SortedSet<SiteName> connected) {
    long now = context.now();
    watchProgress();
    connected.removeIf(site -> !admits(site));
    apply(
        recovered
            .map(known -> machine.resume(now, connected, withOpeningTime(known)))
            .orElseGet(() -> machine.step(state, new RoundEvent.Began(now, connected))));
  }

  @Override
  boolean pause(String reason) {
    pausing = reason;
    if (state instanceof RoundState.Aggregating) {
      return false;
    }
    suspend();
    state
        .tasks()
        .forEach((site, open) -> {
          // A commit that is under way still counts: its site is told when it has ended.
          if (!committing.contains(site)) {
            messages.withdraw(site, open, task(open.attempt()), reason);
          }
        });
    return true;
  }

  @Override
  void suspend() {
    if (!detached) {
      recordElapsed(state);
    }
    abandon();
  }

  @Override
  void abandon() {
    detached = true;
    opening = Optional.empty();
    context.progress().end();
    cancelTick.run();
    cancelWake();
  }

  @Override
  void ejected(SiteName site) {
    SiteTask task = state.tasks().get(site);
    if (!detached && task != null && !committing.contains(site)) {
      handle(new RoundEvent.Ejected(context.now(), site, task.attempt()));
    }
  }

  @Override
  void declined(SiteName site, String reason) {
    if (!committing.contains(site)) {
      super.declined(site, reason);
    }
  }

  /** Returns the sites that this round still needs. */
  SiteNeed need() {
    if (state instanceof RoundState.Opening || state instanceof RoundState.Aggregating) {
      return opening.map(Opening::need).orElse(SiteNeed.NONE);
    }
    Map<SiteName, Attendance.Standing> settled = new HashMap<>();
    state.tasks().durable().forEach(site -> settled.put(site, Attendance.Standing.READY));
    if (state instanceof RoundState.Waiting) {
      state
          .roster()
          .excluded()
          .forEach((site, task) ->
              settled.put(
                  site,
                  new Attendance.Standing(
                      task.isDeclined() ? Attendance.Kind.FAILING : Attendance.Kind.DECLINED,
                      task.state().reason())));
    }
    Optional<RoundPlan.Masks> masks = plan.masks();
    return new SiteNeed(
        plan.quorum(),
        this::admits,
        settled,
        masks.isPresent() ? masks.get().members() : Set.of(),
        masks.map(RoundPlan.Masks::threshold).orElse(0));
  }

  @Override
  boolean needsEveryTask() {
    return machine.needsEveryTask(state);
  }

  @Override
  boolean owns(TaskId task) {
    return !ended
        && !detached
        && task.kind() == TaskId.Kind.TRAIN
        && task.round() == plan.round()
        && task.runId().equals(context.runId());
  }

  @Override
  RoundState state() {
    return state;
  }

  @Override
  Optional<JobStatus.Waiting> waiting() {
    if (!(state instanceof RoundState.Waiting waiting)) {
      return Optional.empty();
    }
    int needed =
        Math.max(
            plan.quorum(), waiting.there() + plan.lackingMembers(waiting.roster().connected()));
    return Optional.of(
            new JobStatus.Waiting(
                waiting.there(),
                needed,
                Math.max(0, waiting.sinceMillis() + plan.startWaitMillis() - context.now())))
        .filter(any -> waiting.there() < needed);
  }

  @Override
  void received(SiteName site, TaskId task, Envelope message) {
    switch (message.getMessageCase()) {
      case TASK_ANSWER -> answered(site, task, message.getTaskAnswer());
      case TASK_PROGRESS ->
          progressed(site, task, message.getTaskProgress(), TaskStage.TASK_STAGE_TRAINING);
      case UPLOAD_OFFER -> offered(site, task, message.getUploadOffer());
      case UPLOAD_COMMIT -> committed(site, task);
      default ->
          throw new ProtocolException(
              "a training task takes no " + message.getMessageCase() + " from a site");
    }
  }

  /** Chunks of an update have arrived. */
  void uploadAdvanced(SiteName site, TaskId task, long doneBytes, long totalBytes) {
    if (isUploading(site, task)) {
      handle(
          new RoundEvent.UploadAdvanced(
              context.now(), site, task.attempt(), doneBytes, totalBytes));
    }
  }

  @Override
  boolean isOpen(SiteName site, TaskId task) {
    SiteTask known = state.tasks().get(site);
    return !detached
        && known != null
        && known.attempt() == task.attempt()
        && known.state().isWorking();
  }

  private boolean isUploading(SiteName site, TaskId task) {
    return isOpen(site, task) && state.tasks().get(site).state() instanceof SiteState.Uploading;
  }

  /**
   * Takes updates in the order of their rows, not of the news of them: a coordinator that dies now
   * finds that order in the ledger, and must find the same ones to be the cohort.
   */
  private void durable(RoundEvent.UpdateDurable event) {
    if (!detached && plan.target() > plan.cohort() && isAwaited(event.site())) {
      UploadRow row = nextUpload();
      while (row != null && !isOf(row, event)) {
        if (row.state() == UploadRow.State.COMMITTED && isAwaited(row.site())) {
          handle(
              new RoundEvent.UpdateDurable(
                  event.nowMillis(), row.site(), row.attempt(), AttemptRows.receipt(row)));
        }
        row = nextUpload();
      }
    }
    handle(event);
  }

  private static boolean isOf(UploadRow row, RoundEvent.UpdateDurable event) {
    return row.site().equals(event.site()) && row.attempt() == event.attempt();
  }

  /** Whether an update of the site could still count. */
  private boolean isAwaited(SiteName site) {
    SiteTask known = state.tasks().get(site);
    return known != null && known.isOpen();
  }

  @Override
  <E extends RoundEvent & EvaluationEvent> void happened(E event) {
    handle(event);
  }

  private void handle(RoundEvent event) {
    if (!detached) { // else it comes of work that was under way when the round was put aside
      apply(machine.step(state, event));
    }
  }

  /** Where exchanges are numbered too, the number is not one of the job's rounds. */
  private String numbered() {
    return RoundProgram.of(context.spec()).logUnit().replace(' ', '-') + "=" + plan.round();
  }

  private void apply(Step<RoundState, RoundEffect> step) {
    if (!step.state().label().equals(state.label())) {
      // The progress line shows the phases that every round passes, and counts the exchanges.
      String label = step.state().label();
      boolean usual =
          Set.of("collecting", "aggregating").contains(label)
              || (label.equals("committed") && model.next().isExchange());
      Logs.at(
          LOG,
          usual ? Level.DEBUG : Level.INFO,
          "job={} {} attempt={} {} -> {}",
          context.runId(),
          numbered(),
          step.state().attempt(),
          state.label(),
          step.state().label());
    }
    RoundState before = state;
    state = step.state();
    announceOvertime(before, TaskId.Kind.TRAIN);
    if (before.getClass() != state.getClass()) {
      context.gateway().needChanged();
      cancelTick.run();
      opening = Optional.empty();
      if (before instanceof Collecting) {
        recordElapsed(before);
      }
      if (state instanceof Collecting || state instanceof RoundState.Opening) {
        tick(state);
      }
    }
    step.effects().forEach(this::perform);
    if (step.effects().stream().anyMatch(RoundEffect.OpenAttempt.class::isInstance)) {
      context.crash().reached(CrashMoment.TASKS_OFFERED);
    }
    if (state.isEnded() && !ended) {
      ended = true;
      cancelWake();
      context.progress().end();
      then.accept(
          state instanceof RoundState.Aborted aborted
              ? givenUp(before, aborted)
              : new Published(committed, published.orElseThrow()));
    } else if (pausing != null && !ended && !(state instanceof RoundState.Aggregating)) {
      suspend();
      then.accept(new SetAside(pausesAs, pausing));
    }
  }

  /** An analysis that has waited in vain is paused: only its own sites can go on with it. */
  private Ending givenUp(RoundState before, RoundState.Aborted aborted) {
    return model.next().sites() instanceof RoundStep.RollCall
            && before instanceof RoundState.Waiting
        ? new SetAside(JobState.PAUSED, history.frozen().pauseFor(plan.round(), aborted.roster()))
        : new Failed(
            aborted.reason() + (context.gateway().waitsForSites() ? missing(aborted.tasks()) : ""));
  }

  private static String missing(SiteTasks tasks) {
    List<String> names =
        tasks.entrySet().stream()
            .filter(task -> task.getValue().receipt().isEmpty())
            .map(task -> task.getKey().value())
            .toList();
    return names.isEmpty() ? "" : OneLine.of("; no update came from " + String.join(", ", names));
  }

  private void perform(RoundEffect effect) {
    if (effect instanceof RoundEffect.Persist persist) {
      persist(persist);
    } else if (effect instanceof RoundEffect.Offer offer) {
      messages.offer(offer.site(), task(offer.attempt()), model, remainingMillis());
    } else if (effect instanceof RoundEffect.Conclude conclude) {
      messages.conclude(conclude, task(conclude.attempt()));
      if (conclude.receipt().isPresent()) {
        context.crash().reached(CrashMoment.RECEIPT_SENT);
      }
    } else if (effect instanceof RoundEffect.WakeAt wake) {
      wakeAt(wake.atMillis());
    } else if (effect instanceof RoundEffect.Overdue overdue) {
      overdue.sites().stream()
          .filter(site -> !committing.contains(site)) // that one waits for the coordinator
          .forEach(context.progress()::stalled);
    } else if (effect instanceof RoundEffect.Open open) {
      open(open.contributions());
    } else if (effect instanceof RoundEffect.OutOfTime late) {
      pausesAs = JobState.STRANDED;
      pausing = SlowSites.outOfTime(context, name(), Timeout.DEADLINE, late.tasks());
    } else if (effect instanceof RoundEffect.SetAside) {
      pausing =
          "%s is not opened after round.opening-millis (%s). `tributary job resume %s` asks again; members destroy their keys from %s on"
              .formatted(
                  name(),
                  opening.map(asked -> asked.obstacles(true)).orElse("nobody was asked yet"),
                  context.job().name(),
                  LocalDate.ofInstant(
                      context
                          .wallClock()
                          .instant()
                          .minusMillis(
                              plan.masks().orElseThrow().openingMillis() + collectingMillis())
                          .plus(MaskKey.LIFE),
                      ZoneOffset.UTC));
    } else if (effect instanceof RoundEffect.Fold fold) {
      fold(fold);
    } else if (effect instanceof RoundEffect.Publish publish) {
      publish(publish.attempt());
    } else if (effect instanceof RoundEffect.EraseUpload erase) {
      context.uploads().erase(erase.site(), task(erase.attempt()));
    } else if (effect instanceof RoundEffect.RecordAttempt attempt) {
      if (attempt.modelDigest().isPresent()) {
        committed = attempt; // recorded after its evaluation
      } else {
        Logs.at(
            LOG,
            model.next().isExchange() ? Level.INFO : Level.WARN,
            "job={} {} attempt={} aborted: {}",
            context.runId(),
            numbered(),
            attempt.attempt(),
            attempt.reason());
        history.aborted(model, attempt);
        if (pausing == null && !machine.hasLostSite(attempt.attempt(), attempt.tasks())) {
          pausing =
              history.frozen().pauseAfter(plan.round(), ++abortedAttempts, attempt).orElse(null);
        }
      }
    }
  }

  private String name() {
    return model.next().isExchange()
        ? "an exchange that solves the head"
        : "round " + model.next().round();
  }

  /** Returns an upper bound of the time for which the closed attempt has collected updates. */
  private long collectingMillis() {
    return Math.max(
        plan.deadlineMillis(),
        ledger.attempt(context.runId(), plan.round()).orElseThrow().elapsedMillis());
  }

  private List<FoldInput> inputs(List<RoundEffect.Contribution> updates) {
    return updates.stream()
        .map(part ->
            new FoldInput(
                context.uploads().source(part.site(), task(part.attempt())),
                part.receipt().weight(),
                Digest.fromHex(part.receipt().updateDigest())))
        .toList();
  }

  private void fold(RoundEffect.Fold fold) {
    context.activity().stopAll(context.now());
    pending.whenDone(
        context.models().fold(model, inputs(fold.contributions())),
        nothing -> whenVerified(() -> handle(new RoundEvent.Folded(context.now(), fold.attempt()))),
        failure ->
            whenVerified(() -> aggregationFailed(fold.attempt(), "folding failed: ", failure)));
  }

  /**
   * Verifies the round's updates again, after they were read: a check before would miss a bit that
   * flips in between. That bit would go into the model, or pass for a site's lie.
   */
  private void whenVerified(Runnable next) {
    pending.whenDone(
        context.uploads().verify(),
        nothing -> {
          if (!ended && !detached) {
            next.run();
          }
        },
        failure -> {
          if (!ended && !detached) {
            throw failure instanceof RuntimeException damage
                ? damage
                : new IllegalStateException(failure);
          }
        });
  }

  private void publish(int attempt) {
    pending.whenDone(
        context.models().publish(ModelStore.Draft.of(plan.round(), attempt, model, state.tasks())),
        published -> published(attempt, published),
        failure -> publishingFailed(attempt, failure));
  }

  private void published(int attempt, ModelReference next) {
    published = Optional.of(next);
    handle(new RoundEvent.Published(context.now(), attempt, next.digest()));
  }

  /** What failed may be a step after the one that counts: then the model is the head already. */
  private void publishingFailed(int attempt, Throwable failure) {
    if (detached || !isPublished()) {
      aggregationFailed(attempt, "publishing failed: ", failure);
      return;
    }
    LOG.error(
        "job={} round={} is published but not described: {}",
        context.runId(),
        plan.round(),
        PendingWork.reason(failure));
    pending.whenDone(
        context.models().reopen(ledger.head(context.runId()).orElseThrow()),
        published -> published(attempt, published),
        again -> {
          throw new IllegalStateException(
              "the published model cannot be described: " + PendingWork.reason(again), again);
        });
  }

  /**
   * A disk that fails is not the attempt's fault: giving the attempt up would use up the round's
   * attempts, and with the last of them the accepted updates. So the process ends as it stands, and
   * the next one folds them.
   */
  private void aggregationFailed(int attempt, String what, Throwable failure) {
    String reason = what + PendingWork.reason(failure);
    if (failure instanceof IOException disk && !detached) {
      throw new UncheckedIOException(
          "job " + context.runId() + " round " + plan.round() + ": " + reason, disk);
    }
    if (failure instanceof UserErrorException damage
        && damage.kind() == UserErrorException.Kind.REFUSED
        && !detached) {
      throw damage; // every further attempt would start from the same damaged model
    }
    if (failure instanceof LedgerException broken && plan.masks().isPresent() && !detached) {
      throw broken; // a masked round has no further attempt
    }
    LOG.error("job={} round={} attempt={} {}", context.runId(), plan.round(), attempt, reason);
    handle(new RoundEvent.AggregationFailed(context.now(), attempt, reason));
  }

  private long remainingMillis() {
    return state instanceof RoundState.Collecting collecting
        ? collecting.startedMillis()
            + plan.overtime().longestMillis(plan.deadlineMillis())
            - context.now()
        : plan.deadlineMillis();
  }

  private TaskId task(int attempt) {
    return new TaskId(context.runId(), plan.round(), attempt, TaskId.Kind.TRAIN);
  }

  // ---- masks ----

  /** Other sites than the members would refuse these jobs. */
  @Override
  boolean admits(SiteName site) {
    if (!history.frozen().admits(site)
        || chosen.filter(sites -> !sites.contains(site)).isPresent()) {
      return false;
    }
    if (!context.spec().masksUpdates()) {
      return true;
    }
    List<SiteName> named = JobMasks.named(context.spec());
    return named.isEmpty()
        ? context.masks().map(masks -> masks.members().row(site).isPresent()).orElse(true)
        : !Members.hasOneSet(context.spec()) || named.contains(site);
  }

  private Recovered withOpeningTime(Recovered known) {
    return plan.masks().isEmpty() || known.stage() != Recovered.Stage.CLOSED
        ? known
        : Kinds.with(
            known,
            "elapsed-millis",
            JobMasks.row(ledger, context.job(), plan.round(), MaskRow.Kind.OPENING)
                .map(row -> Long.parseLong(row.value().toStringUtf8()))
                .orElse(0L));
  }

  private void open(List<RoundEffect.Contribution> updates) {
    context.activity().stopAll(context.now());
    if (RoundPlans.lacksASite(ledger, context.job(), model.next(), updates.size())) {
      whenVerified(() -> handle(new RoundEvent.Opened(context.now())));
      return;
    }
    JobMasks masks = context.masks().orElseThrow();
    MaskedRound round = masks.after(model);
    int attempt = state.attempt();
    MaskedSum sum = model.next().summed().orElseThrow().sum(round, inputs(updates));
    pending.whenDone(
        CompletableFuture.supplyAsync(
            () -> {
              try {
                return sum.prepare();
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            },
            masks.disk),
        // Members record the nonces for good, and open no second set: none may be damaged.
        nonces -> whenVerified(() -> askMembers(attempt, round, updates, sum, nonces)),
        failure -> whenVerified(() -> aggregationFailed(attempt, "opening failed: ", failure)));
  }

  private void askMembers(
      int attempt,
      MaskedRound round,
      List<RoundEffect.Contribution> updates,
      MaskedSum sum,
      List<ByteString> nonces) {
    if (ledger.attempt(context.runId(), plan.round()).orElseThrow().tasks().stream()
            .filter(row -> row.state().equals(AttemptRows.DURABLE))
            .count()
        != updates.size()) {
      handle(
          new RoundEvent.AggregationFailed(
              context.now(),
              attempt,
              "damaged updates were discarded after it had closed, and members open only one"
                  + " set of a round. Go on with `tributary job clone --from-head`"));
    } else if (JobMasks.row(ledger, context.job(), plan.round(), MaskRow.Kind.OPENED).isPresent()) {
      handle(new RoundEvent.Opened(context.now()));
    } else {
      opening = Optional.of(new Opening(context, task(attempt), round, updates, sum, nonces));
      opening.get().remind();
      context.gateway().needChanged();
      context.crash().reached(CrashMoment.MEMBERS_ASKED);
    }
  }

  Optional<Opening> opening() {
    return opening;
  }

  void openAnswered(SiteName site, OpenAnswer answer) {
    opening.flatMap(asked -> asked.received(site, answer)).ifPresent(this::opened);
  }

  private void opened(RoundEvent end) {
    opening = Optional.empty();
    handle(end); // it rests on what was read and verified before the members were asked
  }

  // ---- updates ----

  private void offered(SiteName site, TaskId task, UploadOffer offer) {
    Manifest manifest = Manifest.fromProto(offer.getUpdate(), context.limits());
    context.activity().stopped(site, context.now());
    context.progress().holds(site);
    handle(
        new RoundEvent.UploadAdvanced(
            context.now(), site, task.attempt(), 0, manifest.totalBytes()));
    if (!isUploading(site, task)) {
      return; // the machine has answered
    }
    UploadStore.UploadFacts facts =
        new UploadStore.UploadFacts(
            manifest,
            offer.getWeight(),
            StoredMetrics.withTodaysNames(offer.getMetricsMap()),
            model.digest());
    Optional<String> violation =
        facts
            .violation(
                context.spec(), context.uploadBytes(model.next()), context.content(model.next()))
            .or(() ->
                context
                    .masks()
                    .filter(any -> !committing.contains(site))
                    .flatMap(masks -> masks.offered(site, model, offer)));
    if (violation.isPresent()) {
      refuse(site, task, violation.get());
      return;
    }
    offered.put(site, new Offered(task, facts));
    pending.whenDone(
        context.uploads().open(site, task, manifest, context.content(model.next())),
        lacking -> {
          if (isUploading(site, task)) {
            messages.status(site, task, lacking);
          }
        },
        failure -> failed(site, task, "spool", failure));
  }

  private void committed(SiteName site, TaskId task) {
    if (!isOpen(site, task)) {
      // Answered by what the machine knows of the task: the same receipt, or why there is none.
      handle(new RoundEvent.UploadAdvanced(context.now(), site, task.attempt(), 0, 0));
      return;
    }
    Offered upload = offered.get(site);
    if (upload == null || !upload.task().equals(task) || !isUploading(site, task)) {
      // No answer to it would come, and the site would wait.
      throw new ProtocolException("task " + task + ": commit before an upload was offered");
    }
    committing.add(site);
    context.progress().holds(site);
    pending.whenDone(
        context.uploads().commit(site, task, upload.facts()),
        commit -> settled(site, task, commit),
        failure -> {
          committing.remove(site);
          failed(site, task, "keep", failure);
        });
  }

  private void settled(SiteName site, TaskId task, UploadStore.Commit commit) {
    committing.remove(site);
    if (pausing != null && detached) {
      messages.answerAgain(site, task); // by the ledger: a receipt if there is a row
    } else if (commit instanceof UploadStore.Commit.Durable durable) {
      durable(new RoundEvent.UpdateDurable(context.now(), site, task.attempt(), durable.receipt()));
    } else if (commit instanceof UploadStore.Commit.Refused refused) {
      refuse(site, task, refused.reason());
    } else if (commit instanceof UploadStore.Commit.Incomplete incomplete) {
      if (isUploading(site, task)) {
        messages.status(site, task, incomplete.lacking());
      }
    } else if (commit instanceof UploadStore.Commit.Closed closed) {
      LOG.info("task={} site={} update is late: {}", task, site, closed.reason());
      messages.conclude(
          new RoundEffect.Conclude(site, task.attempt(), RoundEffect.Outcome.LATE, closed.reason()),
          task);
      context.uploads().erase(site, task);
    }
  }

  private void refuse(SiteName site, TaskId task, String reason) {
    LOG.warn("task={} site={} update refused: {}", task, site, reason);
    handle(new RoundEvent.UpdateRefused(context.now(), site, task.attempt(), reason));
  }

  /**
   * A disk that fails is not the site's fault: its update stays in its outbox, and it comes back
   * and goes on where it stood until the round's deadline.
   */
  private void failed(SiteName site, TaskId task, String what, Throwable failure) {
    if (failure instanceof IOException) {
      String reason =
          "the coordinator cannot " + what + " the update: " + PendingWork.reason(failure);
      LOG.error("task={} site={} {}", task, site, reason);
      if (isOpen(site, task)) {
        context.gateway().disconnect(site, reason);
      }
    } else if (failure instanceof ProtocolException broken) {
      LOG.warn("task={} site={} broke the protocol: {}", task, site, broken.getMessage());
      context.gateway().refuse(site, broken.code(), broken.getMessage());
    } else if (failure instanceof Error error) {
      throw error;
    } else {
      throw failure instanceof RuntimeException defect
          ? defect
          : new IllegalStateException("task " + task + ": the upload store failed", failure);
    }
  }

  // ---- what the ledger keeps of the round ----

  /** The round's next update in the order of commit, each once; null if there is none yet. */
  private UploadRow nextUpload() {
    if (committedRows.isEmpty()) {
      List<UploadRow> more = ledger.uploads(context.runId(), plan.round(), uploadsRead);
      committedRows.addAll(more);
      uploadsRead += more.size();
    }
    return committedRows.poll();
  }

  /** Whether the ledger already names the round's model as the head. */
  private boolean isPublished() {
    return ledger.head(context.runId()).filter(head -> head.round() == plan.round()).isPresent();
  }

  private void persist(RoundEffect.Persist effect) {
    String job = context.runId();
    int round = plan.round();
    if (effect instanceof RoundEffect.OpenAttempt start) {
      ledger.openAttempt(
          job, round, start.attempt(), model.digest(), AttemptRows.rows(start.tasks()));
      context.crash().reached(CrashMoment.ATTEMPT_OPENED);
    } else if (effect instanceof RoundEffect.ReplaceTasks replace) {
      ledger.replaceTasks(job, round, replace.attempt(), AttemptRows.rows(replace.tasks()));
      context.crash().reached(CrashMoment.ATTEMPT_OPENED);
    } else if (effect instanceof RoundEffect.RefuseTask refuse) {
      ledger.refuseTask(job, round, refuse.attempt(), refuse.site(), OneLine.of(refuse.reason()));
    } else if (effect instanceof RoundEffect.CloseAttempt close) {
      ledger.closeAttempt(
          job,
          round,
          close.attempt(),
          close.closing(),
          close.tasks().durable(),
          AttemptRows.rows(close.tasks()));
      context.crash().reached(CrashMoment.ATTEMPT_CLOSED);
    } else if (effect instanceof RoundEffect.AbortAttempt abort) {
      ledger.abortAttempt(
          job,
          round,
          abort.attempt(),
          abort.reason(),
          abort.last(),
          abort.tasks().durable(),
          AttemptRows.rows(abort.tasks()));
      context.crash().reached(CrashMoment.ATTEMPT_ABORTED);
    }
  }

  /** Writes down, again and again, how much of the open attempt's deadline is used up. */
  private void tick(RoundState of) {
    cancelTick =
        context
            .timer()
            .schedule(
                context.now() + ELAPSED_INTERVAL_MILLIS,
                () -> { // perhaps too late to have been cancelled
                  if (!detached
                      && state.getClass() == of.getClass()
                      && state.attempt() == of.attempt()) {
                    recordElapsed(state);
                    opening.ifPresent(Opening::remind);
                    tick(of);
                  }
                });
  }

  private void recordElapsed(RoundState of) {
    if (of instanceof Collecting collecting) {
      ledger.recordElapsed(
          context.runId(),
          plan.round(),
          collecting.attempt(),
          Math.max(0, context.now() - collecting.startedMillis()));
    } else if (of instanceof RoundState.Opening open) {
      long millis =
          pausing == null ? context.now() - open.sinceMillis() : 0; // a resumed job waits anew
      ledger.keepMask(
          context.runId(),
          new MaskRow(
              plan.round(),
              MaskRow.Kind.OPENING,
              "",
              ByteString.copyFromUtf8(Long.toString(millis))));
    }
  }
}
