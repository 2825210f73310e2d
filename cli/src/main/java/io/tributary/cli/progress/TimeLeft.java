package io.tributary.cli.progress;

import io.tributary.common.time.Durations;
import java.util.function.LongSupplier;

/**
 * How long counted work still takes, by the time that each piece has taken so far. It moves while a
 * long piece is at work.
 */
public final class TimeLeft {
  private static final double NANOS = 1e9;

  private final LongSupplier nanoTime;
  private Object counted;
  private boolean begun; // the first piece came with what is done only once: it is no measure
  private long firstDone;
  private long firstNanos;
  private long lastDone;
  private long lastNanos;

  /** Has counted nothing yet. */
  public TimeLeft(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /**
   * Takes a count.
   *
   * @param what is counted; another one is measured anew
   * @return for the end of a sentence; empty as long as it is unknown
   */
  public String after(Object what, long done, long total) {
    long now = nanoTime.getAsLong();
    if (!what.equals(counted) || done < lastDone) {
      counted = what;
      begun = false;
      lastDone = done;
    } else if (done > lastDone) {
      if (!begun) {
        begun = true;
        firstDone = done;
        firstNanos = now;
      }
      lastDone = done;
      lastNanos = now;
    }
    if (!begun || lastDone == firstDone) {
      return "";
    }
    double each = (double) (lastNanos - firstNanos) / (lastDone - firstDone);
    long seconds = Math.round((each * (total - done) - (now - lastNanos)) / NANOS);
    return seconds >= 0
        ? ", about " + Durations.ofSeconds(seconds) + " left"
        : ", " + Durations.ofSeconds(-seconds) + " more than expected";
  }

  /** A line without its times, which move by themselves and so are no news. */
  static String without(String line) {
    return line.replaceAll(
        "[,;] (about [0-9 hmins]+ left|[0-9 hmins]+ more than expected|gives up in .*)", "");
  }
}
