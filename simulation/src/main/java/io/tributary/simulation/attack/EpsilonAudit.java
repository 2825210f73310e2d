package io.tributary.simulation.attack;

import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.privacy.Accountant;
import io.tributary.common.privacy.NoisySum;
import io.tributary.common.privacy.SecretStream;
import io.tributary.common.program.JointSteps;
import io.tributary.common.store.Sha256;
import io.tributary.common.tensor.Initializer;
import io.tributary.common.tensor.Layout;
import io.tributary.training.PrivateSteps;
import io.tributary.training.RecordModel;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * Measures a lower bound of epsilon in one run (Steinke, Nasr and Jagielski, "Privacy auditing with
 * one (1) training run", 2023). The records are canaries: random gradients, each in or out by a
 * coin. They go through a site's real private steps. The audit sees only the noisy sums, and
 * guesses.
 */
public final class EpsilonAudit {
  /** Records of an audit; one that is out keeps its place. */
  public static final int CANARIES = 1_000;

  /** Of "in" and of "out" together. */
  public static final int GUESSES = 100;

  /** Greatest delta at which the two epsilons are taken. */
  static final double MOST_DELTA = 1e-5;

  /** The bound is wrong with at most this probability. */
  private static final double DOUBT = 0.05;

  /** Of each value of a canary: far beyond what clipping lets pass. */
  private static final float SIZE = 1e6f;

  /** What is audited; tests put defects in. */
  interface Steps {
    /** Does one round of the job's steps at a learning rate of 1. */
    void train(JobSpec job, RecordModel model, double noise);
  }

  /**
   * What an audit has found.
   *
   * @param right guesses by the sums of all steps
   * @param rightBySeed guesses by the steps in which the job's public seed would draw each canary
   * @param mostShown the bound if all guesses were right
   */
  public record Result(
      double noise,
      double rate,
      long steps,
      double delta,
      double epsilon,
      int right,
      int rightBySeed,
      double lowerBound,
      double mostShown) {
    /** Whether more has leaked than the accountant allows. */
    public boolean refutes() {
      return lowerBound > epsilon;
    }
  }

  private final JobSpec job;
  private final boolean joint;
  private final Layout layout;
  private final List<BitSet> signs = new ArrayList<>();
  private final boolean[] in = new boolean[CANARIES];

  /** Draws canaries of so many values for a job that protects records. */
  public EpsilonAudit(JobSpec job, int values, RandomGenerator random) {
    LocalTraining plain =
        LocalTraining.builder()
            .optimizer(LocalTraining.Optimizer.SGD)
            .learningRate(1.0)
            .weightDecay(0.0)
            .batchSize(
                (int) Math.max(1, Math.round(CANARIES * JointSteps.drawnRate(job, CANARIES))))
            .steps(job.local().steps())
            .build();
    this.joint = job.method() == Method.JOINT_STEPS;
    this.job = job.withLocal(plain); // so that each step shows its sum
    this.layout = Layout.builder().add("sum", new Initializer.Zeros(), values).build();
    for (int canary = 0; canary < CANARIES; canary++) {
      signs.add(BitSet.valueOf(random.longs(values / Long.SIZE + 1).toArray()));
      in[canary] = random.nextBoolean();
    }
  }

  /**
   * Runs all steps of the job.
   *
   * @param noise null for what a site with these records would choose
   * @param progress is told how many steps are done
   */
  public Result run(Double noise, LongConsumer progress) {
    int[][] records =
        IntStream.range(0, CANARIES).mapToObj(canary -> new int[] {canary}).toArray(int[][]::new);
    return run(
        noise,
        progress,
        (same, model, sigma) -> {
          PrivateSteps steps =
              new PrivateSteps(
                  same,
                  model,
                  records,
                  (row, failure) -> {
                    throw failure;
                  });
          if (joint) {
            long[] sum = steps.gradientSum(JointSteps.drawnRate(same, CANARIES), sigma, done -> {});
            for (int i = 0; i < sum.length; i++) {
              model.parameters()[i] = (float) -sum[i];
            }
            model.reload();
          } else {
            float[] unused = steps.train(1, sigma, done -> {});
          }
        });
  }

  Result run(Double noise, LongConsumer progress, Steps steps) {
    double rate = Math.min(1, (double) job.local().batchSize() / CANARIES);
    long all = (long) job.rounds() * job.local().steps();
    double sigma =
        noise != null
            ? noise
            : Accountant.leastNoise(job.privacy().epsilon(), job.privacy().delta(), rate, all)
                .orElse(Double.POSITIVE_INFINITY);
    if (NoisySum.spread(layout.parameterCount(), sigma) > SecretStream.MAX_SPREAD) {
      throw UserErrorException.usage(
          "so much noise cannot be drawn: raise privacy.epsilon, take fewer steps, or lower --noise or --values");
    }
    Watched model = new Watched(progress);
    for (int round = 0; round < job.rounds(); round++) {
      steps.train(job, model, sigma);
    }
    double[] overAll = new double[CANARIES];
    Arrays.setAll(overAll, canary -> product(canary, model.total));
    Arrays.setAll(
        model.bySeed,
        canary ->
            rate == 1
                ? overAll[canary]
                : model.bySeed[canary] / Math.sqrt(Math.max(1, model.draws[canary])));
    double delta = Math.min(MOST_DELTA, job.privacy().delta());
    int right = right(overAll, in);
    int rightBySeed = right(model.bySeed, in);
    return new Result(
        sigma,
        rate,
        all,
        delta,
        Accountant.epsilon(order -> all * Accountant.cost(rate, sigma, order), delta),
        right,
        rightBySeed,
        bound(GUESSES, Math.max(right, rightBySeed), delta),
        bound(GUESSES, GUESSES, delta));
  }

  /** The batch of a step, counted over all rounds, if batches were drawn from the job's seed. */
  static int[] batchBySeed(JobSpec job, long step) {
    byte[] key = Sha256.begin().digest(ByteBuffer.allocate(Long.BYTES).putLong(job.seed()).array());
    return new SecretStream(key).at(step << 32).batch(CANARIES, job.local().batchSize());
  }

  private double product(int canary, float[] values) {
    BitSet sign = signs.get(canary);
    double sum = 0;
    for (int i = 0; i < values.length; i++) {
      sum += (sign.get(i) ? 1 : -1) * values[i];
    }
    return sum;
  }

  static int right(double[] scores, boolean[] in) {
    int[] ranks = Trial.highest(scores, CANARIES).toArray();
    return IntStream.range(0, GUESSES / 2)
        .map(i -> (in[ranks[i]] ? 1 : 0) + (in[ranks[CANARIES - 1 - i]] ? 0 : 1))
        .sum();
  }

  /**
   * The largest ε with P[Binomial(guesses, 1 / (1 + e^−ε)) ≥ right] + 2 · canaries · δ ≤ 0.05; else
   * 0.
   */
  static double bound(int guesses, int right, double delta) {
    double low = 0;
    double high = 20;
    while (high - low > 1e-6) {
      double epsilon = (low + high) / 2;
      double logTerm = -guesses * Math.log1p(Math.exp(-epsilon)); // of all right
      double tail = 0;
      for (int k = guesses; k >= right; k--) {
        tail += Math.exp(logTerm);
        logTerm += Math.log((double) k / (guesses - k + 1)) - epsilon;
      }
      if (tail + 2 * CANARIES * delta <= DOUBT) {
        low = epsilon;
      } else {
        high = epsilon;
      }
    }
    return low;
  }

  /**
   * A model whose gradients are the canaries. After each step it reads the sum off its parameters.
   */
  private final class Watched implements RecordModel {
    private final float[] parameters = new float[layout.parameterCount()];
    private final float[] gradient = new float[parameters.length];
    private final float[] total = new float[parameters.length];
    private final double[] bySeed = new double[CANARIES];
    private final int[] draws = new int[CANARIES];
    private final LongConsumer progress;
    private long step;

    Watched(LongConsumer progress) {
      this.progress = progress;
    }

    @Override
    public Layout layout() {
      return layout;
    }

    @Override
    public float[] parameters() {
      return parameters;
    }

    @Override
    public void addGradient(int canary, RandomGenerator random, NoisySum sum) {
      if (in[canary]) {
        BitSet sign = signs.get(canary);
        for (int i = 0; i < gradient.length; i++) {
          gradient[i] = (sign.get(i) ? -1 : 1) * SIZE;
        } // a step goes against it
        sum.addRecord(layout, gradient);
      }
    }

    @Override
    public void reload() {
      for (int canary : job.local().batchSize() < CANARIES ? batchBySeed(job, step) : new int[0]) {
        bySeed[canary] += product(canary, parameters);
        draws[canary]++;
      }
      for (int i = 0; i < total.length; i++) {
        total[i] += parameters[i];
      }
      Arrays.fill(parameters, 0);
      progress.accept(++step);
    }

    @Override
    public double loss(int row, RandomGenerator random) {
      return Double.NaN;
    }
  }
}
