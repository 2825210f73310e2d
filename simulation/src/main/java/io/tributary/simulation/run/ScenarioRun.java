package io.tributary.simulation.run;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.config.Kinds;
import io.tributary.common.head.ClassMatch;
import io.tributary.common.history.ClassCoverage;
import io.tributary.common.history.Histories;
import io.tributary.common.job.ComparisonJob;
import io.tributary.common.job.JobClasses;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.SiteValues;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.stated.CachedStarts;
import io.tributary.common.stated.ExplainedYaml;
import io.tributary.common.stated.JobMethod;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.usage.Require;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.views.BegunJobs;
import io.tributary.simulation.virtual.AnalysisPreview;
import io.tributary.simulation.virtual.BaselineRuns;
import io.tributary.simulation.virtual.Cluster;
import io.tributary.simulation.virtual.DataWarnings;
import io.tributary.simulation.virtual.Deal;
import io.tributary.simulation.virtual.Liars;
import io.tributary.simulation.virtual.OutDirectory;
import io.tributary.simulation.virtual.OwnModels;
import io.tributary.simulation.virtual.Partition;
import io.tributary.simulation.virtual.SimulatedComparison;
import io.tributary.simulation.virtual.SimulatedData;
import io.tributary.simulation.virtual.SimulatedRecords;
import io.tributary.simulation.virtual.SimulatedValidation;
import io.tributary.simulation.virtual.Simulation;
import io.tributary.simulation.virtual.SimulationListener;
import io.tributary.simulation.virtual.SimulationOptions;
import io.tributary.simulation.virtual.SimulationResult;
import io.tributary.simulation.virtual.TableRows;
import io.tributary.simulation.virtual.TestSet;
import io.tributary.simulation.virtual.TrainerProcesses;
import io.tributary.simulation.virtual.TreesTestSet;
import io.tributary.training.TrainingEngine;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.jobs.StatedJobs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One job in one scenario. Use it for one call. */
public final class ScenarioRun {
  private final Scenario scenario;
  private final Path job;
  private final RunListener listener;
  private final ScenarioData data;
  private @Nullable StatedJob keys;
  private final List<String> warnings = new ArrayList<>();
  private Optional<Submission> written = Optional.empty(); // once the job is resolved

  public ScenarioRun(Scenario scenario, Path job, RunListener listener) {
    this.scenario = scenario;
    this.job = job;
    this.listener = listener;
    this.data = new ScenarioData(scenario, listener);
  }

  /**
   * Reads and checks everything, and runs the job to its end.
   *
   * @param out holds ledger and model; the run goes on from what is there
   * @param workers how many sites train at a time; null for as many as fit
   */
  public RunOutcome run(Path out, @Nullable Integer workers) throws IOException {
    if (scenario.cluster().isEmpty()) {
      Workers.requireRoom(job, workers == null ? 1 : workers);
    }
    JobSpec stated = keys().resolve(data::siteCount).job();
    Require.that(
        !stated.asksStatistics(),
        "statistics are asked of real sites: `tributary client explain` shows one site's answer");
    Require.that(
        (stated.model().initialWeights() == null) == startOf(stated).isEmpty(),
        "a job with model.initial-weights needs --initial-weights DIR, and no other job takes it. The key's value is the digest that `tributary model show` prints as weights");
    requireOptionsFit(stated);
    SimulatedRecords rows = data.read(ComparisonJob.firstReading(stated));
    try (TrainerProcesses processes =
        scenario.trainer == null
            ? null
            : new TrainerProcesses(scenario.trainer, (TableRows) rows)) {
      return simulate(out, workers, stated, processes == null ? rows : processes);
    }
  }

  /** What each site would get of a job's data. */
  public record Shares(String job, Deal deal) {}

  /** Deals the data as a new run would, and trains nothing. */
  public Shares deal() throws IOException {
    JobSpec stated = JobFiles.read(job, data::siteCount);
    Require.that(!stated.asksStatistics(), "a job that asks for statistics is not simulated");

    try (ScratchDirectory noRun = ScratchDirectory.create("deal")) {
      return new Shares(stated.name(), Deal.of(resolve(noRun.path(), 1, data.read(stated))));
    }
  }

  /** Returns the whole job as YAML, with where each value came from. Nothing is trained. */
  public String explained() {
    Submission submission = submission(keys(), data.siteCount());
    return ExplainedYaml.of(submission.stated().orElseThrow(), submission.job());
  }

  /** Reads the data as running text, for a caller that runs {@link Simulation} itself. */
  public SimulationOptions onRunningText(Path out, @Nullable Integer workers) throws IOException {
    Workers.requireRoom(job, workers == null ? 1 : workers);
    return resolve(out, workers, null);
  }

  private StatedJob keys() {
    if (keys == null) {
      keys = ComparisonFile.read(job, null);
    }
    return keys;
  }

  private Optional<Path> startOf(JobSpec resolved) {
    return Optional.ofNullable(scenario.initialWeights)
        .or(() -> CachedStarts.find(resolved).map(ModelDirectory::path));
  }

  /** The result says this too, but by then the training is done. */
  private void warnOfStart(JobSpec resolved, ModelDirectory start) {
    JobClasses classes = new JobClasses(resolved);
    List<String> earlier =
        classes.namesOf(Objects.requireNonNullElse(start.description().classes(), List.of()));
    ClassCoverage.dropping(ClassMatch.beside(earlier, classes.names())).forEach(listener::warning);
    Histories.of(start).withdrawalWarnings().forEach(listener::warning);
  }

  private void warn(String warning) {
    warnings.add(warning);
    listener.warning(warning);
  }

  private void requireOptionsFit(JobSpec stated) {
    Require.that(
        stated.compare() == null
            || (scenario.test == null && !scenario.compare && scenario.functions == null),
        "a job with compare scores --data, and trains nothing: leave out --test, --compare and functions");
    ModelConfig model = ComparisonJob.firstReading(stated).modelConfig();
    if (AnalysisState.isOne(model)) {
      Require.that(
          scenario.network == null && scenario.trainer == null,
          "an analysis takes no --network or --trainer: leave them out");
      Require.that(
          scenario.test == null || stated.analysis().trees() != null,
          "of the analyses, only trees take --test: leave it out. `tributary evaluate` scores a regression");
      return;
    }
    Require.that(
        scenario.trainer == null || (model instanceof ExternalConfig && scenario.network == null),
        "--trainer goes with model.external, and without --network");
    Require.that(
        (model instanceof ExternalConfig) == (scenario.network != null || scenario.trainer != null),
        "a job with model.external needs --network FILE or --trainer COMMAND, and no other job takes them");
    Require.that(
        scenario.test == null || !(model instanceof ExternalConfig),
        "--test does not go with model.external: leave it out");
  }

  /** The options that defaults depend on count as stated. */
  private Submission submission(StatedJob stated, int sites) {
    if (stated.pretrained() != null
        || (stated.states("data.features") && !stated.states("rounds"))) {
      if (scenario.rounds != null) {
        stated =
            stated.edited(
                List.of(),
                Map.of("rounds", scenario.rounds.toString()),
                "--rounds",
                job + " with --rounds");
      }
      if (scenario.functions != null && scenario.functions.needTrainedHead()) {
        stated = stated.implying(LocalTraining.Head.TRAINED);
      }
    }
    return StatedJobs.submission(
        stated,
        () -> sites,
        resolved ->
            startOf(resolved).map(weights -> new ModelDirectory(weights).description().config()));
  }

  private SimulationOptions resolve(
      Path out, @Nullable Integer workers, @Nullable SimulatedData rows) throws IOException {
    int sites = data.sites();
    Partition partition = data.partition();
    StatedJob keys = keys();
    Optional<Submission> begun =
        BegunJobs.like(keys, () -> AdminClient.orHome(out.resolve("coordinator")));
    Submission submission = submission(keys, sites);
    if (submission.job().data().features() != null && scenario.initialWeights != null) {
      ModelConfig start = new ModelDirectory(scenario.initialWeights).description().config();
      submission = submission.with(SiteValues.asIn(start, submission.job()));
    }
    written = Optional.of(submission);
    JobSpec stated = ComparisonJob.firstReading(submission.job());
    if (!OutDirectory.hasRun(out)) { // a begun run goes on as it began
      data.requireStatedPersons(stated, rows);
    }
    if (rows != null) {
      rows = rows.forRun(stated, partition, out, this::warn);
    }
    SimulatedData dealt = rows == null ? data.runningText() : rows;
    dealt = submission.job().compare() == null ? dealt : new SimulatedComparison(dealt);
    ScenarioPlan.Planned plan =
        new ScenarioPlan(scenario, data, dealt, out, listener, this::warn)
            .of(submission, begun, workers == null ? 1 : workers);
    JobSpec fitted = plan.job();
    return new SimulationOptions(
        fitted,
        dealt,
        data.name(rows == null),
        sites,
        partition,
        scenario.dropout,
        workers == null ? Workers.standard(fitted, scenario.threads) : workers,
        scenario.threads,
        out,
        Liars.NONE,
        scenario.masks,
        startOf(fitted).orElse(null),
        null,
        false,
        scenario.precision,
        scenario.functions,
        plan.terms());
  }

  private RunOutcome simulate(
      Path out, @Nullable Integer workers, JobSpec stated, @Nullable SimulatedData rows)
      throws IOException {
    Require.that(
        scenario.test == null || stated.model().personal() == null,
        "--test does not go with model.personal: only the sites have whole models; leave it out");
    SimulationOptions options = resolve(out, workers, rows);
    if (scenario.compare) {
      BaselineRuns.requirePossible(options);
    }
    boolean isAnalysis = options.job().method().isAnalysis();
    TreesTestSet ofTrees =
        scenario.test == null || !isAnalysis
            ? null
            : data.treesTestSet(scenario.test, options, this::warn);
    TestSet test =
        scenario.test == null || isAnalysis
            ? null
            : data.testSet(scenario.test, options, this::warn);
    if (options.job().evaluatesOnTest()) {
      options = Kinds.with(options, "test", test);
    }
    Optional<Cluster> cluster = scenario.cluster();
    Require.that(
        cluster.isEmpty() || options.test() == null || options.test().rows().isPresent(),
        "a cluster does not evaluate texts with evaluate.on: test: leave that key out");
    Require.that(
        cluster.isEmpty() || workers == null,
        "a cluster's cores are its workers: leave out --workers");
    Require.that(
        cluster.isEmpty() || scenario.functions == null,
        "a cluster adds the updates itself: leave out your functions, such as aggregate= and on_round=");
    if (cluster.isEmpty()) {
      Workers.requireRoom(options.job(), options.workers());
    }

    Optional<StatedJob> keys = written.flatMap(Submission::stated);
    JobMethod.warnings(keys.orElseThrow(), options.job(), options.terms().notes())
        .forEach(this::warn);
    Optional.ofNullable(options.initialWeights())
        .map(ModelDirectory::new)
        .ifPresent(start -> warnOfStart(stated, start));
    DataWarnings.tell(options.data().warnings(options), listener::warning);

    Map<String, List<String>> refusals = AnalysisPreview.check(options, this::warn);
    SimulatedValidation validation =
        options.job().validationSites() == null ? null : new SimulatedValidation(options);
    SimulationListener audience = listener.begins(options);
    SimulationResult result = Simulation.run(options, audience, cluster, keys);
    if (result.isCompleted() && options.job().compareAfter() != null) {
      compareAfter(options, audience);
    }
    ModelDirectory model =
        CoordinatorHome.job(out.resolve("coordinator"), stated.name()).modelDirectory();
    if (result.isCompleted() && options.job().hasOwnModels()) {
      new OwnModels(options).keep(model);
    }
    RunOutcome.OnTest onTest = null;
    if (result.isCompleted() && options.job().evaluatesOnTest()) {
      onTest = new RunOutcome.OnTest(result.finalLoss(), result.scores(), result.rightAnswers());
    } else if (result.isCompleted() && test != null) {
      onTest = onTest(options.job(), model, test, options.workers());
    } else if (result.isCompleted() && ofTrees != null) {
      TreesTestSet.Result tested =
          ofTrees.evaluate(AnalysisState.in(model).flatMap(AnalysisState::model).orElseThrow());
      onTest = new RunOutcome.OnTest(tested.loss(), tested.scores(), null);
    }
    return new RunOutcome(
        options,
        result,
        scenario.siteColumn,
        model.path(),
        onTest,
        refusals,
        warnings,
        scenario.compare && result.isCompleted()
            ? BaselineRuns.compare(
                options, model, test == null ? null : test.records(), listener.scoring())
            : null,
        validation != null && result.isCompleted() ? validation.run(model) : null,
        RealSites.of(written.orElseThrow()));
  }

  private void compareAfter(SimulationOptions options, SimulationListener audience)
      throws IOException {
    Optional<Path> start =
        Stream.concat(
                Stream.ofNullable(scenario.initialWeights),
                keys().unresolved().stream()
                    .flatMap(asked ->
                        Stream.of(
                            job.toAbsolutePath().resolveSibling(asked.from()),
                            Path.of(asked.from()))))
            .filter(Files::isDirectory)
            .findFirst();
    SimulationResult result =
        SimulatedComparison.after(
            options,
            earlier ->
                start.flatMap(
                    model -> ComparisonFile.jobsOf(ModelDirectory.at(model).path()).apply(earlier)),
            new SimulationListener() {
              @Override
              public void comparing(String site, double share) {
                audience.comparing(site, share);
              }
            });
    if (!result.isCompleted()) {
      warn("the model is not compared with the one that it continued: " + result.reason());
    }
  }

  private RunOutcome.OnTest onTest(JobSpec job, ModelDirectory model, TestSet test, int workers) {
    try (TrainingEngine engine = new TrainingEngine(scenario.threads, 1)) {
      engine.borrowIdleCores(() -> Math.max(1, workers));
      float[] weights = model.weights(model.description());
      RoundRecord.HeldOut tested =
          test.evaluate(
              job,
              engine,
              weights,
              Histories.of(model).threshold(),
              listener.scoring().of("--test"));
      return new RunOutcome.OnTest(tested.loss(), tested.scores(), tested.rightAnswers());
    }
  }
}
