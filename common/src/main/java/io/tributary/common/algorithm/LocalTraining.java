package io.tributary.common.algorithm;

import io.tributary.common.config.Checks;
import io.tributary.common.config.NumberOrNone;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * How a site trains within one round. Optimizer state starts at zero in every task.
 *
 * @param optimizer default adamw
 * @param learningRate of the first round
 * @param finalLearningRate of the last round; default: the same
 * @param learningRateSchedule how it moves between the two over the rounds; default cosine
 * @param weightDecay decoupled (AdamW); default 0.01
 * @param gradientClippingNorm L2 bound of each step's gradient, infinite for none; default 1.0
 * @param batchSize windows a step
 * @param epochs passes over the site's training windows; either this or {@code steps}
 * @param steps optimizer steps
 * @param proximalMu FedProx: μ of the term μ/2 · ‖w − w_round‖² in the local loss (Li et al.,
 *     "Federated optimization in heterogeneous networks", 2020); default 0
 * @param siteSteps how many steps a site may choose instead; default: none but the job's. A number
 *     in {@code steps} must be one that a site could choose; epochs are not compared, because how
 *     many steps they are depends on a site's data
 * @param classWeights by which the training loss of a class's records is multiplied; default 1
 * @param head how a new head on a pretrained model, or a table's linear model, is fitted; null
 *     stands for trained
 * @param headVersion of the method that solves a noisy head; null stands for 1
 * @param sampleRate at which every site draws its records, if a round is one private step of all
 *     sites together; null if each site takes its own steps
 */
public record LocalTraining(
    Optimizer optimizer,
    Double learningRate,
    Double finalLearningRate,
    Schedule learningRateSchedule,
    Double weightDecay,
    @NumberOrNone Double gradientClippingNorm,
    Integer batchSize,
    Integer epochs,
    Integer steps,
    Double proximalMu,
    SiteSteps siteSteps,
    Map<String, Double> classWeights,
    Head head,
    Integer headVersion,
    Double sampleRate) {

  /** Most optimizer steps of one round. */
  public static final int MAX_STEPS = 100_000_000;

  /** AdamW with the defaults, for so many steps at every site. */
  public static LocalTraining ofSteps(double learningRate, int batchSize, int steps) {
    return builder().learningRate(learningRate).batchSize(batchSize).steps(steps).build();
  }

  /** How a new head on a pretrained model is fitted. */
  public enum Head {
    /** From the sites' summed gradients, as on pooled data. Local steps leave it as it is. */
    SOLVED,
    /** By local steps and aggregation, like all other tensors. */
    TRAINED,
    /** Solved from clipped sums with noise, under differential privacy. */
    NOISY,
    /** Solved near the head of the initial weights, so that classes without records are kept. */
    CONTINUED;

    @Override
    public String toString() {
      return name().toLowerCase(java.util.Locale.ROOT);
    }
  }

  /** Optimizers of a site. */
  public enum Optimizer {
    /** Loshchilov and Hutter, "Decoupled weight decay regularization", 2019. */
    ADAMW,
    /** Plain stochastic gradient descent, as in McMahan et al. 2017. */
    SGD;

    @Override
    public String toString() {
      return name().toLowerCase(java.util.Locale.ROOT);
    }
  }

  /** How the learning rate moves over the rounds. */
  public enum Schedule {
    /** Along a half cosine. */
    COSINE,
    /** Along a line. */
    LINEAR;

    /** From {@code first} in round 1 to {@code last} in the last of {@code rounds}. */
    double rate(double first, double last, int round, int rounds) {
      double share = rounds == 1 ? 0 : (round - 1) / (double) (rounds - 1);
      double weight =
          switch (this) {
            case COSINE -> (1 + StrictMath.cos(StrictMath.PI * share)) / 2;
            case LINEAR -> 1 - share;
          };
      return last + (first - last) * weight;
    }

    @Override
    public String toString() {
      return name().toLowerCase(java.util.Locale.ROOT);
    }
  }

  /** Fills defaults and checks every value. */
  public LocalTraining {
    optimizer = optimizer == null ? Optimizer.ADAMW : optimizer;
    Checks.required("local.learning-rate", learningRate);
    Checks.positive("local.learning-rate", learningRate);
    Checks.range("local.learning-rate", learningRate, 0, 10);
    finalLearningRate = finalLearningRate == null ? learningRate : finalLearningRate;
    Checks.positive("local.final-learning-rate", finalLearningRate);
    Checks.range("local.final-learning-rate", finalLearningRate, 0, 10);
    learningRateSchedule = learningRateSchedule == null ? Schedule.COSINE : learningRateSchedule;
    weightDecay = weightDecay == null ? 0.01 : weightDecay;
    Checks.range("local.weight-decay", weightDecay, 0, 1);
    gradientClippingNorm = gradientClippingNorm == null ? 1.0 : gradientClippingNorm;
    if (gradientClippingNorm != Double.POSITIVE_INFINITY) {
      Checks.positive("local.gradient-clipping-norm", gradientClippingNorm);
    }
    batchSize = batchSize == null ? 16 : batchSize;
    Checks.range("local.batch-size", batchSize, 1, 4_096);
    if ((epochs == null) == (steps == null)) {
      throw new IllegalArgumentException(
          "local.epochs is %s and local.steps is %s: set exactly one of them"
              .formatted(epochs == null ? "absent" : epochs, steps == null ? "absent" : steps));
    }
    if (epochs != null) {
      Checks.range("local.epochs", epochs, 1, 10_000);
    } else {
      Checks.range("local.steps", steps, 1, MAX_STEPS);
      requireChoosable(steps, siteSteps);
    }
    proximalMu = proximalMu == null ? 0.0 : proximalMu;
    Checks.range("local.proximal-mu", proximalMu, 0, 1_000);
    head = head == Head.TRAINED ? null : head; // the default is absent from the digest
    if (headVersion != null) {
      Checks.range("local.head-version", headVersion, 1, 2);
      headVersion = head == Head.NOISY && headVersion > 1 ? headVersion : null;
    }
    if (sampleRate != null && !(sampleRate > 0 && sampleRate <= 1)) {
      throw new IllegalArgumentException(
          "local.sample-rate is " + sampleRate + " but must be above 0 and at most 1");
    }
    if (classWeights != null) {
      classWeights = Collections.unmodifiableMap(new TreeMap<>(classWeights));
      classWeights.forEach((name, weight) -> {
        Checks.required("local.class-weights." + name, weight);
        Checks.range("local.class-weights." + name, weight, 0.001, 1_000);
      });
    }
  }

  private static void requireChoosable(int steps, SiteSteps range) {
    if (range != null && (steps < range.least() || steps > range.most())) {
      throw new IllegalArgumentException(
          ("local.steps is %s but local.site-steps are %s to %s: a site that chooses nothing does"
                  + " local.steps, so they must be within; change local.steps or widen"
                  + " local.site-steps")
              .formatted(steps, range.least(), range.most()));
    }
  }

  /** The same with so many steps of every site, in place of steps or epochs. */
  public LocalTraining withSteps(int number) {
    return with(null, number, proximalMu, siteSteps);
  }

  /** The same with a proximal term. */
  public LocalTraining withProximalMu(double mu) {
    return with(epochs, steps, mu, siteSteps);
  }

  /** The same with a range of steps from which a site may choose. */
  public LocalTraining withSiteSteps(SiteSteps range) {
    return with(epochs, steps, proximalMu, range);
  }

  private LocalTraining with(Integer epochs, Integer steps, Double mu, SiteSteps range) {
    return new LocalTraining(
        optimizer,
        learningRate,
        finalLearningRate,
        learningRateSchedule,
        weightDecay,
        gradientClippingNorm,
        batchSize,
        epochs,
        steps,
        mu,
        range,
        classWeights,
        head,
        headVersion,
        sampleRate);
  }

  /** The learning rate of {@code round} (from 1) of {@code rounds}. */
  public double learningRate(int round, int rounds) {
    return learningRateSchedule.rate(learningRate, finalLearningRate, round, rounds);
  }

  /** Returns a builder, whose callers need no change when this record gets another component. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Sets the components of {@link LocalTraining} by name. A key that is not set gets the default
   * that it has in a file.
   */
  public static final class Builder {
    private Optimizer optimizer;
    private Double learningRate;
    private Double finalLearningRate;
    private Schedule learningRateSchedule;
    private Double weightDecay;
    private Double gradientClippingNorm;
    private Integer batchSize;
    private Integer epochs;
    private Integer steps;
    private Double proximalMu;
    private SiteSteps siteSteps;
    private Map<String, Double> classWeights;
    private Head head;
    private Integer headVersion;
    private Double sampleRate;

    private Builder() {}

    public Builder optimizer(Optimizer optimizer) {
      this.optimizer = optimizer;
      return this;
    }

    public Builder learningRate(Double learningRate) {
      this.learningRate = learningRate;
      return this;
    }

    public Builder finalLearningRate(Double finalLearningRate) {
      this.finalLearningRate = finalLearningRate;
      return this;
    }

    public Builder learningRateSchedule(Schedule learningRateSchedule) {
      this.learningRateSchedule = learningRateSchedule;
      return this;
    }

    public Builder weightDecay(Double weightDecay) {
      this.weightDecay = weightDecay;
      return this;
    }

    public Builder gradientClippingNorm(Double gradientClippingNorm) {
      this.gradientClippingNorm = gradientClippingNorm;
      return this;
    }

    public Builder batchSize(Integer batchSize) {
      this.batchSize = batchSize;
      return this;
    }

    public Builder epochs(Integer epochs) {
      this.epochs = epochs;
      return this;
    }

    public Builder steps(Integer steps) {
      this.steps = steps;
      return this;
    }

    public Builder proximalMu(Double proximalMu) {
      this.proximalMu = proximalMu;
      return this;
    }

    public Builder siteSteps(SiteSteps siteSteps) {
      this.siteSteps = siteSteps;
      return this;
    }

    public Builder classWeights(Map<String, Double> classWeights) {
      this.classWeights = classWeights;
      return this;
    }

    public Builder head(Head head) {
      this.head = head;
      return this;
    }

    public Builder headVersion(Integer headVersion) {
      this.headVersion = headVersion;
      return this;
    }

    public Builder sampleRate(Double sampleRate) {
      this.sampleRate = sampleRate;
      return this;
    }

    /** Makes the record, with the checks of its constructor. */
    public LocalTraining build() {
      return new LocalTraining(
          optimizer,
          learningRate,
          finalLearningRate,
          learningRateSchedule,
          weightDecay,
          gradientClippingNorm,
          batchSize,
          epochs,
          steps,
          proximalMu,
          siteSteps,
          classWeights,
          head,
          headVersion,
          sampleRate);
    }
  }
}
