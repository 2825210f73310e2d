package io.tributary.cli;

import io.tributary.common.config.UserErrorException;
import java.nio.file.Path;
import java.util.Optional;

/** The unpacked distribution this process was started from: its launcher says where it is. */
public final class Distribution {
  private static final String PROPERTY = "tributary.dist";

  private Distribution() {}

  /** Empty if this process was not started by a launcher. */
  public static Optional<Path> find() {
    return Optional.ofNullable(System.getProperty(PROPERTY)).map(Path::of);
  }

  public static Path path() {
    String path = System.getProperty(PROPERTY);
    if (path == null) {
      throw new UserErrorException(
          UserErrorException.Kind.FAILED,
          "-D"
              + PROPERTY
              + " is not set: start this command with the distribution's bin/tributary");
    }
    return Path.of(path);
  }
}
