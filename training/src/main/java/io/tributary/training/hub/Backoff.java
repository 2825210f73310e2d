package io.tributary.training.hub;

import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The waits of one fetch, which together stay within a budget. */
final class Backoff {
  /** Lets time pass. */
  interface Sleeper {
    void sleep(Duration time) throws InterruptedException;
  }

  private static final Pattern RESET = Pattern.compile(";\\s*t=(\\d{1,9})");
  private static final long UNSTATED_SECONDS = 5;

  private final Sleeper sleeper;
  private final Hub.Progress progress;
  private Duration left;

  Backoff(Duration budget, Sleeper sleeper, Hub.Progress progress) {
    this.left = budget;
    this.sleeper = sleeper;
    this.progress = progress;
  }

  /** How long a response of 429 asks us to wait. */
  static Duration asked(Response response) {
    long seconds =
        response
            .header("RateLimit")
            .map(RESET::matcher)
            .filter(Matcher::find)
            .map(found -> Long.valueOf(found.group(1)))
            .or(() -> response.number("Retry-After"))
            .orElseGet(() -> secondsUntilDate(response.connection()));
    return Duration.ofSeconds(Math.max(1, seconds));
  }

  /** By the server's clock, which ours need not agree with. */
  private static long secondsUntilDate(HttpURLConnection response) {
    long until = response.getHeaderFieldDate("Retry-After", 0);
    return until == 0 || response.getDate() == 0
        ? UNSTATED_SECONDS
        : (until - response.getDate()) / 1000;
  }

  /** Adds to the budget. */
  void allow(Duration more) {
    left = left.plus(more);
  }

  /** Waits, or returns false at once if the budget does not allow it. */
  boolean await(Duration time) {
    if (time.compareTo(left) > 0) {
      return false;
    }
    left = left.minus(time);
    progress.waiting(time);
    try {
      sleeper.sleep(time);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
