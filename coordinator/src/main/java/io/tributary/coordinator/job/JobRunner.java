package io.tributary.coordinator.job;

import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.exchange.Stage;
import io.tributary.common.job.RoundRules;
import io.tributary.common.job.internal.ShownState;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.RoundStep;
import io.tributary.common.receipts.StatementException;
import io.tributary.common.runtime.Logs;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.OpenAnswer;
import io.tributary.coordinator.ledger.AttemptRow;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.ModelRow;
import io.tributary.coordinator.ledger.UploadRow;
import io.tributary.coordinator.round.EvaluationPlan;
import io.tributary.coordinator.round.EvaluationState;
import io.tributary.coordinator.round.Recovered;
import io.tributary.coordinator.round.RoundEffect;
import io.tributary.coordinator.round.RoundPlan;
import io.tributary.coordinator.round.RoundState;
import io.tributary.coordinator.round.SiteState;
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
 * <p>All state belongs to one thread, the owner's: whoever has news (connections, timers, finished
 * disk work, the admin API, a signal) hands it over through the owner's queue and calls nothing
 * here from elsewhere. Under Netty and in a deterministic test it is this same class.
 */
public final class JobRunner {
  private static final Logger LOG = LoggerFactory.getLogger(JobRunner.class);

  /**
   * The job is to end before its last round.
   *
   * @param state that it is to have in the ledger
   * @param reason for people
   */
  private record Halt(JobState state, String reason) {
    boolean isPause() {
      return state.isPaused();
    }
  }

  private final JobContext context;

  private final LedgerAnswers answers;
  private final TaskMessages messages;
  private final JobInbox inbox;
  final RoundPlans plans;
  private final AwaitedSites sites;
  private final RoundHistory history;
  private final BoundedSites bounded;
  private final JobReporter reporter;
  private final CompletableFuture<JobSummary> done = new CompletableFuture<>();
  private Optional<Phase> open = Optional.empty();
  private Optional<Halt> halt = Optional.empty();
  private TestData test; // null but in a simulation

  // ---- what people are told ----
  private ShownState state = ShownState.STARTING;
  private String reason;
  private int round; // of the ledger

  private Optional<ModelReference> head = Optional.empty();

  /** The entry of the head, sent to every site and read once for all: it never changes. */
  private Optional<Envelope> newestEntry = Optional.empty();

  /**
   * Puts a job together; nothing happens before {@link #start}.
   *
   * @param job as the ledger has it
   * @param owner the job's only thread
   * @param journal is given the record of every ended attempt, and returns at once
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
      List<String> statedTimes) {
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
    this.answers = new LedgerAnswers(ledger, limits);
    this.messages = new TaskMessages(context, answers);
    this.history = new RoundHistory(context);
    this.bounded = new BoundedSites(ledger, job);

    this.reporter = new JobReporter(context, history, bounded, context.now());
    this.inbox = new JobInbox(context, answers, messages, () -> open);
    this.plans = new RoundPlans(context, history);
    this.sites = new AwaitedSites(context, history, plans, inbox, new OwnPhases());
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
    return done;
  }

  /** Names what a job with {@code evaluate.on: test} is judged on; before {@link #start}. */
  public void judgeOn(TestData data) {
    test = data;
  }

  /** Names who selects each round's sites; before {@link #start}. */
  public void chooseBy(SiteChooser other) {
    plans.chooser = other;
  }

  /** Lets the cohort grow with sites that are enrolled later; before {@link #start}. */
  public void takeAllSites() {
    plans.takesAllSites = true;
  }

  /** Names the sites for which the plan has added secure aggregation; before {@link #start}. */
  public void hideSmallSites(List<String> small) {
    plans.smallSites = small;
  }

  /** Starts the job, or goes on with it where the ledger says that it stands. */
  public void start() {
    history.restore();
    JobRow row = context.ledger().job(context.runId()).orElse(context.job());
    if (row.state().isEnded()) {
      inbox.isAnswering = true;
      leave(row.state().shown(), row.reason());
      return;
    }
    Optional<ModelRow> published = context.ledger().head(context.runId());
    if (published.isPresent()) {
      whenDone(context.models().reopen(published.get()), this::reopened);
    } else {
      whenDone(context.models().initialise(), this::initialised);
    }
  }

  // ---- what sites and the operator do ----

  /** A site connected. */
  public void siteConnected(SiteName site) {
    sites.connected.add(site);
    inbox.forget(site);
    messages.connected(site);
    open.ifPresent(phase -> phase.connected(site));
    messages.deliverMissed(site);
    if (!done.isDone()) {
      sendNewestEntry(site);
    }
    sites.beginIfMembersAreHere();
  }

  /** A site has declined the whole job; its open task ends at once. */
  public void declined(SiteName site, String why) {
    sites.roundZero.declines.put(site, why);
    sites.connected.remove(site); // or a phase that begins within this step would draw it
    open.ifPresent(phase -> phase.declined(site, why));
  }

  /**
   * A site waits for its steward, its data or the end of its quiet hours. That costs no attempt.
   */
  public void postponed(SiteName site) {
    open.ifPresent(phase -> phase.postponed(site));
  }

  /** Lets a round that waits for sites ask one again whose task has failed. */
  public void askAgain(SiteName site) {
    if (sites.connected.contains(site) && sites.onlyWaits()) {
      roundDriver().ifPresent(driver -> driver.connected(site));
    }
  }

  /** Whether a site was offered this task, and has not answered yet. */
  public boolean awaitsAnswer(SiteName site, TaskId task) {
    return open.filter(phase -> phase.owns(task) && phase.isOpen(site, task))
        .filter(phase -> phase.state().tasks().get(site).state() instanceof SiteState.Offered)
        .isPresent();
  }

  /** Makes the open round forget who has refused in it; before {@link #start}. */
  public void forgetRefusals() {
    plans.forgetsRefusals = true;
  }

  /** Says which slow sites the job waits for after a default deadline, and for how long. */
  public Optional<String> delay() {
    return open.filter(any -> !isHalted()).flatMap(Phase::delay);
  }

  /** Says how long the job will take, if it is a long one. */
  public Optional<String> forecast() {
    return context.forecast().sentence();
  }

  /** A site connected, whichever job it works for: openings are no tasks. */
  public void memberConnected(SiteName site) {
    roundDriver().flatMap(RoundDriver::opening).ifPresent(opening -> opening.connected(site));
  }

  /** A member answered; an answer that is not needed any more is ignored. */
  public void memberAnswered(SiteName site, OpenAnswer answer) {
    roundDriver().ifPresent(driver -> driver.memberAnswered(site, answer));
  }

  /** Whether the job waits for its members only, whom no other job keeps from it. */
  public boolean isOpening() {
    return open.filter(phase -> phase.state() instanceof RoundState.Opening).isPresent();
  }

  private Optional<RoundDriver> roundDriver() {
    return open.filter(RoundDriver.class::isInstance).map(RoundDriver.class::cast);
  }

  /** A site's connection is gone, and with it what it said and was not answered. */
  public void siteDisconnected(SiteName site) {
    sites.connected.remove(site);
    inbox.forget(site);
    open.ifPresent(phase -> phase.disconnected(site));
  }

  /** A site may take no part any more; whether it is connected is told apart from that. */
  public void siteEjected(SiteName site) {
    open.ifPresent(phase -> phase.ejected(site));
  }

  /** A site sent a message. */
  public void received(SiteName site, Envelope message) {
    inbox.received(site, message);
  }

  /** Chunks of an update have arrived. */
  public void uploadAdvanced(SiteName site, TaskId task, long doneBytes, long totalBytes) {
    if (open.orElse(null) instanceof RoundDriver driver && driver.owns(task)) {
      driver.uploadAdvanced(site, task, doneBytes, totalBytes);
    }
  }

  /** Ends the job in order; {@link #done} tells when. */
  public void stop(String why) {

    if (halt.filter(wanted -> !wanted.isPause()).isPresent() || done.isDone()) {
      return;
    }
    halt = Optional.of(new Halt(JobState.STOPPED, why));
    open.ifPresentOrElse(phase -> phase.stop(why), this::haltWhenIdle);
  }

  /**
   * Puts the job aside: open tasks are withdrawn, the attempt and its committed updates stay in the
   * ledger, and another runner may go on with them as soon as {@link #done} has completed.
   */
  public void pause(String why) {
    setAside(new Halt(JobState.PAUSED, why));
  }

  /** Returns the ledger's state for a job that was put aside. */
  public JobState pausedAs() {
    return halt.orElseThrow().state();
  }

  private void setAside(Halt wanted) {
    if (halt.isPresent() || done.isDone()) {
      return;
    }
    halt = Optional.of(wanted);
    if (open.map(phase -> phase.pause(wanted.reason())).orElse(true)) {
      haltWhenIdle();
    }
  }

  /** The process stops: writes down the elapsed time, tells no site, and is done at once. */
  public void suspend(String why) {
    if (!done.isDone()) {
      open.ifPresent(Phase::suspend);
      inbox.isAnswering = false; // "not open" would make sites drop what the next start still takes
      leave(ShownState.SUSPENDED, why);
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
    if (done.isDone()) {
      return;
    }
    try {
      open.ifPresent(Phase::abandon);
      inbox.isAnswering = false;
      leave(ShownState.SUSPENDED, why);
    } catch (RuntimeException | Error e) {
      LOG.error("job={} could not end in order", context.runId(), e);
      boolean unusedFirst = done.completeExceptionally(e);
    }
  }

  /**
   * Whether a site may have a task open here. Also while nothing is open yet: a job that is being
   * taken up may go on with the tasks that it had.
   */
  public boolean worksFor(SiteName site) {
    return open.map(phase -> phase.state().tasks().get(site))
        .map(task -> task.state().isWorking())
        .orElse(open.isEmpty() && !sites.isOnHold());
  }

  // ---- one phase after the other, from wherever the ledger says that the job stands ----

  private boolean isHalted() {
    return halt.isPresent() || done.isDone();
  }

  private <T> void whenDone(CompletableFuture<T> work, Consumer<T> then) {
    context.pending().whenDone(work, then, this::cannotGoOn);
  }

  private void initialised(ModelReference initial) {
    published(initial);
    if (!isHalted()) {
      evaluateInitial(initial);
    }
  }

  /** A new head: every connected site gets its entry. */
  private void published(ModelReference model) {
    head = Optional.of(model);
    history.classes.published(model);
    newestEntry = answers.entries(context.runId(), model.round(), 1);
    sites.connected.forEach(this::sendNewestEntry);
  }

  private void sendNewestEntry(SiteName site) {
    newestEntry.ifPresent(entry -> context.gateway().send(site, entry));
  }

  private void reopened(ModelReference model) {
    round = model.round();
    published(model);
    if (isHalted()) {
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
    if (isHalted()) {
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

  private RoundEffect.RecordAttempt aborted(int ofRound, AttemptRow row) {
    List<UploadRow> uploads = context.ledger().uploads(context.runId(), ofRound);
    return new RoundEffect.RecordAttempt(
        row.attempt(), Optional.empty(), row.reason(), AttemptRows.ended(row, uploads));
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
      history.aborted(base, aborted(next, row));
    }
    if (failed) {
      end(JobState.FAILED, failure(row.reason()));
      return;
    }
    List<UploadRow> uploads = context.ledger().uploads(context.runId(), next);
    Recovered known = AttemptRows.recovered(row, uploads);
    train(
        base,
        Optional.of(
            base.next().sites() instanceof RoundStep.RollCall || plans.forgetsRefusals
                ? known.withoutRefusals()
                : known));
  }

  private void evaluateInitial(ModelReference initial) {
    if (sites.awaitsMembers(why -> end(JobState.FAILED, why))) {
      return;
    }
    history.start();
    if (context.spec().evaluatesOnTest()) {
      history.initial(initial.digest(), test.judge(initial));
      nextRound();
      return;
    }
    evaluate(
        plans.evaluation(
            0,
            sites.roundZero.wantedSites(),
            context.spec().round().startWaitMillis(),
            Optional.empty()),
        initial,
        finished -> {
          if (sites.isHeld(
              Optional.of(RoundZero.answering(finished)), () -> evaluateInitial(initial))) {
            return;
          }
          RoundZero.Outcome outcome = sites.roundZero.conclude(initial, finished);
          switch (outcome.next()) {
            case GO_ON -> nextRound();
            case REPEAT -> evaluateInitial(initial);
            case PAUSE -> pause(outcome.reason());
            case STRAND -> setAside(new Halt(JobState.STRANDED, outcome.reason()));
            case FAIL -> end(JobState.FAILED, outcome.reason());
          }
        });
  }

  private void evaluate(
      EvaluationPlan plan, ModelReference model, Consumer<EvaluationState.Finished> then) {
    state = ShownState.EVALUATING;
    open(
        new EvaluationDriver(
            context,
            messages,
            plan,
            model,
            history,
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
    if (halt.isPresent()) {
      haltWhenIdle();
    } else if (base.ending().isPresent()) {
      String failure = base.ending().orElseThrow().failure();
      end(failure == null ? JobState.COMPLETED : JobState.FAILED, failure);
    } else if (base.next().round() > context.spec().rounds()
        || history.best().whyEnough() != null) {
      finish(base);
    } else if (!context.program().isOpenToClasses(base.next(), base.untrained().isPresent())
        || !sites.isHeld(Optional.empty(), this::nextRound)) {
      round = base.round() + 1;
      if (base.round() == 0 || base.isResult()) {
        history.start();
      }
      train(base, Optional.empty());
    }
  }

  private void train(ModelReference base, Optional<Recovered> recovered) {
    try {
      if (context.masks().isPresent()) {
        context
            .masks()
            .get()
            .found(
                context.crash(),
                site -> history.frozen().admits(site) && !sites.roundZero.hasLeft(site));
      }
    } catch (StatementException e) {
      end(JobState.FAILED, e.getMessage());
      return;
    }
    state = ShownState.TRAINING;
    Optional<Set<SiteName>> chosen = plans.sites(base);
    RoundPlan plan =
        plans.round(base.next(), chosen, recovered, sites.connected, sites.absent.size());
    open(
        new RoundDriver(
            context, messages, plan, chosen, base, recovered, history, this::roundEnded));
  }

  private void open(Phase next) {
    open = Optional.of(next);
    next.begin(new TreeSet<>(sites.connected));
    inbox.release();
  }

  private void roundEnded(RoundDriver.Ending ending) {
    if (ending instanceof RoundDriver.Published published) {
      roundPublished(published.attempt(), published.model());
    } else if (ending instanceof RoundDriver.Failed failed) {
      roundFailed(failed.reason());
    } else if (ending instanceof RoundDriver.SetAside aside) {
      halt = halt.or(() -> Optional.of(new Halt(aside.state(), aside.reason())));
      haltWhenIdle();
    }
  }

  private void roundFailed(String why) {
    closePhase();
    if (halt.filter(wanted -> !wanted.isPause()).isPresent()) {
      halted();
    } else {
      end(JobState.FAILED, failure(why));
    }
  }

  private String failure(String why) {
    return (stageInWork().filter(Stage::isExchange).isPresent()
            ? "solving the head"
            : "round " + jobRound())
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
    published(model);
    bounded.roundPublished(newestEntry.map(sent -> sent.getLogEntries().getEntries(0)));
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
    if (halt.isEmpty()) { // whoever is there has just taken part
      judge(model, result, 1);
    } else if (halt.get().isPause()) { // it came meanwhile; the model is evaluated later
      haltWhenIdle();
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
      evaluated(result, test.judge(model));
    } else if (model.scores().isPresent() && !plans.asksOwnScores(model.round())) {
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

  // ---- how the job ends ----

  /**
   * No more rounds. A finished model that is not the newest is evaluated once more: that brings it
   * to every site before the job ends, and this process with it.
   */
  private void finish(ModelReference newest) {
    RoundRecord kept = history.best().kept(true).orElseThrow();
    int last = newest.next().roundsDone();
    String why = last < context.spec().rounds() ? history.best().whyEnough() : null;
    if (context.spec().rounds() == 0 && kept.heldOut().loss() == null) {
      end(
          JobState.FAILED,
          kept.heldOut().sites().stream()
              .filter(site -> site.reason() != null && context.spec().asksStatistics())
              .findFirst()
              .map(site -> "too few sites gave statistics; " + site.site() + ": " + site.reason())
              .orElse(kept.heldOut().whyNoLoss()));
    } else if (kept.round() == last && kept.modelDigest().equals(newest.digest())) {
      end(JobState.COMPLETED, why);
    } else {
      RoundRules rules = context.spec().round();
      context
          .pending()
          .whenDone(
              context.models().finish(kept.round(), kept.modelDigest()),
              model -> {
                if (context.spec().evaluatesOnTest()) {
                  end(JobState.COMPLETED, why);
                } else if (!isHalted()) {
                  evaluate(
                      Kinds.with(
                          plans.evaluation(
                              round, rules.quorum(), rules.rejoinGraceMillis(), Optional.empty()),
                          "round",
                          kept.round()),
                      model,
                      again -> end(JobState.COMPLETED, why));
                } else if (halt.filter(wanted -> !wanted.isPause()).isPresent()) {
                  end(JobState.COMPLETED, why); // nothing was left to stop
                }
              },
              // No round rests on that model, so its damage must not hold up the home's other jobs.
              failure -> {
                if (failure instanceof UserErrorException) {
                  end(
                      JobState.FAILED,
                      "its best model, of round %s, is missing or damaged; that of round %s is kept. `tributary job clone` trains again"
                          .formatted(kept.round(), last));
                } else {
                  cannotGoOn(failure);
                }
              });
    }
  }

  /** Ends the job as it was asked to, once nothing is open: a round may have to fold first. */
  private void haltWhenIdle() {
    context.pending().whenIdle(this::halted);
  }

  /** Nothing is open and nothing under way any more. */
  private void halted() {
    Halt wanted = halt.orElseThrow();
    if (wanted.isPause()) {
      leave(ShownState.PAUSED, wanted.reason());
    } else {
      end(JobState.STOPPED, wanted.reason());
    }
  }

  /** Nothing has become of the job: it goes on at the next start, when the cause is mended. */
  private void cannotGoOn(Throwable failure) {
    if (done.isDone()) {
      return;
    }
    String why = PendingWork.reason(failure);
    if (failure instanceof UserErrorException refused) {
      state = ShownState.FAILED;
      reason = why;
      boolean unusedFirst = done.completeExceptionally(refused);
    } else {
      leave(ShownState.SUSPENDED, "the job cannot be taken up: " + why);
    }
  }

  /** The job is over; that is durable before any site hears of it. */
  private void end(JobState outcome, String why) {
    if (done.isDone()) {
      return;
    }
    String told = why == null ? "" : why;
    context.ledger().setJobState(context.runId(), outcome, told);
    context.crash().reached(CrashMoment.JOB_ENDED);
    inbox.isAnswering = true;
    if (round > 0) {
      context.uploads().roundEnded(round);
    }
    try {
      context
          .gateway()
          .broadcast(
              LedgerAnswers.jobEnded(
                  context.ledger(), context.job().in(outcome, told), history.best()));
    } finally { // a caller waits for the end, whatever became of the message
      leave(outcome.shown(), why);
    }
  }

  /** This runner's part is over. */
  private void leave(ShownState outcome, String why) {
    state = outcome;
    context.gateway().needChanged();
    reason = why == null || why.isEmpty() ? null : why;
    open = Optional.empty();
    LOG.info("job={} {}{}", context.runId(), outcome, why == null ? "" : ": " + why);
    try {
      boolean unusedFirst = done.complete(reporter.summary(state, reason, head));
    } catch (RuntimeException | Error e) {
      LOG.error("job={} has no summary", context.runId(), e);
      boolean unusedFirst = done.completeExceptionally(e);
    }
  }

  /** The job as it stands now. */
  public JobStatus status() {
    return reporter.status(
        new JobReporter.Position(
            state,
            sites.absence().orElse(reason),
            jobRound(),
            stageInWork().filter(any -> !done.isDone()),
            open,
            head,
            sites.connected,
            sites.absent,
            sites.members()));
  }

  private final class OwnPhases implements AwaitedSites.Phases {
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
      return JobRunner.this.isHalted();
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
  }
}
