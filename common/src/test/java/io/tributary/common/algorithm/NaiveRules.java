package io.tributary.common.algorithm;

import java.util.Arrays;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/**
 * Every rule as its paper writes it, over whole {@code double[]} updates and without a thought of
 * memory, order or speed: the oracle of the tiled ones.
 */
final class NaiveRules {
  private NaiveRules() {}

  /** The aggregate of {@code x[update][value]}. */
  static double[] aggregate(Aggregator rule, double[][] x, long[] weights) {
    if (rule instanceof WeightedMean mean) {
      return mean(shortened(x, weights, mean.maxNormRatio()), bounded(weights, mean.maxShare()));
    } else if (rule instanceof UnweightedMean mean) {
      return mean(shortened(x, new long[x.length], mean.maxNormRatio()), ones(x.length));
    } else if (rule instanceof CoordinateMedian) {
      return eachColumn(x, NaiveRules::median);
    } else if (rule instanceof TrimmedMean mean) {
      return eachColumn(x, column -> trimmed(column, mean.trimShare()));
    } else if (rule instanceof GeometricMedian median) {
      return weiszfeld(x, weights, median.maxIterations());
    } else if (rule instanceof Krum krum) {
      return x[ranked(x, krum.byzantine())[0]];
    } else if (rule instanceof MultiKrum krum) {
      int[] best = ranked(x, krum.byzantine());
      int keep = krum.keep() == null ? x.length - krum.byzantine() : krum.keep();
      double[][] kept = IntStream.range(0, keep).mapToObj(i -> x[best[i]]).toArray(double[][]::new);
      return mean(kept, ones(keep));
    } else if (rule instanceof NormClippedMean mean) {
      double[][] clipped = new double[x.length][];
      for (int i = 0; i < x.length; i++) {
        double factor = Math.min(1, mean.clippingNorm() / Math.sqrt(squared(x[i])));
        clipped[i] = Arrays.stream(x[i]).map(value -> value * factor).toArray();
      }
      return mean(clipped, Arrays.stream(weights).asDoubleStream().toArray());
    }
    throw new IllegalArgumentException("write the rule " + rule.name() + " here as its paper does");
  }

  /** By trying every bound; all alike where none will do. */
  private static double[] bounded(long[] weights, double share) {
    long most = Arrays.stream(weights).max().orElseThrow();
    while (most > Arrays.stream(weights).min().orElseThrow()
        && most > share * sumUpTo(weights, most) + 1e-9) {
      most--;
    }
    long bound = most;
    return Arrays.stream(weights).mapToDouble(weight -> Math.min(weight, bound)).toArray();
  }

  private static double sumUpTo(long[] weights, long most) {
    return Arrays.stream(weights).mapToDouble(weight -> Math.min(weight, most)).sum();
  }

  /** The median of a list in which every norm stands as often as its weight says. */
  private static double[][] shortened(double[][] x, long[] weights, double ratio) {
    long[] claimed = Arrays.stream(weights).map(weight -> Math.max(1, weight)).toArray();
    double[] times = bounded(claimed, 1.0 / 3);
    double longest =
        ratio
            * median(
                IntStream.range(0, x.length)
                    .boxed()
                    .flatMapToDouble(i ->
                        DoubleStream.generate(() -> Math.sqrt(squared(x[i])))
                            .limit((long) times[i]))
                    .toArray());
    return Arrays.stream(x)
        .map(row -> {
          double factor = Math.min(1, longest / Math.sqrt(squared(row)));
          return Arrays.stream(row).map(value -> value * factor).toArray();
        })
        .toArray(double[][]::new);
  }

  private interface OfColumn {
    double apply(double[] column);
  }

  private static double[] eachColumn(double[][] x, OfColumn rule) {
    return IntStream.range(0, x[0].length)
        .mapToDouble(v -> rule.apply(Arrays.stream(x).mapToDouble(row -> row[v]).toArray()))
        .toArray();
  }

  private static double median(double[] column) {
    Arrays.sort(column);
    int n = column.length;
    return n % 2 == 1 ? column[n / 2] : (column[n / 2 - 1] + column[n / 2]) / 2;
  }

  private static double trimmed(double[] column, double share) {
    Arrays.sort(column);
    int cut = (int) Math.floor(share * column.length);
    return Arrays.stream(column, cut, column.length - cut).average().orElseThrow();
  }

  private static double[] weiszfeld(double[][] x, long[] weights, int steps) {
    double[] v = mean(x, Arrays.stream(weights).asDoubleStream().toArray());
    for (int step = 0; step < steps; step++) {
      double[] beta = new double[x.length];
      for (int i = 0; i < x.length; i++) {
        beta[i] = weights[i] / Math.max(1e-6, Math.sqrt(squared(minus(x[i], v))));
      }
      v = mean(x, beta);
    }
    return v;
  }

  private static int[] ranked(double[][] x, int f) {
    double[] scores = new double[x.length];
    for (int i = 0; i < x.length; i++) {
      double[] away = new double[x.length];
      for (int j = 0; j < x.length; j++) {
        away[j] = squared(minus(x[i], x[j]));
      }
      Arrays.sort(away); // the first is its own, 0
      scores[i] = Arrays.stream(away, 1, x.length - f - 1).sum();
    }
    return IntStream.range(0, x.length)
        .boxed()
        .sorted((a, b) -> Double.compare(scores[a], scores[b]))
        .mapToInt(Integer::intValue)
        .toArray();
  }

  private static double[] mean(double[][] x, double[] weights) {
    double[] mean = new double[x[0].length];
    for (int i = 0; i < x.length; i++) {
      for (int v = 0; v < mean.length; v++) {
        mean[v] += weights[i] * x[i][v];
      }
    }
    double total = Arrays.stream(weights).sum();
    return Arrays.stream(mean).map(sum -> sum / total).toArray();
  }

  private static double[] ones(int count) {
    double[] ones = new double[count];
    Arrays.fill(ones, 1);
    return ones;
  }

  private static double[] minus(double[] a, double[] b) {
    return IntStream.range(0, a.length).mapToDouble(v -> a[v] - b[v]).toArray();
  }

  private static double squared(double[] a) {
    return Arrays.stream(a).map(value -> value * value).sum();
  }
}
