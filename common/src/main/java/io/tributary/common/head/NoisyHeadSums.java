package io.tributary.common.head;

import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.SumWriter;
import java.util.Arrays;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What a site uploads in a private exchange, or the total of all sites. A site multiplies its noisy
 * sums by a weight, so that one with few records does not drown the others in its noise. Everything
 * here follows from noisy or public numbers.
 */
public final class NoisyHeadSums {
  /** Binary places of a word. They hold every multiple of the noise's unit exactly. */
  static final int PLACES = 20;

  /** A class with so many records for each unit of noise gets half the weight. */
  private static final double HALF_WEIGHT = 7;

  /** A site that lacks a class still shows what is not of it. */
  private static final double ABSENT_SHARE = 0.03;

  private static final double MIN_COUNT = 0.1;

  private final HeadShape shape;

  // The weighted records and the noise's variance: of each row of a gradient, and lastly of any
  // other sum.
  final double[] records;
  final double[] variances;

  final double[] values;

  /**
   * In the census: a 1 that counts the sites, a typical vector's length, and each class name's
   * vector.
   */
  final double[] references;

  private NoisyHeadSums(HeadShape shape, boolean census) {
    this.shape = shape;
    this.records = new double[shape.outputs() + 1];
    this.variances = new double[records.length];
    this.values = new double[ClippedSums.length(shape)];
    this.references = new double[census ? 2 + shape.outputs() * shape.width() : 0];
  }

  /**
   * Weighs a site's release.
   *
   * @param released the noisy sums; in the census, the references without their 1 follow
   * @param weights as {@link #weights} has them
   */
  public static NoisyHeadSums of(
      HeadShape shape,
      NoisyQuery query,
      double[] released,
      int records,
      double sigma,
      double[] weights) {
    NoisyHeadSums sums = new NoisyHeadSums(shape, query == NoisyQuery.CENSUS);
    Arrays.setAll(sums.records, row -> weights[row] * records);
    Arrays.setAll(sums.variances, row -> Math.pow(weights[row] * sigma, 2));
    Arrays.setAll(
        sums.values,
        i ->
            released[i]
                * weights[
                    query.isGradient() && i < shape.size()
                        ? i / (shape.width() + 1)
                        : shape.outputs()]);
    Arrays.setAll(sums.references, i -> i == 0 ? 1 : released[sums.values.length + i - 1]);
    return sums;
  }

  /** Estimates a site's count of each class from its own noisy census. */
  public static double[] classCounts(HeadShape shape, double[] census, int records, double sigma) {
    return shrunk(
        targets(shape, census, 1),
        (double) records / shape.outputs(),
        Math.pow(sigma / ClippedSums.targetFactor(shape), 2));
  }

  /**
   * Returns a site's weight in each row of a gradient, and then in any other sum. All approach 1 as
   * the noise becomes negligible, which gives the pooled gradient.
   *
   * @param classCounts empty unless each text or image has one class
   */
  public static double[] weights(HeadShape shape, double[] classCounts, int records, double sigma) {
    return IntStream.rangeClosed(0, shape.outputs())
        .mapToDouble(row ->
            row < classCounts.length
                ? Math.max(0, classCounts[row]) + ABSENT_SHARE * records / shape.outputs()
                : records / 4.0)
        .map(count -> 1 / (1 + HALF_WEIGHT * sigma / Math.max(MIN_COUNT, count)))
        .toArray();
  }

  static double[] targets(HeadShape shape, double[] census, double divisor) {
    return Arrays.stream(census, shape.width() + 1, shape.width() + 1 + shape.outputs())
        .map(sum -> sum / ClippedSums.targetFactor(shape) / divisor)
        .toArray();
  }

  /** Shrinks noisy values towards a prior, by as much of their spread as the noise can explain. */
  static double[] shrunk(double[] values, double prior, double variance) {
    double[] apart = Arrays.stream(values).map(value -> value - prior).toArray();
    double signal = signal(apart, variance, 1);
    return Arrays.stream(apart)
        .map(value -> prior + value * signal / (signal + variance))
        .toArray();
  }

  /** Estimates the mean square of values without their noise, less so many standard errors. */
  static double signal(double[] values, double variance, int errors) {
    return Math.max(
        0,
        Dense.squares(values) / values.length
            - variance * (1 + errors * Math.sqrt(2.0 / values.length)));
  }

  double records() {
    return records[shape.outputs()];
  }

  double variance() {
    return variances[shape.outputs()];
  }

  /** Whether a word is one of the noisy sums. With shared noise, all others are public. */
  static boolean isNoisy(HeadShape shape, int word) {
    int first = 2 * (shape.outputs() + 1);
    return word >= first && word < first + ClippedSums.length(shape);
  }

  public static int wordCount(HeadShape shape, boolean census) {
    return new NoisyHeadSums(shape, census).parts().mapToInt(part -> part.length).sum();
  }

  /**
   * Returns it as integers, which add up exactly. It never refuses, since nothing would be charged
   * for what a refusal tells.
   */
  public long[] words() {
    return parts()
        .flatMapToDouble(Arrays::stream)
        .mapToLong(value ->
            Math.round(
                Dense.within(Math.scalb(value, PLACES), Math.scalb(1.0, SumWriter.WORD_BITS))))
        .toArray();
  }

  /** Reads one site's {@link #words}, or their total. */
  public static NoisyHeadSums read(HeadShape shape, boolean census, long[] words) {
    SumReader in = new SumReader(words);
    NoisyHeadSums sums = new NoisyHeadSums(shape, census);
    sums.parts()
        .forEachOrdered(part -> Arrays.setAll(part, i -> Math.scalb((double) in.whole(), -PLACES)));
    return sums;
  }

  private Stream<double[]> parts() {
    return Stream.of(records, variances, values, references);
  }
}
