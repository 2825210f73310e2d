package io.tributary.simulation.study;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Json;
import io.tributary.common.usage.Require;
import io.tributary.simulation.run.RunOutcome;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * The files of a study, and the locks by which processes share its jobs.
 *
 * <pre>
 *   FOLDER/NAME.yaml        a job
 *          NAME.options     options of simulate for this job, a word a line; optional
 *          .NAME.lock       held while a process works on it, so that of a killed one is free again
 *          NAME.out/        its simulation, which goes on from its ledger; result.json says that it has ended
 * </pre>
 */
public final class StudyFolder {
  static final String RESULT = "result.json";

  /** What is done with a job while it is taken. */
  public interface Work {
    void run(Path job) throws IOException;
  }

  /** How many jobs this process took, and how many others are at work on. */
  public record Taken(int here, int elsewhere) {}

  private StudyFolder() {}

  private static Path beside(Path job, String prefix, String ending) {
    return job.resolveSibling(
        prefix + job.getFileName().toString().replaceFirst("\\.yaml$", ending));
  }

  public static Path out(Path job) {
    return beside(job, "", ".out");
  }

  static boolean hasEnded(Path job) {
    return Files.exists(out(job).resolve(RESULT));
  }

  public static Path optionsFile(Path job) {
    return beside(job, "", ".options");
  }

  /** The options that hold for this job alone. */
  public static List<String> options(Path job) throws IOException {
    Path file = optionsFile(job);
    return Files.exists(file) ? Files.readAllLines(file) : List.of();
  }

  /** Works on a job unless it has ended; false if another process is at work on it. */
  static boolean take(Path job, Work work) throws IOException {
    try (FileChannel lock =
        FileChannel.open(
            beside(job, ".", ".lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      if (lock.tryLock() == null) {
        return false;
      }
      if (!hasEnded(job)) {
        work.run(job);
      }
      return true;
    }
  }

  static String whyNot(IOException e) {
    return e + "; the folder must be writable, and its file system must have locks";
  }

  /** Writes a job's result, after which nobody takes it again. */
  public static void markEnded(Path job, RunOutcome outcome) throws IOException {
    DurableFiles.write(out(job).resolve(RESULT), Json.MAPPER.writeValueAsBytes(outcome.fields()));
  }

  /**
   * Takes the folder's jobs, one after the other, until none is left to take.
   *
   * @param undone hears of a job that could not be done, and why
   */
  public static Taken takeAll(Path folder, Work work, BiConsumer<Path, String> undone)
      throws IOException {
    Set<Path> tried = new HashSet<>();
    Work noted =
        job -> {
          tried.add(job);
          work.run(job);
        };
    int busy;
    int before;
    do {
      busy = 0;
      before = tried.size();
      List<Path> files;
      try (Stream<Path> all = Files.list(folder)) {
        files = all.filter(file -> file.toString().endsWith(".yaml")).sorted().toList();
      }
      Require.that(!files.isEmpty(), "--next-of " + folder + " has no job file *.yaml");
      for (Path file : files) {
        if (tried.contains(file) || hasEnded(file)) {
          continue;
        }
        try {
          busy += take(file, noted) ? 0 : 1;
        } catch (UserErrorException | IOException e) {
          tried.add(file);
          undone.accept(file, e instanceof IOException io ? whyNot(io) : e.getMessage());
        }
      }
    } while (tried.size() > before);
    return new Taken(tried.size(), busy);
  }
}
