package io.tributary.client.agent;

import io.tributary.client.AgentOptions;
import io.tributary.client.SiteConfig;
import io.tributary.client.analysis.ReleaseGate;
import io.tributary.client.config.DatasetNames;
import io.tributary.client.config.SiteDatasets;
import io.tributary.client.config.TrainingChoices;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTable;
import io.tributary.client.data.site.UnstatedPersons;
import io.tributary.client.data.tables.SiteStatistics;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableColumns;
import io.tributary.client.process.EngineRules;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.train.ComparisonTask;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.NetworkTrainer;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.PrivateData;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.TrainingTask;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.scores.ComparisonCounts;
import io.tributary.common.wire.SiteCheck;
import io.tributary.training.TrainingEngine;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.engine.Precision;
import io.tributary.training.finetune.MemoryNeed;
import io.tributary.training.jobs.JobOutline;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The trainers that a site's file names: a job with a model of the family goes to the one that
 * reads texts, a job with an external network to the one whose program file has the digest that the
 * job names. Each data set has its own {@link DatasetTrainers}, and all share the {@link
 * SiteEngines}.
 */
public final class SiteTrainers implements LocalTrainer {
  /** The parts log here too, so that their lines have one name in a site's log. */
  static final Logger LOG = LoggerFactory.getLogger(SiteTrainers.class);

  private final Map<String, DatasetOpening<DatasetTrainers>> datasets = new TreeMap<>();
  private final SiteEngines engines;
  private final GatedStatistics statistics;
  private final BudgetOverlap overlap; // null without a site's file

  /** Takes the trainers of a site's only data set, and closes them with this. */
  SiteTrainers(LocalTrainer textsOrNull, Map<String, LocalTrainer> byProgram) {
    engines = new SiteEngines(new TrainingEngine(), false);
    statistics = new GatedStatistics(ReleaseGate.NONE);
    overlap = null;
    DatasetTrainers only = new DatasetTrainers(textsOrNull, byProgram);
    datasets.put(DatasetNames.DEFAULT, new DatasetOpening<>(DatasetNames.DEFAULT, () -> only));
    datasets.get(DatasetNames.DEFAULT).openNow();
  }

  private SiteTrainers(SiteConfig config, TrainingEngine engine, boolean ownsEngine) {
    engines = new SiteEngines(engine, ownsEngine);
    statistics = new GatedStatistics(new ReleaseGate(config.homePath()));
    overlap =
        new BudgetOverlap(
            config,
            name -> ((ModelTrainer) datasets.get(name).get().reader()).newestData(),
            name -> datasets.get(name).ifOpen().isPresent());
    try {
      openDatasets(config, engine);
      engines.choose(config);
    } catch (UserErrorException e) {
      close();
      throw e;
    }
  }

  /**
   * Reads and checks all data and programs. Loads no numerical engine, and starts no process but
   * for a question to PyTorch where the file names that engine.
   *
   * @throws UserErrorException if the engine cannot be used, or no data set
   */
  public static LocalTrainer open(SiteConfig config) {
    return new SiteTrainers(
        config,
        new TrainingEngine(
            TrainingChoices.threadsOrAllCores(config.training()),
            1,
            config.training().precisionOrAuto()),
        true);
  }

  private void openDatasets(SiteConfig config, TrainingEngine engine) {
    List<UserErrorException> faults = new ArrayList<>();
    for (String name : config.offeredDatasets().byName().keySet()) {
      SiteConfig view = config.forDataset(name);
      datasets.put(
          name,
          new DatasetOpening<>(name, () -> new DatasetTrainers(view, name, engine, statistics)));
      try {
        datasets.get(name).openNow();
        datasets.get(name).get().requireUndamaged(); // else it stays open for private jobs only
      } catch (UserErrorException e) {
        faults.add(
            name.equals(DatasetNames.DEFAULT)
                ? e
                : new UserErrorException(
                    e.kind(), DatasetNames.keyOf(name) + ": " + e.getMessage(), e));
      }
    }
    if (faults.size() == datasets.size()) {
      throw faults.get(0);
    }
    faults.forEach(fault ->
        LOG.warn("jobs on one data set are declined until it can be used: {}", fault.getMessage()));
  }

  public static SiteStatistics statistics(SiteConfig config) {
    return new SiteStatistics(
        config.data(), config.homePath(), config.policy().leastCell(), Clock.systemUTC());
  }

  /**
   * Opens the trainers of all sites of a process: each on its site's own data, all that have the
   * same threads, precision and back end on one engine and one memory of what a frozen encoder made
   * of texts.
   */
  static final class OnSharedEngines implements AgentOptions.TrainerFactory, AutoCloseable {
    private record Settings(int threads, Precision precision, BackendKind backend) {}

    private final Map<Settings, TrainingEngine> bySettings = new ConcurrentHashMap<>();

    @Override
    public LocalTrainer open(SiteConfig config) {
      if (config.engine().kind() != EngineRules.Kind.DL4J) {
        return SiteTrainers.open(config); // its Python and its device are its own
      }
      int threads = TrainingChoices.threadsOrAllCores(config.training());
      Precision precision = config.training().precisionOrAuto();
      return new SiteTrainers(
          config,
          bySettings.computeIfAbsent(
              new Settings(threads, precision, config.training().backendOrDefault()),
              any -> new TrainingEngine(threads, 1, precision)),
          false);
    }

    /** Frees the engines. Called when no task runs. */
    @Override
    public void close() {
      bySettings.values().forEach(TrainingEngine::close);
    }
  }

  @Override
  public LocalPlan plan(JobSpec job) {
    return trainer(job).plan(job);
  }

  @Override
  public LocalPlan planInRun(JobSpec job, String runSecret) {
    return trainer(job).planInRun(job, runSecret);
  }

  @Override
  public LocalUpdate train(TrainingTask task, TaskControl control) {
    return trainer(task.job()).train(task, control);
  }

  @Override
  public boolean drawsFreshNoise(JobSpec job) {
    return trainer(job).drawsFreshNoise(job);
  }

  @Override
  public boolean solvesHeads() {
    return true;
  }

  @Override
  public long[] personsByClass(JobSpec job) {
    return trainer(job).personsByClass(job);
  }

  @Override
  public long[] headSums(EvaluationTask task, boolean census, TaskControl control) {
    return trainer(task.job()).headSums(task, census, control);
  }

  @Override
  public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
    return trainer(task.job()).evaluate(task, control);
  }

  @Override
  public ComparisonCounts compare(ComparisonTask task, TaskControl control) {
    return trainer(task.job()) instanceof ModelTrainer own
        ? own.compare(task, engines::decoders, control)
        : LocalTrainer.super.compare(task, control);
  }

  @Override
  public SiteCheck check(JobSpec job, Consumer<LocalPlan> policy) {
    return trainer(job).check(job, policy);
  }

  @Override
  public void reload(JobSpec job) {
    if (job.method().isAnalysis()) {
      return; // it reads the table itself
    }
    DatasetTrainers dataset = datasetOf(job);
    if (overlap != null && job.protectsRecords()) {
      overlap
          .underOtherBudgets(job)
          .forEach(
              name -> datasets.get(name).ifOpen().ifPresent(other -> other.reader().reload(job)));
    }
    if (!dataset.reloadNetwork(job)) {
      trainer(job).reload(job);
    }
  }

  @Override
  public PrivateData records(JobSpec job) {
    PrivateData records = trainer(job).records(job);
    List<String> objections = overlap == null ? List.of() : overlap.objections(job);
    if (!objections.isEmpty()) {
      objections.forEach(why -> LOG.warn("job={} {}", job.name(), why));
      throw new TaskRefusedException(
          "this data set may share persons or images with one under another privacy budget: `tributary client data --job` at the site says what to do",
          Outlook.UNSUITED.cause(null));
    }
    return records;
  }

  @Override
  public void equip(JobSpec job, Path directory) throws IOException {
    if (!job.method().isAnalysis()) {
      trainer(job).equip(job, directory);
    }
  }

  @Override
  public Optional<TableConfig> scaledHere(JobSpec job) {
    return trainer(job).scaledHere(job);
  }

  @Override
  public TableColumns columns(JobSpec job) {
    return datasetOf(job)
        .table()
        .map(source -> {
          SiteTable data = new SiteTable(Table.read(source, DataLimits.standard(), true), null);
          return UnstatedPersons.requireNone(source, data).columns(job.analysis());
        })
        .orElseGet(() -> LocalTrainer.super.columns(job));
  }

  /**
   * What training a model with a base takes on the engine that gets it here.
   *
   * @throws TaskRefusedException if no engine here can compute it
   */
  static MemoryNeed need(LocalTrainer trainer, TransformerConfig model) {
    return trainer instanceof SiteTrainers own
        ? own.engines.need(model)
        : JobOutline.of(model).toTrain();
  }

  /**
   * Returns the data that a job would read, unless a program's own trainer keeps that to itself.
   */
  public static Optional<SiteData> data(LocalTrainer trainer, JobSpec job) {
    return reader(trainer, job).map(ModelTrainer::newestData);
  }

  private static Optional<ModelTrainer> reader(LocalTrainer trainer, JobSpec job) {
    if (trainer instanceof BorrowedTrainer borrowed) {
      return reader(borrowed.running(), job);
    }
    return (trainer instanceof SiteTrainers own ? own.datasetOf(job).reader() : trainer)
            instanceof ModelTrainer model
        ? Optional.of(model)
        : Optional.empty();
  }

  /** Opens the gate of a running site, which the trainer's statistics then pass too. */
  static ReleaseGate gate(LocalTrainer trainer, Path homeOrNull, Audit audit) {
    ReleaseGate gate =
        new ReleaseGate(
            homeOrNull,
            audit,
            job -> data(trainer, job),
            job -> reader(trainer, job).map(ModelTrainer::plannedData),
            job ->
                (trainer instanceof SiteTrainers own ? own.trainer(job) : trainer)
                        instanceof NetworkTrainer network
                    ? network.persons()
                    : Optional.empty());
    if (homeOrNull != null && trainer instanceof SiteTrainers own) {
      own.statistics.passThrough(gate);
    }
    return gate;
  }

  /** Returns what sets the engine to the precision of a task's run, on the thread that trains. */
  static Consumer<TaskOrder> precisionKeeper(LocalTrainer trainer, Path homeOrNull) {
    return homeOrNull != null && trainer instanceof SiteTrainers own
        ? own.engines.precisionKeeper(homeOrNull)
        : _ -> {};
  }

  private DatasetTrainers datasetOf(JobSpec job) {
    DatasetOpening<DatasetTrainers> dataset = datasets.get(SiteDatasets.nameIn(job));
    if (dataset == null) {
      throw new TaskRefusedException(DatasetNames.lackOf(SiteDatasets.nameIn(job)));
    }
    return dataset.get();
  }

  private LocalTrainer trainer(JobSpec job) {
    try {
      return datasetOf(job).trainerFor(job, engines);
    } catch (TaskRefusedException e) {
      throw e.getCause() != null
          ? e
          : new TaskRefusedException(e.getMessage(), Outlook.UNSUITED.cause(e));
    }
  }

  @Override
  public void close() {
    for (DatasetOpening<DatasetTrainers> dataset : datasets.values()) {
      dataset.cancel();
      dataset.ifOpen().ifPresent(DatasetTrainers::close);
    }
    engines.close();
  }
}
