package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What stands between a small command and its first line: the classes that the JVM loads. */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a POSIX shell")
@Tag("slow")
class StartupIT {
  private static final Path DISTRIBUTION = Path.of(System.getProperty("tributary.dist"));

  @TempDir Path directory;

  /** Runs a command that must print a help text and nothing else; returns what it loaded. */
  private List<String> loaded(Path distribution, String... words)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(words));
    command.add(0, distribution.resolve("bin").resolve("tributary").toString());
    Path classes = directory.resolve("classes");
    Path out = directory.resolve("out");
    Path errors = directory.resolve("errors");
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectOutput(out.toFile()).redirectError(errors.toFile());
    builder.environment().put("TRIBUTARY_JAVA_OPTS", "-Xlog:class+load:file=" + classes);
    assertThat(builder.start().waitFor()).isZero();
    assertThat(errors).isEmptyFile();
    assertThat(out).content().startsWith("Usage: tributary");
    return Files.readAllLines(classes);
  }

  @Test
  void aHelpTextLoadsNoLibraryButThatOfCommands() throws IOException, InterruptedException {
    assertThat(loaded(DISTRIBUTION, "--help"))
        .anyMatch(line -> line.contains(" picocli."))
        .noneMatch(line -> line.contains(" com.fasterxml."))
        .noneMatch(line -> line.contains(" io.netty."))
        .noneMatch(line -> line.contains(" ch.qos.logback."));
  }

  @Test
  void classesOfOneNounComeFromTheArchiveAndACopyElsewhereWorksToo()
      throws IOException, InterruptedException {
    String archived = "source: shared objects file (top)";
    assertThat(loaded(DISTRIBUTION, "job", "--help"))
        .anyMatch(line -> line.contains(" io.tributary.cli.job.JobCommand "))
        .noneMatch(line -> line.contains(" io.tributary.cli.model.ModelCommand "))
        .filteredOn(line -> line.contains(" io.tributary.cli.job.Job"))
        .isNotEmpty()
        .allMatch(line -> line.endsWith(archived));
    Path moved = directory.resolve("moved");
    copy(DISTRIBUTION.resolve("bin"), moved.resolve("bin"));
    copy(DISTRIBUTION.resolve("lib"), moved.resolve("lib"));
    assertThat(loaded(moved, "job", "--help"))
        .anyMatch(line -> line.contains(" io.tributary.cli.job.JobCommand "));
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /dev/full")
  void outputThatIsLostFailsTheCommandUnlessItsReaderHasLeft() throws Exception {
    ProcessBuilder help = new ProcessBuilder(DISTRIBUTION + "/bin/tributary", "job", "--help");
    Process unread = help.start();
    unread.getInputStream().close();
    assertThat(unread.waitFor()).isZero();

    Process full = help.redirectOutput(new File("/dev/full")).start();
    assertThat(full.errorReader().lines()).singleElement().asString().contains("is incomplete");
    assertThat(full.waitFor()).isOne();
  }

  /** The files of a directory, with their dates, without what lies deeper. */
  private static void copy(Path from, Path to) throws IOException {
    Files.createDirectories(to);
    try (Stream<Path> files = Files.list(from).filter(Files::isRegularFile)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(file.getFileName()), StandardCopyOption.COPY_ATTRIBUTES);
      }
    }
  }

  @Test
  void aCoordinatorResolvesAStatedChatFormatWithoutTheEngine() throws Exception {
    TinyChatModel.write(directory.resolve("tiny"), TinyChatModel.TEMPLATE);
    Files.writeString(
        directory.resolve("job.yaml"),
        "{name: a, rounds: 1, model: {from: tiny, chat-format: plain}, round: {cohort: 2}}");
    Files.writeString(
        directory.resolve("fed.yaml"), "{listen: {port: 0}, home: home, tls: {directory: pki}}");
    Process process =
        new ProcessBuilder(
                DISTRIBUTION + "/bin/tributary",
                "coordinator",
                "start",
                "--config=fed.yaml",
                "--job=job.yaml",
                "--print-config")
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .contains("chat-format:", "assistant:");
    assertThat(process.waitFor()).isZero();
  }
}
