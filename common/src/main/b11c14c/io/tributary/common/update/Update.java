package io.tributary.common.update;

/**
 * An update on its way out of a site. What has been done to it is its type, so that stages in a
 * wrong order do not compile: {@code L2Clip} takes a {@code RawUpdate} and gives a {@code
 * ClippedUpdate}; a stage that adds noise can only take one whose norm is bounded.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.common.algorithm.Update}.
 */
@Deprecated
public sealed interface Update permits RawUpdate, ClippedUpdate {
  /** New weights minus old, over trainable tensors in layout order. */
  float[] delta();
}
