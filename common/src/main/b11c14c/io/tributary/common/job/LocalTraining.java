package io.tributary.common.job;

import io.tributary.common.model.KebabCase;

/**
 * How a site trains within one round.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.common.algorithm.LocalTraining}.
 */
@Deprecated
public record LocalTraining(
    Optimizer optimizer,
    Double learningRate,
    Double finalLearningRate,
    Schedule learningRateSchedule,
    Double weightDecay,
    Double gradientClippingNorm,
    Integer batchSize,
    Integer epochs,
    Integer steps,
    Double proximalMu,
    SiteSteps siteSteps) {
  public static final int MAX_STEPS = io.tributary.common.algorithm.LocalTraining.MAX_STEPS;

  /** The choices of that release. */
  public enum Optimizer {
    ADAMW,
    SGD;

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /** The choices of that release. */
  public enum Schedule {
    COSINE,
    LINEAR;

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  public LocalTraining {
    var checked =
        new io.tributary.common.algorithm.LocalTraining(
            OldRules.as(io.tributary.common.algorithm.LocalTraining.Optimizer.class, optimizer),
            learningRate,
            finalLearningRate,
            OldRules.as(
                io.tributary.common.algorithm.LocalTraining.Schedule.class, learningRateSchedule),
            weightDecay,
            gradientClippingNorm,
            batchSize,
            epochs,
            steps,
            proximalMu,
            siteSteps == null ? null : siteSteps.current(),
            null);
    optimizer = OldRules.as(Optimizer.class, checked.optimizer());
    learningRateSchedule = OldRules.as(Schedule.class, checked.learningRateSchedule());
    finalLearningRate = checked.finalLearningRate();
    weightDecay = checked.weightDecay();
    gradientClippingNorm = checked.gradientClippingNorm();
    batchSize = checked.batchSize();
    proximalMu = checked.proximalMu();
  }

  public LocalTraining(
      Optimizer optimizer,
      Double learningRate,
      Double finalLearningRate,
      Schedule learningRateSchedule,
      Double weightDecay,
      Double gradientClippingNorm,
      Integer batchSize,
      Integer epochs,
      Integer steps) {
    this(
        optimizer,
        learningRate,
        finalLearningRate,
        learningRateSchedule,
        weightDecay,
        gradientClippingNorm,
        batchSize,
        epochs,
        steps,
        null,
        null);
  }

  public LocalTraining withSteps(int number) {
    return new LocalTraining(
        optimizer,
        learningRate,
        finalLearningRate,
        learningRateSchedule,
        weightDecay,
        gradientClippingNorm,
        batchSize,
        null,
        number,
        proximalMu,
        siteSteps);
  }

  public double learningRate(int round, int rounds) {
    return current().learningRate(round, rounds);
  }

  io.tributary.common.algorithm.LocalTraining current() {
    return new io.tributary.common.algorithm.LocalTraining(
        OldRules.as(io.tributary.common.algorithm.LocalTraining.Optimizer.class, optimizer),
        learningRate,
        finalLearningRate,
        OldRules.as(
            io.tributary.common.algorithm.LocalTraining.Schedule.class, learningRateSchedule),
        weightDecay,
        gradientClippingNorm,
        batchSize,
        epochs,
        steps,
        proximalMu,
        siteSteps == null ? null : siteSteps.current(),
        null);
  }
}
