package io.tributary.common.model;

import io.tributary.common.config.Checks;
import java.util.Objects;

/**
 * The {@code analysis.trees} block of a job: docs/reference/trees.md.
 *
 * @param count boosting iterations; with {@code tune}, the most
 * @param lambda L2 regularisation of leaf values
 * @param gamma least gain of a split
 * @param minChildWeight least sum of Hessians in a leaf
 * @param validation share of the rows that is held out; null with a column
 * @param validationColumn holds 1 in the rows that are held out, and 0 in the others
 * @param tune whether the validation loss chooses the depth and the iterations; null if not
 * @param nonNegative whether a negative prediction of a number becomes 0; null if not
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
    String validationColumn,
    Boolean tune,
    Boolean nonNegative) {
  /** Of a job that states none. */
  public static final TreeRules DEFAULT = builder().build();

  /** Fills defaults and checks the bounds. */
  public TreeRules {
    tune = Boolean.TRUE.equals(tune) ? tune : null;
    nonNegative = Boolean.TRUE.equals(nonNegative) ? nonNegative : null;
    count = Objects.requireNonNullElse(count, tune == null ? 100 : 200);
    Checks.range("analysis.trees.count", count, 1, 5_000);
    maxDepth = Objects.requireNonNullElse(maxDepth, tune == null ? 3 : 6);
    Checks.range("analysis.trees.max-depth", maxDepth, 1, 10);
    learningRate = Objects.requireNonNullElse(learningRate, tune == null ? 0.05 : 0.1);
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
      if (tune != null && validation == 0) {
        throw new IllegalArgumentException(
            "analysis.trees.validation is 0, but analysis.trees.tune chooses by the validation set: leave one of them out");
      }
    } else {
      Checks.absent(
          "analysis.trees.validation", validation, "jobs without analysis.trees.validation-column");
    }
  }

  /** Returns a builder, whose callers need no change when this record gets another component. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Sets the components of {@link TreeRules} by name. A key that is not set gets the default that
   * it has in a file.
   */
  public static final class Builder {
    private Integer count;
    private Integer maxDepth;
    private Double learningRate;
    private Double lambda;
    private Double gamma;
    private Double minChildWeight;
    private Integer maxBins;
    private Double validation;
    private String validationColumn;
    private Boolean tune;
    private Boolean nonNegative;

    private Builder() {}

    public Builder count(Integer count) {
      this.count = count;
      return this;
    }

    public Builder maxDepth(Integer maxDepth) {
      this.maxDepth = maxDepth;
      return this;
    }

    public Builder learningRate(Double learningRate) {
      this.learningRate = learningRate;
      return this;
    }

    public Builder lambda(Double lambda) {
      this.lambda = lambda;
      return this;
    }

    public Builder gamma(Double gamma) {
      this.gamma = gamma;
      return this;
    }

    public Builder minChildWeight(Double minChildWeight) {
      this.minChildWeight = minChildWeight;
      return this;
    }

    public Builder maxBins(Integer maxBins) {
      this.maxBins = maxBins;
      return this;
    }

    public Builder validation(Double validation) {
      this.validation = validation;
      return this;
    }

    public Builder validationColumn(String validationColumn) {
      this.validationColumn = validationColumn;
      return this;
    }

    public Builder tune(Boolean tune) {
      this.tune = tune;
      return this;
    }

    public Builder nonNegative(Boolean nonNegative) {
      this.nonNegative = nonNegative;
      return this;
    }

    /** Makes the record, with the checks of its constructor. */
    public TreeRules build() {
      return new TreeRules(
          count,
          maxDepth,
          learningRate,
          lambda,
          gamma,
          minChildWeight,
          maxBins,
          validation,
          validationColumn,
          tune,
          nonNegative);
    }
  }
}
