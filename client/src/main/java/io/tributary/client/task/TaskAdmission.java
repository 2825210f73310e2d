package io.tributary.client.task;

import io.tributary.client.analysis.ReleaseGate;
import io.tributary.client.analysis.SiteAnalysis;
import io.tributary.client.config.SiteDatasets;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.config.SiteSetup;
import io.tributary.client.config.TrainingChoices;
import io.tributary.client.consent.JobExaminer;
import io.tributary.client.consent.JobExaminer.Finding;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.client.consent.SiteConsent;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.home.StoredResults;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.client.storage.ClientStorage;
import io.tributary.client.task.DataChecks.Checked;
import io.tributary.client.terms.PrivateTerms;
import io.tributary.client.terms.RecentKeys;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.terms.UpdateTerms;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.job.ComparisonJob;
import io.tributary.common.job.JobClasses;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.Stage;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.SiteCheck;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.CheckAnswer;
import io.tributary.common.wire.v1.CheckRequest;
import io.tributary.common.wire.v1.ConversationFit;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Obstacle;
import io.tributary.training.finetune.MemoryNeed;
import java.io.IOException;
import java.time.Clock;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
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

  /** How long an answer waits for tokens. A coordinator waits 7 seconds for that to a check. */
  static final long ANSWER_MILLIS = 3_000;

  private final SiteSetup setup;
  private final SiteDatasets datasets;
  private final Clock clock;
  private final LocalTrainer trainer;
  private final Function<TransformerConfig, MemoryNeed> memoryNeed;
  private final Function<JobSpec, Optional<SiteData>> data;
  private final Map<String, Long> examinedMillis = RecentKeys.map(); // first, by run

  private final SiteClasses classes;
  private final ClientStorage storage;
  private final ReleaseGate gate;
  private final SpendAccount account;
  private final Map<String, Digest> begun = RecentKeys.map(); // the job, by run
  private final FreshData fresh;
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
    this.fresh = new FreshData(trainer, clock);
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

  SiteClasses classes() {
    return classes;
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
              Stage.training(id.round()));
      gate.requireNoRepeat(order, datasets.policyFor(order.terms().job()));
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
        fresh.takenBy(order.terms().job());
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

  /** Returns how the conversations of an admitted task fit its model, which is here by now. */
  Optional<ConversationFit> conversations(TaskOrder order) {
    JobSpec job = order.terms().job();
    return order.terms().privacy() != null
        ? Optional.empty()
        : CheckAnswers.conversations(
            job,
            datasets.policyFor(job),
            () ->
                trainer instanceof SiteClasses.Holder holder
                    ? holder.data()
                    : gate.plannedData(job));
  }

  /**
   * The next file that must come before an offer can be admitted; none if the site refuses the job
   * anyway.
   */
  Optional<BaseModel> lackingBase(byte[] jobJson) {
    JobSpec job;
    try {
      job = job(jobJson);
      if (job.files().isEmpty() || objection(job).isPresent()) {
        return Optional.empty();
      }
      requireRoom(job);
    } catch (UserErrorException | IllegalArgumentException | ArithmeticException e) {
      return Optional.empty(); // admit says why
    }
    return storage
        .bases()
        .flatMap(bases -> job.files().stream().filter(file -> !bases.has(file)).findFirst());
  }

  List<BaseModel> files(byte[] jobJson) {
    return job(jobJson).files();
  }

  /** Refuses a model with a base that the engine which would get it lacks, or has no memory for. */
  private void requireRoom(JobSpec job) {
    if (job.compare() != null) {
      ComparisonJob.readings(job).forEach(this::requireRoom);
    }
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
        PolicyChecks.modelBytes(job)
            + (id.round() > (trains ? 1 : 0) ? job.sizes().sentVectorBytes() : 0);
    // An older model that is evaluated again comes without the algorithm's vector.
    if (model.totalBytes() != expected
        && (trains || model.totalBytes() != PolicyChecks.modelBytes(job))) {
      throw new TaskRefusedException(
          "the offered model has %s bytes but the job's layout has %s"
              .formatted(model.totalBytes(), expected));
    }
    if (!storage.isSimulated() && !Digest.sha256(jobJson).equals(begun.get(run))) {
      fresh.reload(job);
    }
    if (job.method().isAnalysis()) {
      return new UpdateTerms(job, SiteAnalysis.PLAN, setup.limits());
    }
    if (account.governs(job)) {
      return new UpdateTerms(
          DataChecks.privateTerms(
              job,
              datasets.policyFor(job),
              setup.training(),
              () -> storage.saving(job, run, "", () -> DataChecks.records(job, trainer)),
              account),
          setup.limits());
    }
    // An evaluation is the same for every choice.
    JobSpec here = trains ? TrainingChoices.chosen(setup.training(), job) : job;
    LocalPlan plan =
        DataChecks.guarded(
            here,
            () ->
                storage.saving(
                    job,
                    run,
                    "",
                    () ->
                        DataChecks.discreetly(
                            job, datasets.policyFor(job), () -> plan(run, here))));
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
   * Says whether this site would train a job.
   *
   * @return empty if it may wait, and its texts are still being tokenized
   */
  Optional<Envelope> answer(CheckRequest request, SiteConsent consent, boolean mayWait) {
    byte[] jobJson = request.getJobJson().toByteArray();
    // That of its steward, its quiet hours or its file spares reading the data.
    Optional<SiteConsent.Answer> objection = consent.objection(jobJson, !request.getTentative());
    try {
      JobSpec job = JobSpec.fromJson(jobJson);
      CheckAnswers answers = new CheckAnswers(job, datasets.policyFor(job), () -> describable(job));
      CheckAnswer.Builder answer;
      if (objection.isPresent()) {
        answer = answers.of(objection.get());
      } else {
        // A trainer cannot tell a check of its records from a task, and would keep them for the
        // next check.
        Checked checked =
            checked(
                null, job, account.governs(job) && !begun.containsValue(Digest.sha256(jobJson)));
        if (checked.preparing() && mayWait) {
          return Optional.empty();
        }
        answer = answers.of(checked, request.getWantsValues(), gate);
        Set<String> labels =
            checked.kind() == Kind.UNFIT_RECORDS ? consent.labelsToSend(jobJson, job) : Set.of();
        if (!labels.isEmpty()) {
          answer.setReason(
              "the job lacks its labels %s; %s"
                  .formatted(JobClasses.listed(labels), answer.getReason()));
        }
        LOG.info(
            "job={} the coordinator plans, and asks whether this site would take one form of the job: {}",
            job.name(),
            answer.getReason().isEmpty() ? "yes" : "no, " + answer.getReason());
      }
      consent.checked(job, jobJson, answer.build());
      return Optional.of(
          Envelope.newBuilder().setCheckAnswer(answer.setId(request.getId())).build());
    } catch (UserErrorException
        | IllegalArgumentException
        | ArithmeticException e) { // of the job alone
      return Optional.of(
          ClientMessages.checked(
              request.getId(), new SiteCheck(null, OneLine.of(e)), Obstacle.OBSTACLE_OTHER));
    }
  }

  private Optional<SiteData> describable(JobSpec job) {
    try {
      return account.governs(job) || objection(job).isPresent()
          ? Optional.empty()
          : data.apply(job);
    } catch (TaskRefusedException toldByTheCheck) {
      return Optional.empty();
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

  /**
   * A run that has begun may keep its rows, so only its tasks can show that they no longer serve.
   */
  @Override
  public Finding examine(String run, Digest digest, JobSpec job) {
    return gate.examining(run, digest, () -> examine(run, job));
  }

  private Finding examine(String run, JobSpec job) {
    if (!SiteDatasets.asks(job, setup.site())) {
      return new Finding(Kind.NOT_ASKED, objection(job).orElseThrow());
    }
    boolean keepsRows = job.method().isAnalysis() ? gate.hasAnalysis(run) : begun.containsKey(run);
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
      fresh.awaitedBy(job);
    }
  }

  /** The run is null for {@code job check}. */
  private Checked checked(String run, JobSpec job, boolean reloads) {
    try {
      objection(job).ifPresent(TaskAdmission::refuseFor);
      requireRoom(job);
      if (reloads) {
        fresh.reload(job);
      }
    } catch (TaskRefusedException e) {
      // No budget covers a job without noise.
      boolean lacksNoise =
          account.governs(job) && !job.protectsRecords() && datasets.lackFor(job).isEmpty();
      return Checked.refused(e, lacksNoise ? Kind.OVER_BUDGET : Kind.UNFIT);
    }
    SitePolicy policy = datasets.policyFor(job);
    Checked checked =
        storage.saving(
            job,
            run,
            "",
            () ->
                account.governs(job)
                    ? DataChecks.checkedPrivately(
                        run, publishedRounds(run), job, policy, setup.training(), trainer, account)
                    : DataChecks.checkedPlainly(run, job, policy, setup.training(), trainer, gate));
    if (checked.kind() == Kind.READING) {
      fresh.awaitedBy(job);
    }
    return checked;
  }

  private static void refuseFor(String reason) {
    throw new TaskRefusedException(reason);
  }
}
