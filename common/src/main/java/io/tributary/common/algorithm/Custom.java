package io.tributary.common.algorithm;

import io.tributary.common.config.Kinds;
import java.util.List;

/**
 * Stands in a simulated job for an aggregation rule or a server step that the user wrote, so that
 * ledger, log and report say what was done. It holds no code and computes nothing.
 *
 * @param function its name, and a fingerprint of its code
 */
public record Custom(String function) implements Aggregator, ServerOptimizer {
  /** Why a job that states it cannot run by itself. */
  public static final String ONLY_SIMULATED =
      "a custom aggregation.rule or server.optimizer runs only in a simulation from Python: leave it out of the job, and pass your function to tributary.simulate as aggregate= or server_step=";

  static final String NAME = "custom";

  /** Checks that it is named. */
  public Custom {
    if (function == null || function.isBlank()) {
      throw new IllegalArgumentException(ONLY_SIMULATED);
    }
  }

  /** Whether a job with these keys has one. */
  public static boolean isIn(AggregationRules aggregation, ServerRules server) {
    return aggregation.rule() instanceof Custom || server.optimizer() instanceof Custom;
  }

  /** The names of the other kinds of an interface. */
  static List<String> builtIn(Class<?> type) {
    return Kinds.of(type).keySet().stream().filter(name -> !name.equals(NAME)).toList();
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public TileFold init(Spec spec) {
    throw new AggregationRefusedException(ONLY_SIMULATED);
  }

  @Override
  public int stateVectors() {
    return 0;
  }

  @Override
  public void step(
      float[] base,
      double[] aggregate,
      float[][] state,
      int length,
      double learningRate,
      float[] out) {
    throw new AggregationRefusedException(ONLY_SIMULATED);
  }
}
