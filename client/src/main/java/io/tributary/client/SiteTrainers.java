package io.tributary.client;

import static io.tributary.common.config.UserErrorException.failed;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.NumericTable;
import io.tributary.client.data.SiteStatistics;
import io.tributary.client.data.Table;
import io.tributary.client.data.TableColumns;
import io.tributary.client.internal.terms.TrainingChoices;
import io.tributary.client.process.EngineRules;
import io.tributary.client.process.PretrainedEngines;
import io.tributary.client.process.ProcessCommand;
import io.tributary.client.process.ProcessTrainer;
import io.tributary.client.process.TorchTrainer;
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
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;

/**
 * The trainers that a site's file names: a job with a model of the family goes to the one that
 * reads texts, a job with an external network to the one whose program file has the digest that the
 * job names.
 */
public final class SiteTrainers implements LocalTrainer {
  private static final String EXCHANGE = "trainers";

  private final LocalTrainer texts;
  private LocalTrainer statistics;
  private DataSource source;
  private PretrainedEngines pretrained;
  private final Map<String, LocalTrainer> byProgram;

  /**
   * A site's trainers; closed with this.
   *
   * @param textsOrNull for the family's models
   * @param byProgram for external networks, by the digest of their program
   */
  SiteTrainers(LocalTrainer textsOrNull, Map<String, LocalTrainer> byProgram) {
    this.texts = textsOrNull;
    this.byProgram = new TreeMap<>(byProgram);
  }

  /**
   * Reads and checks all data and programs. Loads no numerical engine, and starts no process but
   * for a question to PyTorch where the file names that engine.
   *
   * @throws UserErrorException if something cannot be used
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
    if ((config.data() != null && !config.data().holdsTable())
        || config.trainers().stream()
            .anyMatch(rules -> rules.kind() != TrainerRules.Kind.PROCESS)) {
      TrainingEngine.missingLibrary()
          .ifPresent(
              why -> {
                throw failed(why);
              });
    }
    Map<String, LocalTrainer> byProgram = new TreeMap<>();
    for (TrainerRules rules : config.trainers()) {
      ProgramFile program = ProgramFile.of(Path.of(rules.program()));
      if (byProgram.put(program.digest(), trainer(rules, program, config)) != null) {
        throw new UserErrorException(
            UserErrorException.Kind.USAGE,
            "trainers names program %s twice, or a copy of it: a job could not tell them apart"
                .formatted(program.path()));
      }
    }
    if (config.data() == null && byProgram.isEmpty()) {
      throw new UserErrorException(
          UserErrorException.Kind.USAGE,
          "this site has neither data nor trainers: state one of them, or open it with a trainer");
    }
    LocalTrainer texts =
        config.data() == null
            ? null
            : TorchTrainer.choose(
                config.engine(),
                ModelTrainer.watching(config.data(), config.tokenizerPath(), engine, ownsEngine)
                    .acceptingOneClass(config.policy().oneClass()),
                engine.threads(),
                config.homePath().resolve(EXCHANGE));
    SiteTrainers all = new SiteTrainers(texts, byProgram);
    all.source = config.data();
    all.statistics = new Counting(statistics(config));
    all.pretrained =
        new PretrainedEngines(
            config.engine(),
            texts,
            engine.threads(),
            config.training().precisionOrAuto(),
            config.training().backendOrDefault());
    engine.computeWith(all.pretrained);
    return all;
  }

  static SiteStatistics statistics(SiteConfig config) {
    return new SiteStatistics(
        config.data(), config.homePath(), config.policy().leastCell(), Clock.systemUTC());
  }

  private static LocalTrainer trainer(TrainerRules rules, ProgramFile program, SiteConfig config) {
    if (rules.kind() != TrainerRules.Kind.PROCESS) {
      return new NetworkTrainer(
          program,
          rules.kind().network(),
          NumericTable.read(rules.data()),
          TrainingChoices.threadsOrAllCores(config.training()));
    }
    return new ProcessTrainer(
        program,
        ProcessCommand.of(
            rules.command(), Path.of(rules.directory()), rules.environment(), System.getenv()),
        rules.limits(),
        config.homePath().resolve(EXCHANGE).resolve(program.digest()),
        System::nanoTime);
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
  public LocalUpdate train(TrainingTask task, TaskControl control) {
    return trainer(task.job()).train(task, control);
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
  public PrivateData records(JobSpec job) {
    return trainer(job).records(job);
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

  private LocalTrainer trainer(JobSpec job) {
    if (job.asksStatistics()) {
      return statistics;
    }
    if (!(job.modelConfig() instanceof ExternalConfig external)) {
      if (texts == null) {
        throw new TaskRefusedException(
            "this site has no texts and no table: its own file states no data, so it takes jobs"
                + " with model.external alone");
      }
      if (pretrained != null) {
        pretrained.requireAble(job.modelConfig());
      }
      return texts;
    }
    LocalTrainer trainer = byProgram.get(external.program());
    if (trainer == null) {
      throw new TaskRefusedException(
          ("model.external.program is %s but none of this site's %s trainers has that program: the"
                  + " site must name the file as a program under trainers in its own file")
              .formatted(external.program(), byProgram.size()));
    }
    return trainer;
  }

  @Override
  public void close() {
    byProgram.values().forEach(LocalTrainer::close);
    if (texts != null) {
      texts.close();
    }
    if (pretrained != null) {
      pretrained.close();
    }
  }

  /** Statistics as the one evaluation of their job. */
  private record Counting(SiteStatistics statistics) implements LocalTrainer {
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
          0, 1, AnswerSums.NONE, answer(task.job(), true, () -> control.progress(0, 0)));
    }

    private Statistics answer(JobSpec job, boolean leaves, Runnable alive) {
      try {
        return statistics.answer(job, leaves, alive);
      } catch (UserErrorException e) {
        LoggerFactory.getLogger(SiteTrainers.class).warn("job={} {}", job.name(), e.getMessage());
        throw new TaskRefusedException(
            e.kind() == UserErrorException.Kind.REFUSED
                ? e.getMessage()
                : "this site cannot read its table or keep its answer: its log says why",
            e);
      }
    }
  }
}
