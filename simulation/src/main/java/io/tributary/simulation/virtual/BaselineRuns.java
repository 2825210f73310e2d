package io.tributary.simulation.virtual;

import io.tributary.client.SharedMemory;
import io.tributary.client.internal.home.LocalState;
import io.tributary.client.scoring.Baseline;
import io.tributary.client.scoring.ComparedModel;
import io.tributary.client.scoring.ModelComparison;
import io.tributary.client.scoring.ScoringProgress;
import io.tributary.client.scoring.SiteSplit;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.Json;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.store.HomeLedger;
import io.tributary.training.TrainingEngine;
import io.tributary.training.scoring.ScoredRecords;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Trains each site of a completed simulation alone, and all their data pooled, and compares them
 * with its model.
 */
@NullMarked
public final class BaselineRuns {
  private record Alone(ComparedModel onAll, ComparedModel onOwn) {}

  private final SimulationOptions options;
  private final JobSpec job;
  private final WorkerPool workers;
  private final ScoringProgress progress;
  private final List<SiteSplit> sites = new ArrayList<>();

  /** The sites whose updates were aggregated, by round. */
  private final SortedMap<Integer, Set<String>> aggregated = new TreeMap<>();

  private BaselineRuns(SimulationOptions options, WorkerPool workers, ScoringProgress progress)
      throws IOException {
    this.options = options;
    this.job = options.job();
    this.workers = workers;
    this.progress = progress;
    options
        .data()
        .deal(job, options.partition(), options.sites(), options.threadsPerWorker())
        .forEach(
            (name, site) -> {
              if (job.sites() == null || job.sites().contains(name.value())) {
                sites.add(
                    SiteSplit.of(
                        name, job, site.data().get(), () -> SharedMemory.splitSecret(name)));
              }
            });
    for (String json :
        HomeLedger.read(
            options.out().resolve("coordinator"),
            ledger -> ledger.records(ledger.jobs().get(0).runId()))) {
      RoundRecord round = Json.MAPPER.readValue(json, RoundRecord.class);
      if (round.outcome().equals("committed")) {
        aggregated.put(
            round.round(),
            round.sites().stream()
                .filter(site -> site.state().equals("folded"))
                .map(RoundRecord.Site::site)
                .collect(Collectors.toSet()));
      }
    }
  }

  /** The result does not depend on the number of workers. */
  public static ModelComparison compare(
      SimulationOptions options, ModelDirectory model, ScoringProgress progress)
      throws IOException {
    progress.at("prepares the comparison", 0, 0);
    try (WorkerPool workers =
        new WorkerPool(
            options.workers(), options.threadsPerWorker(), options.products(), Long.MAX_VALUE)) {
      return new BaselineRuns(options, workers, progress).compare(model);
    }
  }

  private ModelComparison compare(ModelDirectory model) throws IOException {
    List<Long> examples =
        aggregated.values().stream()
            .map(
                names ->
                    sites.stream()
                        .filter(site -> names.contains(site.site().value()))
                        .mapToLong(SiteSplit::examplesPerRound)
                        .sum())
            .toList();
    List<ScoredRecords> bySite = scoreFederated(model);
    ScoredRecords all = ScoredRecords.join(bySite);
    ComparedModel federated =
        ComparedModel.federated(examples.stream().mapToLong(count -> count).sum(), all);
    float[] first = Baseline.firstWeights(job.modelConfig(), job.seed(), options.initialWeights());

    Baseline together = Baseline.pooled(job, sites, examples);
    WorkerPool.Piece<ComparedModel> pooled =
        submit(
            0,
            engine ->
                ComparedModel.baseline(
                    together.examples(),
                    together.run(engine, first, sites, progress.of("pooled")),
                    all));
    List<WorkerPool.Piece<Alone>> runs =
        IntStream.range(0, sites.size())
            .mapToObj(i -> submit(i + 1, engine -> alone(engine, i, first, bySite)))
            .toList();
    ModelComparison comparison =
        new ModelComparison(
            job,
            all.records().size(),
            sites.get(0).validation().unit(),
            federated,
            take(pooled),
            new TreeMap<>(),
            new TreeMap<>());
    for (int i = 0; i < sites.size(); i++) {
      Alone run = take(runs.get(i));
      comparison.alone().put(sites.get(i).site().value(), run.onAll());
      comparison.onOwnRecords().put(sites.get(i).site().value(), run.onOwn());
    }
    return comparison;
  }

  private Alone alone(
      TrainingEngine engine, int index, float[] first, List<ScoredRecords> federated) {
    SiteSplit site = sites.get(index);
    Baseline run = Baseline.alone(job, site, aggregated.size());
    List<ScoredRecords> scored =
        run.run(
            engine,
            first,
            sites,
            progress.of("%s alone (%d of %d)".formatted(site.site(), index + 1, sites.size())));
    return new Alone(
        ComparedModel.baseline(run.examples(), scored, ScoredRecords.join(federated)),
        ComparedModel.baseline(
            run.examples(),
            scored.isEmpty() ? scored : List.of(scored.get(index)),
            federated.get(index)));
  }

  /** A site with personal tensors, or with a model of its own, answers its records with that. */
  private List<ScoredRecords> scoreFederated(ModelDirectory model) throws IOException {
    ModelDescription description = model.description();
    float[] shared = model.weights(description);
    List<ScoredRecords> scored = new ArrayList<>();
    for (SiteSplit site : sites) {
      String name = site.site().value();
      float[] weights =
          new LocalState(
                  options.out().resolve("sites").resolve(name),
                  round -> aggregated.getOrDefault(round, Set.of()).contains(name),
                  false)
              .ownModel(description.round(), job, shared)
              .orElse(shared);
      scored.add(
          take(
              submit(
                  0,
                  engine ->
                      site.validation()
                          .score(engine, weights, progress.of("federated at " + name)))));
    }
    return scored;
  }

  private <R> WorkerPool.Piece<R> submit(int turn, Function<TrainingEngine, R> work) {
    return workers.submit(turn, 1, 0, false, control -> workers.train(work));
  }

  private static <R> R take(WorkerPool.Piece<R> piece) {
    try {
      return piece.take();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof UserErrorException error
          ? error
          : new IllegalStateException("the comparison failed", e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted during the comparison", e);
    }
  }
}
