package io.tributary.lab.swarm;

import java.util.List;
import java.util.stream.DoubleStream;

/** The middle value, or the mean of the two in the middle. */
public final class Median {
  private Median() {}

  public static double of(double... values) {
    double[] sorted = DoubleStream.of(values).sorted().toArray();
    return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
  }

  public static double of(List<Double> values) {
    return of(values.stream().mapToDouble(Double::doubleValue).toArray());
  }
}
