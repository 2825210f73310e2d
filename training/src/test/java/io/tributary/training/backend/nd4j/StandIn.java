package io.tributary.training.backend.nd4j;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.training.engine.Precision;
import java.util.EnumMap;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The counters and settings of {@code lab/cuda/stand-in}. Tests that need it have names that end in
 * Rehearsal, and only {@code lab/cuda/rehearse} runs them.
 */
@SuppressWarnings("restricted")
enum StandIn {
  CAPACITY_BYTES,
  SKIP_ARITHMETIC,
  SPOIL_16_BITS,
  DEVICE_BYTES,
  ALLOCATIONS,
  UPLOADS,
  DOWNLOADED_BYTES,
  LAUNCHES,
  SYNCHRONISATIONS,
  CUBLAS_CALLS,
  OPERATIONS,
  OPERATIONS_IN_16_BITS,
  OPERATIONS_ROUNDED_BY_CUBLAS,
  WIDENED_VALUES;

  static {
    System.loadLibrary("stand-in");
  }

  private static native long read(String name);

  private static native void write(String name, long value);

  long get() {
    return read(name());
  }

  void set(long value) {
    write(name(), value);
  }

  /** The trial of the tensor cores comes first, because it needs arithmetic. */
  static void skipArithmetic() {
    assertThat(Nd4jBackend.describe(Precision.AUTO)).startsWith("bfloat16");
    SKIP_ARITHMETIC.set(1);
  }

  /** Restores the settings. */
  static void reset() {
    CAPACITY_BYTES.set(15L << 30);
    SKIP_ARITHMETIC.set(0);
    SPOIL_16_BITS.set(0);
  }

  /** By how much each counter grows during some work. */
  static Map<StandIn, Long> count(Runnable work) {
    Map<StandIn, Long> counts = new EnumMap<>(StandIn.class);
    Stream.of(values()).forEach(each -> counts.put(each, each.get()));
    work.run();
    counts.replaceAll((each, before) -> each.get() - before);
    return counts;
  }
}
