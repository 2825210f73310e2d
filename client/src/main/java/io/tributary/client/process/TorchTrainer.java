package io.tributary.client.process;

import static io.tributary.common.config.UserErrorException.failed;

import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.PrivateData;
import io.tributary.client.train.ProgramFile;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.TrainingTask;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.AttentionRules;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.PositionRules;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.runtime.Logs;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.store.Sha256;
import io.tributary.common.wire.SiteCheck;
import io.tributary.training.Evaluation;
import io.tributary.training.GpuCard;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.jobs.JobOutline;
import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Trains a site's texts and pictures with PyTorch, above all on a GPU. The site's own trainer reads
 * the data and plans, {@link Batches} sends what it would train on, and a process does the steps.
 * So a job cannot tell which engine a site has.
 *
 * <p>Python runs the package {@code tributary_torch} straight from the jar of this class.
 */
public final class TorchTrainer implements LocalTrainer {
  private static final Logger LOG = LoggerFactory.getLogger(TorchTrainer.class);
  private static final String PACKAGE = "tributary_torch";
  private static final String SOURCE = PACKAGE + "/__main__.py";
  private static final String NAME = "pytorch";

  private final ModelTrainer own;
  private final EngineRules rules;
  private final String device;
  private final Path exchange;
  private final ProcessTrainer process;
  private volatile String toldOfJob;

  private TorchTrainer(
      ModelTrainer own, EngineRules rules, String device, Path exchange, ProcessTrainer process) {
    this.device = device;
    this.own = own;
    this.rules = rules;
    this.exchange = exchange;
    this.process = process;
  }

  /**
   * Chooses a site's engine and says which. It tries the engine, so that a site learns at its start
   * what is missing.
   *
   * @param own closed with the result, or the result itself where DL4J trains all
   * @param trainers the directory of a site's trainers; nothing is written before the first task
   * @throws UserErrorException if the rules ask for PyTorch and it does not work
   */
  public static LocalTrainer choose(
      EngineRules rules, ModelTrainer own, int threads, Path trainers) {
    return rules.kind() == EngineRules.Kind.DL4J
        ? own
        : choose(rules, own, threads, trainers, GpuCard.installed(), EngineTrials.INSTALLED);
  }

  static LocalTrainer choose(
      EngineRules rules,
      ModelTrainer own,
      int threads,
      Path trainers,
      List<GpuCard> cards,
      EngineTrials trials) {
    try {
      LOG.info("package={} sha256={}", PACKAGE, digest());
      EngineChoice choice = EngineChoice.of(rules, cards, trials);
      Logs.at(LOG, choice.amiss() ? Level.WARN : Level.INFO, "engine={}", choice.words());
      Path exchange = trainers.resolve(NAME).toAbsolutePath();
      return choice.device() == null
          ? own
          : new TorchTrainer(
              own,
              rules,
              choice.device(),
              exchange,
              process(rules, choice.device(), threads, exchange));
    } catch (UserErrorException e) {
      own.close();
      throw e;
    }
  }

  /**
   * The engine that a site with these rules would take on this machine, and why.
   *
   * @throws UserErrorException if it would not start
   */
  public static String describe(EngineRules rules) {
    return EngineChoice.of(rules, GpuCard.installed(), EngineTrials.INSTALLED).words();
  }

  /** The same engine and process for another data set of the site. */
  public TorchTrainer on(ModelTrainer other) {
    return new TorchTrainer(other, rules, device, exchange, process);
  }

  String device() {
    return device;
  }

  static boolean isMissing(String python) {
    return Path.of(python).isAbsolute() && !Files.isExecutable(Path.of(python));
  }

  /**
   * What PyTorch says that it is, once it has computed on a device.
   *
   * @throws UserErrorException with the reason if it cannot
   */
  public static String probe(EngineRules rules, String device) {
    try {
      return process(rules, device, 1, Path.of(System.getProperty("java.io.tmpdir"))).greeting();
    } catch (TaskRefusedException e) {
      throw failed(ChildRefusal.words(e), e);
    }
  }

  /**
   * The same after {@link TrialSteps} too. They run in plain float32, or they would not compare.
   */
  static String trial(EngineRules rules, String device) throws IOException {
    String software = probe(rules, device);
    EngineRules plain =
        new EngineRules(
            EngineRules.Kind.PYTORCH,
            rules.python(),
            null,
            null,
            null,
            rules.environment(),
            rules.limits());
    try (ScratchDirectory scratch = ScratchDirectory.create("trial")) {
      Path exchange = scratch.path().resolve(NAME).toAbsolutePath();
      try (ProcessTrainer process = process(plain, device, 1, exchange)) {
        return software
            + "; product agrees, "
            + TrialSteps.run(
                    scratch.path(), own -> new TorchTrainer(own, plain, device, exchange, process))
                .verdict();
      }
    }
  }

  /** The SHA-256 of the package's one file. */
  private static String digest() {
    try (InputStream source = TorchTrainer.class.getResourceAsStream("/" + SOURCE)) {
      return Sha256.hex(source);
    } catch (IOException e) {
      throw failed(SOURCE + " cannot be read: unpack the archive again", e);
    }
  }

  private static ProcessTrainer process(
      EngineRules rules, String device, int threads, Path exchange) {
    if (isMissing(rules.python())) {
      throw failed("there is no program " + rules.python());
    }
    Path jar;
    try {
      jar = Path.of(TorchTrainer.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    } catch (URISyntaxException | RuntimeException e) {
      throw failed("the client's jar is no file, so Python cannot read " + PACKAGE + " in it", e);
    }
    List<String> command = new ArrayList<>(List.of(rules.python(), "-B"));
    command.add(jar.resolve(PACKAGE).toString());
    command.addAll(
        List.of("--device=" + device, "--threads=" + threads, "--precision=" + rules.precision()));
    if (rules.compile()) {
      command.add("--compile");
    }
    Map<String, String> environment = new TreeMap<>();

    // Compiled code is executed: it must not lie where other users can write.
    environment.put("TORCHINDUCTOR_CACHE_DIR", exchange.resolve("compiled").toString());
    environment.put("TMPDIR", exchange.toString());
    environment.putAll(rules.variables(threads));
    return new ProcessTrainer(
        NAME,
        ProgramFile.of(Files.isDirectory(jar) ? jar.resolve(SOURCE) : jar),
        ProcessCommand.of(command, jar.getParent(), environment, System.getenv()),
        rules.limits().ofProcess(),
        exchange,
        System::nanoTime);
  }

  /**
   * Checks that an engine does not refuse a job. Starts nothing.
   *
   * @throws TaskRefusedException with what it lacks
   */
  public static void requireAble(EngineRules rules, JobSpec job) {
    if (job.model().base() != null) {
      TransformerConfig model = (TransformerConfig) job.modelConfig();
      PretrainedEngines.requireEngine(rules, model);
      JobOutline.of(model)
          .toTrain(PretrainedEngines.expected(rules, model, BackendKind.ofProcess()))
          .objection()
          .ifPresent(why -> {
            throw new TaskRefusedException(why);
          });
      return;
    }
    boolean needsEngine = !job.asksStatistics() && !(job.modelConfig() instanceof ExternalConfig);
    String missing = rules.kind() == EngineRules.Kind.PYTORCH && needsEngine ? missing(job) : null;
    if (missing != null) {
      throw new TaskRefusedException(
          ("this site has engine: pytorch, which lacks %s. The site must set engine: auto or"
                  + " engine: dl4j for this job")
              .formatted(missing));
    }
  }

  /** What the package lacks for a job, in the job's words; null if nothing. */
  private static String missing(JobSpec job) {
    if (job.protectsRecords()) {
      return "privacy.protect record for a model without model.from";
    }

    ModelConfig model = job.modelConfig();
    if (model instanceof TableConfig table) {
      return table.image() == null ? "models of tables (data.features)" : null;
    }
    if (!(model instanceof TransformerConfig text)) {
      return "model.recurrent";
    }
    List<String> missing = new ArrayList<>();
    PositionRules.Kind position = text.position().kind();
    if (text.stack() == Stack.ENCODER_DECODER) {
      missing.add("model.stack " + text.stack());
    }
    if (position == PositionRules.Kind.RELATIVE || position == PositionRules.Kind.SINUSOIDAL) {
      missing.add("model.position.kind " + position);
    }
    if (text.attention().kind() == AttentionRules.Kind.LATENT) {
      missing.add("model.attention.kind latent");
    }
    if (text.attention().pattern() != AttentionRules.Pattern.FULL) {
      missing.add("model.attention.pattern " + text.attention().pattern());
    }
    if (text.feedForward().kind() == FeedForwardRules.Kind.EXPERTS) {
      missing.add("model.feed-forward.kind experts");
    }
    if (text.predictedTokens() > 1) {
      missing.add("model.head.predicted-tokens above 1");
    }
    return missing.isEmpty() ? null : String.join(", ", missing);
  }

  /**
   * Whether this trainer's process trains a job. With {@code model.from} the site's own trainer
   * does, on one of the {@link PretrainedEngines}.
   *
   * @throws TaskRefusedException if it cannot, and the site has not left the choice open
   */
  private boolean takes(JobSpec job) {
    if (job.model().base() != null) {
      return false;
    }
    requireAble(rules, job);
    String missing = missing(job);
    if (missing != null && !job.name().equals(toldOfJob)) {
      toldOfJob = job.name();
      LOG.info(
          "job={} engine=dl4j by engine: auto, because PyTorch's lacks {}", job.name(), missing);
    }
    return missing == null;
  }

  @Override
  public LocalPlan plan(JobSpec job) {
    var unusedOrRefused = takes(job);
    return own.plan(job);
  }

  @Override
  public void reload(JobSpec job) {
    own.reload(job);
  }

  @Override
  public SiteCheck check(JobSpec job, Consumer<LocalPlan> policy) {
    var unusedOrRefused = takes(job);
    return own.check(job, policy);
  }

  @Override
  public PrivateData records(JobSpec job) {
    var unusedOrRefused = takes(job);
    return own.records(job);
  }

  @Override
  public LocalUpdate train(TrainingTask task, TaskControl control) {
    JobSpec job = task.job();
    if (!takes(job)) {
      return own.train(task, control);
    }
    Map<String, Double> metrics = new LinkedHashMap<>();
    if (job.trainingMetrics().contains(JobSpec.HELD_OUT_ACCURACY)) {
      EvaluationTask before = new EvaluationTask(job, task.round(), task.weights());
      metrics.put(JobSpec.HELD_OUT_ACCURACY, evaluated(before, control, false).accuracy());
    }
    LocalUpdate update =
        twiceAtMost(
            control,
            relay -> {
              process.feed(new Batches(own, task));
              return process.train(task, relay);
            });
    metrics.putAll(update.metrics());
    return new LocalUpdate(update.delta(), update.exampleCount(), metrics);
  }

  @Override
  public boolean solvesHeads() {
    return true;
  }

  @Override
  public long[] personsByClass(JobSpec job) {
    return own.personsByClass(job);
  }

  @Override
  public long[] headSums(EvaluationTask task, boolean census, TaskControl control) {
    return own.headSums(task, census, control);
  }

  @Override
  public LocalEvaluation evaluate(EvaluationTask task, TaskControl control) {
    return takes(task.job())
        ? ModelTrainer.reported(task.job(), evaluated(task, control, true))
        : own.evaluate(task, control);
  }

  /**
   * Evaluates in the process.
   *
   * @param counts whether its progress is the task's
   */
  private Evaluation evaluated(EvaluationTask task, TaskControl control, boolean counts) {
    return twiceAtMost(
        control,
        relay -> {
          Batches batches = new Batches(own, task.job());
          relay.unitsInAll = counts ? batches.examples() : 0;
          process.feed(batches);
          LocalEvaluation said = process.evaluate(task, relay);
          try {
            return batches.scored(exchange, said.lossTotal());
          } catch (IOException | BrokenProtocolException e) {
            LOG.error("trainer={} its answers cannot be read: {}", NAME, e.toString());
            throw new TaskRefusedException("this site's trainer gave no readable answers", e);
          }
        });
  }

  /** A process that was killed costs no task: a new one does the same work again. */
  private <R> R twiceAtMost(TaskControl control, Function<Relay, R> work) {
    Relay relay = new Relay(control);
    boolean failedBefore = process.hasFailed();
    try {
      return work.apply(relay);
    } catch (TaskRefusedException e) {
      if (failedBefore || !process.hasFailed()) {
        throw e;
      }
      LOG.warn("trainer={} starts again, and repeats the task", NAME);
      relay.lost = relay.done;
      return work.apply(relay);
    }
  }

  /** Turns the batches that a process counts into the task's progress, which must never fall. */
  private static final class Relay implements TaskControl {
    private final TaskControl task;
    private long unitsInAll = -1; // of the task; -1 where they are batches
    private long lost; // with the process before
    private long done;

    Relay(TaskControl task) {
      this.task = task;
    }

    @Override
    public void progress(long batches, long total) {
      long all = unitsInAll < 0 ? total : unitsInAll;
      if (total == 0 || all == 0) {
        task.progress(0, 0);
      } else {
        done = lost + batches * all / total;
        task.progress(done, lost + all);
      }
    }

    @Override
    public void checkNotCancelled() {
      task.checkNotCancelled();
    }
  }

  @Override
  public void equip(JobSpec job, Path directory) throws IOException {
    own.equip(job, directory);
  }

  @Override
  public Optional<TableConfig> scaledHere(JobSpec job) {
    return own.scaledHere(job);
  }

  @Override
  public void close() {
    process.close();
    own.close();
  }
}
