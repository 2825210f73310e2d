package io.tributary.client.scoring;

import io.tributary.client.train.TrainingTask;
import io.tributary.client.train.data.Split;
import io.tributary.common.algorithm.Custom;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.algorithm.ServerRules;
import io.tributary.common.head.HeadSolver;
import io.tributary.common.head.HeadSums;
import io.tributary.common.head.LastLayer;
import io.tributary.common.head.SolverScratch;
import io.tributary.common.job.JobSpec;
import io.tributary.common.program.Exchanges;
import io.tributary.common.stated.BalancedRounds;
import io.tributary.common.tls.SiteName;
import io.tributary.training.TrainingDivergedException;
import io.tributary.training.TrainingEngine;
import io.tributary.training.scoring.ScoredExample;
import io.tributary.training.scoring.ScoringProgress;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds a good model for one baseline, so that a federation gets credit only for the other sites'
 * data. A federation also reads more examples, has a server optimizer, and averages away the noise
 * of its batches. A lone site can do all of that.
 */
final class BaselineTraining {
  /** A few passes over a tiny site are too few steps to learn anything. */
  private static final int MIN_STEPS = 200;

  /** Validation can cost more than a round, so a long run validates only so often. */
  private static final int CHECKPOINTS = 12;

  private final JobSpec job;
  private final SiteName name;
  private final List<SiteSplit> sites;
  private final Split training;
  private final List<LocalTraining> rounds;
  private final long steps;
  private final TrainingEngine engine;
  private final ScoringProgress progress;

  /** The checkpoint with the lowest validation loss so far. */
  private @Nullable Checkpoint lowest;

  /** The newest moving average, which has the least noise of its batches. */
  private @Nullable Checkpoint averaged;

  BaselineTraining(
      JobSpec job,
      SiteName name,
      List<SiteSplit> sites,
      List<LocalTraining> rounds,
      TrainingEngine engine,
      ScoringProgress progress) {
    this.job = job;
    this.name = name;
    this.sites = sites;
    this.training = Split.pooled(sites.stream().map(site -> site.training).toList());
    this.rounds = rounds;
    this.steps =
        rounds.stream()
            .mapToLong(local -> TrainingEngine.stepCount(training.trainingCount(), local))
            .sum();
    this.engine = engine;
    this.progress = progress;
  }

  /**
   * Returns the model of a federation of one, unless another checkpoint is clearly better. After it
   * come its rivals, which the validation records cannot tell from it. Empty if training diverges
   * before any round is validated.
   *
   * @param repeats how often the longer run takes each round
   */
  List<Checkpoint> best(float[] first, int repeats) {
    if (job.method().solvesHead()) {
      return solved(first);
    }
    Checkpoint usual;
    try {
      Run run = new Run(first, server(), 1, "step");
      usual = asInJob(run, Run::isAtCheckpoint);
      averaged = validate(run.average, run.examples);
    } catch (TrainingDivergedException e) {
      usual = null;
    }
    ServerRules server = server();
    if (!server.equals(ServerRules.DEFAULT) || job.local().proximalMu() > 0) {
      double withServer = lowest == null ? Double.POSITIVE_INFINITY : lowest.loss();
      if (explore(new Run(first, ServerRules.DEFAULT, 1, "plain run, step")) <= withServer) {
        server = ServerRules.DEFAULT;
      }
    }
    int enough = Math.max(repeats, (int) Math.ceil(MIN_STEPS / (double) Math.max(1, steps)));
    if (enough > 1) {
      explore(new Run(first, server, enough, "longer run, step"));
    }
    return withRivals(usual);
  }

  private List<Checkpoint> withRivals(@Nullable Checkpoint usual) {
    Checkpoint chosen =
        usual == null || (lowest != null && lowest.beats(usual, 1)) ? lowest : usual;
    return chosen == null
        ? List.of()
        : Stream.of(chosen, usual, lowest, averaged)
            .filter(Objects::nonNull)
            .distinct()
            .filter(each -> !chosen.beats(each, 2))
            .toList();
  }

  /** Solves the head, trains the adapters, and solves it again. Longer training is not tried. */
  private List<Checkpoint> solved(float[] first) {
    HeadSolver solver =
        new HeadSolver(
            Exchanges.layer(job).shape(), Exchanges.continueHead(job), SolverScratch.IN_MEMORY);
    try {
      Run run = new Run(solve(solver, first), ServerRules.DEFAULT, 1, "step");
      validate(run.weights, training.trainingCount());
      if (Exchanges.areAllOf(job)) {
        return withRivals(null);
      }
      asInJob(run, Run::isAtCheckpoint);
      Checkpoint last = validate(solve(solver, run.weights), run.examples);
      return withRivals(job.keep() == JobSpec.Keep.BEST ? lowest : last);
    } catch (TrainingDivergedException e) {
      return withRivals(null);
    }
  }

  private float[] solve(HeadSolver solver, float[] weights) {
    LastLayer layer = Exchanges.layer(job);

    float[] solved =
        solver.solve(
            layer.read(weights),
            (head, census) -> {
              long[] sums =
                  training.headSums(
                      engine,
                      job,
                      layer.with(weights, head),
                      census,
                      1,
                      (done, total) -> progress.at("fitting the head", 0, 0));
              return HeadSums.read(layer.shape(), census, sums);
            });
    return layer.with(weights, solved);
  }

  /** The job's rounds and nothing more, without a server optimizer. */
  float[] plain(float[] first) {
    return asInJob(new Run(first, ServerRules.DEFAULT, 1, "step"), run -> false).weights();
  }

  /** Trains a federation of one, and returns the round that the job would keep. */
  private Checkpoint asInJob(Run run, Predicate<Run> alsoValidates) {
    boolean keepsBest = job.keep() == JobSpec.Keep.BEST;
    float[] first = run.weights;
    Checkpoint kept = startsTrained() ? validate(first, 0) : null;
    for (int round = 1; round <= rounds.size(); round++) {
      run.train(round, name, rounds.get(round - 1));
      boolean mayKeep = round == rounds.size() || (keepsBest && job.evaluates(round));
      if (mayKeep || alsoValidates.test(run)) {
        Checkpoint now = validate(run.weights, run.examples);
        if (mayKeep && (kept == null || !keepsBest || now.loss() < kept.loss())) {
          kept = now;
        }
      }
    }
    return kept == null ? validate(first, 0) : kept;
  }

  /**
   * Trains without a proximal term, until a third of the run has brought no gain. Validates the
   * weights and their moving average, and returns the lowest loss.
   */
  private double explore(Run run) {
    int repeats = run.repeats;
    double minLoss = Double.POSITIVE_INFINITY;
    int improved = 0;
    for (int at = 0; at < run.length; at++) {
      // The name seeds the batches, which must differ between the repeats of a round.
      SiteName seed = new SiteName("repeat-" + at % repeats);
      try {
        run.train(at / repeats + 1, seed, rounds.get(at / repeats).withProximalMu(0));
      } catch (TrainingDivergedException e) {
        break; // its earlier checkpoints still count
      }
      if (run.isAtCheckpoint()) {
        averaged = validate(run.average, run.examples);
        double loss = Math.min(averaged.loss(), validate(run.weights, run.examples).loss());
        if (loss < minLoss) {
          minLoss = loss;
          improved = at;
        } else if (at - improved > run.length / 3) {
          break;
        }
      }
    }
    return minLoss;
  }

  private static float[] towards(float[] from, float[] to, float share) {
    float[] between = new float[from.length];
    for (int i = 0; i < between.length; i++) {
      between[i] = from[i] + share * (to[i] - from[i]);
    }
    return between;
  }

  /** A server step in Python is out of reach here. */
  private ServerRules server() {
    return job.server().optimizer() instanceof Custom
        ? ServerRules.DEFAULT
        : BalancedRounds.withRateFor(job, 1).server();
  }

  /** As in a federation, random first weights are never the best. */
  private boolean startsTrained() {
    return job.model().initialWeights() != null
        || (job.model().base() != null
            && (job.model().textConfig().head().languageModel()
                || job.model().base().classifier()));
  }

  private Checkpoint validate(float[] weights, long examples) {
    double[] losses =
        sites.stream()
            .flatMap(site -> site.validation.score(engine, weights, progress).records().stream())
            .mapToDouble(record -> record.stream().mapToDouble(ScoredExample::loss).sum())
            .toArray();
    Checkpoint checkpoint = new Checkpoint(weights, examples, losses);
    if (lowest == null || checkpoint.loss() < lowest.loss()) {
      lowest = checkpoint;
    }
    return checkpoint;
  }

  /** The job's rounds in their order, each taken so many times. */
  private final class Run {
    final int repeats;
    final int length;
    float[] weights;
    float[] average;
    long examples;
    private final LoneServer server;
    private final String shownAs;
    private final long totalSteps;
    private long stepsDone;
    private int roundsDone;

    Run(float[] first, ServerRules rules, int repeats, String shownAs) {
      this.repeats = repeats;
      this.length = repeats * rounds.size();
      this.weights = first;
      this.average = first;
      this.server = new LoneServer(job, rules);
      this.shownAs = shownAs;
      this.totalSteps = repeats * steps;
    }

    void train(int round, SiteName seed, LocalTraining local) {
      float[] trained =
          training
              .train(
                  engine,
                  new TrainingTask(job, round, seed, weights),
                  local,
                  (step, ofRound, loss) -> progress.at(shownAs, ++stepsDone, totalSteps),
                  () -> {})
              .parameters();
      weights = server.step(round, weights, trained);
      examples += TrainingEngine.examplesRead(training.trainingCount(), local);
      // The average spans about the last quarter of the rounds so far.
      average = towards(average, weights, 4f / (roundsDone + 4));
      roundsDone++;
    }

    boolean isAtCheckpoint() {
      return (length - roundsDone) % ((length - 1) / CHECKPOINTS + 1) == 0;
    }
  }
}
