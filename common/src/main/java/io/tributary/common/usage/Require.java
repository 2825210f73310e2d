package io.tributary.common.usage;

import io.tributary.common.config.UserErrorException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Refuses wrong usage, in a sentence for whoever has asked. */
public final class Require {
  private Require() {}

  /** A value that a record refuses is wrong usage, in the record's own words. */
  public static <T> T checked(Supplier<T> made) {
    try {
      return made.get();
    } catch (IllegalArgumentException e) {
      throw new UserErrorException(UserErrorException.Kind.USAGE, e.getMessage(), e);
    }
  }

  /** Checks an option's number. */
  public static void range(String option, long value, long least, long most) {
    if (value < least || value > most) {
      throw new UserErrorException(
          UserErrorException.Kind.USAGE,
          option + " is " + value + " but must be " + least + " to " + most);
    }
  }

  /** Refuses what does not hold, in these words. */
  public static void that(boolean holds, String otherwise) {
    if (!holds) {
      throw new UserErrorException(UserErrorException.Kind.USAGE, otherwise);
    }
  }

  /** Returns a value that must be stated. */
  public static <T> T stated(@Nullable T value, String otherwise) {
    if (value == null) {
      throw UserErrorException.usage(otherwise);
    }
    return value;
  }
}
