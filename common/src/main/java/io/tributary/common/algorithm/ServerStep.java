package io.tributary.common.algorithm;

import java.nio.file.Path;
import java.util.Optional;

/**
 * From the aggregate of one round to the new weights: the optimizer, its rate, and where what it
 * remembers is read and written.
 *
 * <p>A state file holds {@link ServerOptimizer#stateVectors} vectors of little-endian floats, one
 * after the other, each as long as the trainable tensors, in layout order. An algorithm's vector
 * stands in their place. If sites get it, the model stands before it: the file is what they are
 * offered.
 *
 * @param optimizer of the run
 * @param learningRate of this round
 * @param stateBefore as the round before left it; absent: initial values
 * @param stateAfter is overwritten, neither forced nor renamed, and another file than {@code
 *     stateBefore}; absent exactly when nothing is kept
 * @param algorithm weighs the updates
 * @param round as the algorithm knows it
 */
public record ServerStep(
    ServerOptimizer optimizer,
    double learningRate,
    Optional<Path> stateBefore,
    Optional<Path> stateAfter,
    Algorithm algorithm,
    Algorithm.Round round) {
  /** FedAvg. */
  public static final ServerStep AVERAGING =
      new ServerStep(new Sgd(), 1, Optional.empty(), Optional.empty(), new FedAvg(), null);

  /** Vectors that the coordinator keeps from round to round. */
  public static int stateVectors(ServerOptimizer optimizer, Algorithm algorithm) {
    return algorithm.needs(Algorithm.Need.SERVER_VECTOR) ? 1 : optimizer.stateVectors();
  }

  /** Checks that there is a file exactly for an optimizer that needs it. */
  public ServerStep {
    boolean stateful = stateVectors(optimizer, algorithm) > 0;
    if (stateAfter.isPresent() != stateful || (stateBefore.isPresent() && !stateful)) {
      throw new IllegalArgumentException(
          "the optimizer keeps %s vectors but its state is read from %s and written to %s"
              .formatted(optimizer.stateVectors(), stateBefore, stateAfter));
    }
  }
}
