package io.tributary.common.head;

import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import java.util.stream.DoubleStream;

/**
 * Vectors that are off centre and far from isotropic, with noisy targets. Every fifth validates.
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record Records(HeadShape shape, float[][] vectors, float[][] targets, double[] weights) {
  static Records drawn(HeadShape shape, int count, double signal, long seed) {
    Random random = new Random(seed);
    double[] truth = DoubleStream.generate(random::nextGaussian).limit(shape.size()).toArray();
    Records all =
        new Records(
            shape,
            new float[count][shape.width()],
            new float[count][shape.outputs()],
            new double[count]);
    for (int n = 0; n < count; n++) {
      double[] scores =
          DoubleStream.generate(random::nextGaussian).limit(shape.outputs()).toArray();
      for (int i = 0; i < shape.width(); i++) {
        double value = random.nextGaussian() / (1 + i / 2.0);
        all.vectors[n][i] = (float) (3 * value + i % 4);
        for (int k = 0; k < scores.length; k++) {
          scores[k] += signal * truth[shape.row(k) + i] * value;
        }
      }
      double top = Arrays.stream(scores).max().orElseThrow();
      for (int k = 0; k < scores.length; k++) {
        all.targets[n][k] =
            switch (shape.loss()) {
              case SOFTMAX -> scores[k] == top ? 1 : 0;
              case LOGISTIC -> scores[k] > 1 ? 1 : 0;
              case SQUARED -> (float) scores[k] + 50;
            };
      }
      all.weights[n] = 1;
    }
    return all;
  }

  /** Adds the words of the sites to which the records are dealt. A negative site is away. */
  HeadSums total(float[] head, boolean census, IntUnaryOperator siteOf, Consumer<HeadSums> policy) {
    Map<Integer, HeadSums> sites = new TreeMap<>();
    for (int n = 0; n < vectors.length; n++) {
      HeadSums sums =
          sites.computeIfAbsent(siteOf.applyAsInt(n), any -> new HeadSums(shape, census));
      if (n % 5 == 0) {
        sums.addValidation(head, vectors[n], targets[n], weights[n]);
      } else {
        sums.addTraining(head, vectors[n], targets[n], weights[n]);
      }
    }
    sites.remove(-1);
    long[] total = new long[HeadSums.wordCount(shape, census)];
    for (HeadSums site : sites.values()) {
      policy.accept(site);
      long[] words = site.words();
      Arrays.setAll(total, i -> total[i] + words[i]);
    }
    return HeadSums.read(shape, census, total);
  }

  HeadSums pooled(float[] head, boolean census) {
    return total(head, census, n -> 0, site -> {});
  }

  /** One site has all records of the first class, one has three records, and one the rest. */
  HeadSums unequal(float[] head, boolean census) {
    return total(head, census, n -> n < 3 ? 2 : targets[n][0] == 1 ? 1 : 0, site -> {});
  }

  float[] solved(BiFunction<float[], Boolean, HeadSums> sums) {
    return new HeadSolver(shape).solve(new float[shape.size()], sums);
  }

  double[] logits(float[] head) {
    return Arrays.stream(vectors)
        .flatMapToDouble(vector -> Arrays.stream(shape.logits(head, vector)))
        .toArray();
  }
}
