package io.tributary.client.scoring;

import io.tributary.client.train.TrainingTask;
import io.tributary.client.train.internal.data.ScoringSet;
import io.tributary.client.train.internal.data.Split;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.StartingWeights;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tls.SiteName;
import io.tributary.common.usage.Require;
import io.tributary.training.TrainingDivergedException;
import io.tributary.training.TrainingEngine;
import io.tributary.training.scoring.ScoredExample;
import io.tributary.training.scoring.ScoredRecords;
import io.tributary.training.scoring.ScoringProgress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A job without a federation: one site alone, or all sites' data pooled. It trains with the job's
 * {@code local} settings, and without noise, bounds on updates, server optimizer or algorithm,
 * which only a federation needs.
 */
public final class Baseline {
  private final JobSpec job;
  private final SiteName name;
  private final List<SiteSplit> sites;
  private final Split training;
  private final List<LocalTraining> rounds;

  private Baseline(JobSpec job, SiteName name, List<SiteSplit> sites, List<LocalTraining> rounds) {
    this.job = job;
    this.name = name;
    this.sites = sites;
    this.rounds = rounds;
    this.training = Split.pooled(sites.stream().map(site -> site.training).toList());
  }

  /** Refuses a job that has no baselines. */
  public static void requirePossible(JobSpec job) {
    Require.that(
        job.analysis() == null && !job.asksStatistics(),
        "a comparison is for jobs that train in steps: an analysis already uses the rows of all sites");
    Require.that(
        job.model().external() == null,
        "a job with model.external cannot be compared, because its trainer reports no single records: take a model of Tributary's");
    Require.that(
        job.rounds() > 0,
        "the job has rounds: 0 and trains nothing to compare: `tributary evaluate` scores a model");
    Require.that(
        job.data().heldOutShare() > 0,
        "data.held-out-share is 0, but a comparison needs validation records: state 0.01 to 0.5");
  }

  /** The site takes the steps that it takes in the federation, in each of so many rounds. */
  public static Baseline alone(JobSpec job, SiteSplit site, int rounds) {
    return new Baseline(job, site.site, List.of(site), Collections.nCopies(rounds, site.local));
  }

  /** Each round reads so many examples, rounded up to whole batches. */
  public static Baseline pooled(JobSpec job, List<SiteSplit> sites, List<Long> examplesByRound) {
    LocalTraining local = job.local().withSiteSteps(null);
    return new Baseline(
        job,
        new SiteName("pooled"),
        sites,
        examplesByRound.stream()
            .map(
                examples ->
                    local.withSteps(
                        Math.toIntExact((examples + local.batchSize() - 1) / local.batchSize())))
            .toList());
  }

  /** Refuses a directory that does not hold the job's {@code model.initial-weights}. */
  public static void requireStart(JobSpec job, @Nullable Path initial) {
    String digest = job.model().initialWeights();
    if (digest == null) {
      Require.that(
          initial == null, "the job has no model.initial-weights: leave out --initial-weights");
    } else {
      Require.that(
          initial != null && new ModelDirectory(initial).describes(digest),
          "the job started from the model " + digest + ": name its directory by --initial-weights");
    }
  }

  /**
   * The weights of a job's round 0, from the directory of its {@code model.initial-weights} if it
   * has those.
   */
  public static float[] firstWeights(ModelConfig model, long seed, @Nullable Path initial)
      throws IOException {
    Layout layout = model.layout();
    if (initial == null) {
      return InitialWeights.create(layout, seed);
    }
    ModelDirectory directory = new ModelDirectory(initial);
    ModelDescription source = directory.description();
    try {
      StartingWeights.requireSameMeaning(model, source.config());
      StartingWeights.requireFit(layout, source.config().layout());
    } catch (IllegalArgumentException e) {
      throw UserErrorException.usage("--initial-weights do not fit: " + e.getMessage(), e);
    }
    directory.check(source.digest(), source.config().layout().parameterCount());
    float[] weights = new float[layout.parameterCount()];
    try (StartingWeights stream =
        StartingWeights.open(
            layout, seed, source.config().layout(), directory.weightsFile(source.digest()))) {
      stream.next(weights, weights.length);
    }
    return weights;
  }

  /** The examples in all its batches. */
  public long examples() {
    return rounds.stream()
        .mapToLong(local -> TrainingEngine.examplesRead(training.trainingCount(), local))
        .sum();
  }

  /** Trains, and scores the model on each of these sets. Empty if training diverges. */
  public List<ScoredRecords> run(
      TrainingEngine engine, float[] first, List<ScoringSet> scoredOn, ScoringProgress progress) {
    try {
      return score(engine, train(engine, first, progress), scoredOn, progress);
    } catch (TrainingDivergedException e) {
      return List.of();
    }
  }

  private static List<ScoredRecords> score(
      TrainingEngine engine, float[] weights, List<ScoringSet> on, ScoringProgress progress) {
    return on.stream().map(set -> set.score(engine, weights, progress)).toList();
  }

  /** Returns the weights after the last round, or after the best if the job keeps that. */
  public float[] train(TrainingEngine engine, float[] first, ScoringProgress progress) {
    boolean keepsBest = job.keep() == JobSpec.Keep.BEST;
    long total =
        rounds.stream()
            .mapToLong(local -> TrainingEngine.stepCount(training.trainingCount(), local))
            .sum();
    AtomicLong done = new AtomicLong();
    float[] weights = first;
    float[] best = first;
    double bestLoss =
        keepsBest && startsTrained() ? loss(engine, first, progress) : Double.POSITIVE_INFINITY;
    for (int round = 1; round <= rounds.size(); round++) {
      weights =
          training
              .train(
                  engine,
                  new TrainingTask(job, round, name, weights),
                  rounds.get(round - 1),
                  (step, steps, loss) -> progress.at("step", done.incrementAndGet(), total),
                  () -> {})
              .parameters();
      if (keepsBest && job.evaluates(round)) {
        double loss = loss(engine, weights, progress);
        if (loss < bestLoss) {
          bestLoss = loss;
          best = weights;
        }
      }
    }
    return Double.isFinite(bestLoss) ? best : weights;
  }

  /** As in a federation, random first weights are never the best. */
  private boolean startsTrained() {
    return job.model().initialWeights() != null
        || (job.model().base() != null
            && (job.model().textConfig().head().languageModel()
                || job.model().base().classifier()));
  }

  private double loss(TrainingEngine engine, float[] weights, ScoringProgress progress) {
    return ScoredRecords.join(
            score(engine, weights, sites.stream().map(SiteSplit::validation).toList(), progress))
        .examples()
        .mapToDouble(ScoredExample::loss)
        .sum();
  }
}
