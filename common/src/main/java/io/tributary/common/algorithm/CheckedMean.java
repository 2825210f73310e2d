package io.tributary.common.algorithm;

import java.io.IOException;
import java.util.Arrays;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * The bounded {@link WeightedMean} of a job, which also holds the claims of several large sites
 * against what the others have sent. {@link SiteBound} holds one liar, but two that claim huge
 * weights have two thirds of the mean, and decide its median norm.
 *
 * <p>No claim can be verified, so claims stand unless they would do harm: turn the round against
 * the smaller half of the sites, or make it far longer than equally many steps can. Then no site
 * counts for more than the median claim. docs/reference/algorithms.md states the rule and its
 * limits.
 *
 * @param equalSteps whether a site with more examples trains no longer than the others
 * @param examplesForAllSteps a site with fewer takes fewer steps in proportion; 0 if none does
 */
public record CheckedMean(WeightedMean mean, boolean equalSteps, long examplesForAllSteps)
    implements Aggregator {
  /** A site is large from so many median claims on. */
  private static final double LARGE = 1.5;

  /** How far a round may go against the smaller sites, in mean lengths of its updates. */
  private static final double MOST_OPPOSED = 0.2;

  /** Their longest mean length after equal steps, in plain median norms. */
  private static final double MOST_NORMS = 4;

  /**
   * The rule by which a job's rounds are folded: its own, checked if it is a weighted mean with
   * both bounds.
   */
  public static Aggregator of(Aggregator rule, LocalTraining local) {
    if (!(rule instanceof WeightedMean mean)
        || !Double.isFinite(mean.maxShare())
        || !Double.isFinite(mean.maxNormRatio())) {
      return rule;
    }
    // The widest range is that of fine-tuning's defaults, where a site stops after one pass.
    return local.steps() != null
            && new SiteSteps(1, LocalTraining.MAX_STEPS).equals(local.siteSteps())
        ? new CheckedMean(mean, true, (long) local.steps() * local.batchSize())
        : new CheckedMean(mean, local.steps() != null && local.siteSteps() == null, 0);
  }

  @Override
  public String name() {
    return mean.name();
  }

  @Override
  public Aggregator unbounded() {
    return mean.unbounded();
  }

  @Override
  public double maxReportShare() {
    return mean.maxReportShare();
  }

  @Override
  public TileFold init(Spec spec) throws IOException {
    UpdateTiles updates = spec.updates();
    long[] claimed = IntStream.range(0, updates.count()).mapToLong(updates::weight).toArray();
    long median = Arrays.stream(claimed).sorted().toArray()[claimed.length / 2];
    Counted[] counted = bounded(updates, claimed);
    if (doesHarm(spec, counted, median)) {
      counted =
          bounded(updates, Arrays.stream(claimed).map(claim -> Math.min(claim, median)).toArray());
    }
    return WeightedMean.fold(spec, counted);
  }

  private Counted[] bounded(UpdateTiles updates, long[] weights) throws IOException {
    return SiteBound.counted(updates, weights, mean.maxShare(), mean.maxNormRatio());
  }

  private boolean doesHarm(Spec spec, Counted[] counted, long median) throws IOException {
    UpdateTiles updates = spec.updates();
    IntPredicate large = i -> counted[i].weight() >= LARGE * median;
    double total = Arrays.stream(counted).mapToDouble(Counted::weight).sum();
    DoubleSummaryStatistics ofLarge =
        IntStream.range(0, counted.length)
            .filter(large)
            .mapToDouble(i -> (double) counted[i].weight())
            .summaryStatistics();
    if (ofLarge.getCount() < 2 || ofLarge.getSum() <= SiteBound.DEFAULT_MAX_SHARE * total) {
      return false; // the bounds hold them
    }
    double[] norms = updates.norms();
    long[] alike = new long[norms.length];
    Arrays.fill(alike, 1);
    // Large sites are judged by what they sent. A small one stays bounded, or it could discredit
    // them.
    Counted[] asked = counted.clone();
    Counted[] smaller = bounded(updates, alike);
    double length = 0;
    for (int i = 0; i < norms.length; i++) {
      if (large.test(i)) {
        asked[i] = new Counted(counted[i].weight(), 1);
      }
      if (updates.weight(i) > median) {
        smaller[i] = new Counted(1, 0);
      }
      length += asked[i].weight() / total * asked[i].factor() * norms[i];
    }
    double stepRatio = Math.max(1, (double) examplesForAllSteps / median);
    double longest = SiteBound.mostOf(norms, alike, MOST_NORMS * stepRatio);
    return (equalSteps && longest > 0 && length > longest)
        || along(spec, asked, smaller) < -MOST_OPPOSED * length;
  }

  /** How far one mean goes in the direction of another. */
  private static double along(Spec spec, Counted[] step, Counted[] direction) throws IOException {
    double[] products = new double[2];
    spec.updates()
        .means(
            spec,
            List.of(step, direction),
            (means, length) -> {
              for (int i = 0; i < length; i++) {
                products[0] += means[0][i] * means[1][i];
                products[1] += means[1][i] * means[1][i];
              }
            });
    return products[1] == 0 ? 0 : products[0] / Math.sqrt(products[1]);
  }
}
