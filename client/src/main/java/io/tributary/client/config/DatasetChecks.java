package io.tributary.client.config;

import io.tributary.client.data.DataSource;
import io.tributary.common.config.UserErrorException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Checks what the entries of a site's {@code datasets} must keep to together. */
public final class DatasetChecks {

  private DatasetChecks() {}

  /** Checks a data set with its own budget: records under two would give away the sum of both. */
  public static void requireOwnFiles(
      Path file, String name, Map<String, @Nullable DataSource> sources) {
    sources.forEach((otherName, other) -> {
      if (!name.equals(otherName) && shareFiles(sources.get(name), other)) {
        throw UserErrorException.usage(
            "%s: datasets.%s has a privacy budget of its own, but %s reads the same files: set one budget for the whole site"
                .formatted(file, name, DatasetNames.keyOf(otherName)));
      }
    });
  }

  private static boolean shareFiles(@Nullable DataSource first, @Nullable DataSource second) {
    return first != null
        && second != null
        && (real(first).startsWith(real(second)) || real(second).startsWith(real(first)));
  }

  private static Path real(DataSource source) {
    try {
      return Path.of(source.path()).toRealPath();
    } catch (IOException e) {
      return Path.of(source.path()); // reading it says what is wrong
    }
  }
}
