package io.tributary.transformer.export;

/**
 * How numbers are written.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.training.export.WeightType}.
 */
@Deprecated
public enum WeightType {
  F32,
  F16
}
