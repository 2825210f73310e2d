package io.tributary.common.model;

import io.tributary.common.config.Checks;
import java.util.Objects;

/**
 * The {@code analysis.trees} block of a job: docs/reference/trees.md.
 *
 * @param count boosting iterations
 * @param lambda L2 regularisation of leaf values
 * @param gamma least gain of a split
 * @param minChildWeight least sum of Hessians in a leaf
 * @param validation share of the rows that is held out; null with a column
 * @param validationColumn holds 1 in the rows that are held out, and 0 in the others
 */
public record TreeRules(
    Integer count,
    Integer maxDepth,
    Double learningRate,
    Double lambda,
    Double gamma,
    Double minChildWeight,
    Integer maxBins,
    Double validation,
    String validationColumn) {
  /** Of a job that states none. */
  public static final TreeRules DEFAULT =
      new TreeRules(null, null, null, null, null, null, null, null, null);

  /** Fills defaults and checks the bounds. */
  public TreeRules {
    count = Objects.requireNonNullElse(count, 100);
    Checks.range("analysis.trees.count", count, 1, 5_000);
    maxDepth = Objects.requireNonNullElse(maxDepth, 3);
    Checks.range("analysis.trees.max-depth", maxDepth, 1, 10);
    learningRate = Objects.requireNonNullElse(learningRate, 0.05);
    Checks.range("analysis.trees.learning-rate", learningRate, 0.001, 1);
    lambda = Objects.requireNonNullElse(lambda, 1.0);
    Checks.range("analysis.trees.lambda", lambda, 0, 1e9);
    gamma = Objects.requireNonNullElse(gamma, 0.0);
    Checks.range("analysis.trees.gamma", gamma, 0, 1e30);
    minChildWeight = Objects.requireNonNullElse(minChildWeight, 1.0);
    Checks.range("analysis.trees.min-child-weight", minChildWeight, 0, 1e9);
    maxBins = Objects.requireNonNullElse(maxBins, 64);
    Checks.range("analysis.trees.max-bins", maxBins, 2, 256);

    if (validationColumn == null) {
      validation = Objects.requireNonNullElse(validation, 0.2);
      Checks.range("analysis.trees.validation", validation, 0, 0.5);
    } else {
      Checks.absent(
          "analysis.trees.validation", validation, "jobs without analysis.trees.validation-column");
    }
  }
}
