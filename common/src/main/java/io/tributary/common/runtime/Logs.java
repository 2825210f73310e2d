package io.tributary.common.runtime;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * Logs at a computed level. SLF4J 1.7, which a project with DL4J may have, lacks {@code atLevel}.
 */
@NullMarked
public final class Logs {
  private Logs() {}

  public static void at(Logger log, Level level, String format, @Nullable Object... values) {
    switch (level) {
      case ERROR -> log.error(format, values);
      case WARN -> log.warn(format, values);
      case INFO -> log.info(format, values);
      case DEBUG -> log.debug(format, values);
      case TRACE -> log.trace(format, values);
    }
  }
}
