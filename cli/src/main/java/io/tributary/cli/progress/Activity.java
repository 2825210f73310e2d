package io.tributary.cli.progress;

import io.tributary.common.time.Durations;
import io.tributary.common.wire.Route;
import java.util.function.LongFunction;

/**
 * What a process does at one moment.
 *
 * @param text a state, and how much of it is done
 * @param working false while it only waits in service
 * @param still what a terminal adds when the text has not changed for so many seconds
 */
public record Activity(String text, boolean working, LongFunction<String> still) {
  /** Work of this process or its children. */
  public static Activity working(String text) {
    return new Activity(text, true, seconds -> " (" + Durations.ofSeconds(seconds) + " so far)");
  }

  /** Another party has to act first. */
  public static Activity waiting(String text) {
    return new Activity(text, false, seconds -> " (" + Durations.ofSeconds(seconds) + " so far)");
  }

  /** A coordinator is asked one question. */
  public static Activity asking(Route route) {
    return waiting("waiting up to 20 s for " + route);
  }
}
