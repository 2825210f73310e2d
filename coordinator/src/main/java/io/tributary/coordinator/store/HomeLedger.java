package io.tributary.coordinator.store;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.LedgerException;
import io.tributary.coordinator.ledger.SqliteLedger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Reads the ledger of any home and leaves no trace in it.
 *
 * <p>SQLite writes beside a file that it only reads: it makes the index of the write-ahead log anew
 * and puts an end to the log when it was the last to use it. Beside a running coordinator that is
 * as it should be. Where none runs, a copy is read, so that what a crash has left is still there,
 * to the byte, for the next start.
 */
public final class HomeLedger {
  private static final List<String> FILES = List.of("", "-wal", "-promises");
  private static final int MAX_ATTEMPTS = 5;

  private HomeLedger() {}

  /**
   * Reads.
   *
   * @throws UserErrorException when there is no ledger, or none that can be read
   */
  public static <T> T read(Path home, Function<Ledger, T> question) {
    return withFile(home, file -> ask(file, question));
  }

  /** Gives a reader the file that it may open: the ledger itself, or its temporary copy. */
  public static <T> T withFile(Path home, Function<Path, T> reader) {
    Path file = CoordinatorHome.ledger(home);
    if (CoordinatorHome.isInhabited(home) || !Files.isRegularFile(file)) {
      return reader.apply(file); // which says what is there instead
    }
    Path directory = null;
    try {
      directory = Files.createTempDirectory("tributary-ledger");
      Path copy = directory.resolve(file.getFileName());
      copy(file, copy);
      return reader.apply(copy);
    } catch (IOException e) {
      throw new UserErrorException(
          Kind.FAILED,
          "ledger " + file + " cannot be copied to be read (" + OneLine.of(e) + ")",
          e);
    } catch (UserErrorException e) { // people know the home, not its copy
      throw new UserErrorException(
          e.kind(), e.getMessage().replace(directory.toString(), home.toString()), e);
    } finally {
      delete(directory);
    }
  }

  private static <T> T ask(Path file, Function<Ledger, T> question) {
    try (Ledger ledger = SqliteLedger.readOnly(file)) {
      return question.apply(ledger);
    } catch (LedgerException e) {
      throw new UserErrorException(Kind.FAILED, e.getMessage(), e);
    }
  }

  /** Copies the files as they are at one moment: a coordinator may start meanwhile. */
  private static void copy(Path file, Path copy) throws IOException {
    for (int attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
      List<FileTime> before = times(file);
      for (String suffix : FILES) {
        Path from = Path.of(file + suffix);
        Path to = Path.of(copy + suffix);
        if (Files.exists(from)) {
          Files.copy(from, to, StandardCopyOption.REPLACE_EXISTING);
        } else {
          Files.deleteIfExists(to);
        }
      }
      if (before.equals(times(file))) {
        return;
      }
    }
    throw new IOException("it changes all the time: is a coordinator starting?");
  }

  private static List<FileTime> times(Path file) throws IOException {
    List<FileTime> times = new ArrayList<>();
    for (String suffix : FILES) {
      Path each = Path.of(file + suffix);
      times.add(Files.exists(each) ? Files.getLastModifiedTime(each) : FileTime.fromMillis(0));
    }
    return times;
  }

  private static void delete(Path directory) {
    if (directory == null) {
      return;
    }
    try {
      ScratchDirectory.deleteTree(directory);
    } catch (IOException e) {
      // A copy that stays in the directory for temporary files does no harm.
      org.slf4j.LoggerFactory.getLogger(HomeLedger.class).debug("{} stays", directory, e);
    }
  }
}
