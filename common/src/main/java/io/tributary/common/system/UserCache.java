package io.tributary.common.system;

import java.nio.file.Path;
import java.util.Optional;

/** The directory for files that Tributary can make again. */
public final class UserCache {
  private UserCache() {}

  /** {@code TRIBUTARY_CACHE}, or {@code tributary} in the user's cache. It may not exist yet. */
  public static Path directory() {
    return Optional.ofNullable(System.getProperty("tributary.cache"))
        .map(Path::of)
        .or(() -> variable("TRIBUTARY_CACHE"))
        .or(() -> variable("XDG_CACHE_HOME").map(all -> all.resolve("tributary")))
        .orElseGet(() ->
            variable("HOME")
                .orElseGet(() -> Path.of(System.getProperty("user.home")))
                .resolve(".cache/tributary"));
  }

  static Optional<Path> variable(String name) {
    return Optional.ofNullable(System.getenv(name)).filter(value -> !value.isBlank()).map(Path::of);
  }
}
