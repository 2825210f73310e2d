package io.tributary.client.privacy;

import static io.tributary.common.config.UserErrorException.failed;
import static io.tributary.common.config.UserErrorException.refused;
import static io.tributary.common.config.UserErrorException.usage;

import io.tributary.client.config.Budgets;
import io.tributary.client.config.DatasetNames;
import io.tributary.client.config.SiteBudget;
import io.tributary.client.config.SiteTraining;
import io.tributary.client.config.TrainingChoices;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Records;
import io.tributary.client.home.SiteHome;
import io.tributary.client.home.SpendFile;
import io.tributary.client.home.SpendFile.Line;
import io.tributary.client.home.SpendFile.Plan;
import io.tributary.client.terms.PrivateTerms;
import io.tributary.client.terms.ReadyUpdate;
import io.tributary.client.train.PrivateData;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.privacy.Accountant;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.store.HomeLock;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.TaskId;
import io.tributary.training.PrivateSteps;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.DoublePredicate;
import java.util.function.IntToDoubleFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A site's account of its private releases: chooses the noise of each, and refuses what would go
 * beyond the job's epsilon or the site's budget. It believes nothing of a coordinator that would
 * lower a cost. Every refusal is a {@link UserErrorException} in words that the coordinator may
 * hear. Safe on any thread.
 */
public final class SpendAccount {
  private static final Logger LOG = LoggerFactory.getLogger(SpendAccount.class);

  /** A run of which nothing was heard for so long is over. */
  private static final long SILENCE_MILLIS = Duration.ofDays(30).toMillis();

  /** A clock that moves by more has jumped. */
  private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();

  /** At which a site without a budget is shown its epsilon. */
  private static final double SHOWN_DELTA = 1e-6;

  private final SpendFile file; // null: nothing is written
  private final Budgets budgets;
  private final Clock clock;
  private final long openedMillis;
  private final long openedNanos = System.nanoTime();
  private final Map<String, RunSpending> runs = new LinkedHashMap<>();
  private final Map<String, SpendFile.Lost> shown = new TreeMap<>(); // by run
  private final LackingClasses lackingClasses = new LackingClasses();
  private final byte[] secret;

  /**
   * What {@code client budget} shows; each epsilon is at this delta.
   *
   * @param spentWithoutTrust by this site's own noise alone; null unless a run has shared its noise
   */
  public record Statement(
      Double budget,
      double delta,
      double spent,
      double withRunsUnderWay,
      List<Entry> runs,
      Double spentWithoutTrust) {}

  /** One run; the missing rounds are not among the others. */
  public record Entry(
      String run,
      long updates,
      long evaluations,
      long missingRounds,
      double epsilon,
      boolean underWay) {}

  private SpendAccount(SpendFile file, byte[] secretWithoutFile, Budgets budgets, Clock clock) {
    this.file = file;
    this.budgets = budgets;
    this.clock = clock;
    this.openedMillis = clock.millis();
    this.secret =
        file == null
            ? secretWithoutFile
            : file.read(
                line -> run(line.run()).add(line),
                (run, plan) -> run(run).plan = plan,
                lost -> shown.put(lost.run(), lost));
  }

  /** Opens the account of a home that the caller holds. */
  public static SpendAccount open(Path home, Budgets budgets, Clock clock) {
    SpendAccount account = new SpendAccount(new SpendFile(home), null, budgets, clock);
    try {
      account.file.settle();
    } catch (IOException e) {
      throw failed(
          "the spend file in "
              + home
              + " cannot be written ("
              + OneLine.of(e)
              + "): check its disk",
          e);
    }
    return account;
  }

  /** An account that ends with the process. */
  public static SpendAccount inMemory(byte[] secret, SiteBudget budget, Clock clock) {
    return new SpendAccount(null, secret, Budgets.single(budget), clock);
  }

  /** Reads a site's account to look at it, also while its client runs. */
  public static SpendAccount read(Path home, Budgets budgets) {
    return SiteHome.lacksAccount(home)
        ? new SpendAccount(null, SpendFile.newSecret(), budgets, Clock.systemUTC())
        : new SpendAccount(new SpendFile(home), null, budgets, Clock.systemUTC());
  }

  /**
   * Runs whose log a home has, but no receipt and no line: it took no part, or was restored from
   * before them. Runs that its audit has from their beginning, with its answer, are left out.
   */
  public synchronized List<String> strangeRuns(Path home) throws IOException {
    return UnexplainedRuns.in(home).stream()
        .filter(run -> !runs.containsKey(run) && !shown.containsKey(run))
        .toList();
  }

  /**
   * Enters a use of the data that this home does not know of; the site's client must not run.
   *
   * @param judgeSigma noise of one evaluation a round; null for none
   */
  public static void add(
      String home,
      SiteTraining training,
      Budgets budgets,
      String name,
      int rounds,
      double sigma,
      double rate,
      int steps,
      Double judgeSigma) {
    try (HomeLock lock = HomeLock.acquire(Path.of(home))) {
      SiteHome.keepThreads(lock.home(), TrainingChoices.threadsOrAllCores(training));
      var unusedMade = SiteHome.open(lock.home());
      open(lock.home(), budgets, Clock.systemUTC())
          .write(Line.missing(name, rounds, sigma, rate, steps, judgeSigma));
    } catch (IOException e) {
      throw failed(
          "the line was not written (" + OneLine.of(e) + "): check the disk of " + home, e);
    }
  }

  public Budgets budgets() {
    return budgets;
  }

  // ---- after a restore ----

  /** Whether the lines of a run are fewer than these releases. */
  public synchronized boolean lacks(String name, int updates, int evaluations) {
    return lackingRounds(runs.getOrDefault(name, new RunSpending()), updates, evaluations) > 0;
  }

  /** Missing rounds stand for one evaluation more than their number: that of round 0. */
  private static long lackingRounds(RunSpending run, int updates, int evaluations) {
    long unjudged = (long) evaluations - run.judged.size();
    if (run.hasNoisyHead()) {
      return Math.max(updates - run.updates - run.missing, unjudged);
    }
    return Math.max(updates - run.updates, unjudged == 1 ? 1 : unjudged - 1) - run.missing;
  }

  /** From now on nothing is released until this is charged. */
  public synchronized void shown(SpendFile.Lost lost) throws IOException {
    shown.put(lost.run(), lost);
    if (file != null) {
      file.keep(lost);
    }
  }

  /** The runs in which this site has sent more than its spend file says. */
  public synchronized List<String> lostRuns() {
    return shown.values().stream()
        .filter(lost -> lacks(lost.run(), lost.updates(), lost.evaluations()))
        .map(SpendFile.Lost::run)
        .toList();
  }

  /**
   * Charges every round up to the site's last one: after rounds that it had missed, it has used
   * less noise.
   */
  public synchronized void chargeLost() throws IOException {
    for (String name : lostRuns()) {
      SpendFile.Lost lost = shown.get(name);
      RunSpending run = run(name);
      Plan plan = run.plan == null ? lost.plan() : run.plan;
      if (plan.sums() != null) {
        keep(name, plan, plan.whole(), plan.heardMillis());
        for (Line line :
            run.lostLines(
                name,
                lost.updates() - run.updates - run.missing,
                lost.lastRound(),
                lost.evaluations())) {
          write(line);
        }
        continue;
      }
      int rounds =
          (int)
              Math.max(
                  lackingRounds(run, lost.updates(), lost.evaluations()),
                  lost.lastRound() - run.updates - run.missing);
      boolean oneMore = lost.evaluations() > run.judged.size() + run.missing + rounds;
      write(
          Line.missing(
              name,
              rounds,
              plan.sigma(),
              plan.rate(),
              plan.steps(),
              plan.judgeSigma() * (oneMore ? Math.sqrt(rounds / (rounds + 1.0)) : 1)));
    }
  }

  private void requireNothingLost() {
    if (!lostRuns().isEmpty()) {
      throw refused(
          "this site's state directory was restored from an older backup, so its privacy budget is not known: stop its client, and run `tributary client accept-restore` there");
    }
  }

  // ---- before a job ----

  /** Whether a job is this account's matter: all are at a site that requires noise. */
  public boolean governs(JobSpec job) {
    return (budgets.demandsNoise(job)
            && RoundProgram.of(job).evaluation() == RoundProgram.Evaluation.VALIDATION)
        || job.protectsRecords(); // of those, the policy decides
  }

  /**
   * Splits the records for a job; refuses for their number and for missing columns, never for what
   * they hold.
   */
  public PrivateTerms terms(JobSpec job, Supplier<PrivateData> source) {
    requirePrivate(job);
    PrivateData data = source.get();
    if (!data.missingColumns().isEmpty()) {
      throw usage(
          "this site's table has no column for %s: `tributary client data` at the site says what to do"
              .formatted(data.missingColumns()));
    }
    int count = data.records().count();
    SiteBudget budget = budgets.covering(job);
    double delta = Math.max(job.privacy().delta(), budget == null ? 0 : budget.delta());
    if (delta * count >= 1) {
      throw usage(
          "privacy.delta of the %s is %s but must be below 1 / %d, the number of this site's records: lower it"
              .formatted(delta == job.privacy().delta() ? "job" : "site", delta, count));
    }
    Records.Split split = data.records().split(secret, job);
    if ((job.rounds() > 0 ? split.training() : split.heldOut()).length == 0) {
      throw usage(
          "too few records for a %s set (a patient, or a text file, is one record): give the site more, or change the job's data.held-out-share or seed"
              .formatted(job.rounds() > 0 ? "training" : "validation"));
    }
    return new PrivateTerms(job, data, split);
  }

  /** Refuses a job that this account governs but cannot charge. */
  public static void requirePrivate(JobSpec job) {
    if (!job.protectsRecords()) {
      throw refused(
          "this site has a privacy budget, and takes only jobs with privacy.protect: record");
    }
  }

  /**
   * Refuses a run whose rounds to come do not fit, and changes nothing. A run under way has its
   * room.
   *
   * @param name null for a job that is only checked
   */
  public synchronized void check(String name, int roundsBehind, PrivateTerms terms) {
    requireNothingLost();
    requireSteadyClock();
    RunSpending run = runs.getOrDefault(name, new RunSpending());
    if (!hasItsRoom(run)) {
      if (run.plan == null) {
        requirePersons(terms);
      }
      Plan plan = run.plan == null ? plan(terms, "") : run.plan;
      requireRoom(run, plan, Math.min(plan.length(), Math.max(run.round, roundsBehind)));
      compareClasses(name, terms);
    } else if (!lackingClasses.hasExamined(name)) { // it began before a restart
      compareClasses(name, terms);
    }
  }

  /**
   * Refuses a new run in which the noise would hide one record of a person who may have many. Only
   * the job, the site's file and the kind of its files decide that, and not who has how many.
   */
  private void requirePersons(PrivateTerms terms) {
    JobSpec job = terms.job();
    Records records = terms.data().records();
    boolean images =
        job.finetunesOnImages() || job.data().image() != null; // the key is their default
    if (records.arePersons()) {
      return;
    } else if (budgets.datasets().sourceFor(job).map(DataSource::person).isPresent()) {
      throw usage(
          "this site's trainer does not read the column of data.person, so the noise would not hide a person: add that column to the trainer's file");
    } else if (job.data().patientIds() != null && (!images || records.haveIds())) {
      throw usage(
          "by the job's data.patient-ids a person may have several records, and the noise would hide only one: %sadd `person: COLUMN` under `data` in the site's file, which a simulation takes as --config"
              .formatted(
                  images ? "list the images in a table with a column of patients, and " : ""));
    }
  }

  /** A simulation tells its user by itself. */
  private void compareClasses(String name, PrivateTerms terms) {
    if (file != null && name != null) {
      lackingClasses.examine(name, terms);
    }
  }

  public LackingClasses lackingClasses() {
    return lackingClasses;
  }

  /** What is promised of a job, and what it costs, for people. */
  public synchronized List<String> explain(PrivateTerms terms) {
    Plan plan = plan(terms, "");
    return forecast(terms, plan).lines(terms, plan);
  }

  /** Says in one sentence what a job would cost. */
  public synchronized String cost(PrivateTerms terms) {
    Plan plan = plan(terms, "");
    return forecast(terms, plan).cost(plan);
  }

  private SpendForecast forecast(PrivateTerms terms, Plan plan) {
    String dataset = plan.datasetName();
    return new SpendForecast(
        budgets.covering(terms.job()),
        statement(dataset),
        order -> promised(dataset, null, order),
        order ->
            chargedTo(dataset).values().stream()
                .mapToDouble(run -> run.spentWithoutTrust(order))
                .sum(),
        cost -> fits(plan, null, cost),
        file != null);
  }

  private Plan plan(PrivateTerms terms, String jobDigest) {
    Plan plan = NoisePlan.of(terms.job(), jobDigest, terms.rate(), budgets.covering(terms.job()));
    return budgets.datasets().hasNamed()
        ? Kinds.with(plan, "source", budgets.sourceOf(plan.datasetName()))
        : plan;
  }

  /** Release 0.3.0 reserved too little for noise that it shared in digits. */
  private boolean hasItsRoom(RunSpending run) {
    return isUnderWay(run) && !run.sharedInDigits();
  }

  private void requireRoom(RunSpending run, Plan plan, int roundsBehind) {
    int toCome = plan.length() - roundsBehind;
    SiteBudget budget = budgets.covering(plan.datasetName());
    if (budget == null
        || fits(
            plan,
            run,
            order ->
                run.with(
                    plan,
                    budget.partial() && plan.sums() == null ? Math.min(1, toCome) : toCome,
                    order))) {
      return;
    }
    if (run.sharedInDigits()) {
      throw refused(
          "the rest of the job does not fit this site's privacy budget, which now counts the noise that 0.3.0 shared without trust: raise the budget, or stop the job");
    } else if (plan.sums() != null) { // a head that is half solved is not worth its budget
      throw refused(
          "this site's privacy budget would be spent before the head is fitted: lower the job's privacy.epsilon, or stop a job that has reserved it");
    }
    int more =
        IntStream.range(1, toCome)
            .filter(rounds -> !fits(plan, run, order -> run.with(plan, rounds, order)))
            .findFirst()
            .orElse(toCome);
    throw refused(
        "this site's privacy budget would be spent in round %d of %d: lower the job's privacy.epsilon%s"
            .formatted(
                roundsBehind + more,
                plan.rounds(),
                more > 1 ? ", or the site sets privacy.partial: true" : ""));
  }

  /** Whether the budget has room for a run at this cost, beside all others. */
  private boolean fits(Plan plan, RunSpending run, IntToDoubleFunction cost) {
    SiteBudget budget = budgets.covering(plan.datasetName());
    if (budget == null) {
      return true;
    }
    int order = Accountant.budgetOrder(budget.epsilon(), budget.delta());
    return promised(plan.datasetName(), run, order) + cost.applyAsDouble(order)
        <= Accountant.capacity(budget.epsilon(), budget.delta(), order);
  }

  /** The runs that count against the budget which covers a data set. */
  private Map<String, RunSpending> chargedTo(String dataset) {
    Map<String, RunSpending> charged = new LinkedHashMap<>();
    runs.forEach((name, run) -> {
      Plan plan = run.plan == null && shown.containsKey(name) ? shown.get(name).plan() : run.plan;
      if (plan == null || budgets.counts(plan.datasetName(), plan.source(), dataset)) {
        charged.put(name, run);
      }
    });
    return charged;
  }

  /** What all other runs have spent; those under way with their rounds to come. */
  private double promised(String dataset, RunSpending except, int order) {
    return chargedTo(dataset).values().stream()
        .filter(run -> run != except)
        .mapToDouble(run ->
            isUnderWay(run) && run.plan.whole()
                ? run.with(run.plan, Math.max(0, run.plan.length() - run.round), order)
                : run.spent(order))
        .sum();
  }

  // ---- within a run ----

  /**
   * Takes a task of a run on. With the first, the whole run must fit.
   *
   * @param held how many published rounds have an update of this site, as others say
   * @return whether the run is new here
   */
  public synchronized boolean admit(TaskId task, Digest job, PrivateTerms terms, LongSupplier held)
      throws IOException {
    requireSteadyClock();
    requireNothingLost();
    RunSpending run = runs.getOrDefault(task.runId(), new RunSpending());
    if (run.plan != null && !run.plan.job().equals(job.hex())) {
      throw usage("this run began here with another job: submit the job anew");
    }
    boolean isNew = run.plan == null;
    if (isNew) {
      requirePersons(terms);
      compareClasses(task.runId(), terms);
    }
    Plan plan = isNew ? plan(terms, job.hex()) : run.plan;
    long known = run.updates + run.missing;
    long lacking =
        known < task.publishedRounds()
            ? Math.min(held.getAsLong(), task.publishedRounds()) - known
            : 0;
    if (!hasItsRoom(run)) {
      // With what is lacking: a job that was never taken must not leave a line.
      requireRoom(run, plan, task.publishedRounds() - (int) Math.max(0, lacking));
    }
    if (!isUnderWay(run) || clock.millis() - plan.heardMillis() > DAY_MILLIS) {
      boolean whole =
          isUnderWay(run)
              ? plan.whole()
              : fits(
                  plan,
                  run,
                  order ->
                      run.with(
                          plan,
                          plan.length() - task.publishedRounds() + (int) Math.max(0, lacking),
                          order));
      keep(task.runId(), plan, whole, Math.max(1, clock.millis()));
    }
    if (lacking > 0) {
      int published = task.publishedRounds();
      for (Line line :
          plan.sums() == null
              ? List.of(
                  Line.missing(
                      task.runId(),
                      (int) lacking,
                      plan.sigma(),
                      plan.rate(),
                      plan.steps(),
                      plan.judgeSigma()))
              : run(task.runId())
                  .lostLines(
                      task.runId(),
                      lacking,
                      published,
                      plan.sums().schedule().evaluationsBefore(task.round(), plan.rounds()))) {
        write(line);
      }
      if (file != null) {
        LOG.warn(
            "run={} {} rounds have an update of this site that its spend file lacks: they are"
                + " charged now. If this state directory is a restored backup, see docs/how-to/backups.md",
            task.runId(),
            lacking);
      }
    }
    return isNew;
  }

  /**
   * The noise of a round: the least with which the run's lines and all its rounds to come stay
   * within the job's epsilon.
   */
  public synchronized double noise(TaskId task, PrivateTerms terms) {
    RunSpending run = unanswered(task);
    JobSpec job = terms.job();
    int order = run.plan.order();
    if (run
        .hasNoisyHead()) { // the rate changes with the number of records, but a round's cost must
      // not
      double planned = Accountant.cost(run.plan.rate(), run.plan.sigma(), order);
      double sigma =
          NoisePlan.drawable(
              Accountant.leastNoise(
                  noise -> Accountant.cost(terms.rate(), noise, order) <= planned),
              job);
      requireWithinJob(
          job, Line.train(task, sigma, terms.rate(), job.local().steps(), LogEntry.NOTHING));
      return sigma;
    }
    double left =
        Accountant.capacity(job.privacy().epsilon(), job.privacy().delta(), order)
            - run.training(order);
    double toCome = (double) (job.rounds() - task.publishedRounds()) * job.local().steps();
    DoublePredicate enough = sigma -> toCome * Accountant.cost(terms.rate(), sigma, order) <= left;
    double least = NoisePlan.drawable(Accountant.leastNoise(enough), job);
    // A site that has missed rounds may need less noise than planned, which its budget has not
    // reserved.
    DoublePredicate reserved =
        sigma ->
            fits(
                run.plan,
                run,
                at -> run.training(at) + toCome * Accountant.cost(terms.rate(), sigma, at));
    double sigma = least >= run.plan.sigma() || reserved.test(least) ? least : run.plan.sigma();
    requireFit(Line.train(task, sigma, terms.rate(), job.local().steps(), LogEntry.NOTHING));
    return sigma;
  }

  /** Admits a joint step. Others may rely on its noise, so missed rounds do not lower it. */
  public synchronized Plan jointStep(TaskId task, JobSpec job) {
    Plan plan = unanswered(task).plan;
    requireWithinJob(job, Line.train(task, plan.sigma(), plan.rate(), 1, LogEntry.NOTHING));
    return plan;
  }

  /**
   * Charges the samples of an admitted round, durably, and returns their key. The run keeps that
   * key until an update has left under it. So a task that is cancelled or killed costs nothing
   * more, and nobody can have a site draw until a certain record is in.
   */
  public synchronized byte[] draw(TaskId task, double sigma, double rate, int steps)
      throws IOException {
    if (rate == 1) {
      return PrivateSteps.newKey();
    }
    RunSpending run = run(task.runId());
    String key =
        run.openDraw()
            .map(SpendFile.Draw::key)
            .orElseGet(() -> HexFormat.of().formatHex(PrivateSteps.newKey()));
    Plan plan =
        Kinds.with(run.plan, "draw", new SpendFile.Draw(run.sampled, key, sigma, rate, steps));
    keep(task.runId(), plan, plan.whole(), plan.heardMillis());
    return HexFormat.of().parseHex(key);
  }

  /** The noise of an exchange of a noisy head. */
  public synchronized SpendFile.Sums sumNoise(TaskId task, JobSpec job) {
    SpendFile.Sums sums = unanswered(task).nextSums();
    requireWithinJob(
        job,
        Line.train(task, sums.sigma(), 1, sums.schedule().unitsOf(task.round()), LogEntry.NOTHING));
    return sums;
  }

  private RunSpending unanswered(TaskId task) {
    RunSpending run = run(task.runId());
    if (run.chargedThrough >= task.round()) {
      throw usage(
          "this site has trained round %d of this run already, and never trains a private round twice"
              .formatted(run.chargedThrough));
    }
    return run;
  }

  private void requireWithinJob(JobSpec job, Line line) {
    RunSpending run = run(line.run());
    int order = run.plan.order();
    if (run.training(order) + line.steps() * Accountant.cost(line.rate(), line.sigma(), order)
        > Accountant.capacity(job.privacy().epsilon(), job.privacy().delta(), order)) {
      throw refused("this run has spent its epsilon at this site");
    }
    requireFit(line);
  }

  /** How many of a run's evaluations have left half of their cost for a score. */
  public synchronized int savedHalves(TaskId task) {
    return run(task.runId()).savedHalves;
  }

  /** What a run has cost at each of the accountant's orders, without trust in other sites. */
  public synchronized List<Double> costs(String name) {
    return Accountant.ORDERS.stream().map(run(name)::spentWithoutTrust).toList();
  }

  /** The evaluation of a model, if it was released before. */
  public synchronized Optional<Line> judged(TaskId task, Digest model) {
    return Optional.ofNullable(run(task.runId()).judged.get(model.hex()));
  }

  /** The noise of a new evaluation. */
  public synchronized double judgeNoise(TaskId task) {
    double sigma = run(task.runId()).plan.judgeSigma();
    requireFit(Line.judge(task, sigma, LogEntry.NOTHING, 0, 0));
    return sigma;
  }

  /** Charges a release, durably, before it leaves; what does not fit is not written. */
  public synchronized void charge(Line line) throws IOException {
    requireFit(line);
    write(line);
  }

  private void requireFit(Line line) {
    requireNothingLost();
    RunSpending run = run(line.run());
    if (line.kind().equals(Line.JUDGE) && run.evaluations() >= run.plan.evaluations()) {
      throw usage(
          "this site has evaluated as many models of this run as its epsilon allows: rounds + 1");
    }
    RunSpending more = new RunSpending();
    more.add(line);
    if (!fits(
        run.plan,
        run,
        order ->
            Math.max(
                run.charged(order) + more.training(order) + (line.samples() ? 0 : run.drawn(order)),
                (run.judging + more.judging) * order))) {
      throw refused("this site's privacy budget is spent");
    }
  }

  /**
   * Whether a line names an update that waits in the outbox. One with a share of the noise in
   * digits must stay here.
   */
  public synchronized boolean isCharged(ReadyUpdate update) {
    RunSpending run = runs.get(update.task().runId());
    return run != null
        && run.lastUpdate != null
        && !run.isUnsafe(run.lastUpdate)
        && run.lastUpdate.update().equals(update.manifest().digest().hex());
  }

  /** The coordinator still means to go on with a run, so its reservation does not lapse. */
  public synchronized void stillWanted(String name) throws IOException {
    RunSpending run = runs.get(name);
    if (run != null
        && isUnderWay(run)
        && isClockSteady()
        && clock.millis() - run.plan.heardMillis() > DAY_MILLIS) {
      keep(name, run.plan, run.plan.whole(), clock.millis());
    }
  }

  /** A run is over: its rounds to come are free again. */
  public synchronized void ended(String name) throws IOException {
    lackingClasses.forget(name);
    if (runs.containsKey(name) && isUnderWay(run(name))) {
      keep(name, run(name).plan, false, 0);
    }
  }

  /** Every run is over, under whichever budget. */
  public synchronized void endedAll() throws IOException {
    for (String name : runs.keySet()) {
      ended(name);
    }
  }

  /** Whether a run has ended, or has been silent for long by a clock that has not jumped. */
  public synchronized boolean isOver(String name) {
    return runs.containsKey(name) && !isUnderWay(run(name)) && isClockSteady();
  }

  private boolean isUnderWay(RunSpending run) {
    return run.plan != null
        && run.plan.heardMillis() != 0
        && clock.millis() - run.plan.heardMillis() <= SILENCE_MILLIS + DAY_MILLIS;
  }

  private boolean isClockSteady() {
    long now = clock.millis();
    return file == null
        || Math.abs(
                now - openedMillis - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - openedNanos))
            <= DAY_MILLIS;
  }

  private void requireSteadyClock() {
    if (!isClockSteady()) {
      throw usage(
          "this site's clock has jumped by more than a day, to %s: set it right, or if it is right start the client again"
              .formatted(clock.instant().truncatedTo(ChronoUnit.SECONDS)));
    }
  }

  // ---- the lines ----

  /** What is spent, run by run. */
  public Statement statement() {
    return statement(DatasetNames.DEFAULT);
  }

  /** Returns what each run has cost that has released anything, at the delta of its budget. */
  public synchronized Map<String, Double> epsilonByRun() {
    Map<String, Double> costs = new LinkedHashMap<>();
    for (String dataset : budgets.datasets().byName().keySet()) {
      statement(dataset).runs().stream()
          .filter(run -> run.epsilon() > 0)
          .forEach(run -> costs.putIfAbsent(run.run(), run.epsilon()));
    }
    return costs;
  }

  /**
   * Returns the largest epsilon, in whole hundredths, of one more job of Gaussian sums that a data
   * set's budget has room for. Their cost is proportional to the order. That of sampled steps is
   * not, so DP-SGD of the same epsilon may take more or less room at the budget's order.
   */
  public synchronized double largestJobThatFits(String dataset) {
    SiteBudget budget = Objects.requireNonNull(budgets.covering(dataset));
    int checked = Accountant.budgetOrder(budget.epsilon(), budget.delta());
    double room =
        Accountant.capacity(budget.epsilon(), budget.delta(), checked)
            - promised(dataset, null, checked);
    if (room <= 0 || !lostRuns().isEmpty()) {
      return 0;
    }
    double epsilon = Accountant.epsilon(order -> room * order / checked, budget.delta());
    return Math.floor(100 * epsilon + 1e-9) / 100;
  }

  /** The data set that has spent the most; of equals, the first by name. */
  public synchronized String mostSpentDataset() {
    return Collections.max(
        budgets.datasets().byName().keySet(),
        Comparator.comparingDouble(name -> statement(name).spent()));
  }

  /** What is spent of the budget that covers a data set. */
  public synchronized Statement statement(String dataset) {
    SiteBudget budget = budgets.covering(dataset);
    Map<String, RunSpending> charged = chargedTo(dataset);
    double delta = budget == null ? SHOWN_DELTA : budget.delta();
    List<Entry> entries = new ArrayList<>();
    charged.forEach((name, run) ->
        entries.add(
            new Entry(
                name,
                run.updates,
                run.judged.size(),
                run.missing,
                Accountant.epsilon(run::spent, delta),
                isUnderWay(run))));
    return new Statement(
        budget == null ? null : budget.epsilon(),
        delta,
        Accountant.epsilon(
            order -> charged.values().stream().mapToDouble(run -> run.spent(order)).sum(), delta),
        Accountant.epsilon(order -> promised(dataset, null, order), delta),
        entries,
        charged.values().stream().anyMatch(RunSpending::reliesOnOthers)
            ? Accountant.epsilon(
                order ->
                    charged.values().stream()
                        .mapToDouble(run -> run.spentWithoutTrust(order))
                        .sum(),
                delta)
            : null);
  }

  private void keep(String name, Plan plan, boolean whole, long heardMillis) throws IOException {
    Plan heard =
        new Plan(
            plan.job(),
            plan.order(),
            plan.rounds(),
            plan.rate(),
            plan.steps(),
            plan.sigma(),
            plan.judgeSigma(),
            whole,
            heardMillis,
            plan.dataset(),
            plan.source(),
            plan.sums(),
            plan.ownSigma(),
            plan.draw());
    if (file != null) {
      file.keep(name, heard);
    }
    run(name).plan = heard;
  }

  private void write(Line line) throws IOException {
    requireSteadyClock();
    if (file != null) {
      file.append(line, clock.instant().truncatedTo(ChronoUnit.SECONDS));
    }
    run(line.run()).add(line);
  }

  private RunSpending run(String name) {
    return runs.computeIfAbsent(name, any -> new RunSpending());
  }
}
