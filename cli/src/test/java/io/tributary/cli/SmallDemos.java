package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Lets a demo run a smaller job than the distribution's; the slow tests run that one. */
final class SmallDemos {
  private SmallDemos() {}

  /** Gives a demo's process a distribution in which one line of a job is another. */
  static void shrink(ProcessBuilder demo, Path directory, String job, String from, String to)
      throws IOException {
    Path real = Path.of(System.getProperty("tributary.dist"));
    Path small = Files.createTempDirectory(directory, "distribution");
    String text = Files.readString(real.resolve("jobs").resolve(job));
    assertThat(text).contains(from);
    Files.writeString(
        Files.createDirectory(small.resolve("jobs")).resolve(job), text.replace(from, to));
    Files.createSymbolicLink(
        Files.createDirectory(small.resolve("bin")).resolve("tributary"),
        real.resolve("bin/tributary"));
    demo.environment().merge("TRIBUTARY_JAVA_OPTS", " -Dtributary.dist=" + small, String::concat);
  }
}
