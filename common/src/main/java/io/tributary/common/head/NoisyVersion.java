package io.tributary.common.head;

/** The values of {@code local.head-version}. Stored jobs need the first, bit for bit. */
public enum NoisyVersion {
  /** Clipping is fixed, and all sums are sent as digits. */
  FIRST,
  /** Clipping and steps follow the records, and sites can share their noise. */
  SECOND
}
