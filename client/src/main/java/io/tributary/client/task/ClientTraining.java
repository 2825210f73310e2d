package io.tributary.client.task;

import com.google.protobuf.ByteString;
import io.tributary.client.analysis.OpenAnalyses;
import io.tributary.client.analysis.ReleaseGate;
import io.tributary.client.config.MetricNames;
import io.tributary.client.config.SiteDatasets;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.home.ModelDownload;
import io.tributary.client.home.Outbox;
import io.tributary.client.home.StoredResults;
import io.tributary.client.ports.TaskExecutor;
import io.tributary.client.storage.ClientStorage;
import io.tributary.client.terms.Masking;
import io.tributary.client.terms.ReadyUpdate;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.terms.TrainedUpdate;
import io.tributary.client.terms.UpdateTerms;
import io.tributary.client.train.ComparisonTask;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.TrainingTask;
import io.tributary.client.train.data.Dataset;
import io.tributary.client.train.data.Datasets;
import io.tributary.client.train.data.PooledRows;
import io.tributary.common.algorithm.Algorithm;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.head.HeadShape;
import io.tributary.common.head.HeadSums;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelToCompare;
import io.tributary.common.masks.MaskedRound;
import io.tributary.common.masks.SummedValues;
import io.tributary.common.model.TableConfig;
import io.tributary.common.program.ClosingTotal;
import io.tributary.common.program.CountingProgram;
import io.tributary.common.program.Exchanges;
import io.tributary.common.program.Payload;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.SolvingProgram;
import io.tributary.common.program.Trait;
import io.tributary.common.scores.ComparisonCounts;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.FloatFile;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.v1.MaskedScores;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a task asks of a site, on {@link TaskExecutor}'s thread: model file in, update file or
 * evaluation out.
 *
 * <pre>
 *   the stored answer, or:  compute ─► clip, add noise ─► mask ─► charge and store
 * </pre>
 *
 * <p>If any step throws, no file is left and nothing leaves. An update that is in the outbox is
 * never trained again.
 */
public final class ClientTraining {
  private static final Logger LOG = LoggerFactory.getLogger(ClientTraining.class);

  private final SiteName site;
  private final LocalTrainer trainer;
  private final ClientStorage storage;
  private final CrashPoint crash;
  private final SiteDatasets datasets;
  private final NoisyAnswers noisy;
  private final OpenAnalyses analyses;
  private final SiteClasses classes;
  private final ReleaseGate gate;

  public ClientTraining(
      SiteName site,
      LocalTrainer trainer,
      ClientStorage storage,
      CrashPoint crash,
      SiteDatasets datasets,
      ReleaseGate gate,
      SiteClasses classes) {
    this.classes = classes;
    this.gate = gate;
    this.datasets = datasets;
    this.analyses = new OpenAnalyses(trainer, datasets, storage::freeze, gate);
    this.site = site;
    this.trainer = trainer;
    this.storage = storage;
    this.crash = crash;
    this.noisy = new NoisyAnswers(site, storage, crash);
  }

  /**
   * A task's result, before it is masked and stored.
   *
   * @param order with the weight that the site claims
   * @param charge pays for a noisy result; null for an exact one
   */
  private record Answer(
      TaskOrder order,
      DurableFiles.Content content,
      Map<String, Double> metrics,
      Outbox.Charge charge) {}

  /** Does a step's work, and puts what may leave into the outbox. */
  public ReadyUpdate train(TaskOrder order, ModelDownload model, TaskControl control)
      throws IOException {
    Payload payload = order.step().payload();
    // The coordinator hears at once that work has begun, not with the first step that is done.
    control.progress(
        0,
        payload.isExchange() || payload == Payload.NOISY_GRADIENTS
            ? 0
            : order.terms().plan().steps() * order.terms().job().passes());
    if (!payload.hasNoise()) {
      return answer(order, payload, model, control);
    }
    synchronized (this) { // two attempts at one round must not both draw noise
      try {
        return answer(order, payload, model, control);
      } catch (UserErrorException e) {
        throw new TaskRefusedException(
            e.getMessage(), DataChecks.isByBudget(e) ? Outlook.LASTING.cause(e) : e);
      }
    }
  }

  private ReadyUpdate answer(
      TaskOrder order, Payload payload, ModelDownload model, TaskControl control)
      throws IOException {
    // Noise is never the same twice, so a noisy answer is computed and charged once.
    Optional<ReadyUpdate> stored =
        payload.hasNoise() ? storage.again(site, order) : Optional.empty();
    if (stored.isPresent()) {
      return stored.get();
    }
    float[] offered = weights(model);
    float[] weights = order.stage().shifted(order.terms().job(), offered);
    if (payload == Payload.UPDATE) {
      keepScaling(order);
      Optional<ReadyUpdate> ticket =
          storage.ticket(
              order,
              () -> new TrainingTask(order.terms().job(), order.stage().round(), site, weights));
      if (ticket.isPresent()) {
        return ticket.get();
      }
    }
    MaskedRound masks = order.masking() == null ? null : masks(order, offered);
    Answer answer =
        switch (payload) {
          case UPDATE -> update(order, masks, weights, control);
          case NOISY_UPDATE -> noisyUpdate(order, masks, weights, control);
          case HEAD_SUMS ->
              Trait.POOLED_CELLS.holdsFor(order.terms().job())
                  ? sums(order, masks, pooledSums(order, weights, control))
                  : sums(order, masks, headSums(order, weights, control));
          case NOISY_HEAD_SUMS -> noisySums(order, masks, noisy.headSums(order, weights, control));
          case NOISY_GRADIENTS -> noisySums(order, masks, noisy.gradients(order, weights, control));
          case CLASS_COUNTS -> sums(order, masks, classCounts(order));
          case ANALYSIS_SUMS -> sums(order, masks, analysisSums(order, weights, control));
        };
    control.checkNotCancelled();
    crash.reached(CrashMoment.UPDATE_TRAINED);
    TaskOrder sent = within(masks, answer.order());
    ReadyUpdate ready =
        payload.hasNoise()
            ? storage.putPrivate(
                site, sent, answer.content(), Objects.requireNonNull(answer.charge()))
            : storage.put(sent, answer.content(), answer.metrics());
    crash.reached(CrashMoment.OUTBOX_WRITTEN);
    return ready;
  }

  private Answer update(TaskOrder order, MaskedRound masks, float[] weights, TaskControl control)
      throws IOException {
    TrainedUpdate made = storedOrTrained(order, weights, control);
    Map<String, Double> metrics = new LinkedHashMap<>(made.metrics());
    metrics
        .keySet()
        .removeIf(name -> !PolicyChecks.lets(datasets.policyFor(order.terms().job()), name));
    TaskOrder counted = order.trainedOn(made.examples());
    if (keepsScores(order.terms().job())) {
      metrics.keySet().removeIf(name -> !isOverEnoughRecords(counted, name));
    }
    return new Answer(counted, content(counted, masks, made.values(), made.note()), metrics, null);
  }

  /** Whoever simulates has the data, and may see every site's scores. */
  private boolean keepsScores(JobSpec job) {
    return !storage.isSimulated() && ClearScores.areAll(job, datasets.policyFor(job));
  }

  private Optional<Dataset> dataset(JobSpec job) {
    return gate.plannedData(job)
        .filter(any -> job.model().external() == null)
        .map(own -> Datasets.atSite(job, own));
  }

  /** An accuracy is not sent with the update, as the evaluation decides whether it may leave. */
  private boolean isOverEnoughRecords(TaskOrder order, String metric) {
    JobSpec job = order.terms().job();
    return metric.equals(JobSpec.TRAINING_METRICS.getFirst())
        && ClearScores.areEnoughToTrain(order.terms(), () -> dataset(job));
  }

  private Answer noisyUpdate(
      TaskOrder order, MaskedRound masks, float[] weights, TaskControl control) {
    NoisyAnswers.Unpaid<float[]> update = noisy.update(order, weights, control);
    return new Answer(
        order,
        content(order, masks, update.values(), OptionalDouble.empty()),
        Map.of(),
        update.charge());
  }

  private Answer noisySums(TaskOrder order, MaskedRound masks, NoisyAnswers.Unpaid<long[]> sums) {
    return new Answer(order, sums(order, masks, sums.values()).content(), Map.of(), sums.charge());
  }

  private TrainedUpdate storedOrTrained(TaskOrder order, float[] weights, TaskControl control)
      throws IOException {
    String run = order.id().runId();
    Optional<StoredResults> results = resultsOf(order);
    Optional<TrainedUpdate> stored =
        results.isEmpty() ? Optional.empty() : results.get().update(order);
    if (stored.isPresent()) {
      LOG.info("task={} is answered with the stored update", order.id());
      if (order.terms().job().keepsStateAtSites()) {
        storage.state(site, run).reinstate(order.id().round());
      }
      return stored.get();
    }
    LocalRound round = new LocalRound(order, site, weights, trainer, control);
    TrainedUpdate made = round.make(storage, run);
    if (round.mixedASeed() && datasets.policyFor(order.terms().job()).metrics() == null) {
      storage.remarks().ifPresent(remarks -> remarks.seedWasMixed(order.jobDigest()));
    }
    if (results.isPresent()) {
      results.get().keepUpdate(order, made);
    }
    return made;
  }

  private Optional<StoredResults> resultsOf(TaskOrder order) {
    return trainer.drawsFreshNoise(order.terms().job())
        ? storage.results(order.id().runId())
        : Optional.empty();
  }

  void closeAnalysis(String run) {
    analyses.ended(run);
  }

  /** No task of this run will be repeated. */
  void deleteResults(String run) {
    storage.work().ifPresent(work -> work.delete(run));
    Optional<StoredResults> results = storage.results(run);
    try {
      if (results.isPresent()) {
        results.get().delete();
      }
    } catch (IOException e) {
      LOG.warn("run={} its stored results are not deleted: {}", run, e.toString());
    }
  }

  /** This site's values in an exchange, without the losses that its policy withholds. */
  private LongSupplier headSums(TaskOrder order, float[] weights, TaskControl control)
      throws IOException {
    JobSpec job = order.terms().job();
    boolean census = order.stage().isCensus();
    HeadShape shape = Exchanges.layer(job).shape();
    long[] words =
        trainer.headSums(
            new EvaluationTask(job, order.id().round(), weights, order.stage().leftOut()),
            census,
            control);
    if (job.masksUpdates() && !storage.isSimulated()) {
      storage.requireSameRecords(order, words[HeadSums.wordCount(shape, census)]);
    }
    return new SolvingProgram(job)
        .upload(census)
        .values(
            PooledAnswers.allowed(HeadSums.read(shape, census, words), datasets.policyFor(job)));
  }

  private long[] classCounts(TaskOrder order) throws IOException {
    JobSpec job = order.terms().job();
    int classes = job.data().classNames().size();
    long[] words = trainer.personsByClass(job);
    if (job.method().solvesHead() && !storage.isSimulated()) {
      storage.requireSameRecords(order, words[classes]);
    }
    return CountingProgram.format(job).split(Arrays.copyOf(words, classes));
  }

  private long[] pooledSums(TaskOrder order, float[] weights, TaskControl control)
      throws IOException {
    JobSpec job = order.terms().job();
    PooledRows rows = new PooledRows(job, table(job), order.stage().pool().enough());
    if (!storage.isSimulated()) {
      storage.requireSameRecords(order, rows.fingerprint());
    }
    return PooledAnswers.values(order, rows, datasets.policyFor(job), weights, control);
  }

  private SiteData table(JobSpec job) {
    return (trainer instanceof SiteClasses.Holder holder ? holder.data() : gate.plannedData(job))
        .orElseThrow();
  }

  /** The coordinator asks only if what the total then leaves over is of enough sites. */
  private boolean scoresAlone(EvaluationTask task) {
    JobSpec job = task.job();
    return task.round() > 0
        && (keepsScores(job)
            ? RoundProgram.of(job).hasFirstLoss()
            : storage.isSimulated()
                || PooledAnswers.mayScoreAlone(job, datasets.policyFor(job), table(job)));
  }

  private long[] analysisSums(TaskOrder order, float[] state, TaskControl control)
      throws IOException {
    long[] values = analyses.of(order).answer(site, order.id().round(), state);
    control.progress(1, 1);
    return values;
  }

  private Answer sums(TaskOrder order, MaskedRound masks, long[] values) {
    return sums(order, masks, LongStream.of(values).iterator()::nextLong);
  }

  private Answer sums(TaskOrder order, MaskedRound masks, LongSupplier values) {
    return new Answer(order, out -> writeSummed(order, masks, values, out), Map.of(), null);
  }

  private static Digest digest(float[] weights) {
    return Digest.of(FloatFile.sha256(weights));
  }

  private static MaskedRound masks(TaskOrder order, float[] weights) throws IOException {
    return new MaskedRound(
        order.id().runId(),
        order.id().round(),
        digest(weights),
        order.jobDigest(),
        order.masking().members());
  }

  private static TaskOrder within(MaskedRound masks, TaskOrder order) {
    return masks == null
        ? order
        : order.masked(order.masking(), masks.context(order.masking().key().publicKey()).hex());
  }

  /** The bytes that leave. Those of a masked job are masked on their way into the outbox. */
  private DurableFiles.Content content(
      TaskOrder order, MaskedRound masks, float[] values, OptionalDouble note) {
    JobSpec job = order.terms().job();
    if (!job.masksUpdates()) {
      return out -> {
        job.update().encoding().write(values, out);
        if (note.isPresent()) {
          out.write(
              ByteBuffer.allocate(Algorithm.NOTE_BYTES)
                  .order(ByteOrder.LITTLE_ENDIAN)
                  .putDouble(note.getAsDouble())
                  .array());
        }
      };
    }
    return out -> {
      LongSupplier counted =
          job.maskFormat()
              .count(
                  values, order.terms().weight(), job.seed(), site.value(), order.stage().round());
      try {
        writeSummed(order, masks, counted, out);
      } finally {
        Arrays.fill(values, 0);
      }
    };
  }

  private void writeSummed(
      TaskOrder order, MaskedRound masks, LongSupplier counted, OutputStream out)
      throws IOException {
    JobSpec job = order.terms().job();
    SummedValues values = order.step().summed().orElseThrow();
    try {
      if (masks == null && (storage.isSimulated() || !job.masksUpdates())) {
        MaskedRound.leaveOut(counted, values.count(), out);
      } else {
        masks.mask(
            order.masking().key(),
            values.format(),
            counted,
            values.count(),
            order.masking().secrets(),
            out);
      }
    } catch (IllegalStateException e) {
      // The log's last entry may reach a straggler before the outcome of its task does.
      if (masks != null && order.masking().key().isDestroyed()) {
        throw new TaskRefusedException("the run has ended while this site trained", e);
      }
      throw e;
    }
  }

  /** Evaluates the model on held-out data. */
  public SiteReport evaluate(TaskOrder order, ModelDownload model, TaskControl control)
      throws IOException {
    UpdateTerms terms = order.terms();
    RoundProgram.Evaluation asked = RoundProgram.of(terms.job()).evaluation();
    if (asked == RoundProgram.Evaluation.ROLL_CALL) {
      control.progress(0, 0);
      var unusedOrRefused = analyses.of(order);
      return new SiteReport(new LocalEvaluation(0, 1), null); // on the wire, any report means yes
    }
    if (asked == RoundProgram.Evaluation.COMPARISON) {
      return SiteReport.of(compare(terms.job(), control));
    }
    if (!PolicyChecks.lets(datasets.policyFor(terms.job()), MetricNames.LOSS)
        && asked == RoundProgram.Evaluation.VALIDATION) {
      throw new TaskRefusedException(
          "this site's policy.metrics lets no " + MetricNames.LOSS + " leave");
    }
    if (terms.validationCount() == 0) {
      throw new TaskRefusedException(
          "this site drew no validation record, so it only trains: raise data.held-out-share for its loss");
    }
    control.progress(0, terms.validationCount());
    if (terms.privacy() != null) {
      return evaluateOnce(order, model, control);
    }
    JobSpec job = terms.job();
    float[] weights = weights(model);
    if (job.sizes().sentVectorBytes() > 0) {
      weights = Arrays.copyOf(weights, job.modelConfig().layout().parameterCount());
    }
    Digest shared = order.masking() == null ? null : digest(weights);
    if (job.hasOwnModels()) {
      weights =
          storage
              .state(site, order.id().runId())
              .ownModel(order.id().round(), job, weights)
              .orElse(weights);
    }
    EvaluationTask task = new EvaluationTask(job, order.id().round(), weights);
    keepScaling(order);
    Optional<StoredResults> results = resultsOf(order);
    LocalEvaluation found =
        results.isEmpty()
            ? evaluated(order, task, control)
            : results
                .get()
                .evaluation(order, digest(weights), () -> evaluated(order, task, control));
    if (!keepsScores(job)) {
      return new SiteReport(
          found, null, classes.toReport(job, datasets.policyFor(job), trainer), null, null, null);
    } else if (!ClearScores.areEnough(job, found.exampleCount(), () -> dataset(job))) {
      throw ClearScores.tooFew();
    }
    SiteReport report = ClearScores.of(job, found);
    return order.masking() == null
        ? report
        : withMaskedScores(report, order, shared, found.answers());
  }

  private ComparisonCounts compare(JobSpec job, TaskControl control) {
    control.progress(0, 0);
    ComparisonTask task =
        new ComparisonTask(
            job,
            training -> hasRead(training, job),
            ClearScores.areAll(job, datasets.policyFor(job)));
    return DataChecks.discreetly(
        job,
        datasets.policyFor(job),
        () -> {
          try {
            return trainer.compare(task, control);
          } catch (UserErrorException e) { // its message may quote the data
            LOG.warn("job={} {}", job.name(), e.getMessage());
            throw new TaskRefusedException("this site cannot score a model: its log says why", e);
          }
        });
  }

  /** Whether a training may have read a job's data set here. A simulated site has no memory. */
  private boolean hasRead(ModelToCompare.Training training, JobSpec job) {
    return storage.isSimulated()
        || (training.mayShareDataWith(job)
            && (training.run() == null || storage.folded(training.run()) > 0));
  }

  /** Adds this site's part of the job's closing total, unless it has none to give. */
  private static SiteReport withMaskedScores(
      SiteReport report, TaskOrder order, Digest model, AnswerSums answers) throws IOException {
    ClosingTotal total = ClosingTotal.of(order.terms().job()).orElseThrow();
    Optional<long[]> part = total.part(answers);
    if (part.isEmpty()) {
      return report;
    }
    Masking masking = order.masking();
    ByteString.Output upload = ByteString.newOutput();
    new MaskedRound(
            order.id().runId(), ClosingTotal.ROUND, model, order.jobDigest(), masking.members())
        .mask(
            masking.key(),
            total.values().format(),
            LongStream.of(part.get()).iterator()::nextLong,
            part.get().length,
            masking.secrets(),
            upload);
    return report.with(
        MaskedScores.newBuilder()
            .setSiteKey(masking.key().publicKey())
            .setUpload(upload.toByteString())
            .build());
  }

  private LocalEvaluation evaluated(TaskOrder order, EvaluationTask task, TaskControl control) {
    LocalEvaluation evaluation = trainer.evaluate(task, control);
    if (!Double.isFinite(evaluation.lossTotal()) || evaluation.lossTotal() < 0) {
      throw new TaskRefusedException(
          "the validation loss is "
              + evaluation.lossTotal()
              + ": the model gives no probabilities");
    }
    if (evaluation.exampleCount() < 1) {
      throw new TaskRefusedException("this site has no validation data to evaluate a model on");
    }
    if (!task.job().asksStatistics()) {
      storage
          .ownScores()
          .ifPresent(scores ->
              scores.note(
                  order.id().runId(),
                  order.id().round(),
                  digest(task.weights()).hex(),
                  task.job(),
                  evaluation));
    }
    if (Trait.POOLED_CELLS.holdsFor(task.job()) && !scoresAlone(task)) {
      return PooledAnswers.unmasked(task, evaluation);
    }
    return PolicyChecks.lets(datasets.policyFor(task.job()), MetricNames.SCORES)
        ? evaluation
        : new LocalEvaluation(
            evaluation.lossTotal(),
            evaluation.exampleCount(),
            AnswerSums.NONE,
            evaluation.statistics(),
            null);
  }

  private synchronized SiteReport evaluateOnce(
      TaskOrder order, ModelDownload model, TaskControl control) throws IOException {
    try {
      return noisy.evaluation(
          order,
          weights(model),
          PolicyChecks.lets(datasets.policyFor(order.terms().job()), MetricNames.SCORES),
          control);
    } catch (UserErrorException e) {
      throw new TaskRefusedException(e.getMessage(), e);
    }
  }

  private static float[] weights(ModelDownload model) throws IOException {
    float[] weights = model.weights();
    if (FloatFile.firstNotFinite(weights, 0, weights.length) >= 0) {
      throw new TaskRefusedException("the offered model holds NaN or infinity");
    }
    return weights;
  }

  private void keepScaling(TaskOrder order) throws IOException {
    Optional<TableConfig> scaled = trainer.scaledHere(order.terms().job());
    if (scaled.isPresent()) {
      storage.keepScaling(order.id(), scaled.get());
    }
  }
}
