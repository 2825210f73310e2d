package io.tributary.common.update;

/**
 * First stage of every pipeline: an update with NaN or infinity stays home.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.common.algorithm.UpdatePipeline}.
 */
@Deprecated
final class FiniteCheck implements UpdateStage<RawUpdate, RawUpdate> {
  private final io.tributary.common.algorithm.UpdatePipeline current =
      io.tributary.common.algorithm.UpdatePipeline.start().build();

  @Override
  public RawUpdate apply(RawUpdate update) {
    try {
      return new RawUpdate(current.apply(update.delta()));
    } catch (io.tributary.common.algorithm.UpdateRefusedException e) {
      UpdateRefusedException old = new UpdateRefusedException(e.getMessage());
      old.initCause(e);
      throw old;
    }
  }

  @Override
  public String describe() {
    return current.describe().get(0);
  }
}
