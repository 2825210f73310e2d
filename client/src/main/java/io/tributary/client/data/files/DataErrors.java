package io.tributary.client.data.files;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Makes the errors that all readers of data share. */
public final class DataErrors {

  private static final int SHOWN_COLUMNS = 20;

  private static final int SHOWN_CHARS = 40;

  private DataErrors() {}

  public static UserErrorException failed(String message, @Nullable Exception cause) {
    return new UserErrorException(Kind.FAILED, message, cause);
  }

  /** The first of some names, for a message. */
  public static String shown(Collection<String> names) {
    return names.stream()
            .limit(SHOWN_COLUMNS)
            .map(name -> OneLine.of(name, SHOWN_CHARS))
            .collect(Collectors.joining(", "))
        + (names.size() > SHOWN_COLUMNS ? ", …" : "");
  }

  public static UserErrorException unreadable(Path path, IOException cause) {
    return new UserErrorException(
        Kind.FAILED,
        "cannot read data " + path + " (" + cause + "): check that it is there and readable",
        cause);
  }
}
