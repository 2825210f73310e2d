package io.tributary.cli;

import io.tributary.common.config.UserErrorException;
import java.util.function.Supplier;

/** The sentences in which commands refuse wrong usage. */
public final class Usage {
  private Usage() {}

  /** A value that a record refuses is wrong usage, in the record's own words. */
  public static <T> T checked(Supplier<T> made) {
    try {
      return made.get();
    } catch (IllegalArgumentException e) {
      throw new UserErrorException(UserErrorException.Kind.USAGE, e.getMessage(), e);
    }
  }

  /** Checks a number that was given on the command line. */
  public static void requireRange(String option, long value, long least, long most) {
    if (value < least || value > most) {
      throw new UserErrorException(
          UserErrorException.Kind.USAGE,
          option + " is " + value + " but must be " + least + " to " + most);
    }
  }

  /** Refuses what does not hold, in these words. */
  public static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new UserErrorException(UserErrorException.Kind.USAGE, otherwise);
    }
  }
}
