package io.tributary.coordinator.job;

import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.RoundRules;
import io.tributary.common.job.ShownState;
import io.tributary.common.program.ClosingTotal;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.Stage;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.runtime.Logs;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.coordinator.ledger.AttemptRow;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.coordinator.round.EvaluationPlan;
import io.tributary.coordinator.round.EvaluationState;
import io.tributary.coordinator.round.Listing;
import io.tributary.coordinator.round.Recovered;
import io.tributary.coordinator.round.RoundEffect;
import io.tributary.coordinator.round.RoundPlan;
import io.tributary.coordinator.round.SiteTasks;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Plays a whole job, phase after phase, and goes on with one that an earlier process began:
 *
 * <pre>
 * initial weights → publish → evaluate round 0 → { train → fold → publish → evaluate → record }* → job ended
 *       ▲                          ▲                  ▲
 *   no head                head without record    open, closed or aborted attempt     … in the ledger
 * </pre>
 *
 * <p>Its {@link JobInbox} receives what sites do, {@link AwaitedSites} knows whom it waits for, and
 * {@link JobEnding} ends it.
 *
 * <p>All state belongs to one thread, the owner's: whoever has news (connections, timers, finished
 * disk work, the admin API, a signal) hands it over through the owner's queue and calls nothing
 * here from elsewhere. Under Netty and in a deterministic test it is this same class.
 */
public final class JobRunner {
  private static final Logger LOG = LoggerFactory.getLogger(JobRunner.class);

  private final JobContext context;
  private final Optional<TestData> test;
  private final TaskMessages messages;
  private final RoundHistory history;
  private final BoundedSites bounded;
  private final JobReporter reporter;
  private final RoundPlans plans;
  private final AwaitedSites sites;
  private final JobInbox inbox;
  private final JobEnding ending;

  private Optional<Phase> open = Optional.empty();
  private Optional<ModelReference> head = Optional.empty();
  private int round; // of the ledger
  private ShownState state = ShownState.STARTING;
  private String reason;

  /**
   * Puts a job together; nothing happens before {@link #start}.
   *
   * @param job as the ledger has it
   * @param owner the job's only thread
   * @param journal is given the record of every ended attempt, and returns at once
   * @param test what a job with {@code evaluate.on: test} is judged on
   */
  public JobRunner(
      JobRow job,
      WireLimits limits,
      Pace pace,
      Executor owner,
      Timer timer,
      Clock wallClock,
      SiteGateway gateway,
      UploadStore uploads,
      ModelStore models,
      Ledger ledger,
      Consumer<RoundRecord> journal,
      CrashPoint crash,
      Optional<JobMasks> masks,
      boolean takesTickets,
      List<String> statedTimes,
      Optional<TestData> test,
      RoundPlans.Selection selection) {
    this.context =
        new JobContext(
            job,
            limits,
            pace,
            new PendingWork(owner),
            timer,
            wallClock,
            gateway,
            uploads,
            models,
            ledger,
            journal,
            crash,
            new ActivityMeter(),
            new ProgressWatch(job.spec().round().stallMillis(), timer, gateway::movedBytes),
            new Forecast(job.spec()),
            masks,
            takesTickets,
            statedTimes);
    this.test = test;
    LedgerAnswers answers = new LedgerAnswers(ledger, limits);
    this.messages = new TaskMessages(context, answers);
    this.history = new RoundHistory(context);
    this.bounded = new BoundedSites(ledger, job);
    this.reporter = new JobReporter(context, history, bounded, context.now());
    this.plans = new RoundPlans(context, history, selection);
    OwnPhases phases = new OwnPhases();
    this.sites = new AwaitedSites(context, history, plans, phases);
    this.inbox =
        new JobInbox(context, answers, messages, sites, phases::open, () -> done().isDone());
    this.ending = new JobEnding(context, history, inbox, phases);
  }

  /** Takes what the job's sites do. */
  public JobInbox inbox() {
    return inbox;
  }

  RoundPlans plans() {
    return plans;
  }

  /** Tells and changes whom the job waits for. */
  public AwaitedSites sites() {
    return sites;
  }

  /**
   * Completes when the job has ended and the sites were told, or when it was put aside; fails with
   * a {@link UserErrorException} when what the ledger names cannot be found undamaged.
   */
  public CompletableFuture<JobSummary> done() {
    return ending.done();
  }

  /** Starts the job, or goes on with it where the ledger says that it stands. */
  public void start() {
    history.restore();
    JobRow row = context.ledger().job(context.runId()).orElse(context.job());
    if (row.state().isEnded()) {
      inbox.setAnswering(true);
      ending.leave(row.state().shown(), row.reason());
      return;
    }
    Optional<ModelRow> published = context.ledger().head(context.runId());
    if (published.isPresent()) {
      whenDone(context.models().reopen(published.get()), this::reopened);
    } else {
      whenDone(context.models().initialise(), this::initialised);
    }
  }

  // ---- what the operator does ----

  /** Makes the open round forget who has refused in it; before {@link #start}. */
  public void forgetRefusals() {
    plans.forgetRefusals();
  }

  /** Says how long the job will take, if it is a long one. */
  public Optional<String> forecast() {
    return context.forecast().sentence();
  }

  /** Ends the job in order; {@link #done} tells when. */
  public void stop(String why) {
    if (!ending.isStopping() && !done().isDone()) {
      ending.request(JobState.STOPPED, why);
      open.ifPresentOrElse(phase -> phase.stop(why), ending::haltWhenIdle);
    }
  }

  /**
   * Puts the job aside: open tasks are withdrawn, the attempt and its committed updates stay in the
   * ledger, and another runner may go on with them as soon as {@link #done} has completed.
   */
  public void pause(String why) {
    setAside(JobState.PAUSED, why);
  }

  /** Returns the ledger's state for a job that was put aside. */
  public JobState pausedAs() {
    return ending.halt().orElseThrow().state();
  }

  private void setAside(JobState as, String why) {
    if (!ending.isHalted()) {
      ending.request(as, why);
      if (open.map(phase -> phase.pause(why)).orElse(true)) {
        ending.haltWhenIdle();
      }
    }
  }

  /** The process stops: writes down the elapsed time, tells no site, and is done at once. */
  public void suspend(String why) {
    if (!done().isDone()) {
      open.ifPresent(Phase::suspend);
      ending.suspend(why);
    }
  }

  /**
   * Gives the job up after a defect on the owner's thread. Nothing of it in this process is trusted
   * any more: the open phase is left as it is, and {@link #done} completes whatever else throws.
   * The ledger is left as it is, so the next start goes on.
   *
   * @param why for people
   */
  public void abandon(String why) {
    if (done().isDone()) {
      return;
    }
    try {
      open.ifPresent(Phase::abandon);
      ending.suspend(why);
    } catch (RuntimeException | Error e) {
      LOG.error("job={} could not end in order", context.runId(), e);
      boolean unusedFirst = done().completeExceptionally(e);
    }
  }

  // ---- one phase after the other, from wherever the ledger says that the job stands ----

  private <T> void whenDone(CompletableFuture<T> work, Consumer<T> then) {
    context.pending().whenDone(work, then, ending::cannotGoOn);
  }

  private void initialised(ModelReference initial) {
    published(initial);
    if (!ending.isHalted()) {
      evaluateInitial(initial);
    }
  }

  /** Makes a model the head, and returns its log entry as the sites were sent it. */
  private Optional<Envelope> published(ModelReference model) {
    head = Optional.of(model);
    history.classes().published(model);
    return inbox.announce(model);
  }

  private void reopened(ModelReference model) {
    round = model.round();
    published(model);
    if (ending.isHalted()) {
      return;
    }
    LOG.info("job={} goes on after round {}", context.runId(), jobRound());
    List<UploadRow> committed =
        context.ledger().uploads(context.runId(), model.round() + 1).stream()
            .filter(upload -> upload.state() == UploadRow.State.COMMITTED)
            .toList();
    whenDone(context.uploads().reopen(committed), nothing -> goOn(model));
  }

  private void goOn(ModelReference model) {
    if (ending.isHalted()) {
      return;
    }
    history.start();
    if (round == 0 && !history.has(0, RoundHistory.INITIAL_ATTEMPT)) {
      evaluateInitial(model);
      return;
    }
    RoundResult result = round > 0 && model.isResult() ? RoundResult.of(context, model) : null;
    if (result == null || history.has(result.round(), result.attempt().attempt())) {
      reopenRound(model);
      return;
    }
    // The round's sites are on their way back.
    judge(model, result, context.spec().round().cohort());
  }

  /** Goes on with the round after the head, if anything of it stands in the ledger. */
  private void reopenRound(ModelReference base) {
    int next = base.round() + 1;
    Optional<AttemptRow> attempt = context.ledger().attempt(context.runId(), next);
    if (attempt.isEmpty()) {
      nextRound();
      return;
    }
    AttemptRow row = attempt.get();
    round = next;
    boolean failed = row.phase() == AttemptRow.Phase.FAILED;
    if (failed || row.phase() == AttemptRow.Phase.ABORTED) {
      SiteTasks tasks = AttemptRows.ended(row, context.ledger().uploads(context.runId(), next));
      history.aborted(
          base,
          new RoundEffect.RecordAttempt(row.attempt(), Optional.empty(), row.reason(), tasks));
    }
    if (failed) {
      ending.end(JobState.FAILED, failure(row.reason()));
      return;
    }
    List<UploadRow> uploads = context.ledger().uploads(context.runId(), next);
    Recovered known = AttemptRows.recovered(row, uploads);
    train(base, Optional.of(plans.resumed(base.next(), known)));
  }

  private void evaluateInitial(ModelReference initial) {
    if (sites.awaitsMembers(why -> ending.end(JobState.FAILED, why))) {
      inbox.setAnswering(true);
      return;
    }
    history.start();
    if (context.spec().evaluatesOnTest()) {
      history.initial(initial.digest(), test.orElseThrow().judge(initial));
      nextRound();
      return;
    }
    evaluate(
        plans.evaluation(
            0,
            sites.roundZero().wantedSites(),
            context.spec().round().startWaitMillis(),
            Optional.empty()),
        initial,
        finished -> {
          if (isHeld(Optional.of(RoundZero.answering(finished)), () -> evaluateInitial(initial))) {
            return;
          }
          RoundZero.Outcome outcome = sites.roundZero().conclude(initial, finished);
          switch (outcome.next()) {
            case GO_ON -> nextRound();
            case REPEAT -> evaluateInitial(initial);
            case PAUSE -> pause(outcome.reason());
            case STRAND -> setAside(JobState.STRANDED, outcome.reason());
            case FAIL -> ending.end(JobState.FAILED, outcome.reason());
          }
        });
  }

  /** Whether the job must wait for further sites. If so, their arrival runs the given step. */
  private boolean isHeld(Optional<Set<SiteName>> asked, Runnable then) {
    boolean held = sites.isHeld(asked, then);
    if (held) {
      inbox.setAnswering(true);
    }
    return held;
  }

  private void evaluate(
      EvaluationPlan plan, ModelReference model, Consumer<EvaluationState.Finished> then) {
    evaluate(plan, model, Optional.empty(), then);
  }

  private void evaluate(
      EvaluationPlan plan,
      ModelReference model,
      Optional<ScoreOpening> total,
      Consumer<EvaluationState.Finished> then) {
    state = ShownState.EVALUATING;
    open(
        new EvaluationDriver(
            context,
            messages,
            plan,
            model,
            history,
            total,
            finished -> {
              closePhase();
              then.accept(finished);
            }));
  }

  private void closePhase() {
    context.gateway().needChanged();
    open = Optional.empty();
    context.activity().stopAll(context.now());
  }

  private void nextRound() {
    ModelReference base = head.orElseThrow();
    if (ending.halt().isPresent()) {
      ending.haltWhenIdle();
    } else if (base.ending().isPresent()) {
      String failure = base.ending().orElseThrow().failure();
      ending.end(failure == null ? JobState.COMPLETED : JobState.FAILED, failure);
    } else if (base.next().round() > context.spec().rounds()
        || history.best().whyEnough() != null) {
      finish(base);
    } else if (!context.program().isOpenToClasses(base.next(), base.untrained().isPresent())
        || !isHeld(Optional.empty(), this::nextRound)) {
      round = base.round() + 1;
      if (base.round() == 0 || base.isResult()) {
        history.start();
      }
      train(base, Optional.empty());
    }
  }

  private void foundCommittee() throws StatementException {
    if (context.masks().isPresent()) {
      JobMasks masks = context.masks().get();
      masks.found(
          context.crash(),
          site -> history.frozen().admits(site) && !sites.roundZero().hasLeft(site));
    }
  }

  private void train(ModelReference from, Optional<Recovered> recovered) {
    ModelReference base =
        Kinds.with(from, "next", from.next().after(history.best().divergence().retreat()));
    try {
      foundCommittee();
    } catch (StatementException e) {
      ending.end(JobState.FAILED, e.getMessage());
      return;
    }
    state = ShownState.TRAINING;
    Optional<Set<SiteName>> chosen = plans.sites(base);
    RoundPlan plan =
        plans.round(base.next(), chosen, recovered, sites.connected(), sites.absent().size());
    open(
        new RoundDriver(
            context, messages, plan, chosen, base, recovered, history, this::roundEnded));
  }

  private void open(Phase next) {
    open = Optional.of(next);
    next.begin(new TreeSet<>(sites.connected()));
    inbox.release();
  }

  private void roundEnded(RoundDriver.Ending how) {
    switch (how) {
      case RoundDriver.Published(var attempt, var model) -> roundPublished(attempt, model);
      case RoundDriver.Failed(String why) -> roundFailed(why);
      case RoundDriver.SetAside(JobState as, String why) -> {
        ending.request(as, why);
        ending.haltWhenIdle();
      }
    }
  }

  private void roundFailed(String why) {
    closePhase();
    if (ending.isStopping()) {
      ending.halted();
    } else {
      ending.end(JobState.FAILED, failure(why));
    }
  }

  private String failure(String why) {
    return stageInWork()
            .filter(Stage::isExchange)
            .map(stage -> stage.exchange() > 0 ? "fitting the head" : "counting the classes")
            .orElse("round " + jobRound())
        + " failed: "
        + why;
  }

  private Optional<Stage> stageInWork() {
    return head.filter(base -> base.round() < round).map(base -> base.next().stage());
  }

  /** The round in work or the last one, as people count: without the exchanges of a solved head. */
  private int jobRound() {
    return stageInWork()
        .filter(any -> state != ShownState.COMPLETED)
        .map(Stage::round)
        .or(() -> head.map(model -> model.next().roundsDone()))
        .orElse(0);
  }

  private void roundPublished(RoundEffect.RecordAttempt committed, ModelReference model) {
    closePhase();
    String baseDigest = head.orElseThrow().digest();
    context.uploads().roundEnded(round);
    bounded.roundPublished(published(model).map(sent -> sent.getLogEntries().getEntries(0)));
    if (!model.isResult()) {
      nextRound();
      return;
    }
    model
        .solve()
        .ifPresent(solve ->
            Logs.at(
                LOG,
                solve.isAmiss() ? Level.WARN : Level.INFO,
                "job={} {}",
                context.runId(),
                solve.sentence()));
    RoundResult result =
        model.solve().isPresent()
            ? RoundResult.of(context, model)
            : new RoundResult(jobRound(), round, baseDigest, committed, Optional.empty());
    Optional<JobEnding.Halt> halt = ending.halt();
    if (halt.isEmpty()) { // whoever is there has just taken part
      judge(model, result, 1);
    } else if (halt.get().isPause()) { // it came meanwhile; the model is evaluated later
      ending.haltWhenIdle();
    } else {
      String why = "not evaluated: " + halt.get().reason();
      evaluated(result, history.heldOut(new EvaluationState.Finished(why, SiteTasks.EMPTY)));
    }
  }

  /** Judges a round's model as the job says: not at all, on the test data, or at the sites. */
  private void judge(ModelReference model, RoundResult result, int wantedSites) {
    if (context.program().evaluation() == RoundProgram.Evaluation.ROLL_CALL) {
      evaluated(result, FrozenSites.withoutLoss(List.of()));
    } else if (!context.spec().evaluates(result.round())) {
      evaluated(result, null);
    } else if (context.spec().evaluatesOnTest()) {
      evaluated(result, test.orElseThrow().judge(model));
    } else if (model.scores().isPresent()
        && !history.asksOwnScores(model.round(), plans.asksOwnScores(model.round()))) {
      evaluated(result, history.heldOut(model.scores().get(), model.round(), List.of()));
    } else {
      evaluate(
          plans.evaluation(
              round,
              wantedSites,
              context.spec().round().rejoinGraceMillis(),
              Optional.of(result.attempt())),
          model,
          evaluation -> {
            RoundRecord.HeldOut reported = history.heldOut(evaluation);
            evaluated(
                result,
                model
                    .scores()
                    .map(total -> history.heldOut(total, model.round(), reported.sites()))
                    .orElse(reported));
          });
    }
  }

  private void evaluated(RoundResult result, RoundRecord.HeldOut heldOut) {
    history.committed(result, heldOut);
    nextRound();
  }

  /**
   * No more rounds. A finished model that is not the newest is evaluated once more: that brings it
   * to every site before the job ends, and this process with it. So is one whose scores are summed
   * under masks.
   */
  private void finish(ModelReference newest) {
    RoundRecord kept = history.best().kept(true).orElseThrow();
    int last = newest.next().roundsDone();
    Optional<RoundRecord.Conclusion> conclusion = history.best().conclusion();
    boolean fails = conclusion.filter(RoundRecord.Conclusion::fails).isPresent();
    String why =
        conclusion
            .map(RoundRecord.Conclusion::reason)
            .orElseGet(() -> last < context.spec().rounds() ? history.best().whyEnough() : null);
    if (context.spec().rounds() == 0 && kept.heldOut().loss() == null) {
      ending.end(
          JobState.FAILED,
          kept.heldOut().sites().stream()
              .filter(site -> site.reason() != null && context.spec().hasNoModel())
              .findFirst()
              .map(site ->
                  "too few sites gave %s; %s: %s"
                      .formatted(
                          context.spec().asksStatistics() ? "statistics" : "scores",
                          site.site(),
                          site.reason()))
              .orElse(kept.heldOut().whyNoLoss()));
    } else if (kept.round() == last && kept.modelDigest().equals(newest.digest())) {
      if (fails) {
        ending.end(JobState.FAILED, why);
      } else if (closingTotal(kept).isPresent()) {
        deliver(newest, newest.round(), kept, why);
      } else {
        ending.end(JobState.COMPLETED, why);
      }
    } else {
      context
          .pending()
          .whenDone(
              context.models().finish(kept.round(), kept.modelDigest()),
              model -> {
                if (fails) {
                  ending.end(JobState.FAILED, why);
                } else {
                  deliver(model, kept.round(), kept, why);
                }
              },
              failure -> bestIsLost(failure, kept.round(), last));
    }
  }

  /** Empty unless a masked total can give the scores that a record lacks. */
  private Optional<ClosingTotal> closingTotal(RoundRecord kept) {
    return ClosingTotal.of(context.spec())
        .filter(any ->
            context.masks().isPresent()
                && kept.heldOut().scores() == null
                && kept.heldOut().hasMainScores());
  }

  private Optional<ScoreOpening> opening(ClosingTotal total, ModelReference model) {
    try {
      foundCommittee(); // a job without rounds has none yet
    } catch (StatementException e) {
      LOG.warn("job={} has no total of its scores: {}", context.runId(), e.getMessage());
      return Optional.empty();
    }
    ScoreOpening opening = new ScoreOpening(context, total, model);
    inbox.closesWith(opening);
    return Optional.of(opening);
  }

  private void deliver(ModelReference best, int bestRound, RoundRecord kept, String why) {
    if (context.spec().evaluatesOnTest() || ending.isStopping()) { // nothing is left to stop
      ending.end(JobState.COMPLETED, why);
    } else if (!ending.isHalted()) {
      RoundRules rules = context.spec().round();
      EvaluationPlan plan =
          plans.evaluation(round, rules.quorum(), rules.rejoinGraceMillis(), Optional.empty());
      Optional<ScoreOpening> total = closingTotal(kept).flatMap(sum -> opening(sum, best));
      evaluate(
          Kinds.with(plan, "round", bestRound),
          best,
          total,
          evaluation -> {
            if (total.isEmpty() || ending.isStopping()) {
              ending.end(JobState.COMPLETED, why);
            } else {
              total
                  .get()
                  .open(
                      evaluation,
                      answers -> {
                        if (!done().isDone()) {
                          answers.ifPresent(all -> history.summed(kept, evaluation, all));
                        }
                        if (!done().isDone() && !ending.isHalted()) {
                          ending.end(JobState.COMPLETED, why);
                        }
                      });
            }
          });
    }
  }

  /** No round rests on that model, so its damage must not hold up the home's other jobs. */
  private void bestIsLost(Throwable failure, int bestRound, int lastRound) {
    if (failure instanceof UserErrorException) {
      ending.end(
          JobState.FAILED,
          "its best model, of round %s, is missing or damaged; that of round %s is kept. `tributary job clone` trains again"
              .formatted(bestRound, lastRound));
    } else {
      ending.cannotGoOn(failure);
    }
  }

  /** The job as it stands now. */
  public JobStatus status() {
    return reporter.status(
        new JobReporter.Position(
            state,
            sites.absence().map(Listing::text).orElse(reason),
            jobRound(),
            stageInWork().filter(any -> !done().isDone()),
            open,
            head,
            sites.connected(),
            sites.absent(),
            sites.members()));
  }

  private final class OwnPhases implements AwaitedSites.Phases, JobEnding.Runner {
    @Override
    public Optional<Phase> open() {
      return open;
    }

    @Override
    public boolean isStarting() {
      return state == ShownState.STARTING;
    }

    @Override
    public boolean isHalted() {
      return ending.isHalted();
    }

    @Override
    public int sequence() {
      return round;
    }

    @Override
    public boolean hasRoundsLeft() {
      return jobRound() < context.spec().rounds() && history.best().whyEnough() == null;
    }

    @Override
    public void beginAnew() {
      open.ifPresent(Phase::abandon);
      open = Optional.empty();
      evaluateInitial(head.orElseThrow());
    }

    @Override
    public void rest(ShownState outcome, String why) {
      state = outcome;
      reason = why;
      open = Optional.empty();
    }

    @Override
    public JobSummary summary() {
      return reporter.summary(state, reason, head);
    }
  }
}
