package io.tributary.cli.job;

import io.tributary.common.usage.Require;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** {@code --wait} and {@code --timeout}, of the verbs that set a job going. */
final class WaitOptions {
  static final String TIMEOUT =
      "Stop waiting after this time. The job keeps running. Default: no limit.";

  @Option(
      names = "--wait",
      description = "Show the job's progress until it ends, and then its result.")
  boolean wanted;

  @Option(names = "--timeout", paramLabel = "SECONDS", description = TIMEOUT)
  private @Nullable Integer seconds;

  /** For a verb that always waits. */
  static WaitOptions upTo(@Nullable Integer seconds) {
    WaitOptions options = new WaitOptions();
    options.wanted = true;
    options.seconds = seconds;
    return options;
  }

  @Nullable Duration timeout() {
    Require.that(wanted || seconds == null, "--timeout limits the waiting: add --wait");
    return timeout(seconds);
  }

  static @Nullable Duration timeout(@Nullable Integer seconds) {
    if (seconds == null) {
      return null;
    }
    Require.range("--timeout", seconds, 0, Integer.MAX_VALUE);
    return Duration.ofSeconds(seconds);
  }
}
