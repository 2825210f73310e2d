package io.tributary.common.tensor;

import java.util.List;

/**
 * How a tensor's first values are made. Declarative, so that the coordinator can create a model's
 * initial weights from a layout and a seed without any tensor library.
 */
public sealed interface Initializer {

  /** All values are 0: biases, and adapters that must start as the identity. */
  record Zeros() implements Initializer {}

  /** All values are 1: gains of norms. */
  record Ones() implements Initializer {}

  /**
   * Independent values, evenly spread from −bound to bound.
   *
   * @param bound positive and finite
   */
  record Uniform(double bound) implements Initializer {
    /** Checks the bound. */
    public Uniform {
      if (!(bound > 0) || Double.isInfinite(bound)) {
        throw new IllegalArgumentException(
            "bound is " + bound + " but must be positive and finite");
      }
    }
  }

  /**
   * Independent normal values with mean 0.
   *
   * @param standardDeviation positive and finite
   */
  record Normal(double standardDeviation) implements Initializer {
    /** Checks that the deviation is positive and finite. */
    public Normal {
      if (!(standardDeviation > 0) || Double.isInfinite(standardDeviation)) {
        throw new IllegalArgumentException(
            "standardDeviation is "
                + standardDeviation
                + ": it must be positive and finite; use Zeros for a tensor of zeros");
      }
    }
  }

  /** These values, one for each of the tensor. */
  record Values(List<Double> values) implements Initializer {
    /** Copies them. */
    public Values {
      values = List.copyOf(values);
    }
  }
}
