package io.tributary.coordinator.store;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.HomeLock;
import io.tributary.common.store.Json;
import io.tributary.common.system.NetworkFileSystem;
import io.tributary.coordinator.ledger.Ledger;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;

/**
 * The coordinator's state directory, held by one process at a time.
 *
 * <pre>
 * HOME/home.json      layout version
 *     /lock           see {@link HomeLock}
 *     /admin-token    owner-only; see the admin API
 *     /endpoint.json  ports and process id of the running coordinator
 *     /ledger.db      all that must outlive a crash and is not a blob; beside it what was promised
 *     /runs/NAME/     one job's files, see {@link JobDirectory}
 *     /ejected/NAME   see {@link EjectedSites}
 *     /imported/NAME/ models that jobs may start from, see {@link ImportedModels}
 *     /histories/     see {@link StoredHistories}
 * </pre>
 */
public final class CoordinatorHome implements AutoCloseable {
  /** Changes when an older coordinator could not use a home any more. */
  public static final int LAYOUT_VERSION = 2;

  private static final String KIND = "coordinator";
  private static final Pattern WRITTEN =
      Pattern.compile("\\{\"kind\":\"" + KIND + "\",\"version\":([1-9][0-9]{0,3})}\\s*");
  private static final String MAKE_ANEW =
      "delete this one file and start again: it is made anew, and jobs, accepted updates and models"
          + " stay as they are. Nothing was changed";

  /** A process's start is known to a second or so. */
  private static final Duration START_TOLERANCE = Duration.ofSeconds(2);

  private final HomeLock lock;
  private final Path home;
  private boolean listening; // as endpoint.json says; a killed process's may stay

  private CoordinatorHome(HomeLock lock) {
    this.lock = lock;
    this.home = lock.home();
  }

  /**
   * Takes a home, creating it if it is missing.
   *
   * @throws UserErrorException when another process has it, it belongs to something else or to an
   *     older version, or it cannot be used
   */
  public static CoordinatorHome open(Path directory) {
    HomeLock lock = HomeLock.acquire(directory);
    boolean opened = false;
    try {
      CoordinatorHome home = new CoordinatorHome(lock);
      home.prepare();
      NetworkFileSystem.under(lock.home())
          .ifPresent(type ->
              LoggerFactory.getLogger(CoordinatorHome.class)
                  .warn(
                      "the state directory {} is on a network file system ({}), where SQLite's write-ahead log is not safe and the ledger can be damaged: move it to a local disk or a block volume",
                      directory,
                      type));
      opened = true;
      return home;
    } catch (IOException e) {
      throw new UserErrorException(
          UserErrorException.Kind.FAILED,
          "the state directory "
              + directory
              + " cannot be used ("
              + e
              + "): choose a directory that you may write to",
          e);
    } finally {
      if (!opened) {
        lock.close();
      }
    }
  }

  private void prepare() throws IOException {
    Path layout = home.resolve("home.json");
    if (Files.exists(layout)) {
      checkLayout(layout);
    }
    if (!Files.exists(layout)) {
      DurableFiles.write(layout, json(Map.of("kind", KIND, "version", LAYOUT_VERSION)));
    }
    DurableFiles.createOwnerOnlyDirectories(jobs());
    DurableFiles.syncDirectory(home);
  }

  private void checkLayout(Path layout) throws IOException {
    Matcher written =
        WRITTEN.matcher(Files.readString(layout, StandardCharsets.ISO_8859_1)); // any bytes
    if (!written.matches()) {
      throw new UserErrorException(
          UserErrorException.Kind.REFUSED,
          layout
              + " is damaged, or not a coordinator's: no version of Tributary writes what it says."
              + " If this is the coordinator's state directory, "
              + MAKE_ANEW);
    }
    int version = Integer.parseInt(written.group(1));
    if (version < LAYOUT_VERSION) {
      throw new UserErrorException(
          UserErrorException.Kind.REFUSED,
          "the state directory "
              + home
              + " is of layout version 1, of a Tributary that could not go on after a restart;"
              + " nothing in it was changed, and `tributary generate --model "
              + home.resolve("models")
              + "` still reads its model: choose another `home` in the configuration");
    }
    if (version > LAYOUT_VERSION) {
      throw new UserErrorException(
          UserErrorException.Kind.REFUSED,
          "the state directory "
              + home
              + " is of layout version "
              + version
              + ", but this is a coordinator of layout version "
              + LAYOUT_VERSION
              + ": use the newer program that wrote it. Only if none ever did, "
              + layout
              + " is wrong: "
              + MAKE_ANEW);
    }
  }

  /**
   * Refuses a ledger that has lost a job: its row is durable before its directory is made, so no
   * crash leaves a directory without one. Changes nothing.
   */
  public void requireJobsIn(Ledger ledger) throws IOException {
    try (DirectoryStream<Path> directories = Files.newDirectoryStream(jobs())) {
      for (Path directory : directories) {
        String name = directory.getFileName().toString();
        if (Files.isDirectory(job(name).models()) && ledger.jobNamed(name).isEmpty()) {
          throw new UserErrorException(
              UserErrorException.Kind.REFUSED,
              "ledger "
                  + ledger()
                  + " does not know job "
                  + name
                  + ", whose files are in "
                  + directory
                  + ": it has lost what it knew, or is an older copy. Restore ledger.db together"
                  + " with ledger.db-wal and ledger.db-promises from one backup; or, to start"
                  + " without that job, move its directory out of the state directory. Nothing was changed or"
                  + " deleted");
        }
      }
    }
  }

  /** Returns the directory. */
  public Path path() {
    return home;
  }

  /** Returns the ledger's file. */
  public Path ledger() {
    return ledger(home);
  }

  /** Returns the ledger's file in a home. */
  public static Path ledger(Path home) {
    return home.resolve("ledger.db");
  }

  private Path jobs() {
    return jobs(home);
  }

  /** Returns where the directories of all jobs are in a home. */
  static Path jobs(Path home) {
    return home.resolve("runs");
  }

  /**
   * Returns where the files of a job are.
   *
   * @param name the job's name
   */
  public JobDirectory job(String name) {
    return job(home, name);
  }

  /** Returns where the files of a job are in a home. */
  public static JobDirectory job(Path home, String name) {
    return new JobDirectory(jobs(home).resolve(name));
  }

  /** Returns the file of the admin API's token. */
  public static Path adminToken(Path home) {
    return home.resolve("admin-token");
  }

  /** Returns the file that says where the running coordinator listens. */
  public static Path endpoint(Path home) {
    return home.resolve("endpoint.json");
  }

  /** Writes where this process listens; readers see all of it or nothing. */
  public void publishEndpoint(int port, int adminPort) throws IOException {
    listening = true;
    DurableFiles.write(
        endpoint(home),
        json(Map.of("port", port, "adminPort", adminPort, "pid", ProcessHandle.current().pid())));
  }

  /**
   * Whether the coordinator that last said where it listens still runs. Reads only: to try the lock
   * could keep one that starts at this moment out of its home.
   */
  public static boolean isInhabited(Path home) {
    Path file = endpoint(home);
    try {
      Instant published = Files.getLastModifiedTime(file).toInstant();
      long pid = Json.MAPPER.readTree(Files.readAllBytes(file)).path("pid").asLong();
      // After a restart of the machine another program may have the number.
      return ProcessHandle.of(pid)
          .filter(process ->
              process
                  .info()
                  .startInstant()
                  .map(start -> !start.isAfter(published.plus(START_TOLERANCE)))
                  .orElse(true))
          .isPresent();
    } catch (IOException e) {
      return false; // ended in order, or never published
    }
  }

  /** Bytes that may still be written. */
  public long usableBytes() throws IOException {
    return Files.getFileStore(home).getUsableSpace();
  }

  private static byte[] json(Map<String, ?> values) throws JsonProcessingException {
    return (Json.MAPPER.writeValueAsString(new TreeMap<>(values)) + "\n")
        .getBytes(StandardCharsets.UTF_8);
  }

  /** Lets the next process in; what says where this one listened goes first. */
  @Override
  public void close() {
    try {
      if (listening) {
        Files.deleteIfExists(endpoint(home));
      }
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    } finally {
      lock.close();
    }
  }
}
