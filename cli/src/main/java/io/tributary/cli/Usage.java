package io.tributary.cli;

import io.tributary.common.usage.Require;
import java.util.function.Supplier;

/** The sentences in which commands refuse wrong usage. */
public final class Usage {
  private Usage() {}

  /** See {@link Require#checked}. */
  public static <T> T checked(Supplier<T> made) {
    return Require.checked(made);
  }

  /** See {@link Require#range}. */
  public static void requireRange(String option, long value, long least, long most) {
    Require.range(option, value, least, most);
  }

  /** See {@link Require#that}. */
  public static void require(boolean holds, String otherwise) {
    Require.that(holds, otherwise);
  }
}
