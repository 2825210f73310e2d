package io.tributary.training.engine;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The factors by which training multiplies the loss of each class. A batch's loss is still divided
 * by the number of its targets, and not by the sum of their weights.
 *
 * @param byClass in the order of the job's classes; empty if the job states no weights
 */
@NullMarked
public record ClassWeights(List<Double> byClass) {
  public static final ClassWeights NONE = new ClassWeights(List.of());

  /** Resolves {@code local.class-weights}. A class that it does not name has the weight 1. */
  public static ClassWeights of(@Nullable Map<String, Double> stated, List<String> classes) {
    return stated == null
        ? NONE
        : new ClassWeights(classes.stream().map(name -> stated.getOrDefault(name, 1.0)).toList());
  }

  /** Returns the factor of a target's loss. */
  public double ofLoss(int label) {
    return byClass.isEmpty() ? 1 : byClass.get(label);
  }

  /**
   * Returns the factor of a record's clipped gradient under DP-SGD, where clipping would undo a
   * factor of the loss. It is at most 1, so the noise still covers the record.
   */
  public double afterClipping(int label) {
    return byClass.isEmpty() ? 1 : byClass.get(label) / Collections.max(byClass);
  }
}
