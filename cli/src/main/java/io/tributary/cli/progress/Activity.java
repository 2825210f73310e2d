package io.tributary.cli.progress;

import io.tributary.common.wire.Route;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/**
 * What a process does at one moment.
 *
 * @param text a state, and how much of it is done
 * @param working false while it only waits in service
 * @param still what to add when the text has not changed for so many seconds: another thing that
 *     moves
 */
public record Activity(String text, boolean working, LongFunction<String> still) {
  /** Linux only: bytes that this process has read and written so far. */
  private static final Path TRAFFIC = Path.of("/proc/self/io");

  private static final double MEGA = 1e6;

  /** Work of this process and its children. What they have done moves when nothing is counted. */
  public static Activity working(String text) {
    return new Activity(text, true, seconds -> "; " + traffic() + computed());
  }

  /** Another party has to act first. */
  public static Activity waiting(String text) {
    return new Activity(text, false, seconds -> ", for " + seconds + " s");
  }

  /** A coordinator is asked one question. */
  public static Activity asking(Route route) {
    return waiting("waits for " + route + ", 20 s at most");
  }

  private static String computed() {
    ProcessHandle self = ProcessHandle.current();
    long millis =
        Stream.concat(Stream.of(self), self.descendants())
            .mapToLong(each -> each.info().totalCpuDuration().orElse(Duration.ZERO).toMillis())
            .sum();
    return String.format(Locale.ROOT, "%.1f s computed", millis / 1e3);
  }

  private static String traffic() {
    try {
      String[] lines = Files.readString(TRAFFIC).split("\n", 3); // rchar: N, wchar: N
      return String.format(
          Locale.ROOT, "%.0f MB read, %.0f written, ", megabytes(lines[0]), megabytes(lines[1]));
    } catch (IOException e) {
      return "";
    }
  }

  private static double megabytes(String line) {
    return Long.parseLong(line.substring(line.indexOf(' ') + 1)) / MEGA;
  }
}
