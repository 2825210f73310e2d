package io.tributary.common.update;

/**
 * Scales an update down to an L2 norm of at most C: {@code delta · min(1, C / ‖delta‖)} (McMahan et
 * al., "Learning differentially private recurrent language models", 2018, flat clipping).
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.common.algorithm.L2Clip}.
 */
@Deprecated
public final class L2Clip implements UpdateStage<RawUpdate, ClippedUpdate> {
  private final io.tributary.common.algorithm.L2Clip current;

  public L2Clip(double clippingNorm) {
    current = new io.tributary.common.algorithm.L2Clip(clippingNorm);
  }

  @Override
  public ClippedUpdate apply(RawUpdate update) {
    try {
      var clipped = current.apply(new io.tributary.common.algorithm.Update.Raw(update.delta()));
      return new ClippedUpdate(clipped.delta(), clipped.normBound());
    } catch (io.tributary.common.algorithm.UpdateRefusedException e) {
      UpdateRefusedException old = new UpdateRefusedException(e.getMessage());
      old.initCause(e);
      throw old;
    }
  }

  @Override
  public String describe() {
    return current.describe();
  }
}
