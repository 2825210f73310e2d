package io.tributary.common.config;

import java.util.OptionalInt;

/** {@code TRIBUTARY_THREADS}: the threads of the maths library where nothing else states them. */
public final class ThreadsVariable {
  private ThreadsVariable() {}

  /** Its value, if it is set. */
  public static OptionalInt read() {
    String stated = System.getenv().getOrDefault("TRIBUTARY_THREADS", "").strip();
    if (!stated.matches("([1-9][0-9]{0,2})?")) {
      throw UserErrorException.usage(
          "TRIBUTARY_THREADS is "
              + stated
              + " but must be a number from 1 to 999: set it so, or unset it");
    }
    return stated.isEmpty() ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(stated));
  }

  /** Its value, or else the number of cores. */
  public static int orAllCores() {
    return read().orElse(Runtime.getRuntime().availableProcessors());
  }
}
