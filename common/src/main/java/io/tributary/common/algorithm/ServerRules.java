package io.tributary.common.algorithm;

import com.fasterxml.jackson.annotation.JsonRootName;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import io.tributary.common.config.Checks;
import io.tributary.common.config.Kinds;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * What the coordinator does with the aggregate of a round: the job's {@code server}, an optimizer
 * with its parameters and how its learning rate moves.
 *
 * <p>A parameter that its optimizer does not use is an error.
 *
 * @param optimizer default {@link Sgd}
 * @param learningRate of the first round; default 1, which with sgd is FedAvg; for the adaptive
 *     ones 0.01
 * @param finalLearningRate of the last round; default: the same
 * @param learningRateSchedule how it moves between the two over the rounds; default cosine
 */
@JsonRootName("server")
@JsonSerialize(using = Kinds.Writer.class)
@JsonDeserialize(using = Kinds.Reader.class)
public record ServerRules(
    ServerOptimizer optimizer,
    Double learningRate,
    Double finalLearningRate,
    LocalTraining.Schedule learningRateSchedule) {
  /** FedAvg. */
  public static final ServerRules DEFAULT = new ServerRules(null, null, null, null);

  /** Largest server learning rate. */
  public static final double MAX_LEARNING_RATE = 100;

  /**
   * Largest |value| of an update, except for FedAvg: neither its square, added over every round,
   * nor what the largest rate makes of it leaves the range of a float.
   */
  public static final double MAX_UPDATE_ABS = 1e15;

  /** Fills defaults and checks the rates. */
  public ServerRules {
    optimizer = optimizer == null ? new Sgd() : optimizer;
    learningRate = learningRate == null ? optimizer.usualLearningRate() : learningRate;
    rate("server.learning-rate", learningRate);
    finalLearningRate = finalLearningRate == null ? learningRate : finalLearningRate;
    rate("server.final-learning-rate", finalLearningRate);
    learningRateSchedule =
        learningRateSchedule == null ? LocalTraining.Schedule.COSINE : learningRateSchedule;
  }

  /** An optimizer with its usual learning rate in all rounds. */
  public static ServerRules of(ServerOptimizer optimizer) {
    return new ServerRules(optimizer, null, null, null);
  }

  /** Names of all built-in optimizers. */
  public static List<String> names() {
    return Custom.builtIn(ServerOptimizer.class);
  }

  private static void rate(String key, double value) {
    Checks.positive(key, value);
    Checks.range(key, value, 0, MAX_LEARNING_RATE);
  }

  /**
   * Checks that no state and no model can overflow.
   *
   * @param maxAbs of the job's updates
   * @throws IllegalArgumentException naming both numbers
   */
  public void requireMaxAbs(double maxAbs) {
    boolean averaging =
        optimizer.stateVectors() == 0 && learningRate <= 1 && finalLearningRate <= 1;
    if (!averaging && maxAbs > MAX_UPDATE_ABS) {
      throw new IllegalArgumentException(
          ("update.max-abs is %s but with server.optimizer %s and server.learning-rate %s it must"
                  + " be at most %s: lower update.max-abs, or remove the server rules")
              .formatted(maxAbs, optimizer.name(), learningRate, MAX_UPDATE_ABS));
    }
  }

  /** The server's learning rate of {@code round} (from 1) of {@code rounds}. */
  public double learningRate(int round, int rounds) {
    return learningRateSchedule.rate(learningRate, finalLearningRate, round, rounds);
  }

  /**
   * The step of one round.
   *
   * @param round from 1
   * @param rounds of the job
   * @param stateBefore of the round before; none in round 1, nor for an optimizer that keeps none
   * @param stateAfter where the state after it goes, if the optimizer keeps any
   */
  public ServerStep step(int round, int rounds, Optional<Path> stateBefore, Path stateAfter) {
    return step(new FedAvg(), new Algorithm.Round(round, 1, 0), rounds, stateBefore, stateAfter);
  }

  /** The same with an algorithm that weighs the updates. */
  public ServerStep step(
      Algorithm algorithm,
      Algorithm.Round at,
      int rounds,
      Optional<Path> stateBefore,
      Path stateAfter) {
    int round = at.number();
    boolean stateful = ServerStep.stateVectors(optimizer, algorithm) > 0;
    if (stateful && stateBefore.isPresent() != round > 1) {
      throw new IllegalStateException(
          "round "
              + round
              + " with the server optimizer "
              + optimizer.name()
              + (round > 1 ? " has no state to start from" : " has a state before it"));
    }
    return new ServerStep(
        optimizer,
        learningRate(Math.min(round, rounds), rounds),
        stateBefore,
        stateful ? Optional.of(stateAfter) : Optional.empty(),
        algorithm,
        at);
  }
}
