package io.tributary.simulation.attack;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.store.FloatFile;
import io.tributary.common.store.Json;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.time.Durations;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;

/**
 * Attacks and defences in a researcher's own files: a Java class that is compiled here, or a Python
 * script that runs as a process. docs/reference/attacks.md says what each is asked. They are the
 * user's own programs, and run with all of the user's rights.
 */
public final class Extensions {
  private static final long LONGEST_SECONDS = 600;
  private static final int MAX_ANSWER_BYTES = 64 << 20;
  private static final int QUOTED_CHARACTERS = 2_000;

  private Extensions() {}

  /**
   * Loads a file.
   *
   * @param python the interpreter of a script
   * @param scratch a directory that is there as long as the result is used
   * @return an {@link Attack} or a {@link Defence}
   */
  public static Object load(Path file, String python, Path scratch) throws IOException {
    String name = String.valueOf(file.getFileName());
    if (!Files.isRegularFile(file) || !name.matches(".+\\.(java|py)")) {
      throw UserErrorException.usage(
          "--with is " + file + " but must be a file that ends in .java or .py");
    }
    String stem = name.substring(0, name.lastIndexOf('.'));
    return name.endsWith(".java")
        ? compiled(file, stem, Files.createTempDirectory(scratch, "classes"))
        : script(new Script(python, file, scratch), stem);
  }

  /**
   * A failure as the researcher's own, with file and line, if it came through one of these files.
   */
  public static Optional<UserErrorException> blamed(Throwable failure, List<Path> files) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      for (StackTraceElement frame : cause.getStackTrace()) {
        for (Path file : files) {
          if (!frame.getClassName().contains(".") // ours have a package
              && String.valueOf(file.getFileName()).equals(frame.getFileName())) {
            return Optional.of(
                UserErrorException.failed(
                    "%s has failed in line %s: %s"
                        .formatted(file, frame.getLineNumber(), OneLine.of(cause.toString())),
                    failure));
          }
        }
      }
    }
    return Optional.empty();
  }

  private static Object compiled(Path file, String name, Path classes) throws IOException {
    StringWriter said = new StringWriter();
    int exit =
        ToolProvider.findFirst("javac")
            .orElseThrow(() ->
                UserErrorException.usage(
                    "this Java has no compiler for "
                        + file
                        + ": run Tributary with a JDK, or write it in Python"))
            .run(
                new PrintWriter(said),
                new PrintWriter(said),
                "-proc:none",
                "-cp",
                System.getProperty("java.class.path"),
                "-d",
                classes.toString(),
                file.toAbsolutePath().toString());
    if (exit != 0) {
      throw UserErrorException.usage(file + " does not compile:\n" + said);
    }
    String wanted =
        file
            + " must have a public class or record "
            + name
            + " without a package and without parameters, which implements Attack or Defence";
    try { // The loader stays open: the class may need others of its file.
      Object made =
          new URLClassLoader(new URL[] {classes.toUri().toURL()}, Extensions.class.getClassLoader())
              .loadClass(name)
              .getConstructor()
              .newInstance();
      if (made instanceof Attack attack
          ? attack.question() == null || attack.name() == null
          : made instanceof Defence defence && defence.name() == null) {
        throw UserErrorException.usage(file + ": name() and question() must not return null");
      }
      if (made instanceof Attack || made instanceof Defence) {
        return made;
      }
    } catch (ReflectiveOperationException | LinkageError e) {
      throw UserErrorException.usage(wanted, e);
    }
    throw UserErrorException.usage(wanted);
  }

  private static Object script(Script script, String name) throws IOException {
    String kind = script.run().strip();
    if (kind.equals("defence")) {
      return new ScriptDefence(name, script);
    }
    return new ScriptAttack(
        name,
        Stream.of(Attack.Question.values())
            .filter(question -> question.toString().equals(kind))
            .findAny()
            .orElseThrow(() ->
                UserErrorException.usage(
                    "%s, started without arguments, printed \"%s\" but must print defence, or one of %s"
                        .formatted(
                            script.file(), OneLine.of(kind), List.of(Attack.Question.values())))),
        script,
        new ThreadLocal<>());
  }

  private record Script(String python, Path file, Path scratch) {
    /** Runs it to its end, and returns what it printed. */
    String run(String... arguments) throws IOException {
      try (ScratchDirectory own = ScratchDirectory.in(scratch, "script")) {
        Path printed = own.path().resolve("out");
        Path errors = own.path().resolve("err");
        Process process;
        try {
          process =
              new ProcessBuilder(
                      Stream.concat(
                              Stream.of(python, file.toAbsolutePath().toString()),
                              Stream.of(arguments))
                          .toList())
                  .redirectOutput(printed.toFile())
                  .redirectError(errors.toFile())
                  .start();
        } catch (IOException e) {
          throw UserErrorException.usage(
              python + " cannot be started: name your interpreter by --python", e);
        }
        try {
          process.getOutputStream().close();
          if (!process.waitFor(LONGEST_SECONDS, TimeUnit.SECONDS)) {
            throw UserErrorException.failed(
                file
                    + " took more than "
                    + Durations.ofSeconds(LONGEST_SECONDS)
                    + ", and was killed");
          }
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          throw new InterruptedIOException(file + " was stopped");
        } finally {
          process.descendants().forEach(ProcessHandle::destroyForcibly);
          process.destroyForcibly();
        }
        if (process.exitValue() != 0) {
          String said = text(errors);
          throw UserErrorException.failed(
              file
                  + " ended with "
                  + process.exitValue()
                  + ":\n"
                  + said.substring(Math.max(0, said.length() - QUOTED_CHARACTERS)));
        }
        return text(printed);
      }
    }

    private static String text(Path file) throws IOException {
      return new String(BoundedFile.read(file, MAX_ANSWER_BYTES), StandardCharsets.UTF_8);
    }
  }

  /**
   * One process answers for all sites of a recording; a trial asks for them in order, on one
   * thread.
   */
  private record ScriptAttack(
      String name, Question question, Script script, ThreadLocal<double[][]> answers)
      implements Attack {
    @Override
    public double[] answer(Recording recording, int site) throws IOException {
      if (site == 0) {
        String printed = script.run(recording.files().toString());
        String wanted =
            script.file()
                + " must print JSON: a list of numbers for each of "
                + Trial.SITES
                + " sites";
        try {
          answers.set(Json.MAPPER.readValue(printed, double[][].class));
        } catch (JsonProcessingException e) {
          throw UserErrorException.failed(wanted + ", but printed " + OneLine.of(printed), e);
        }
        if (answers.get() == null || answers.get().length != Trial.SITES) {
          throw UserErrorException.failed(wanted);
        }
      }
      return answers.get()[site];
    }
  }

  private record ScriptDefence(String name, Script script) implements Defence {
    @Override
    public void atSite(float[] update) throws IOException {
      try (ScratchDirectory own = ScratchDirectory.in(script.scratch(), "update")) {
        Path file = own.path().resolve("update.f32");
        ModelDirectory.write(file, update);
        String unused = script.run(file.toString());
        if (!Files.isRegularFile(file)) {
          throw UserErrorException.failed(
              script.file() + " has removed the update's file, but must leave the update in it");
        }
        try (FloatFile changed = FloatFile.open(file)) {
          if (changed.sizeBytes() != (long) update.length * Float.BYTES) {
            throw UserErrorException.failed(
                "%s left %s bytes, but must leave %s little-endian floats"
                    .formatted(script.file(), changed.sizeBytes(), update.length));
          }
          changed.read(0, update, 0, update.length);
        }
      }
    }
  }
}
