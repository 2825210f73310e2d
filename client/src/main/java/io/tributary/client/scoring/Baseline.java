package io.tributary.client.scoring;

import io.tributary.client.train.data.ScoringSet;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.stated.FirstWeights;
import io.tributary.common.tls.SiteName;
import io.tributary.common.usage.Require;
import io.tributary.training.TrainingDivergedException;
import io.tributary.training.TrainingEngine;
import io.tributary.training.jobs.SmallSteps;
import io.tributary.training.scoring.ScoredRecords;
import io.tributary.training.scoring.ScoringProgress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A job without a federation: one site alone, or all sites' data pooled. It trains without noise,
 * bounds on updates or algorithm, which only a federation needs.
 */
public final class Baseline {
  /** Without this bound, the cost of a comparison would grow with the square of the sites. */
  private static final int MAX_REPEATS = 4;

  /**
   * The answers of a baseline's model.
   *
   * @param examples how many its training had read
   * @param scored by the chosen model and then by its rivals, each on all sets; empty if training
   *     diverged
   */
  public record Result(long examples, List<List<ScoredRecords>> scored) {
    /** Each model's answers to these sets together. The end is exclusive. */
    public List<ScoredRecords> on(int from, int to) {
      return scored.stream().map(sets -> ScoredRecords.join(sets.subList(from, to))).toList();
    }
  }

  private final JobSpec job;
  private final SiteName name;
  private final List<SiteSplit> sites;
  private final int repeats;
  private final List<LocalTraining> rounds;

  private Baseline(
      JobSpec job, SiteName name, List<SiteSplit> sites, List<LocalTraining> rounds, int repeats) {
    this.job = SmallSteps.of(job);
    this.name = name;
    this.sites = sites;
    this.rounds = rounds;
    this.repeats = repeats;
  }

  /** Refuses a job that has no baselines. */
  public static void requirePossible(JobSpec job) {
    Require.that(
        !job.method().isAnalysis() && !job.hasNoModel(),
        "a comparison is for jobs that train in steps: an analysis already uses the rows of all sites");
    Require.that(
        job.model().external() == null,
        "a job with model.external cannot be compared, because its trainer reports no single records: take a model of Tributary's");
    Require.that(
        job.rounds() > 0,
        "the job has rounds: 0 and trains nothing to compare: `tributary evaluate` scores a model");
    Require.that(
        job.data().heldOutShare() > 0,
        "data.held-out-share is 0, but a comparison needs validation records: set 0.01 to 0.5");
  }

  /**
   * The site takes the steps that it takes in the federation, in each of so many rounds. It may
   * repeat them for the other sites of a round.
   */
  public static Baseline alone(JobSpec job, SiteSplit site, int rounds) {
    return new Baseline(
        job,
        site.site,
        List.of(site),
        Collections.nCopies(rounds, site.local),
        Math.min(MAX_REPEATS, job.round().cohort()));
  }

  /** Each round reads so many examples, rounded up to whole batches. */
  public static Baseline pooled(JobSpec job, List<SiteSplit> sites, List<Long> examplesByRound) {
    LocalTraining local = SmallSteps.of(job).local().withSiteSteps(null);
    return new Baseline(
        job,
        new SiteName("pooled"),
        sites,
        examplesByRound.stream()
            .map(examples ->
                local.withSteps(
                    Math.toIntExact((examples + local.batchSize() - 1) / local.batchSize())))
            .toList(),
        1);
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
  public static float[] firstWeights(JobSpec job, @Nullable Path initial) throws IOException {
    return initial == null
        ? InitialWeights.create(job.modelConfig().layout(), job.seed())
        : checked(new FirstWeights(job, new ModelDirectory(initial)));
  }

  /** The same for a model whose job is not known. */
  public static float[] firstWeights(ModelDescription model, @Nullable Path initial)
      throws IOException {
    return initial == null
        ? InitialWeights.create(model.config().layout(), 0)
        : checked(
            new FirstWeights(
                model.config(), 0, model.classes(), false, new ModelDirectory(initial)));
  }

  private static float[] checked(FirstWeights first) throws IOException {
    try {
      first.requireFit(null);
    } catch (IllegalArgumentException e) {
      throw UserErrorException.usage("--initial-weights do not fit: " + e.getMessage(), e);
    }
    return first.toArray();
  }

  /** Trains as well as {@link BaselineTraining} can, and scores the model on each of these sets. */
  public Result run(
      TrainingEngine engine, float[] first, List<ScoringSet> scoredOn, ScoringProgress progress) {
    List<Checkpoint> best = training(engine, progress).best(first, repeats);
    try {
      return new Result(
          best.isEmpty() ? 0 : best.get(0).examples(),
          best.stream().map(each -> scored(engine, each.weights(), scoredOn, progress)).toList());
    } catch (TrainingDivergedException e) {
      return new Result(0, List.of());
    }
  }

  /** A baseline fits the threshold of several labels on its own validation records. */
  private List<ScoredRecords> scored(
      TrainingEngine engine, float[] weights, List<ScoringSet> sets, ScoringProgress progress) {
    Optional<Double> threshold =
        job.objective() != Objective.MULTI_LABEL
            ? Optional.empty()
            : ScoredRecords.join(
                    sites.stream()
                        .map(site -> site.validation().score(engine, weights, progress))
                        .toList())
                .bestThreshold(job.data().classes().size());
    return sets.stream().map(set -> set.score(engine, weights, progress).at(threshold)).toList();
  }

  /**
   * Trains only the job's rounds. Returns the weights after the last, or after the best if the job
   * keeps that.
   */
  public float[] train(TrainingEngine engine, float[] first, ScoringProgress progress) {
    return training(engine, progress).plain(first);
  }

  private BaselineTraining training(TrainingEngine engine, ScoringProgress progress) {
    return new BaselineTraining(job, name, sites, rounds, engine, progress);
  }
}
