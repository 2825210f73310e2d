package io.tributary.common.job;

/**
 * Bounds on what a site may send; an update beyond them is refused, and the sums are laid out so
 * that no update within them can overflow.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.common.algorithm.UpdateRules}.
 */
@Deprecated
public record UpdateRules(Double maxAbs, Long maxWeight, Double clippingNorm) {
  public static final UpdateRules DEFAULT = new UpdateRules(null, null, null);

  public UpdateRules {
    var checked = new io.tributary.common.algorithm.UpdateRules(maxAbs, maxWeight, clippingNorm);
    maxAbs = checked.maxAbs();
    maxWeight = checked.maxWeight();
  }

  io.tributary.common.algorithm.UpdateRules current() {
    return new io.tributary.common.algorithm.UpdateRules(maxAbs, maxWeight, clippingNorm);
  }
}
