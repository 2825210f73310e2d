package io.tributary.common.job;

import io.tributary.common.algorithm.Aggregator;
import io.tributary.common.config.Kinds;
import io.tributary.common.model.KebabCase;
import java.util.List;
import java.util.Map;

/**
 * How the updates of a round become one; see {@code docs/reference/algorithms.md} for when to use
 * which.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.common.algorithm.AggregationRules}.
 */
@Deprecated
public record AggregationRules(
    Rule rule,
    Double trimShare,
    Integer byzantine,
    Integer keep,
    Double clippingNorm,
    Integer maxIterations) {
  private static final List<String> KEYS =
      List.of("trim-share", "byzantine", "keep", "clipping-norm", "max-iterations");

  public static final AggregationRules DEFAULT =
      new AggregationRules(null, null, null, null, null, null);
  public static final int MAX_ITERATIONS = 1_000;
  public static final int MAX_COMPARED_UPDATES = Aggregator.MOST_COMPARED;

  /** The choices of that release. */
  public enum Rule {
    WEIGHTED_MEAN,
    UNWEIGHTED_MEAN,
    MEDIAN,
    TRIMMED_MEAN,
    GEOMETRIC_MEDIAN,
    KRUM,
    MULTI_KRUM,
    NORM_CLIPPED_MEAN;

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  public AggregationRules {
    rule = rule == null ? Rule.WEIGHTED_MEAN : rule;
    Map<String, Object> checked =
        Kinds.parameters(
            OldRules.make(
                Aggregator.class,
                "aggregation",
                rule,
                KEYS,
                trimShare,
                byzantine,
                keep,
                clippingNorm,
                maxIterations));
    trimShare = (Double) checked.get("trim-share");
    maxIterations = (Integer) checked.get("max-iterations");
  }

  public int fewestUpdates() {
    return current().rule().fewestUpdates();
  }

  public int mostUpdates() {
    return current().rule().mostUpdates();
  }

  /** That release had neither {@code max-share} nor {@code max-norm-ratio}. */
  io.tributary.common.algorithm.AggregationRules current() {
    return new io.tributary.common.algorithm.AggregationRules(
            OldRules.make(
                Aggregator.class,
                "aggregation",
                rule,
                KEYS,
                trimShare,
                byzantine,
                keep,
                clippingNorm,
                maxIterations))
        .unbounded();
  }
}
