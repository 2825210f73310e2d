package io.tributary.common.job;

import io.tributary.common.algorithm.ServerOptimizer;
import io.tributary.common.config.Kinds;
import io.tributary.common.model.KebabCase;
import java.util.List;
import java.util.Map;

/**
 * What the coordinator does with the aggregate of a round: the server optimizer of Reddi et al.,
 * "Adaptive federated optimization", ICLR 2021, whose pseudo-gradient is the negative aggregate.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.common.algorithm.ServerRules}.
 */
@Deprecated
public record ServerRules(
    Optimizer optimizer,
    Double learningRate,
    Double finalLearningRate,
    LocalTraining.Schedule learningRateSchedule,
    Double momentum,
    Double beta1,
    Double beta2,
    Double tau) {
  private static final List<String> KEYS = List.of("momentum", "beta1", "beta2", "tau");

  public static final ServerRules DEFAULT =
      new ServerRules(null, null, null, null, null, null, null, null);
  public static final double MIN_TAU = 1e-8;
  public static final double MAX_LEARNING_RATE =
      io.tributary.common.algorithm.ServerRules.MAX_LEARNING_RATE;
  public static final double MAX_UPDATE_ABS =
      io.tributary.common.algorithm.ServerRules.MAX_UPDATE_ABS;

  /** The choices of that release. */
  public enum Optimizer {
    SGD,
    MOMENTUM,
    ADAGRAD,
    ADAM,
    YOGI;

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  public ServerRules {
    optimizer = optimizer == null ? Optimizer.SGD : optimizer;
    var checked =
        new io.tributary.common.algorithm.ServerRules(
            OldRules.make(
                ServerOptimizer.class, "server", optimizer, KEYS, momentum, beta1, beta2, tau),
            learningRate,
            finalLearningRate,
            OldRules.as(
                io.tributary.common.algorithm.LocalTraining.Schedule.class, learningRateSchedule));
    learningRate = checked.learningRate();
    finalLearningRate = checked.finalLearningRate();
    learningRateSchedule =
        OldRules.as(LocalTraining.Schedule.class, checked.learningRateSchedule());
    Map<String, Object> own = Kinds.parameters(checked.optimizer());
    momentum = (Double) own.get("momentum");
    beta1 = (Double) own.get("beta1");
    beta2 = (Double) own.get("beta2");
    tau = (Double) own.get("tau");
  }

  public double learningRate(int round, int rounds) {
    return current().learningRate(round, rounds);
  }

  io.tributary.common.algorithm.ServerRules current() {
    return new io.tributary.common.algorithm.ServerRules(
        OldRules.make(
            ServerOptimizer.class, "server", optimizer, KEYS, momentum, beta1, beta2, tau),
        learningRate,
        finalLearningRate,
        OldRules.as(
            io.tributary.common.algorithm.LocalTraining.Schedule.class, learningRateSchedule));
  }
}
