package io.tributary.simulation.virtual;

import io.tributary.client.agent.SharedMemory;
import io.tributary.client.scoring.Baseline;
import io.tributary.client.scoring.ComparedModel;
import io.tributary.client.scoring.ModelComparison;
import io.tributary.client.scoring.SiteSplit;
import io.tributary.client.train.data.ScoringSet;
import io.tributary.common.history.Histories;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.program.Trait;
import io.tributary.training.scoring.ScoredRecords;
import io.tributary.training.scoring.ScoringProgress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Trains each site of a completed simulation alone, and all their data pooled, and compares them
 * with its model.
 */
@NullMarked
public final class BaselineRuns {
  private record Run(
      ComparedModel onAll, @Nullable ComparedModel onOwn, @Nullable ComparedModel onTest) {}

  /** A test set, and the federated model's answers to it. */
  private record Test(ScoringSet set, ScoredRecords federated) {}

  private final SimulationOptions options;
  private final JobSpec job;
  private final WorkerPool workers;
  private final ScoringProgress progress;
  private final List<SiteSplit> sites;

  private final OwnModels own;

  private BaselineRuns(SimulationOptions options, WorkerPool workers, ScoringProgress progress)
      throws IOException {
    this.options = options;
    this.job = options.job();
    this.workers = workers;
    this.progress = progress;
    this.sites = splits(options);
    this.own = new OwnModels(options);
  }

  /** Refuses before the federation has trained what could not be compared after it. */
  public static void requirePossible(SimulationOptions options) throws IOException {
    Baseline.requirePossible(options.job());
    if (options.job().protectsRecords()) { // such a site trains even without a usable record
      var unusedUnlessRefused = splits(options);
    }
  }

  private static List<SiteSplit> splits(SimulationOptions options) throws IOException {
    JobSpec job = options.job();
    List<SiteSplit> sites = new ArrayList<>();
    NamedSites.asked(job, options.deal())
        .forEach((name, site) ->
            sites.add(
                SiteSplit.of(name, job, site.data().get(), () -> SharedMemory.splitSecret(name))));
    return sites;
  }

  /** The result does not depend on the number of workers. */
  public static ModelComparison compare(
      SimulationOptions options,
      ModelDirectory model,
      @Nullable ScoringSet test,
      ScoringProgress progress)
      throws IOException {
    progress.at("preparing the comparison", 0, 0);
    try (WorkerPool workers =
        new WorkerPool(
            options.workers(),
            options.threadsPerWorker(),
            OutDirectory.precision(options),
            Long.MAX_VALUE)) {
      return new BaselineRuns(options, workers, progress).compare(model, test);
    }
  }

  private ModelComparison compare(ModelDirectory model, @Nullable ScoringSet testSet)
      throws IOException {
    // A job that only solves its head encodes each record once.
    List<Long> examples =
        Trait.SINGLE_PASS.holdsFor(job)
            ? List.of(sites.stream().mapToLong(SiteSplit::trainingCount).sum())
            : own.aggregated.values().stream()
                .map(names ->
                    sites.stream()
                        .filter(site -> names.contains(site.site().value()))
                        .mapToLong(SiteSplit::examplesPerRound)
                        .sum())
                .toList();
    List<ScoredRecords> bySite = scoreFederated(model);
    ScoredRecords all = ScoredRecords.join(bySite);
    ComparedModel federated =
        ComparedModel.federated(examples.stream().mapToLong(count -> count).sum(), all);
    float[] first = Baseline.firstWeights(job, options.initialWeights());

    Baseline together = Baseline.pooled(job, sites, examples);
    Test test = testSet == null ? null : scoreTest(model, testSet);
    List<ScoringSet> sets =
        Stream.concat(
                sites.stream().map(SiteSplit::validation), Stream.ofNullable(test).map(Test::set))
            .toList();
    WorkerPool.Piece<Run> pooling =
        workers.compute(
            0,
            engine ->
                compared(
                    together.run(engine, first, sets, progress.of("pooled")), null, bySite, test));
    List<WorkerPool.Piece<Run>> runs = new ArrayList<>();
    for (SiteSplit site : sites) {
      int index = runs.size();
      Baseline alone = Baseline.alone(job, site, own.aggregated.size());
      String name = "%s alone (%d of %d)".formatted(site.site(), index + 1, sites.size());
      runs.add(
          workers.compute(
              index + 1,
              engine ->
                  compared(
                      alone.run(engine, first, sets, progress.of(name)), index, bySite, test)));
    }
    Run pooled = WorkerPool.resultOf(pooling);
    ModelComparison onTest =
        test == null
            ? null
            : new ModelComparison(
                job,
                test.federated().records().size(),
                test.set().unit(),
                ComparedModel.federated(federated.examples(), test.federated()),
                pooled.onTest(),
                new TreeMap<>(),
                new TreeMap<>(),
                null);
    ModelComparison comparison =
        new ModelComparison(
            job,
            all.records().size(),
            sites.get(0).validation().unit(),
            federated,
            pooled.onAll(),
            new TreeMap<>(),
            new TreeMap<>(),
            onTest);
    for (int i = 0; i < sites.size(); i++) {
      Run run = WorkerPool.resultOf(runs.get(i));
      String name = sites.get(i).site().value();
      comparison.alone().put(name, run.onAll());
      comparison.onOwnRecords().put(name, Objects.requireNonNull(run.onOwn()));
      if (onTest != null) {
        onTest.alone().put(name, Objects.requireNonNull(run.onTest()));
      }
    }
    ComparedModel.adjustForMany(comparison.alone());
    ComparedModel.adjustForMany(comparison.onOwnRecords());
    if (onTest != null) {
      ComparedModel.adjustForMany(onTest.alone());
    }
    return comparison;
  }

  /**
   * Compares one run with the federation.
   *
   * @param run scored on each site's validation set, and then on the test set
   * @param site the index of the site that trained alone; null for the pooled run
   */
  private Run compared(
      Baseline.Result run,
      @Nullable Integer site,
      List<ScoredRecords> federated,
      @Nullable Test test) {
    long examples = run.examples();
    return new Run(
        ComparedModel.baseline(examples, run.on(0, sites.size()), ScoredRecords.join(federated)),
        site == null
            ? null
            : ComparedModel.baseline(
                examples,
                run.on(site, site + 1),
                federated.get(site),
                ScoredRecords.join(federated).compared()),
        test == null
            ? null
            : ComparedModel.baseline(
                examples, run.on(sites.size(), sites.size() + 1), test.federated()));
  }

  /** Null if the loss is not finite, as the simulation's line on the test set then shows. */
  private @Nullable Test scoreTest(ModelDirectory model, ScoringSet set) {
    float[] weights = model.weights(model.description());
    ScoredRecords scored =
        WorkerPool.resultOf(
            workers.compute(
                0, engine -> set.score(engine, weights, progress.of("federated on --test"))));
    return scored.isFinite() ? new Test(set, scored.at(Histories.of(model).threshold())) : null;
  }

  /** A site with personal tensors, or with a model of its own, answers its records with that. */
  private List<ScoredRecords> scoreFederated(ModelDirectory model) throws IOException {
    ModelDescription description = model.description();
    float[] shared = model.weights(description);
    List<ScoredRecords> scored = new ArrayList<>();
    for (SiteSplit site : sites) {
      String name = site.site().value();
      float[] weights = own.of(name, description.round(), shared).orElse(shared);
      scored.add(
          WorkerPool.resultOf(
              workers.compute(
                  0,
                  engine ->
                      site.validation()
                          .score(engine, weights, progress.of("federated at " + name)))));
    }
    Optional<Double> threshold = Histories.of(model).threshold();
    return scored.stream().map(each -> each.at(threshold)).toList();
  }
}
