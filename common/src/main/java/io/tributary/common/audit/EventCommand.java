package io.tributary.common.audit;

import com.fasterxml.jackson.annotation.JsonCreator;
import io.tributary.common.config.OneLine;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The {@code on-event} of a process's own file. What a peer has said reaches it as variables and on
 * standard input, never as a part of the command.
 *
 * @param command for the system's shell
 * @param directory where it runs; default: that of the file
 */
public record EventCommand(String command, String directory) {
  static final long LONGEST_SECONDS = 30;

  /** Checks that there is a command. */
  @JsonCreator(mode = JsonCreator.Mode.PROPERTIES)
  public EventCommand {
    if (command == null || command.isBlank()) {
      throw new IllegalArgumentException("on-event is empty: give a command, or leave it out");
    }
    directory = directory == null ? "." : directory;
  }

  /** The short form. */
  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  public static EventCommand of(String command) {
    return new EventCommand(command, null);
  }

  /** The same in a file of that directory. */
  public EventCommand resolvedAgainst(Path base) {
    return new EventCommand(command, base.resolve(directory).normalize().toString());
  }

  /** Runs it to its end, and returns what went wrong. */
  Optional<String> run(String event, String job, String message) {
    ProcessBuilder shell =
        new ProcessBuilder(
                File.separatorChar == '/'
                    ? List.of("/bin/sh", "-c", command)
                    : List.of("powershell", "-NoProfile", "-Command", command))
            .directory(new File(directory))
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.INHERIT);
    shell
        .environment()
        .putAll(
            Map.of("TRIBUTARY_EVENT", event, "TRIBUTARY_JOB", job, "TRIBUTARY_MESSAGE", message));
    try {
      Process process = shell.start();
      try (PrintStream in =
          new PrintStream(process.getOutputStream(), false, StandardCharsets.UTF_8)) {
        in.println(message); // which it need not read
      }
      if (!process.waitFor(LONGEST_SECONDS, TimeUnit.SECONDS)) {
        List<ProcessHandle> started = process.descendants().toList();
        process.destroyForcibly();
        started.forEach(ProcessHandle::destroyForcibly);
        return Optional.of("it was killed after " + LONGEST_SECONDS + " s");
      }
      return process.exitValue() == 0
          ? Optional.empty()
          : Optional.of("its exit code is " + process.exitValue());
    } catch (IOException e) {
      return Optional.of(OneLine.of(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.of("it was not waited for");
    }
  }
}
