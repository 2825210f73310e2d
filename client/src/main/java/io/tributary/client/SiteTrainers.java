package io.tributary.client;

import static io.tributary.common.config.UserErrorException.failed;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.DataWatch;
import io.tributary.client.data.NumericTable;
import io.tributary.client.data.SiteData;
import io.tributary.client.data.SiteStatistics;
import io.tributary.client.data.Table;
import io.tributary.client.data.TableColumns;
import io.tributary.client.internal.analysis.ExactRelease;
import io.tributary.client.internal.analysis.ReleaseGate;
import io.tributary.client.internal.datasets.DatasetOpening;
import io.tributary.client.internal.home.RunPrecisions;
import io.tributary.client.internal.home.SiteHome;
import io.tributary.client.internal.page.BorrowedTrainer;
import io.tributary.client.internal.privacy.BudgetOverlap;
import io.tributary.client.internal.privacy.Budgets;
import io.tributary.client.internal.terms.DatasetNames;
import io.tributary.client.internal.terms.SiteDatasets;
import io.tributary.client.internal.terms.TaskOrder;
import io.tributary.client.internal.terms.TrainingChoices;
import io.tributary.client.process.EngineRules;
import io.tributary.client.process.PretrainedEngines;
import io.tributary.client.process.ProcessCommand;
import io.tributary.client.process.ProcessTrainer;
import io.tributary.client.process.TorchTrainer;
import io.tributary.client.refusals.Outlook;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.ModelTrainer;
import io.tributary.client.train.NetworkTrainer;
import io.tributary.client.train.PrivateData;
import io.tributary.client.train.ProgramFile;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.AnswerSums;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Statistics;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TransformerConfig;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The trainers that a site's file names: a job with a model of the family goes to the one that
 * reads texts, a job with an external network to the one whose program file has the digest that the
 * job names. Each data set has its own trainers, and all share one engine.
 */
public final class SiteTrainers implements LocalTrainer {
  private static final Logger LOG = LoggerFactory.getLogger(SiteTrainers.class);
  private static final String EXCHANGE = "trainers";

  private final Map<String, DatasetOpening<OfDataset>> datasets = new TreeMap<>();
  private PretrainedEngines pretrained;
  private TorchTrainer torch; // without data; null unless the site computes with PyTorch
  private Precision statedPrecision;
  private TrainingEngine engine;
  private TrainingEngine ownEngine; // null if other sites share it
  private BudgetOverlap overlap; // null without a site's file
  private volatile ReleaseGate gate = ReleaseGate.NONE;

  private interface Network {
    LocalTrainer read(boolean underPrivacy);
  }

  /** The trainers of one data set. */
  private static final class OfDataset {
    final Map<String, LocalTrainer> byProgram = new ConcurrentHashMap<>();

    /** By program: makes a network's trainer anew, on its table as that is now. */
    final Map<String, Network> networks = new HashMap<>();

    /** By program: a network's trainer for private jobs, whose table may have blank rows. */
    final Map<String, LocalTrainer> privateNetworks = new ConcurrentHashMap<>();

    boolean demandsPrivacy;
    Optional<UserErrorException> damageAtStart = Optional.empty();

    LocalTrainer texts;
    LocalTrainer statistics;
    DataSource source;
    private TorchTrainer onTorch;

    boolean isPrivate(JobSpec job) {
      return demandsPrivacy || job.protectsRecords();
    }

    /** A data set may be opened before or after the site has chosen its engine. */
    synchronized LocalTrainer textsOn(TorchTrainer torchOrNull) {
      if (onTorch == null && torchOrNull != null) {
        onTorch = torchOrNull.on((ModelTrainer) texts);
      }
      return onTorch == null ? texts : onTorch;
    }

    void close() {
      byProgram.values().forEach(LocalTrainer::close);
      if (texts != null) {
        texts.close();
      }
    }
  }

  private SiteTrainers() {}

  /**
   * A site's trainers; closed with this.
   *
   * @param textsOrNull for the family's models
   * @param byProgram for external networks, by the digest of their program
   */
  SiteTrainers(LocalTrainer textsOrNull, Map<String, LocalTrainer> byProgram) {
    OfDataset only = new OfDataset();
    only.texts = textsOrNull;
    only.byProgram.putAll(byProgram);
    datasets.put(DatasetNames.DEFAULT, new DatasetOpening<>(DatasetNames.DEFAULT, () -> only));
    datasets.get(DatasetNames.DEFAULT).openNow();
  }

  /**
   * Reads and checks all data and programs. Loads no numerical engine, and starts no process but
   * for a question to PyTorch where the file names that engine.
   *
   * @throws UserErrorException if the engine cannot be used, or no data set
   */
  public static LocalTrainer open(SiteConfig config) {
    return open(
        config,
        new TrainingEngine(
            TrainingChoices.threadsOrAllCores(config.training()),
            1,
            config.training().precisionOrAuto()),
        true);
  }

  private static LocalTrainer open(SiteConfig config, TrainingEngine engine, boolean ownsEngine) {
    SiteTrainers all = new SiteTrainers();
    all.statedPrecision = config.training().precisionOrAuto();
    all.engine = engine;
    all.gate = new ReleaseGate(config.homePath());
    all.ownEngine = ownsEngine ? engine : null;
    try {
      all.openDatasets(config, engine);
      if (SiteDatasets.of(config).byName().values().stream()
              .anyMatch(entry -> entry.source() != null)
          && TorchTrainer.choose(
                  config.engine(),
                  new ModelTrainer(engine),
                  engine.threads(),
                  config.homePath().resolve(EXCHANGE))
              instanceof TorchTrainer chosen) {
        all.torch = chosen;
      }
    } catch (UserErrorException e) {
      all.close();
      throw e;
    }
    all.overlap =
        new BudgetOverlap(
            config,
            name -> ((ModelTrainer) all.datasets.get(name).get().texts).newestData(),
            name -> all.datasets.get(name).ifOpen().isPresent());
    all.pretrained =
        new PretrainedEngines(
            config.engine(),
            all.torch,
            engine.threads(),
            config.training().precisionOrAuto(),
            config.training().backendOrDefault());
    engine.computeWith(all.pretrained);
    return all;
  }

  private void openDatasets(SiteConfig config, TrainingEngine engine) {
    List<UserErrorException> faults = new ArrayList<>();
    for (String name : SiteDatasets.of(config).byName().keySet()) {
      SiteConfig view = config.forDataset(name);
      datasets.put(name, new DatasetOpening<>(name, () -> openDataset(view, name, engine)));
      try {
        datasets.get(name).openNow();
        OfDataset opened = datasets.get(name).get();
        if (!opened.demandsPrivacy && opened.damageAtStart.isPresent()) {
          throw opened.damageAtStart.get(); // it stays open for private jobs, if the site starts
        }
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

  private OfDataset openDataset(SiteConfig view, String name, TrainingEngine engine) {
    OfDataset dataset = withPrograms(view, name);
    if (view.data() != null) {
      DataWatch watch = DataWatch.openWithBlanks(view.data(), view.tokenizerPath());
      dataset.damageAtStart = watch.first().damage();
      dataset.texts =
          new ModelTrainer(engine)
              .on(watch)
              .acceptingOneClass(view.policy().oneClass())
              .withLeastCell(view.policy().leastCell());
    }
    return dataset;
  }

  private OfDataset withPrograms(SiteConfig config, String name) {
    if ((config.data() != null && !config.data().holdsTable())
        || config.trainers().stream()
            .anyMatch(rules -> rules.kind() != TrainerRules.Kind.PROCESS)) {
      TrainingEngine.missingLibrary()
          .ifPresent(why -> {
            throw failed(why);
          });
    }
    OfDataset dataset = new OfDataset();
    dataset.demandsPrivacy =
        Budgets.of(config).covering(name) != null || config.policy().maxEpsilon() != null;
    for (TrainerRules rules : config.trainers()) {
      ProgramFile program = ProgramFile.of(Path.of(rules.program()));
      if (rules.kind() != TrainerRules.Kind.PROCESS) {
        dataset.networks.put(
            program.digest(), underPrivacy -> trainer(rules, program, config, name, underPrivacy));
      }
      if (dataset.byProgram.put(
              program.digest(), trainer(rules, program, config, name, dataset.demandsPrivacy))
          != null) {
        throw new UserErrorException(
            UserErrorException.Kind.USAGE,
            "trainers names program %s twice, or a copy of it: a job could not tell them apart"
                .formatted(program.path()));
      }
    }
    if (config.data() == null && dataset.byProgram.isEmpty()) {
      throw new UserErrorException(
          UserErrorException.Kind.USAGE,
          "data is missing: the site's file must state data or trainers, unless a Java program gives its own trainer by AgentOptions.with");
    }
    dataset.source = config.data();
    dataset.statistics = new Counting(statistics(config), config.policy(), () -> gate);
    return dataset;
  }

  static SiteStatistics statistics(SiteConfig config) {
    return new SiteStatistics(
        config.data(), config.homePath(), config.policy().leastCell(), Clock.systemUTC());
  }

  private static LocalTrainer trainer(
      TrainerRules rules,
      ProgramFile program,
      SiteConfig config,
      String dataset,
      boolean underPrivacy) {
    if (rules.kind() != TrainerRules.Kind.PROCESS) {
      return new NetworkTrainer(
          program,
          rules.kind().network(),
          underPrivacy
              ? NumericTable.readWithBlanks(rules.data())
              : NumericTable.read(rules.data()),
          TrainingChoices.threadsOrAllCores(config.training()));
    }
    return new ProcessTrainer(
            program,
            ProcessCommand.of(
                rules.command(), Path.of(rules.directory()), rules.environment(), System.getenv()),
            rules.limits(),
            config
                .homePath()
                .resolve(EXCHANGE)
                .resolve(program.digest() + (dataset.isEmpty() ? "" : "-" + dataset)),
            System::nanoTime)
        .deployed(Boolean.TRUE.equals(rules.publicSeed()));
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
      return SiteTrainers.open(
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
  public long[] headSums(EvaluationTask task, boolean census, TaskControl control) {
    return trainer(task.job()).headSums(task, census, control);
  }

  @Override
  public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
    return trainer(task.job()).evaluate(task, control);
  }

  @Override
  public SiteCheck check(JobSpec job, Consumer<LocalPlan> policy) {
    return trainer(job).check(job, policy);
  }

  @Override
  public void reload(JobSpec job) {
    if (job.analysis() != null) {
      return; // it reads the table itself
    }
    OfDataset dataset = datasetOf(job);
    if (overlap != null && job.protectsRecords()) {
      overlap
          .underOtherBudgets(job)
          .forEach(name -> datasets.get(name).ifOpen().ifPresent(other -> other.texts.reload(job)));
    }
    ExternalConfig external = job.model().external();
    if (external == null || !dataset.networks.containsKey(external.program())) {
      trainer(job).reload(job);
      return;
    }
    try {
      (dataset.isPrivate(job) ? dataset.privateNetworks : dataset.byProgram)
          .put(
              external.program(),
              dataset.networks.get(external.program()).read(dataset.isPrivate(job)));
    } catch (UserErrorException e) {
      LOG.warn("job={} {}", job.name(), e.getMessage());
      throw new TaskRefusedException("this site's table cannot be read now: its log says why", e);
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
    if (job.analysis() == null) {
      trainer(job).equip(job, directory);
    }
  }

  @Override
  public Optional<TableConfig> scaledHere(JobSpec job) {
    return trainer(job).scaledHere(job);
  }

  @Override
  public TableColumns columns(JobSpec job) {
    DataSource source = datasetOf(job).source;
    return source == null || !source.holdsTable()
        ? LocalTrainer.super.columns(job)
        : new TableColumns(Table.read(source, DataLimits.standard(), true), null, job.analysis());
  }

  /**
   * What training a model with a base takes on the engine that gets it here.
   *
   * @throws TaskRefusedException if no engine here can compute it
   */
  static MemoryNeed need(LocalTrainer trainer, TransformerConfig model) {
    return trainer instanceof SiteTrainers own && own.pretrained != null
        ? own.pretrained.need(model)
        : JobOutline.of(model).toTrain();
  }

  /**
   * Returns the data that a job would read, unless a program's own trainer keeps that to itself.
   */
  static Optional<SiteData> data(LocalTrainer trainer, JobSpec job) {
    return reader(trainer, job).map(ModelTrainer::newestData);
  }

  private static Optional<ModelTrainer> reader(LocalTrainer trainer, JobSpec job) {
    if (trainer instanceof BorrowedTrainer borrowed) {
      return reader(borrowed.running(), job);
    }
    return (trainer instanceof SiteTrainers own ? own.datasetOf(job).texts : trainer)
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
            job -> reader(trainer, job).map(ModelTrainer::plannedData));
    if (homeOrNull != null && trainer instanceof SiteTrainers own) {
      own.gate = gate;
    }
    return gate;
  }

  /** Returns what sets the engine to the precision of a task's run, on the thread that trains. */
  static Consumer<TaskOrder> precisionKeeper(LocalTrainer trainer, Path homeOrNull) {
    if (homeOrNull == null || !(trainer instanceof SiteTrainers own) || own.pretrained == null) {
      return order -> {};
    }
    RunPrecisions precisions = RunPrecisions.open(SiteHome.at(homeOrNull), own.statedPrecision);
    return order -> {
      if (order.terms().job().model().base() != null) {
        Precision kept = precisions.of(order.id().runId());
        own.engine.computeWith(
            (model, size, trains) -> own.pretrained.open(model, size, trains, kept), kept);
      }
    };
  }

  private OfDataset datasetOf(JobSpec job) {
    DatasetOpening<OfDataset> dataset = datasets.get(SiteDatasets.nameIn(job));
    if (dataset == null) {
      throw new TaskRefusedException(DatasetNames.lackOf(SiteDatasets.nameIn(job)));
    }
    return dataset.get();
  }

  private LocalTrainer trainer(JobSpec job) {
    try {
      return trainerOrRefusal(job);
    } catch (TaskRefusedException e) {
      throw e.getCause() != null
          ? e
          : new TaskRefusedException(e.getMessage(), Outlook.UNSUITED.cause(e));
    }
  }

  /** Its refusals follow from the site's file and its engines alone. */
  private LocalTrainer trainerOrRefusal(JobSpec job) {
    OfDataset dataset = datasetOf(job);
    if (job.asksStatistics()) {
      return dataset.statistics;
    }
    if (!(job.modelConfig() instanceof ExternalConfig external)) {
      if (dataset.texts == null) {
        throw new TaskRefusedException(
            "this site has no texts and no table: its own file states no data, so it takes jobs"
                + " with model.external alone");
      }
      if (pretrained != null) {
        pretrained.requireAble(job.modelConfig());
      }
      return dataset.textsOn(torch);
    }
    LocalTrainer trainer = dataset.byProgram.get(external.program());
    if (trainer == null) {
      throw new TaskRefusedException(
          ("model.external.program is %s but none of this site's %s trainers has that program: the"
                  + " site must name the file as a program under %strainers in its own file")
              .formatted(
                  external.program(),
                  dataset.byProgram.size(),
                  job.dataset() == null ? "" : "datasets." + job.dataset() + "."));
    }
    return dataset.isPrivate(job)
        ? dataset.privateNetworks.getOrDefault(external.program(), trainer)
        : trainer;
  }

  @Override
  public void close() {
    for (DatasetOpening<OfDataset> dataset : datasets.values()) {
      dataset.cancel();
      dataset.ifOpen().ifPresent(OfDataset::close);
    }
    if (torch != null) {
      torch.close();
    }
    if (ownEngine != null) {
      ownEngine.close();
    }
    if (pretrained != null) {
      pretrained.close();
    }
  }

  /** Statistics as the one evaluation of their job. */
  private record Counting(
      SiteStatistics statistics, SitePolicy sitePolicy, Supplier<ReleaseGate> gate)
      implements LocalTrainer {
    @Override
    public LocalPlan plan(JobSpec job) {
      return new LocalPlan(1, 1, 1);
    }

    @Override
    public SiteCheck check(JobSpec job, Consumer<LocalPlan> policy) {
      var unusedOrRefused = answer(job, false, () -> {});
      return new SiteCheck(null, null);
    }

    @Override
    public LocalUpdate train(TrainingTask task, TaskControl control) {
      throw new TaskRefusedException("statistics train nothing");
    }

    @Override
    public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
      return new LocalEvaluation(
          0, 1, AnswerSums.NONE, answer(task.job(), true, () -> control.progress(0, 0)), null);
    }

    private Statistics answer(JobSpec job, boolean leaves, Runnable alive) {
      try {
        return statistics.answer(
            job,
            leaves,
            alive,
            (table, columns) -> {
              ExactRelease release = ExactRelease.ofStatistics(job, sitePolicy, table, columns);
              // A trainer does not know the run, so the job's name stands for it.
              if (leaves) {
                gate.get().admit(job.name(), release, true);
              } else {
                gate.get().check(job.name(), release);
              }
            });
      } catch (UserErrorException e) {
        LOG.warn("job={} {}", job.name(), e.getMessage());
        throw new TaskRefusedException(
            e.kind() == UserErrorException.Kind.REFUSED
                ? e.getMessage()
                : "this site cannot read its table or keep its answer: its log says why",
            e);
      }
    }
  }
}
