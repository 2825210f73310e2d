package io.tributary.ci;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Writes how each test ended into the directory {@code TRIBUTARY_TEST_OUTCOMES}. A line has the
 * outcome, the test's name, its milliseconds of processor time and the reason, with tabs between
 * them. Each class also gets a line with the outcome {@code timed}.
 *
 * <p>Surefire's reports will not do: they count no skip for a class that an assumption ends in
 * {@code @BeforeAll}, and the quick tests overwrite the reports of the slow ones.
 */
public final class OutcomeLog implements TestExecutionListener {
  private final Map<TestIdentifier, Long> startMillis = new ConcurrentHashMap<>();

  @Override
  public void executionStarted(TestIdentifier test) {
    startMillis.put(test, processorMillis());
  }

  @Override
  public void executionSkipped(TestIdentifier test, String reason) {
    write("skipped", test, reason);
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    String reason = result.getThrowable().map(Throwable::getMessage).orElse("");
    // A class's own time includes @BeforeAll, where many train the model that their tests share.
    if (test.getSource().orElse(null) instanceof ClassSource) {
      write("timed", test, "");
    }
    switch (result.getStatus()) {
      case ABORTED -> write("skipped", test, reason);
      case FAILED -> write("failed", test, reason);
      case SUCCESSFUL -> {
        if (test.isTest()) {
          write("passed", test, "");
        }
      }
    }
  }

  private void write(String outcome, TestIdentifier test, String reason) {
    String directory = System.getenv("TRIBUTARY_TEST_OUTCOMES");
    if (directory == null) {
      return;
    }
    long now = processorMillis();
    long millis = now - startMillis.getOrDefault(test, now);
    String line =
        String.join(
            "\t", outcome, name(test), "" + millis, String.valueOf(reason).replaceAll("\\s+", " "));
    Path file = Path.of(directory, ProcessHandle.current().pid() + ".tsv");
    try {
      Files.write(file, (line + "\n").getBytes(StandardCharsets.UTF_8), CREATE, APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Counts this process and the children that it has waited for. Tests share the cores, so the time
   * on the clock says little of what one of them costs.
   */
  private static long processorMillis() {
    try {
      String stat = Files.readString(Path.of("/proc/self/stat"));
      String[] afterName = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
      // These are utime, stime, cutime and cstime, in hundredths of a second.
      return 10 * Arrays.stream(afterName, 11, 15).mapToLong(Long::parseLong).sum();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String name(TestIdentifier test) {
    return test.getSource()
        .flatMap(TestNames::of)
        .orElseGet(() -> test.getUniqueId().replaceAll("\\s+", " "));
  }
}
