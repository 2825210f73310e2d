package io.tributary.training.pretrained.formats;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import java.nio.file.Path;
import java.util.function.Supplier;

/** The one way in which this package refuses a file: its name, what is wrong, what to do. */
public final class Malformed {
  private static final int MAX_NAME = 120;

  private Malformed() {}

  /** The file is not what it should be. */
  public static UserErrorException file(Path file, String what) {
    return file(file, what, null);
  }

  /** The file is not what it should be, which something else noticed. */
  public static UserErrorException file(Path file, String what, Throwable cause) {
    return new UserErrorException(
        UserErrorException.Kind.FAILED, file + ": " + what + ": fetch the file again", cause);
  }

  /** The file is whole but asks for a part that this program does not have. */
  public static UserErrorException unsupported(Path file, String what) {
    return new UserErrorException(UserErrorException.Kind.FAILED, file + ": " + what);
  }

  /** A name from a file as a message may show it: short and printable. */
  public static String shown(String name) {
    return OneLine.of(name, MAX_NAME);
  }

  /** Blames a value that is out of bounds on the file that states it. */
  public static <T> T checked(Path described, Supplier<T> reading) {
    try {
      return reading.get();
    } catch (IllegalArgumentException e) {
      throw new UserErrorException(
          UserErrorException.Kind.USAGE, described + ": " + e.getMessage(), e);
    }
  }
}
