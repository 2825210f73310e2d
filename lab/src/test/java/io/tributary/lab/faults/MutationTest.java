package io.tributary.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.lab.faults.BrokenBuilds.FoldsBeforeTheCommit;
import io.tributary.lab.faults.BrokenBuilds.ForgetsUniqueness;
import io.tributary.lab.faults.BrokenBuilds.ReceiptBeforeTheRow;
import io.tributary.lab.faults.BrokenBuilds.SkipsTheFsync;
import io.tributary.lab.faults.BrokenBuilds.SkipsTheFsyncOfModelDirectories;
import io.tributary.lab.faults.BrokenBuilds.SkipsTheFsyncOfOptimizerStates;
import io.tributary.lab.faults.BrokenBuilds.SkipsTheFsyncOfSpools;
import io.tributary.lab.faults.Violation.Promise;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.function.Function;
import java.util.stream.LongStream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The promises bite: each mistake is found within {@value #SCHEDULES} schedules, and by the promise
 * that it breaks. {@link SimulationTest} plays the same seeds without the mistakes.
 */
@Tag("slow")
class MutationTest {
  private static final int SCHEDULES = 1_000;

  /** Plays the first seeds until one breaks this promise; a mistake may break others as well. */
  private static void assertBreaks(Promise promise, Build build) {
    EnumSet<Promise> broken = EnumSet.noneOf(Promise.class);
    for (long seed = 1; seed <= SCHEDULES; seed++) {
      Outcome verdict = Simulation.run(Schedule.of(seed), build, 0);
      if (verdict.violation().isPresent()) {
        assertThat(Simulation.run(seed).violation()).as("seed %d without it", seed).isEmpty();
        broken.add(verdict.violation().get().promise());
      }
      if (broken.contains(promise)) {
        return;
      }
    }
    throw new AssertionError("not found: only " + broken);
  }

  @Test
  void aSkippedFsyncIsFound() {
    assertBreaks(Promise.HEAD_EXISTS, new SkipsTheFsync());
  }

  @Test
  void aFoldBeforeTheCommitIsFound() {
    assertBreaks(Promise.RECEIPT_HAS_ROW, new FoldsBeforeTheCommit());
  }

  @Test
  void aForgottenUniquenessRuleIsFound() {
    assertBreaks(Promise.FOLDED_ONCE, new ForgetsUniqueness());
  }

  @Test
  void aReceiptBeforeTheRowIsFound() {
    assertBreaks(Promise.RECEIPT_HAS_ROW, new ReceiptBeforeTheRow());
  }

  @Test
  void aSkippedFsyncOfReceivedUpdatesIsFound() {
    assertBreaks(Promise.ACCEPTED_NOT_LOST, new SkipsTheFsyncOfSpools());
  }

  @Test
  void aSkippedFsyncOfTheOptimizersStateIsFound() {
    assertBreaks(Promise.HEAD_EXISTS, new SkipsTheFsyncOfOptimizerStates());
  }

  @Test
  void aSkippedFsyncOfTheModelDirectoryIsFound() {
    assertBreaks(Promise.HEAD_EXISTS, new SkipsTheFsyncOfModelDirectories());
  }

  /** Finds the first masked schedule that breaks a promise. It is loaded beside a changed class. */
  public static final class Search implements Function<String, Long> {
    @Override
    public Long apply(String promise) {
      return LongStream.rangeClosed(1, SCHEDULES)
          .map(n -> -n)
          .filter(seed ->
              Simulation.run(seed)
                  .violation()
                  .filter(broken -> broken.promise().name().equals(promise))
                  .isPresent())
          .findFirst()
          .orElse(0);
    }
  }

  /** Compiles a class of the client with one change in its source. */
  @SuppressWarnings("unchecked") // a Search of another class loader
  private static void assertChangeBreaks(
      Promise promise, Path scratch, String type, String pattern, String defect) throws Exception {
    String sound =
        Files.readString(Path.of("../client/src/main/java/io/tributary/client", type + ".java"));
    assertThat(sound).containsPattern(pattern);
    Path classes = Files.createTempDirectory(scratch, "changed");
    Path source =
        Files.writeString(
            classes.resolve(Path.of(type + ".java").getFileName()),
            sound.replaceFirst(pattern, defect));
    String path = System.getProperty("java.class.path");
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(
                    null,
                    null,
                    null,
                    "-proc:none",
                    "-encoding",
                    "UTF-8",
                    "-cp",
                    path,
                    "-d",
                    classes.toString(),
                    source.toString()))
        .isZero();
    List<URL> urls = new ArrayList<>();
    for (String each : (classes + File.pathSeparator + path).split(File.pathSeparator, -1)) {
      urls.add(Path.of(each).toUri().toURL());
    }
    try (URLClassLoader changed =
        new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      long seed =
          ((Function<String, Long>)
                  changed.loadClass(Search.class.getName()).getConstructor().newInstance())
              .apply(promise.name());
      assertThat(seed).as("a seed that breaks %s", promise).isNegative();
      assertThat(Simulation.run(seed).violation()).isEmpty();
      System.out.println(promise + " is broken by seed " + seed);
    }
  }

  @Test
  @Tag("heavy")
  void defectsOfMaskedSumsAreFound(@TempDir Path scratch) throws Exception {
    assertChangeBreaks(
        Promise.ONE_SET, scratch, "privacy/SiteMasks", ">= next.round", "> next.round");
    assertChangeBreaks(
        Promise.SET_IS_DURABLE,
        scratch,
        "privacy/MaskFile",
        "(entry.bytes\\(\\), end\\);)\\s*file.force\\(true\\);",
        "$1");
    assertChangeBreaks(
        Promise.SET_IS_AGREED,
        scratch,
        "privacy/SiteMasks",
        "signed >= members.threshold\\(\\)",
        "true");
    assertChangeBreaks(
        Promise.NOTHING_PLAIN,
        scratch,
        "task/ClientTraining",
        "masks == null && \\(storage.isSimulated\\(\\) \\|\\| !job.masksUpdates\\(\\)\\)",
        "true");
  }
}
