package io.tributary.client.train.model;

import io.tributary.client.compare.Comparer;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.images.StoredImage;
import io.tributary.client.data.site.DataWatch;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.data.tables.TableColumns;
import io.tributary.client.train.ComparisonTask;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.PrivateData;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.TrainingTask;
import io.tributary.client.train.data.CoarseRows;
import io.tributary.client.train.data.Dataset;
import io.tributary.client.train.data.Datasets;
import io.tributary.client.train.data.Preparations;
import io.tributary.client.train.data.SmallClasses;
import io.tributary.client.train.data.Split;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.analysis.SumsRefusedException;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.ComparisonJob;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.model.Feature;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.program.Trait;
import io.tributary.common.scores.ComparisonCounts;
import io.tributary.common.spill.WorkScope;
import io.tributary.common.stated.BalancedRounds;
import io.tributary.common.stated.TunedDefaults;
import io.tributary.common.tensor.Layout;
import io.tributary.common.wire.SiteCheck;
import io.tributary.training.Evaluation;
import io.tributary.training.TrainingDivergedException;
import io.tributary.training.TrainingEngine;
import io.tributary.training.TrainingProgress;
import io.tributary.training.TrainingResult;
import io.tributary.training.decode.DecodingEngines;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.table.ScaledRows;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The default trainer: any model of texts or of tables for any objective, over the site's own data.
 *
 * <p>The split into what is trained on and what is held out depends on (data, model, {@code data}
 * rules, job seed) alone, so that it is the same in every round and after every restart, and for
 * whoever trains on the same data for comparison.
 *
 * <p>Data that has changed is taken up by {@link #plan}, and only there: a task is worked with the
 * data that it was planned with. A job begins only on the data as it is now. Once it has begun, new
 * data that cannot serve it leaves the old in use.
 *
 * <p>ND4J is loaded by the first task on texts. {@link #plan} may run on another thread than the
 * tasks. A task's weights stay as they are, so that tasks of many sites may share them.
 */
public final class ModelTrainer implements LocalTrainer {
  private static final Logger LOG = LoggerFactory.getLogger(ModelTrainer.class);

  /** How long planning a task waits for changed data; data that takes longer serves the next. */
  private static final long DATA_WAIT_MILLIS = 1_000;

  private static final int MAX_REFUSED_JOBS = 16;
  private static final int MAX_BEGUN_JOBS = 256;

  private final TrainingEngine engine;
  private final boolean ownsEngine;
  private final DataWatch watch; // null: the data is what it is
  private volatile List<SiteData> data; // several sites' only where a federation is compared

  private final LastAccuracy lastAccuracy = new LastAccuracy();
  private final Preparations preparations = new Preparations(); // guarded by this
  private int leastCell = CoarseRows.DEFAULT_LEAST_CELL;

  // Guarded by this: changed data that is not yet in use, and jobs that it cannot serve.
  private List<SiteData> candidate;
  private final Set<JobSpec> refusedFor = new HashSet<>();
  private final Set<JobSpec> begun = new LinkedHashSet<>(); // guarded by this

  private ModelTrainer(
      TrainingEngine engine, boolean ownsEngine, DataWatch watch, List<SiteData> data) {
    this.engine = engine;
    this.ownsEngine = ownsEngine;
    this.watch = watch;
    this.data = List.copyOf(data);
  }

  /** A trainer on this data, with an engine of its own on one thread. */
  public ModelTrainer(SiteData data) {
    this(new TrainingEngine(), true, null, List.of(data));
  }

  /**
   * A trainer on the data of one site, or of several as if it was one's: what a federation does
   * without, and is compared with. What is held out at each site stays held out.
   *
   * @param engine of whoever made it, used by one trainer at a time: closing this one leaves it
   */
  public ModelTrainer(TrainingEngine engine, SiteData... data) {
    this(engine, false, null, List.of(data));
  }

  /**
   * A trainer on the data of a site's file, as it is when a task is planned.
   *
   * @param tokenizer a {@code tokenizer.json}, or null for bytes alone
   * @param ownsEngine whether the engine is closed with this trainer; false where trainers of other
   *     sites use it too, all on one thread
   * @throws io.tributary.common.config.UserErrorException if either cannot be used
   */
  public static ModelTrainer watching(
      DataSource source, Path tokenizer, TrainingEngine engine, boolean ownsEngine) {
    DataWatch watch = DataWatch.openWithBlanks(source, tokenizer);
    if (watch.first().damage().isPresent()) {
      watch.close();
      throw watch.first().damage().get();
    }
    return new ModelTrainer(engine, ownsEngine, watch, List.of(watch.first()));
  }

  /** A trainer on the data of a watch, which it closes. It borrows this one's engine. */
  public ModelTrainer on(DataWatch watch) {
    return new ModelTrainer(engine, false, watch, List.of(watch.first()));
  }

  /** Says, before the first task, how many persons of a table an exact sum needs; by default 10. */
  public ModelTrainer withLeastCell(int rows) {
    leastCell = rows;
    return this;
  }

  private void lookForChanges() {
    Optional<SiteData> changed = watch == null ? Optional.empty() : watch.changed(DATA_WAIT_MILLIS);
    if (changed.isPresent()) {
      candidate = List.of(changed.get());
      refusedFor.clear();
    }
  }

  /** Refuses unless the newest data here is what its source holds now. */
  private void requireCurrent() {
    if (watch == null) {
      return;
    }
    SiteData now;
    try {
      now =
          watch
              .current(DATA_WAIT_MILLIS)
              .orElseThrow(() ->
                  new TaskRefusedException(
                      "this site is still reading its data: ask again in a moment",
                      Outlook.READING.cause(null)));
    } catch (UserErrorException e) {
      throw unreadable(e);
    }
    if (now != (candidate == null ? data : candidate).get(0)) {
      candidate = List.of(now);
      refusedFor.clear();
    }
  }

  private static TaskRefusedException unreadable(UserErrorException cause) {
    return new TaskRefusedException(
        "this site's data is gone or cannot be read now: its log says why",
        Outlook.UNSUITED.cause(cause));
  }

  /** Only a private job may take damaged records as blank. */
  private static void requireSound(SiteData site) {
    if (site.damage().isPresent()) {
      throw unreadable(site.damage().get());
    }
  }

  private void noteBegun(JobSpec job) {
    if (watch != null && begun.add(job) && begun.size() > MAX_BEGUN_JOBS) {
      begun.remove(begun.iterator().next());
    }
  }

  private void refreshFor(JobSpec job) {
    preparations.requireNotRunning(job);
    if (begun.contains(job) && preparations.isAwaited(job)) {
      return; // or data that keeps changing would never be ready
    }
    if (watch == null || begun.contains(job)) {
      lookForChanges();
    } else {
      requireCurrent();
    }
  }

  @Override
  public synchronized void reload(JobSpec job) {
    if (watch != null) {
      // By name, because a job is planned with the site's own steps in it.
      begun.removeIf(known -> known.name().equals(job.name()));
      refusedFor.removeIf(known -> known.name().equals(job.name()));
      watch.expire();
    }
  }

  /** Of the newest data; a task at hand keeps the data that it was planned with. */
  @Override
  public synchronized SiteCheck check(JobSpec job, Consumer<LocalPlan> policy) {
    preparations.requireNotRunning(job);
    requireCurrent();
    List<SiteData> newest = candidate == null ? data : candidate;
    requireSound(newest.get(0));
    if (job.compare() != null) {
      SiteCheck found = checkModels(job, newest.get(0));
      if (found.refusal() == null) {
        policy.accept(plan(job, newest));
      }
      return found;
    }
    SiteCheck table = Datasets.atSite(job, newest.get(0)).checkColumns().orElse(null);
    if (table != null && table.refusal() != null) {
      return table;
    }
    LocalPlan plan = plan(job, newest);
    policy.accept(plan);
    if (table != null
        && Trait.ENCODES_RECORDS.holdsFor(job)
        && split(job, newest) instanceof Split.OfRows rows) {
      rows.coarse(job, leastCell)
          .summary()
          .ifPresent(
              summary -> LOG.info("job={} {}", job.name(), OneLine.of(summary, Integer.MAX_VALUE)));
    }
    return table == null ? new SiteCheck(plan.exampleCount(), null) : table;
  }

  /** A comparison is checked by the kind of its data alone, since its bases may not be here. */
  private static SiteCheck checkModels(JobSpec job, SiteData site) {
    List<Dataset> readings =
        ComparisonJob.readings(job).stream().map(each -> Datasets.atSite(each, site)).toList();
    return readings.stream()
        .flatMap(each -> each.checkColumns().stream())
        .filter(found -> found.refusal() != null)
        .findFirst()
        .orElseGet(() -> new SiteCheck((long) readings.getFirst().count(), null));
  }

  @Override
  public ComparisonCounts compare(ComparisonTask task, TaskControl control) {
    return compare(task, _ -> DecodingEngines.cached(), control);
  }

  /** The same with the engines that a site has chosen for generating text. */
  public ComparisonCounts compare(
      ComparisonTask task,
      Function<ModelConfig, DecodingEngine.Factory> decoders,
      TaskControl control) {
    return new Comparer(task, data.get(0), engine, decoders, leastCell).counts(control);
  }

  @Override
  public synchronized PrivateData records(JobSpec job) {
    refreshFor(job);
    noteBegun(job);
    SiteData site = (candidate == null ? data : candidate).get(0);
    preparations.require(job, site);
    PrivateData records = Datasets.atSite(job, site).privateData(engine);
    return new PrivateData(
        records.records(),
        records.missingColumns(),
        records.findings(),
        (weights, work) -> {
          worksOn(job, List.of(site));
          records.model().with(weights, work);
        });
  }

  /** Returns the data that the task at hand was planned with. */
  public SiteData plannedData() {
    return data.get(0);
  }

  /** The newest data that could be read; a task at hand keeps its own. */
  public synchronized SiteData newestData() {
    lookForChanges();
    return (candidate == null ? data : candidate).get(0);
  }

  @Override
  public synchronized TableColumns columns(JobSpec job) {
    requireCurrent();
    SiteData site = (candidate == null ? data : candidate).get(0);
    requireSound(site);
    Datasets.requireTable(job, site);
    return ((SiteTable) site).columns(job.analysis());
  }

  @Override
  public Optional<TableConfig> scaledHere(JobSpec job) {
    List<Feature> features = job.data().features();
    return features != null && features.stream().anyMatch(feature -> feature.scale() != null)
        ? Optional.of(rows(job).scaled())
        : Optional.empty();
  }

  @Override
  public void equip(JobSpec job, Path directory) throws IOException {
    if (job.modelConfig() instanceof TextModelConfig text
        && watch != null
        && watch.tokenizer() != null
        && text.tokenizer().equals(data.get(0).tokenizer())) {
      new ModelDirectory(directory).takeTokenizer(watch.tokenizer());
    }
  }

  @Override
  public synchronized LocalPlan plan(JobSpec job) {
    refreshFor(job);
    LocalPlan plan = planOnNewest(job);
    noteBegun(job);
    return plan;
  }

  private LocalPlan planOnNewest(JobSpec job) {
    // Sums from before and after a change would show that change.
    boolean pinned =
        (job.masksUpdates() && Trait.ENCODES_RECORDS.holdsFor(job))
            || Trait.EXACT_TABLE_MODEL.holdsFor(job);
    if (candidate == null || (begun.contains(job) && (pinned || refusedFor.contains(job)))) {
      return plan(job, data);
    }
    try {
      LocalPlan plan = plan(job, candidate);
      data = candidate;
      candidate = null;
      LOG.info("the data has changed: from now on {} training examples", plan.exampleCount());
      return plan;
    } catch (TaskRefusedException e) {
      if (!begun.contains(job) || Outlook.PREPARING.isThatOf(e)) {
        throw e;
      }
      return planWithOld(job, e);
    }
  }

  private LocalPlan planWithOld(JobSpec job, TaskRefusedException objection) {
    LocalPlan plan;
    try {
      plan = plan(job, data);
    } catch (TaskRefusedException e) {
      objection.addSuppressed(e);
      throw objection; // neither serves: what lies there now is what its owner can mend
    }
    if (refusedFor.size() == MAX_REFUSED_JOBS) {
      refusedFor.clear(); // to warn again is better than to remember for ever
    }
    refusedFor.add(job);
    LOG.warn(
        "the data has changed but cannot serve job {}, so the old stays in use: {}",
        job.name(),
        objection.getMessage());
    return plan;
  }

  private LocalPlan plan(JobSpec job, List<SiteData> sites) {
    sites.forEach(ModelTrainer::requireSound);
    if (job.compare() != null) {
      SiteCheck found = checkModels(job, sites.get(0));
      if (found.refusal() != null) {
        throw new TaskRefusedException(found.refusal());
      }
      return new LocalPlan(Math.max(1, found.usableRows()), 1, 1);
    }
    if (sites.size() == 1) {
      preparations.require(job, sites.get(0));
    }
    return split(job, sites).plan(job);
  }

  private static void worksOn(JobSpec job, List<SiteData> sites) {
    if (sites.size() == 1) {
      AtomicReference<String> digest = new AtomicReference<>();
      WorkScope.worksOn(() ->
          digest.updateAndGet(
              known -> known != null ? known : Datasets.of(job, sites.get(0)).digest()));
    }
  }

  private Split split(JobSpec job, List<SiteData> sites) {
    worksOn(job, sites);
    return Split.pooled(sites.stream().map(site -> Datasets.atSite(job, site).split()).toList());
  }

  /** The examples of a planned job on texts, for another engine. */
  public ExampleSource examples(JobSpec job) {
    return ((Split.OfSequences) split(job, data)).examples();
  }

  /** The same for one task of training. */
  public ExampleSource examples(TrainingTask task) {
    return ((Split.OfSequences) split(task)).examples();
  }

  private Split split(TrainingTask task) {
    return new SmallClasses(task.job(), task.leftOut()).forTraining(split(task.job(), data));
  }

  @Override
  public long[] personsByClass(JobSpec job) {
    worksOn(job, data);
    long[] persons = SmallClasses.persons(Datasets.atSite(job, data.get(0)));
    return job.method().solvesHead() ? withFingerprint(persons, job, split(job, data)) : persons;
  }

  private static long[] withFingerprint(long[] words, JobSpec job, Split split) {
    return LongStream.concat(LongStream.of(words), LongStream.of(split.fingerprint(job))).toArray();
  }

  /** The held-out rows of a planned job on a table or pictures. */
  public ScaledRows heldOutRows(JobSpec job) {
    return rows(job).heldOut();
  }

  private Split.OfRows rows(JobSpec job) {
    return (Split.OfRows) split(job, data);
  }

  /** The other rows. Those that a task reads twice or more are converted once. */
  public ScaledRows trainingRows(JobSpec job, TableConfig table) {
    return rows(job).readyFor(job.local()).training();
  }

  /** The same for one task of training. */
  public ScaledRows trainingRows(TrainingTask task) {
    return ((Split.OfRows) split(task)).readyFor(task.job().local()).training();
  }

  /** Fine-tuning returns a vector of its own. Reusing that spares a copy of the model. */
  private static float[] delta(JobSpec job, float[] start, float[] trained) {
    Layout layout = job.modelConfig().layout();
    if (job.model().base() == null || layout.trainableCount() < trained.length) {
      return layout.trainableDelta(start, trained);
    }
    for (int i = 0; i < trained.length; i++) {
      trained[i] -= start[i];
    }
    return trained;
  }

  @Override
  public LocalUpdate train(TrainingTask task, TaskControl control) {
    JobSpec job = task.job();
    Map<String, Double> metrics = new LinkedHashMap<>();
    // A pass over a large validation set would take longer than a short round.
    boolean scored = !TunedDefaults.spreadsPasses(job) || job.evaluates(task.round() - 1);
    if (scored && job.trainingMetrics().contains(JobSpec.HELD_OUT_ACCURACY)) {
      // How the round's model does here, before this site trains it further. The task counts steps.
      metrics.put(
          JobSpec.HELD_OUT_ACCURACY,
          lastAccuracy
              .of(job, data, task.weights())
              .orElseGet(() -> evaluated(job, task.weights(), control, false).accuracy()));
    }
    TrainingProgress progress = (step, steps, loss) -> control.progress(step, steps);
    try {
      Split split = split(task);
      LocalTraining local = TunedDefaults.atSite(job, split.trainingCount());
      TrainingResult result =
          split
              .readyFor(local)
              .train(
                  engine,
                  withOwnRate(task, split.trainingCount()),
                  local,
                  progress,
                  control::checkNotCancelled);
      metrics.put(JobSpec.TRAINING_METRICS.get(0), result.meanLoss());
      return new LocalUpdate(
          delta(job, task.weights(), result.parameters()), result.examples(), metrics);
    } catch (TrainingDivergedException e) {
      throw new TaskRefusedException("training diverged: " + e.getMessage(), e);
    } catch (UserErrorException e) {
      throw withoutFileName(job, e);
    }
  }

  private TrainingTask withOwnRate(TrainingTask task, int examples) {
    JobSpec job = task.job();
    double factor =
        job.method() == Method.BALANCED_ROUNDS ? BalancedRounds.rateFactor(job, examples) : 1;
    if (factor == 1) {
      return task;
    }
    double rate = factor * task.learningRate();
    LocalTraining local =
        Kinds.with(Kinds.with(job.local(), "learning-rate", rate), "final-learning-rate", rate);
    return new TrainingTask(
        job.withLocal(local),
        task.round(),
        task.site(),
        task.weights(),
        task.correction(),
        task.leftOut());
  }

  @Override
  public boolean solvesHeads() {
    return true;
  }

  @Override
  public long[] headSums(EvaluationTask task, boolean census, TaskControl control) {
    JobSpec job = task.job();
    try {
      Split split = split(job, data);
      long[] words =
          new SmallClasses(job, task.leftOut())
              .forSums(split)
              .headSums(
                  engine, job, task.weights(), census, leastCell, progress(task, split, control));
      return job.masksUpdates() ? withFingerprint(words, job, split) : words;
    } catch (SumsRefusedException e) {
      throw new TaskRefusedException(
          job.data().features() != null
              ? "the sums of this site's table are too large to add: give its columns knots, or a scaling that fits them"
              : "the model's vectors are too large to add: training diverged, lower local.learning-rate",
          e);
    } catch (UserErrorException e) {
      throw withoutFileName(job, e);
    }
  }

  /** Progress leaves without a mask, and in records it would count those that are left out. */
  private static BiConsumer<Long, Long> progress(
      EvaluationTask task, Split whole, TaskControl control) {
    if (task.leftOut().isEmpty()) {
      return control::progress;
    }
    long all =
        (long) whole.trainingCount() + ((Split.OfSequences) whole).examples().heldOut().count();
    return (done, total) -> control.progress(10 * done / Math.max(1, total) * all / 10, all);
  }

  @Override
  public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
    List<SiteData> scored = data;
    if (watch != null && task.round() == 0 && task.job().model().base() != null) {
      Datasets.atSite(task.job(), scored.get(0))
          .vocabularyWarning()
          .ifPresent(warning -> LOG.warn("job={} {}", task.job().name(), warning));
    }
    Evaluation evaluation = evaluated(task.job(), task.weights(), control, true);
    lastAccuracy.remember(task.job(), scored, task.weights(), evaluation.accuracy());
    return reported(task.job(), evaluation);
  }

  /** What a site reports of an evaluation. */
  public static LocalEvaluation reported(JobSpec job, Evaluation evaluation) {
    return new LocalEvaluation(
        evaluation.totalLoss(),
        evaluation.targetCount(),
        job.countsRightTokens()
            ? new AnswerSums(List.of(evaluation.rightCount()), List.of())
            : evaluation.answers(),
        null,
        evaluation.rightAnswers());
  }

  private Evaluation evaluated(JobSpec job, float[] weights, TaskControl control, boolean counts) {
    try {
      return split(job, data)
          .evaluate(
              engine,
              job,
              weights,
              counts ? control::progress : (done, total) -> control.progress(0, 0),
              control::checkNotCancelled);
    } catch (UserErrorException e) {
      throw withoutFileName(job, e);
    }
  }

  /** The refusal for an image that has gone or changed during a task; any other error as it is. */
  private static RuntimeException withoutFileName(JobSpec job, UserErrorException error) {
    if (!(error.getCause() instanceof StoredImage.Unreadable)) {
      return error;
    }
    LOG.warn("job={} {}", job.name(), OneLine.of(error.getMessage(), Integer.MAX_VALUE));
    return new TaskRefusedException(
        "an image of this site is gone or has changed: its log names it",
        Outlook.PASSING.cause(error));
  }

  @Override
  public void close() {
    if (watch != null) {
      watch.close();
    }
    if (ownsEngine) {
      engine.close();
    }
  }
}
