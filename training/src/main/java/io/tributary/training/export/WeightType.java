package io.tributary.training.export;

/** How numbers are written. */
public enum WeightType {
  /** As they are. */
  F32,
  /** The nearest half: half the size, three decimal digits. */
  F16
}
