package io.tributary.coordinator.job;

import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.JobSpec;
import io.tributary.common.masks.MaskKey;
import io.tributary.common.masks.Members;
import io.tributary.common.program.RoundStep;
import io.tributary.common.program.Trait;
import io.tributary.common.runtime.Logs;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.time.Timeout;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.OpenAnswer;
import io.tributary.common.wire.v1.TaskStage;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.round.Attendance;
import io.tributary.coordinator.round.EvaluationEvent;
import io.tributary.coordinator.round.Recovered;
import io.tributary.coordinator.round.RoundEffect;
import io.tributary.coordinator.round.RoundEvent;
import io.tributary.coordinator.round.RoundMachine;
import io.tributary.coordinator.round.RoundPlan;
import io.tributary.coordinator.round.RoundState;
import io.tributary.coordinator.round.RoundState.Collecting;
import io.tributary.coordinator.round.SiteTask;
import io.tributary.coordinator.round.SiteTasks;
import io.tributary.coordinator.round.Step;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Plays one training round: turns messages, timers and finished work into events for {@link
 * RoundMachine}, and performs its effects in their order. {@link RoundUploads} receives the
 * updates, {@link RoundAggregation} makes the model, and {@link AttemptRecorder} makes what is to
 * persist durable before the next effect. All calls come on the owner's thread.
 */
final class RoundDriver extends Phase implements OpenRound {
  private static final Logger LOG = LoggerFactory.getLogger(RoundDriver.class);

  /** How the driver's part in a round ends. */
  sealed interface Ending {}

  /** The round has a new model; it is recorded when that was evaluated. */
  record Published(RoundEffect.RecordAttempt attempt, ModelReference model) implements Ending {}

  /** The round failed for good. */
  record Failed(String reason) implements Ending {}

  /** The ledger keeps the round for a later driver. */
  record SetAside(JobState state, String reason) implements Ending {}

  private final Optional<Recovered> recovered;
  private final RoundHistory history;
  private final Consumer<Ending> then;
  private final RoundUploads uploads;
  private final RoundAggregation aggregation;
  private final AttemptRecorder recorder;

  private RoundPlan plan;
  private Optional<Set<SiteName>> chosen;
  private RoundMachine machine;
  private RoundState state;
  private RoundEffect.RecordAttempt committed;
  private int abortedAttempts;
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
    this.history = history;
    this.then = then;
    this.uploads = new RoundUploads(context, messages, plan, model, this);
    this.aggregation = new RoundAggregation(context, plan, model, this);
    this.recorder = new AttemptRecorder(context, plan, model, this);
    this.state = machine.initial();
  }

  @Override
  void begin(SortedSet<SiteName> connected) {
    long now = context.now();
    watchProgress();
    connected.removeIf(site -> !admits(site));
    apply(
        recovered
            .map(known -> machine.resume(now, connected, recorder.withOpeningTime(known)))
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
          if (!uploads.isCommitting(site)) {
            messages.withdraw(site, open, task(open.attempt()), reason);
          }
        });
    return true;
  }

  @Override
  void suspend() {
    if (!detached) {
      recorder.recordElapsed(state);
    }
    abandon();
  }

  @Override
  void abandon() {
    detached = true;
    aggregation.stopAsking();
    context.progress().end();
    recorder.stopTicking();
    cancelWake();
  }

  @Override
  void ejected(SiteName site) {
    SiteTask task = state.tasks().get(site);
    if (!detached && task != null && !uploads.isCommitting(site)) {
      handle(new RoundEvent.Ejected(context.now(), site, task.attempt()));
    }
  }

  @Override
  void declined(SiteName site, String reason) {
    if (!uploads.isCommitting(site)) {
      super.declined(site, reason);
    }
  }

  /** Returns the sites that this round still needs. */
  SiteNeed need() {
    if (state instanceof RoundState.Opening || state instanceof RoundState.Aggregating) {
      return opening().map(Opening::need).orElse(SiteNeed.NONE);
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

  /** Returns this round as part of a masked solve that waits for all its sites, if it is one. */
  Optional<AwaitedSites.Solve> waitingSolve() {
    if (!(model.next().sites() instanceof RoundStep.SameAs same && same.waits())
        || state instanceof RoundState.Opening
        || state instanceof RoundState.Aggregating) {
      return Optional.empty();
    }
    boolean followsRollCall = same.sequence() == 1 && context.program().has(Trait.POOLED_CELLS);
    return context
        .masks()
        .map(JobMasks::plan)
        .map(masks ->
            new AwaitedSites.Solve(
                chosen.orElseThrow(),
                !followsRollCall,
                left ->
                    left.size() >= context.spec().round().quorum()
                        && masks.members().stream()
                                .filter(site -> left.contains(site) || !admits(site))
                                .count()
                            >= masks.threshold()));
  }

  /**
   * Lets these sites end the step, which then has no total. It does so only between two attempts,
   * and returns whether it has.
   */
  boolean goOnWith(Set<SiteName> left) {
    if (!(state instanceof RoundState.Waiting) || !left.containsAll(state.tasks().durable())) {
      return false;
    }
    List<SiteName> lost =
        chosen.orElseThrow().stream().filter(site -> !left.contains(site)).sorted().toList();
    LOG.warn("job={} fitting the head goes on without {}", context.runId(), lost);
    chosen = Optional.of(Set.copyOf(left));
    for (String key : List.of("quorum", "cohort", "target")) {
      plan = Kinds.with(plan, key, left.size());
    }
    machine = new RoundMachine(plan, context.outlastsLostSites());
    lost.forEach(this::disconnected);
    return true;
  }

  @Override
  boolean needsEveryTask() {
    return machine.needsEveryTask(state);
  }

  @Override
  boolean admits(SiteName site) {
    JobSpec job = context.spec();
    return history.frozen().admits(site)
        && chosen.map(sites -> sites.contains(site)).orElse(true)
        && !(job.masksUpdates() && Members.hasOneSet(job) && !JobMasks.named(job).contains(site));
  }

  @Override
  boolean owns(TaskId task) {
    return !isOver()
        && task.kind() == TaskId.Kind.TRAIN
        && task.round() == plan.round()
        && task.runId().equals(context.runId());
  }

  @Override
  public RoundState state() {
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
      case UPLOAD_OFFER -> uploads.offered(site, task, message.getUploadOffer());
      case UPLOAD_COMMIT -> uploads.committed(site, task);
      default ->
          throw new ProtocolException(
              "a training task takes no " + message.getMessageCase() + " from a site");
    }
  }

  /** Chunks of an update have arrived. */
  void uploadAdvanced(SiteName site, TaskId task, long doneBytes, long totalBytes) {
    uploads.advanced(site, task, doneBytes, totalBytes);
  }

  /** Returns the conversation with the members, while they are asked to open the round's sum. */
  Optional<Opening> opening() {
    return aggregation.opening();
  }

  void memberAnswered(SiteName site, OpenAnswer answer) {
    aggregation.memberAnswered(site, answer);
  }

  @Override
  public boolean isOpen(SiteName site, TaskId task) {
    SiteTask known = state.tasks().get(site);
    return !detached
        && known != null
        && known.attempt() == task.attempt()
        && known.state().isWorking();
  }

  @Override
  public boolean isPausing() {
    return pausing != null;
  }

  @Override
  public boolean isDetached() {
    return detached;
  }

  @Override
  public boolean isOver() {
    return ended || detached;
  }

  @Override
  <E extends RoundEvent & EvaluationEvent> void happened(E event) {
    handle(event);
  }

  @Override
  public void handle(RoundEvent event) {
    if (!detached) { // else it comes of work that was under way when the round was put aside
      apply(machine.step(state, event));
    }
  }

  /** Where exchanges are numbered too, the number is not one of the job's rounds. */
  private String numbered() {
    return context.program().logUnit().replace(' ', '-') + "=" + plan.round();
  }

  private void apply(Step<RoundState, RoundEffect> step) {
    logTransition(step.state());
    RoundState before = state;
    state = step.state();
    announceOvertime(before, TaskId.Kind.TRAIN);
    if (before.getClass() != state.getClass()) {
      context.gateway().needChanged();
      recorder.stopTicking();
      aggregation.stopAsking();
      if (before instanceof Collecting) {
        recorder.recordElapsed(before);
      }
      if (state instanceof Collecting || state instanceof RoundState.Opening) {
        recorder.tick(state, () -> opening().ifPresent(Opening::remind));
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
              : new Published(committed, aggregation.published()));
    } else if (pausing != null && !ended && !(state instanceof RoundState.Aggregating)) {
      suspend();
      then.accept(new SetAside(pausesAs, pausing));
    }
  }

  private void logTransition(RoundState next) {
    if (!next.label().equals(state.label())) {
      // The progress line shows the phases that every round passes, and counts the exchanges.
      String label = next.label();
      boolean usual =
          Set.of("collecting", "aggregating").contains(label)
              || (label.equals("committed") && model.next().isExchange());
      Logs.at(
          LOG,
          usual ? Level.DEBUG : Level.INFO,
          "job={} {} attempt={} {} -> {}",
          context.runId(),
          numbered(),
          next.attempt(),
          state.label(),
          next.label());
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
    switch (effect) {
      case RoundEffect.Persist persist -> recorder.persist(persist);
      case RoundEffect.Offer(SiteName site, int attempt) ->
          messages.offer(site, task(attempt), model, remainingMillis());
      case RoundEffect.Conclude conclude -> {
        messages.conclude(conclude, task(conclude.attempt()));
        if (conclude.receipt().isPresent()) {
          context.crash().reached(CrashMoment.RECEIPT_SENT);
        }
      }
      case RoundEffect.WakeAt(long atMillis) -> wakeAt(atMillis);
      case RoundEffect.Overdue(Set<SiteName> sites) ->
          sites.stream()
              .filter(site -> !uploads.isCommitting(site)) // that one waits for the coordinator
              .forEach(context.progress()::stalled);
      case RoundEffect.Open(var contributions) -> aggregation.open(contributions);
      case RoundEffect.OutOfTime(SiteTasks late) -> {
        pausesAs = JobState.STRANDED;
        pausing = SlowSites.outOfTime(context, name(), Timeout.DEADLINE, late);
      }
      case RoundEffect.SetAside _ -> pausing = notOpened();
      case RoundEffect.Fold fold -> aggregation.fold(fold, history);
      case RoundEffect.Publish(int attempt) -> aggregation.publish(attempt);
      case RoundEffect.EraseUpload(SiteName site, int attempt) ->
          context.uploads().erase(site, task(attempt));
      case RoundEffect.RecordAttempt attempt when attempt.modelDigest().isPresent() ->
          committed = attempt; // recorded after its evaluation
      case RoundEffect.RecordAttempt attempt -> aborted(attempt);
    }
  }

  private void aborted(RoundEffect.RecordAttempt attempt) {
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
      pausing = history.frozen().pauseAfter(plan.round(), ++abortedAttempts, attempt).orElse(null);
    }
  }

  private String notOpened() {
    long keptMillis = plan.masks().orElseThrow().openingMillis() + recorder.collectingMillis();
    Instant expiry = context.wallClock().instant().minusMillis(keptMillis).plus(MaskKey.LIFE);
    return "%s is not opened after round.opening-millis (%s). `tributary job resume %s` asks again; members destroy their keys from %s on"
        .formatted(
            name(),
            opening().map(asked -> asked.obstacles(true)).orElse("nobody was asked yet"),
            context.job().name(),
            LocalDate.ofInstant(expiry, ZoneOffset.UTC));
  }

  private String name() {
    return model.next().isExchange()
        ? (model.next().stage().exchange() > 0
            ? "an exchange that fits the head"
            : "the count of the classes")
        : "round " + model.next().round();
  }

  private long remainingMillis() {
    return state instanceof RoundState.Collecting collecting
        ? collecting.startedMillis()
            + plan.overtime().longestMillis(plan.deadlineMillis())
            - context.now()
        : plan.deadlineMillis();
  }

  @Override
  public TaskId task(int attempt) {
    return new TaskId(context.runId(), plan.round(), attempt, TaskId.Kind.TRAIN);
  }
}
