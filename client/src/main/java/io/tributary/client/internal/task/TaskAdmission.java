package io.tributary.client.internal.task;

import io.tributary.client.SiteConfig;
import io.tributary.client.SitePolicy;
import io.tributary.client.SiteSetup;
import io.tributary.client.SiteTraining;
import io.tributary.client.data.DataProblem;
import io.tributary.client.data.SiteData;
import io.tributary.client.internal.analysis.ReleaseGate;
import io.tributary.client.internal.analysis.SiteAnalysis;
import io.tributary.client.internal.consent.JobExaminer;
import io.tributary.client.internal.consent.JobExaminer.Finding;
import io.tributary.client.internal.consent.PolicyChecks;
import io.tributary.client.internal.consent.SiteConsent;
import io.tributary.client.internal.home.StoredResults;
import io.tributary.client.internal.privacy.SpendAccount;
import io.tributary.client.internal.storage.ClientStorage;
import io.tributary.client.internal.terms.PrivateTerms;
import io.tributary.client.internal.terms.RecentKeys;
import io.tributary.client.internal.terms.SiteDatasets;
import io.tributary.client.internal.terms.TaskOrder;
import io.tributary.client.internal.terms.TrainingChoices;
import io.tributary.client.internal.terms.UpdateTerms;
import io.tributary.client.refusals.Outlook;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.ModelTrainer;
import io.tributary.client.train.PrivateData;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.internal.data.Datasets;
import io.tributary.common.base.BalancedRounds;
import io.tributary.common.base.FittedRounds;
import io.tributary.common.base.TunedDefaults;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.TaskJobs;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.SiteCheck;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.CheckAnswer;
import io.tributary.common.wire.v1.CheckRequest;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Obstacle;
import io.tributary.common.wire.v1.Verdict;
import io.tributary.training.finetune.MemoryNeed;
import java.io.IOException;
import java.time.Clock;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether this site takes a task on, before anything of it is stored or computed; used by
 * {@link ClientTasks}. A coordinator may be careless or hostile: everything it offers is checked.
 */
public final class TaskAdmission implements JobExaminer {
  private static final Logger LOG = LoggerFactory.getLogger(TaskAdmission.class);

  /** What a run's id has after the job's name: it tells runs of one job apart. */
  private static final Pattern RUN_SUFFIX = Pattern.compile("\\.[0-9a-f]{8}");

  /**
   * Data that a run has just waited for is not read again for it, or slow data would never be
   * ready.
   */
  private static final long JUST_READ_MILLIS = 60_000;

  /** How long an answer waits for tokens. A coordinator waits 7 seconds for that to a check. */
  static final long ANSWER_MILLIS = 3_000;

  private final SiteSetup setup;
  private final SiteDatasets datasets;
  private final Clock clock;
  private final LocalTrainer trainer;
  private final Function<TransformerConfig, MemoryNeed> memoryNeed;
  private final Function<JobSpec, Optional<SiteData>> data;
  private final Map<String, Long> examinedMillis = RecentKeys.map(); // first, by run

  final SiteClasses classes;
  private final ClientStorage storage;
  private final ReleaseGate gate;
  private final SpendAccount account;
  private final Map<String, Digest> begun = RecentKeys.map(); // the job, by run
  private final Map<String, Long> waitedMillis =
      RecentKeys.map(); // for its data, by the job's name
  private byte[] lastJson;
  private JobSpec lastJob;

  public TaskAdmission(
      SiteSetup setup,
      SiteDatasets datasets,
      LocalTrainer trainer,
      Function<TransformerConfig, MemoryNeed> memoryNeed,
      Function<JobSpec, Optional<SiteData>> data,
      ClientStorage storage,
      ReleaseGate gate,
      Clock clock) {
    this.datasets = datasets;
    this.clock = clock;
    this.gate = gate;
    this.setup = setup;
    this.trainer = trainer;
    this.memoryNeed = memoryNeed;
    this.data = data;
    this.classes = new SiteClasses(data);
    this.storage = storage;
    this.account = storage.account(setup.site());
  }

  SiteDatasets datasets() {
    return datasets;
  }

  ReleaseGate gate() {
    return gate;
  }

  /**
   * Takes a task on.
   *
   * @param jobJson as it was offered
   * @throws TaskRefusedException if this site will not do it, with a reason for the coordinator
   */
  public TaskOrder admit(TaskId id, byte[] jobJson, Manifest model, long updatesHeld) {
    try {
      TaskOrder order =
          new TaskOrder(
              id,
              Digest.sha256(jobJson),
              model,
              terms(id, jobJson, model),
              null,
              null,
              TaskJobs.isOne(jobJson));
      PrivateTerms privacy = order.terms().privacy();
      if (privacy != null
          && account.admit(
              id,
              order.jobDigest(),
              privacy,
              () -> Math.max(updatesHeld, storage.folded(id.runId())))) {
        privacy
            .data()
            .findings()
            .get()
            .forEach(finding -> LOG.warn("run={} {}", id.runId(), finding));
      }
      if (!storage.isSimulated()) {
        begun.put(id.runId(), order.jobDigest());
        waitedMillis.remove(order.terms().job().name());
      }
      return order;
    } catch (TaskRefusedException e) {
      noteWait(job(jobJson), e);
      throw e;
    } catch (IOException e) {
      LOG.error("task={} cannot write the spend file: {}", id, e.toString());
      throw new TaskRefusedException(
          "this site cannot write its spend file", Outlook.PASSING.cause(e));
    } catch (UserErrorException e) {
      throw new TaskRefusedException(e.getMessage(), e);
    } catch (IllegalArgumentException | ArithmeticException e) {
      // A model whose sizes pass one by one but not together; the words are about the job alone,
      // for what knows of this site's data throws within guarded.
      throw new TaskRefusedException("the job does not hold together: " + e.getMessage(), e);
    }
  }

  /**
   * The base model that must come before an offer can be admitted; none if the site refuses the job
   * anyway.
   */
  Optional<BaseModel> lackingBase(byte[] jobJson) {
    JobSpec job;
    try {
      job = job(jobJson);
      if (job.model().base() == null || objection(job).isPresent()) {
        return Optional.empty();
      }
      requireRoom(job);
    } catch (UserErrorException | IllegalArgumentException | ArithmeticException e) {
      return Optional.empty(); // admit says why
    }
    return storage
        .bases()
        .filter(bases -> !bases.has(job.model().base()))
        .map(any -> job.model().base());
  }

  /** Refuses a model with a base that the engine which would get it lacks, or has no memory for. */
  private void requireRoom(JobSpec job) {
    if (job.model().base() == null) {
      return;
    }
    TransformerConfig model = (TransformerConfig) job.modelConfig();
    memoryNeed.apply(model).objection().ifPresent(TaskAdmission::refuseFor);
  }

  /** A job is offered again in every round. */
  private JobSpec job(byte[] json) {
    if (storage.isSimulated()) {
      return storage.job(json);
    }
    if (!Arrays.equals(json, lastJson)) {
      lastJob = storage.job(json);
      lastJson = json;
    }
    return lastJob;
  }

  private UpdateTerms terms(TaskId id, byte[] jobJson, Manifest model) {
    JobSpec job = job(jobJson);
    boolean trains = id.kind() == TaskId.Kind.TRAIN;
    String run = id.runId();
    if (!run.startsWith(job.name())
        || !RUN_SUFFIX.matcher(run.substring(job.name().length())).matches()) {
      throw new TaskRefusedException(
          ("the task is of run %s but the job is named %s: a run's id is its job's name, a dot and"
                  + " 8 hexadecimal digits")
              .formatted(run, job.name()));
    }
    if (storage.hasForked(run)) {
      throw new TaskRefusedException(
          "the coordinator has signed two histories of this run: see this site's log");
    }
    if (id.round() < (trains ? 1 : 0) || id.round() > RoundProgram.of(job).maxSequence()) {
      throw new TaskRefusedException(
          "round is " + id.round() + " but the job has rounds 1 to " + job.rounds());
    }
    objection(job).ifPresent(TaskAdmission::refuseFor);
    requireRoom(job);
    long expected =
        PolicyChecks.modelBytes(job) + (id.round() > (trains ? 1 : 0) ? job.sentVectorBytes() : 0);
    // An older model that is evaluated again comes without the algorithm's vector.
    if (model.totalBytes() != expected
        && (trains || model.totalBytes() != PolicyChecks.modelBytes(job))) {
      throw new TaskRefusedException(
          "the offered model has %s bytes but the job's layout has %s"
              .formatted(model.totalBytes(), expected));
    }
    if (!storage.isSimulated() && !Digest.sha256(jobJson).equals(begun.get(run))) {
      reload(job);
    }
    if (job.analysis() != null) {
      return new UpdateTerms(job, SiteAnalysis.PLAN, setup.limits());
    }
    if (account.governs(job)) {
      return new UpdateTerms(
          privateTerms(
              job,
              datasets.policyFor(job),
              setup.training(),
              () -> storage.saving(job, run, "", () -> records(job, trainer)),
              account),
          setup.limits());
    }
    // An evaluation is the same for every choice.
    JobSpec here = trains ? TrainingChoices.chosen(setup.training(), job) : job;
    LocalPlan plan = guarded(here, () -> storage.saving(job, run, "", () -> plan(run, here)));
    if (trains) {
      PolicyChecks.objectionToSteps(datasets.policyFor(job), plan.steps() * job.passes())
          .ifPresent(TaskAdmission::refuseFor);
    }
    return new UpdateTerms(here, plan, setup.limits());
  }

  private LocalPlan plan(String run, JobSpec job) {
    Optional<StoredResults> results =
        storage.results(run).filter(any -> trainer.drawsFreshNoise(job));
    try {
      return results.isEmpty()
          ? trainer.plan(job)
          : trainer.planInRun(job, results.get().runSecret());
    } catch (IOException e) {
      LOG.error("run={} cannot keep its secret: {}", run, e.toString());
      throw new TaskRefusedException(
          "this site cannot keep the run's secret: its log says why", Outlook.PASSING.cause(e));
    }
  }

  /**
   * Says whether this site would train a job, by the rules by which it takes a task.
   *
   * @param objection of its steward, its quiet hours or its file, which spares reading the data
   * @return empty if it may wait, and its texts are still being tokenized
   */
  Optional<Envelope> answer(
      CheckRequest request, Optional<SiteConsent.Answer> objection, boolean mayWait) {
    byte[] jobJson = request.getJobJson().toByteArray();
    try {
      JobSpec job = JobSpec.fromJson(jobJson);
      Obstacle obstacle =
          PolicyChecks.exceedsALimit(datasets.policyFor(job), job)
              ? Obstacle.OBSTACLE_LIMIT
              : Obstacle.OBSTACLE_OTHER;
      SiteCheck check;
      if (objection.isPresent()) {
        check = new SiteCheck(null, objection.get().reason());
        obstacle =
            objection.get().verdict() == Verdict.VERDICT_REFUSES
                ? obstacle
                : Obstacle.OBSTACLE_PASSING;
      } else {
        // A trainer cannot tell a check of its records from a task, and would keep them for the
        // next check.
        boolean reloads = account.governs(job) && !begun.containsValue(Digest.sha256(jobJson));
        Checked checked = checked(null, job, reloads);
        if (checked.preparing() && mayWait) {
          return Optional.empty();
        }
        check = checked.check();
        obstacle = checked.obstacle(obstacle);
        LOG.info(
            "job={} the coordinator asks whether this site could take part: {}",
            job.name(),
            check.refusal() == null ? "yes" : OneLine.of("no, " + check.refusal()));
      }
      Envelope.Builder answer =
          ClientMessages.checked(request.getId(), check, obstacle).toBuilder();
      if (check.refusal() == null || obstacle != Obstacle.OBSTACLE_OTHER) {
        describeData(job, objection, answer.getCheckAnswerBuilder());
      }
      return Optional.of(answer.build());
    } catch (UserErrorException
        | IllegalArgumentException
        | ArithmeticException e) { // of the job alone
      return Optional.of(
          ClientMessages.checked(
              request.getId(), new SiteCheck(null, OneLine.of(e)), Obstacle.OBSTACLE_OTHER));
    }
  }

  /**
   * Before a steward has approved, the size and the kind of texts leave only if the policy says so.
   */
  private void describeData(
      JobSpec job, Optional<SiteConsent.Answer> objection, CheckAnswer.Builder answer) {
    SitePolicy policy = datasets.policyFor(job);
    boolean tells =
        objection.filter(said -> said.verdict() != Verdict.VERDICT_RESTS).isPresent()
            ? Boolean.TRUE.equals(policy.statistics())
            : PolicyChecks.givesStatistics(policy);
    if (!tells
        || !TunedDefaults.followsData(job)
        || account.governs(job)
        || objection(job).isPresent()) {
      return;
    }
    try {
      data.apply(job)
          .map(own -> Datasets.atSite(job, own, true))
          .ifPresent(
              own -> {
                answer.setRoughExamples(FittedRounds.rounded(own.roughExamples()));
                if (BalancedRounds.areIn(job)) {
                  answer.setProse(own.isProse());
                }
              });
    } catch (TaskRefusedException toldByTheCheck) {
      // The answer has the reason already.
    }
  }

  @Override
  public Optional<String> objection(JobSpec job) {
    return datasets
        .objection(job, setup.site())
        .filter(any -> !storage.isSimulated())
        .or(() -> PolicyChecks.objectionToModel(datasets.policyFor(job), job));
  }

  @Override
  public Map<String, Integer> unknownLabels(JobSpec job) {
    return classes.unknown(job);
  }

  @Override
  public Optional<String> repeat(JobSpec job) {
    return new MaskedRepeats(storage, datasets).foreseen(job);
  }

  /**
   * A run that has begun may keep its rows, so only its tasks can show that they no longer serve.
   */
  @Override
  public Finding examine(String run, JobSpec job) {
    if (!SiteDatasets.asks(job, setup.site())) {
      return new Finding(Kind.NOT_ASKED, objection(job).orElseThrow());
    }
    boolean keepsRows = job.analysis() == null ? begun.containsKey(run) : gate.hasAnalysis(run);
    if (keepsRows && objection(job).isEmpty()) {
      return Finding.FITS;
    }
    long since = examinedMillis.computeIfAbsent(run, any -> clock.millis());
    Checked checked = checked(run, job, true);
    // A job would start without a site that is silent for long. Its first task can still decline.
    return checked.preparing() && clock.millis() - since >= ANSWER_MILLIS
        ? Finding.FITS
        : checked.finding();
  }

  /** Whether the cause for which a task was not admitted rules its whole job out. */
  Finding afterRefusal(String run, byte[] jobJson, TaskRefusedException refusal) {
    Kind kind = Checked.kindOf(refusal, Kind.UNFIT);
    Finding finding = new Finding(kind, refusal.getMessage());
    try {
      if (kind == Kind.UNFIT) {
        finding =
            gate.hasAnalysis(run) ? Finding.FITS : checked(run, job(jobJson), false).finding();
      }
    } catch (UserErrorException | IllegalArgumentException | ArithmeticException e) {
      return finding; // the job itself cannot be read
    }
    if (finding.declines()) {
      begun.remove(run);
    }
    return finding;
  }

  /** The answer to {@code job check}, with what it means for a run. */
  private record Checked(SiteCheck check, Kind kind, RuntimeException refusalOrNull) {
    Obstacle obstacle(Obstacle otherwise) {
      if (refusalOrNull != null && Outlook.TOO_MANY_STEPS.isThatOf(refusalOrNull)) {
        return Obstacle.OBSTACLE_LIMIT;
      } else if (refusalOrNull != null && Outlook.TOO_FEW_ROWS.isThatOf(refusalOrNull)) {
        return Obstacle.OBSTACLE_FEW_ROWS;
      }
      return kind == Kind.READING ? Obstacle.OBSTACLE_PASSING : otherwise;
    }

    boolean preparing() {
      return refusalOrNull != null && Outlook.PREPARING.isThatOf(refusalOrNull);
    }

    static Checked refused(RuntimeException refusal, Kind otherwise) {
      return new Checked(
          new SiteCheck(null, refusal.getMessage()), kindOf(refusal, otherwise), refusal);
    }

    /** A passing trouble is left to the tasks, which are tried again. */
    static Kind kindOf(RuntimeException refusal, Kind otherwise) {
      if (Outlook.PASSING.isThatOf(refusal)) {
        return Kind.FITS;
      }
      if (Outlook.READING.isThatOf(refusal) || Outlook.PREPARING.isThatOf(refusal)) {
        return Kind.READING;
      }
      if (Outlook.UNSUITED.isThatOf(refusal)) {
        return Kind.UNFIT;
      }
      return otherwise == Kind.UNFIT && isByBudget(refusal) ? Kind.OVER_BUDGET : otherwise;
    }

    Finding finding() {
      return kind == Kind.FITS ? Finding.FITS : new Finding(kind, check.refusal());
    }
  }

  /** Whether the account has refused, where nothing else of that kind can be thrown. */
  static boolean isByBudget(RuntimeException refusal) {
    Throwable cause = refusal instanceof TaskRefusedException ? refusal.getCause() : refusal;
    return cause instanceof UserErrorException error
        && error.kind() == UserErrorException.Kind.REFUSED;
  }

  private void reload(JobSpec job) {
    Long waited = waitedMillis.get(job.name());
    if (waited == null || Math.abs(clock.millis() - waited) > JUST_READ_MILLIS) {
      var unused =
          guarded(
              job,
              () -> {
                trainer.reload(job);
                return job;
              });
    }
  }

  /** A site that joins late pays only for the rounds to come. */
  @Override
  public int publishedRounds(String run) {
    try {
      return run == null || storage.logs().isEmpty()
          ? 0
          : Math.max(0, storage.logs().get().next(run) - 1);
    } catch (IOException e) {
      return 0;
    }
  }

  private void noteWait(JobSpec job, TaskRefusedException refusal) {
    if (Outlook.READING.isThatOf(refusal) || Outlook.PREPARING.isThatOf(refusal)) {
      waitedMillis.put(job.name(), clock.millis());
    }
  }

  /** The run is null for {@code job check}. */
  private Checked checked(String run, JobSpec job, boolean reloads) {
    try {
      objection(job).ifPresent(TaskAdmission::refuseFor);
      if (publishedRounds(run) == 0) { // later rounds start from other weights
        repeat(job).ifPresent(TaskAdmission::refuseFor);
      }
      requireRoom(job);
      if (reloads) {
        reload(job);
      }
    } catch (TaskRefusedException e) {
      return Checked.refused(e, Kind.UNFIT);
    }
    SitePolicy policy = datasets.policyFor(job);
    Checked checked =
        storage.saving(
            job,
            run,
            "",
            () ->
                account.governs(job)
                    ? checkedPrivately(
                        run, publishedRounds(run), job, policy, setup.training(), trainer, account)
                    : checkedPlainly(run, job, policy, setup.training(), trainer, gate));
    if (checked.kind() == Kind.READING) {
      waitedMillis.put(job.name(), clock.millis());
    }
    return checked;
  }

  public static SiteCheck check(
      JobSpec job,
      SitePolicy policy,
      SiteTraining training,
      LocalTrainer trainer,
      ReleaseGate gate) {
    return checkedPlainly(null, job, policy, training, trainer, gate).check();
  }

  private static Checked checkedPlainly(
      String run,
      JobSpec job,
      SitePolicy policy,
      SiteTraining training,
      LocalTrainer trainer,
      ReleaseGate gate) {
    try {
      PolicyChecks.objectionToModel(policy, job).ifPresent(TaskAdmission::refuseFor);
      JobSpec here =
          job.rounds() == 0 || job.analysis() != null ? job : TrainingChoices.chosen(training, job);
      // Until the base model brings its tokenizer, an epoch is counted in bytes and seems too long.
      boolean stepsKnown =
          job.rounds() > 0
              && (job.model().base() == null
                  || here.local().epochs() == null
                  || BaseFiles.find(job.model().base()).isPresent());
      Consumer<LocalPlan> steps =
          plan ->
              PolicyChecks.objectionToSteps(policy, plan.steps() * job.passes())
                  .filter(any -> stepsKnown)
                  .ifPresent(TaskAdmission::refuseSteps);
      SiteCheck found =
          guarded(
              here,
              () ->
                  job.analysis() != null
                      ? SiteAnalysis.check(run, job, policy, trainer, gate)
                      : gate.checkSolving(run, job, policy, trainer.check(here, steps)));
      // Two counts that differ by one tell of one person.
      SiteCheck told =
          PolicyChecks.givesStatistics(policy)
              ? found
              : new SiteCheck(
                  null, found.missingColumns(), Map.of(), found.otherUnits(), found.refusal());
      if (job.masksUpdates()) { // the counts of single sites are then no one's business
        told =
            new SiteCheck(
                told.usableRows(),
                told.missingColumns(),
                told.unknownValues(),
                told.otherUnits(),
                told.refusal());
      }
      Kind unfit = found.missingColumns().isEmpty() ? Kind.UNFIT_RECORDS : Kind.UNFIT;
      return new Checked(told, found.refusal() == null ? Kind.FITS : unfit, null);
    } catch (TaskRefusedException e) {
      return Checked.refused(e, Kind.UNFIT_RECORDS);
    }
  }

  public static PrivateTerms privateTerms(
      JobSpec job,
      SitePolicy policy,
      SiteTraining training,
      Supplier<PrivateData> data,
      SpendAccount account) {
    PrivateTerms terms =
        account.terms(job.rounds() == 0 ? job : TrainingChoices.chosen(training, job), data);
    PolicyChecks.objectionToSteps(policy, terms.job().local().steps())
        .ifPresent(TaskAdmission::refuseSteps);
    return terms;
  }

  /**
   * Answers with the number of records, missing columns and the rule that refuses: nothing of what
   * records hold.
   */
  public static SiteCheck checkPrivate(
      JobSpec job,
      SitePolicy policy,
      SiteTraining training,
      LocalTrainer trainer,
      SpendAccount account) {
    return checkedPrivately(null, 0, job, policy, training, trainer, account).check();
  }

  private static Checked checkedPrivately(
      String run,
      int roundsBehind,
      JobSpec job,
      SitePolicy policy,
      SiteTraining training,
      LocalTrainer trainer,
      SpendAccount account) {
    SiteCheck check = new SiteCheck(null, null);
    try {
      PolicyChecks.objectionToModel(policy, job).ifPresent(TaskAdmission::refuseFor);
      if (run != null) {
        SpendAccount.requirePrivate(job); // whatever the data is, as for a task
      }
      PrivateData data = records(job, trainer);
      check =
          new SiteCheck(
              (long) data.records().count(), data.missingColumns(), Map.of(), List.of(), null);
      account.check(run, roundsBehind, privateTerms(job, policy, training, () -> data, account));
      return new Checked(check, Kind.FITS, null);
    } catch (TaskRefusedException | UserErrorException e) {
      // Once the records are counted, a refusal may tell their number.
      boolean tellsCount =
          check.usableRows() != null && check.missingColumns().isEmpty() && !isByBudget(e);
      return new Checked(
          Kinds.with(check, "refusal", e.getMessage()),
          Checked.kindOf(e, tellsCount ? Kind.UNFIT_RECORDS : Kind.UNFIT),
          e);
    }
  }

  /** What a site's owner should know of its records for a job that its account governs. */
  public static List<DataProblem> privateFindings(SiteConfig site, JobSpec job, SiteData data) {
    ModelTrainer trainer = new ModelTrainer(null, data);
    SiteCheck check =
        checkPrivate(job, site.policy(), site.training(), trainer, SpendAccount.read(site));
    if (check.refusal() != null) {
      return List.of(new DataProblem(DataProblem.Severity.REFUSED, null, null, check.refusal()));
    }
    return DataFindings.ofRecords(trainer.records(job), site.data().person());
  }

  private static PrivateData records(JobSpec job, LocalTrainer trainer) {
    return guarded(job, () -> trainer.records(job));
  }

  private static <T> T guarded(JobSpec job, Supplier<T> planning) {
    try {
      return planning.get();
    } catch (TaskRefusedException e) {
      throw e;
    } catch (RuntimeException e) {
      // Its message may tell of this site's data: it goes to this site's log only.
      LOG.error("run={} cannot be planned on this site's data", job.name(), e);
      throw new TaskRefusedException(
          "this site's trainer cannot plan the job", Outlook.PASSING.cause(e));
    }
  }

  private static void refuseFor(String reason) {
    throw new TaskRefusedException(reason);
  }

  private static void refuseSteps(String reason) {
    throw new TaskRefusedException(reason, Outlook.TOO_MANY_STEPS.cause(null));
  }
}
