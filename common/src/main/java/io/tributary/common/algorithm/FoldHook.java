package io.tributary.common.algorithm;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Lets a simulation take part in the fold of every round. A deployed coordinator has none. */
@FunctionalInterface
public interface FoldHook {
  /** Writes the round's new model, unpublished. The last call counts. */
  @FunctionalInterface
  interface Fold {
    /** Applies a step to this aggregate, or without one to that of the job's own rule. */
    FoldCounts write(Optional<ModelAggregator.Aggregate> aggregate, ServerStep step)
        throws IOException;
  }

  /**
   * Has the new model written. After an {@link IOException} the next start asks again.
   *
   * @param step the job's own
   */
  FoldCounts around(Path baseModel, List<FoldInput> updates, ServerStep step, Fold fold)
      throws IOException;

  /** Whether the run measures an attack, so that no round is taken back and no verdict given. */
  default boolean isExperiment() {
    return false;
  }
}
