package io.tributary.coordinator.job;

import io.tributary.common.config.Checks;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.Objective;
import io.tributary.common.job.Statistics;
import io.tributary.common.measures.Measure;
import io.tributary.common.program.Trait;
import io.tributary.common.scores.ComparisonCounts;
import io.tributary.common.scores.RightAnswers;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.EvaluationReport;
import io.tributary.common.wire.v1.MainScore;
import io.tributary.common.wire.v1.PrivateReport;
import io.tributary.common.wire.v1.TaskStage;
import io.tributary.coordinator.round.EvaluationEvent;
import io.tributary.coordinator.round.EvaluationMachine;
import io.tributary.coordinator.round.EvaluationPlan;
import io.tributary.coordinator.round.EvaluationState;
import io.tributary.coordinator.round.HeldOutLoss;
import io.tributary.coordinator.round.RoundEffect;
import io.tributary.coordinator.round.RoundEvent;
import io.tributary.coordinator.round.SiteTask;
import io.tributary.coordinator.round.Step;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Plays one federated evaluation, as {@link RoundDriver} plays a round. */
final class EvaluationDriver extends Phase {
  private final EvaluationPlan plan;
  private final EvaluationMachine machine;
  private final TaskId task;
  private final FrozenSites frozen;
  private final SeenClasses classes;
  private final Consumer<EvaluationState.Finished> audience;
  private final Optional<ScoreOpening> total;
  private EvaluationState state;
  private boolean ended;

  EvaluationDriver(
      JobContext context,
      TaskMessages messages,
      EvaluationPlan plan,
      ModelReference model,
      RoundHistory history,
      Optional<ScoreOpening> total,
      Consumer<EvaluationState.Finished> audience) {
    super(context, messages, model);
    this.plan = plan;
    this.total = total;
    this.frozen = history.frozen();
    this.classes = history.classes();
    this.machine = new EvaluationMachine(plan);
    this.task =
        new TaskId(context.runId(), plan.round(), EvaluationMachine.ATTEMPT, TaskId.Kind.EVALUATE);
    this.audience = audience;
    this.state = machine.initial();
  }

  @Override
  void begin(SortedSet<SiteName> connected) {
    watchProgress();
    connected.removeIf(site -> !admits(site));
    handle(new RoundEvent.Began(context.now(), connected));
  }

  @Override
  boolean admits(SiteName site) {
    return frozen.isAsked(site);
  }

  @Override
  boolean pause(String reason) {
    ended = true;
    cancelWake();
    state
        .tasks()
        .forEach((site, open) -> messages.withdraw(site, open, task, reason)); // measured anew
    context.progress().end();
    return true;
  }

  @Override
  void abandon() {
    ended = true;
    cancelWake();
    context.progress().end();
  }

  @Override
  void ejected(SiteName site) {
    if (isOpen(site, task)) {
      handle(new RoundEvent.Ejected(context.now(), site, EvaluationMachine.ATTEMPT));
    }
  }

  @Override
  boolean needsEveryTask() {
    return machine.needsEveryTask(state);
  }

  @Override
  boolean owns(TaskId other) {
    return !ended && task.equals(other);
  }

  @Override
  EvaluationState state() {
    return state;
  }

  @Override
  void received(SiteName site, TaskId id, Envelope message) {
    switch (message.getMessageCase()) {
      case TASK_ANSWER -> answered(site, id, message.getTaskAnswer());
      case TASK_PROGRESS ->
          progressed(site, id, message.getTaskProgress(), TaskStage.TASK_STAGE_EVALUATING);
      case EVALUATION_REPORT -> reported(site, message.getEvaluationReport());
      default ->
          throw new ProtocolException(
              "an evaluation task takes no " + message.getMessageCase() + " from a site");
    }
  }

  private void reported(SiteName site, EvaluationReport report) {
    context.activity().stopped(site, context.now());
    if (plan.round() > 0
        && Trait.POOLED_CELLS.holdsFor(context.spec())
        && model.scores().isEmpty()
        && report.getLossTotal() == 0) { // which stands for a loss that is only for a total
      handle(
          new RoundEvent.TaskRefused(
              context.now(),
              site,
              EvaluationMachine.ATTEMPT,
              "it gives scores only in a total, and another site's policy.metrics rules that out"));
      return;
    }
    EvaluationEvent event;
    try {
      HeldOutLoss loss =
          new HeldOutLoss(
              report.getLossTotal(),
              report.getExampleCount(),
              answers(report),
              Statistics.read(report.getStatisticsJson().toByteArray(), context.spec()),
              report.hasPrivacy() && context.spec().protectsRecords()
                  ? privacy(report.getPrivacy())
                  : null,
              rightAnswers(report),
              report.hasMainScore() ? mainScore(report.getMainScore()) : null,
              comparison(report));
      loss.answers().requirePossible(context.spec(), loss.exampleCount());
      classes.reported(site, report);
      total.ifPresent(sum -> sum.reported(site, report.getMaskedScores()));
      event = new EvaluationEvent.Reported(context.now(), site, loss);
    } catch (IllegalArgumentException e) {
      event = new EvaluationEvent.ReportRefused(context.now(), site, e.getMessage());
    }
    handle(event);
  }

  /** A private job records no exact count, whatever a site sends. */
  private RightAnswers rightAnswers(EvaluationReport report) {
    return report.getWholeAnswers() == 0
            || context.spec().objective() != Objective.LANGUAGE_MODEL
            || context.spec().protectsRecords()
        ? null
        : new RightAnswers(
            report.getRightAnswers(),
            report.getWholeAnswers(),
            report.getWholeCalls() == 0
                ? null
                : new RightAnswers(report.getRightCalls(), report.getWholeCalls(), null));
  }

  private Map<String, Double> mainScore(MainScore score) {
    if (score.getMeasure().isEmpty() || context.spec().protectsRecords()) {
      return Map.of();
    }
    Measure measure =
        Stream.of(Measure.headline(context.spec()), Measure.AUC)
            .filter(each -> each.key().equals(score.getMeasure()))
            .findFirst()
            .orElseThrow(
                () -> new IllegalArgumentException("main_score is no main score of this job"));
    Checks.range(
        "main_score", score.getValue(), 0, measure == Measure.RMSE ? HeldOutLoss.MAX_LOSS : 1);
    return Map.of(measure.key(), score.getValue());
  }

  private ComparisonCounts comparison(EvaluationReport report) {
    if (context.spec().compare() == null) {
      return null;
    }
    try {
      ComparisonCounts counts =
          ConfigReader.readJson(
              report.getComparisonJson().toByteArray(), ComparisonCounts.class, "comparison_json");
      counts.requirePossible(context.spec().compare().size());
      return counts;
    } catch (UserErrorException e) {
      throw new IllegalArgumentException("comparison_json cannot be read", e);
    }
  }

  private static AnswerSums answers(EvaluationReport report) {
    AnswerSums checked = AnswerSums.of(report.getAnswerCountsList(), report.getAnswerSumsList());
    return new AnswerSums(
        checked.counts(),
        checked.sums(),
        report.getAnswerRanksList(),
        report.getThresholdCountsList());
  }

  private static HeldOutLoss.Privacy privacy(PrivateReport report) {
    return new HeldOutLoss.Privacy(
        report.getPersons(),
        report.getScoreTotal(),
        report.getScoreNoise(),
        report.getRenyiCostsList(),
        report.getRankedPairsList());
  }

  @Override
  boolean isOpen(SiteName site, TaskId id) {
    SiteTask known = state.tasks().get(site);
    return known != null && known.state().isWorking();
  }

  @Override
  <E extends RoundEvent & EvaluationEvent> void happened(E event) {
    handle(event);
  }

  private void handle(EvaluationEvent event) {
    if (ended) {
      return; // nothing reaches an ended phase but work that was under way when it was abandoned
    }
    Step<EvaluationState, RoundEffect.OfTask> step = machine.step(state, event);
    if (state.getClass() != step.state().getClass()) {
      context.gateway().needChanged();
    }
    EvaluationState before = state;
    state = step.state();
    announceOvertime(before, TaskId.Kind.EVALUATE);
    step.effects().forEach(this::perform);
    if (state instanceof EvaluationState.Finished finished && !ended) {
      ended = true;
      cancelWake();
      context.progress().end();
      audience.accept(finished);
    }
  }

  private void perform(RoundEffect.OfTask effect) {
    switch (effect) {
      case RoundEffect.Offer offer ->
          messages.offer(offer.site(), task, model, remainingMillis(), total.isPresent());
      case RoundEffect.Conclude conclude -> messages.conclude(conclude, task);
      case RoundEffect.WakeAt(long atMillis) -> wakeAt(atMillis);
    }
  }

  private long remainingMillis() {
    return state instanceof EvaluationState.Evaluating evaluating
        ? evaluating.startedMillis()
            + plan.overtime().longestMillis(plan.deadlineMillis())
            - context.now()
        : plan.deadlineMillis();
  }
}
