package io.tributary.training.scoring;

/**
 * How often a class, label or entity type is expected, predicted, and both. A share of nothing is
 * 0.
 */
public record TypeCounts(long expected, long predicted, long both) {
  /** Whether it is among the right answers or among the model's. */
  public boolean occurs() {
    return expected + predicted > 0;
  }

  public double precision() {
    return (double) both / Math.max(1, predicted);
  }

  public double recall() {
    return (double) both / Math.max(1, expected);
  }

  public double f1() {
    return 2.0 * both / Math.max(1, expected + predicted);
  }

  TypeCounts plus(TypeCounts other) {
    return new TypeCounts(
        expected + other.expected, predicted + other.predicted, both + other.both);
  }
}
