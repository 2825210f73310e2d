package io.tributary.coordinator.ledger;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.store.DurableFiles;
import io.tributary.coordinator.ledger.Promises.Promise;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/**
 * Opens the ledger's file, or says why not.
 *
 * <p>The file is made whole beside its place and then renamed, so that an empty or half-made one is
 * never a crash's doing. Everything that could be wrong with an existing one is looked at through a
 * connection that cannot write, so that a file which is refused stays as it is, to the byte, and so
 * do those beside it.
 *
 * <p>Nothing here opens the file but SQLite, nor its {@code -shm}: POSIX drops all of a process's
 * locks on a file as soon as any of its descriptors is closed. The {@code -wal} has no locks.
 */
final class LedgerFile {
  /** 16 GiB in pages of 4 KiB. */
  static final int MAX_PAGES = 1 << 22;

  private static final int BUSY_TIMEOUT_MILLIS = 10_000;
  private static final int CACHE_KIB = 4096;
  private static final int WAL_KEPT_BYTES = 16 << 20;
  private static final int MAX_FINDINGS = 3;

  /** Looking through the structure of this much takes a second or two. */
  private static final long MAX_CHECKED_BYTES = 512L << 20;

  /** So does reading every row of this much, to compare it with its checksum. */
  private static final long MAX_READ_BYTES = 64L << 20;

  private static final Set<PosixFilePermission> OWNER_ONLY =
      PosixFilePermissions.fromString("rw-------");

  private final Path file;
  private final Schema schema;

  LedgerFile(Path file, Schema schema) {
    this.file = file.toAbsolutePath();
    this.schema = schema;
  }

  /**
   * For the coordinator, whose home lock says that no other process writes: makes a ledger where
   * there is none, and changes nothing where there is one.
   */
  Connection openForExamination() {
    requireBody();
    try {
      if (!Files.exists(file)) {
        create();
      }
      return examined();
    } catch (SQLException e) {
      throw LedgerFailures.atOpen(file, e);
    } catch (IOException e) {
      throw notMade(e);
    }
  }

  /** A connection that neither makes nor changes the files beside the ledger, as others do. */
  private Connection examined() throws SQLException, IOException {
    requireSoundLog();
    if (!hasContent(beside("-wal"))) {
      return openedOrClosed(connect(file, "?immutable=1", true), this::inspect);
    }
    Path index = beside("-shm"); // has to be there, and is not used
    boolean lacking = !Files.exists(index);
    if (lacking) {
      DurableFiles.createOwnerOnly(index);
    }
    try {
      return openedOrClosed(connect(file, "?readonly_shm=1", true), this::inspect);
    } finally {
      if (lacking) {
        Files.delete(index);
      }
    }
  }

  /** After {@link #openForExamination}, when that connection is closed. */
  Connection openForWriting(int maxPages) {
    try {
      keepToOwner();
      return openedOrClosed(
          connect(file, "", false),
          connection -> {
            prepare(connection, maxPages);
            emptyLog(connection);
            schema.upgrade(connection); // writes its number in any case, which proves that it can
          });
    } catch (SQLException e) {
      throw LedgerFailures.atOpen(file, e);
    } catch (IOException e) {
      throw notMade(e);
    }
  }

  /** Else what a power cut has left of the last transaction would look like damage next time. */
  private static void emptyLog(Connection connection) throws SQLException {
    if (Schema.number(connection, "wal_checkpoint(TRUNCATE)") != 0) {
      throw new SQLiteException("a reader holds the log", SQLiteErrorCode.SQLITE_BUSY);
    }
  }

  private UserErrorException notMade(IOException e) {
    return new UserErrorException(
        Kind.FAILED,
        "ledger "
            + file
            + " cannot be made ("
            + e
            + "): choose a `home` on a disk with free space that you may write to",
        e);
  }

  private void requireSoundLog() throws IOException {
    Optional<String> damage = WriteAheadLog.damage(beside("-wal"));
    if (damage.isPresent()) {
      throw LedgerFailures.logDamaged(beside("-wal"), file, damage.get());
    }
  }

  /** What was promised of the ledger; nothing in homes of earlier versions. */
  Optional<Promise> promised() {
    try {
      return Promises.read(promises());
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  /** Goes on with the promises of a ledger that holds this. */
  Promises promising(Promise now) {
    try {
      return Promises.open(promises(), now);
    } catch (IOException e) {
      throw notMade(e);
    }
  }

  UserErrorException promiseBroken(Promise promised, Promise there) {
    return LedgerFailures.promiseBroken(file, promised, there);
  }

  private Path promises() {
    return beside("-promises");
  }

  /** Whether every row is read at each start; of a larger one, old rows are checked in use. */
  boolean isReadThrough() {
    try {
      return Files.size(file) <= MAX_READ_BYTES;
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  /** For commands that only look, also while a coordinator works with it. */
  Connection openForReading() {
    requireBody();
    if (!Files.exists(file)) {
      throw new UserErrorException(
          Kind.FAILED,
          "there is no ledger " + file + ": name the state directory of a coordinator");
    }
    try {
      requireSoundLog();
      return openedOrClosed(connect(file, "", true), this::inspect);
    } catch (SQLException e) {
      throw LedgerFailures.atOpen(file, e);
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  /** SQLite deletes the changes beside an empty file as belonging to nothing. */
  private void requireBody() {
    try {
      if (Files.isDirectory(file)) {
        throw LedgerFailures.notALedger(file, "it is a directory");
      }
      boolean exists = Files.exists(file);
      if (exists ? Files.size(file) == 0 : hasContent(beside("-wal")) || Files.exists(promises())) {
        throw LedgerFailures.bodyMissing(file, exists);
      }
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  private UserErrorException unreadable(IOException e) {
    return new UserErrorException(
        Kind.FAILED,
        "ledger " + file + " cannot be read (" + OneLine.of(e) + "): it was left as it is",
        e);
  }

  private static boolean hasContent(Path path) throws IOException {
    return Files.exists(path) && Files.size(path) > 0;
  }

  private void create() throws SQLException, IOException {
    Path temporary = beside(DurableFiles.TEMPORARY_SUFFIX);
    for (String left : List.of("", "-journal", "-wal", "-shm")) {
      Files.deleteIfExists(temporary.resolveSibling(temporary.getFileName() + left));
    }
    // SQLite gives the files beside it the mode of this one.
    DurableFiles.createOwnerOnlyDirectories(file.getParent());
    DurableFiles.createOwnerOnly(temporary);
    try (Connection connection = connect(temporary, "", false)) {
      schema.upgrade(connection);
      Schema.set(connection, "journal_mode", "WAL");
    }
    DurableFiles.publish(temporary, file);
  }

  private void inspect(Connection connection) throws SQLException, IOException {
    int application = Schema.number(connection, "application_id");
    if (application != Schema.APPLICATION_ID) {
      throw LedgerFailures.notALedger(
          file, "application id " + application + " instead of " + Schema.APPLICATION_ID);
    }
    int version = Schema.number(connection, "user_version");
    if (version > schema.version()) {
      throw LedgerFailures.newerSchema(file, version, schema.version());
    }
    if (version < 1 || !schema.hasShape(connection, version)) {
      throw LedgerFailures.damaged(file, "its tables are not those of schema version " + version);
    }
    if (Files.size(file) <= MAX_CHECKED_BYTES) {
      // Not quick_check, which costs two thirds of it: a row out of order, which no search would
      // find, is nothing to it.
      List<String> findings = Schema.lines(connection, "integrity_check(" + MAX_FINDINGS + ")");
      if (!findings.equals(List.of("ok"))) {
        throw LedgerFailures.damaged(file, String.join("; ", findings).replace('\n', ' '));
      }
    }
  }

  private static Connection connect(Path file, String options, boolean readOnly)
      throws SQLException {
    SQLiteConfig config = new SQLiteConfig();
    config.setReadOnly(readOnly);
    config.setBusyTimeout(BUSY_TIMEOUT_MILLIS);
    config.setCacheSize(-CACHE_KIB); // negative: KiB, not pages
    config.setTempStore(SQLiteConfig.TempStore.MEMORY);
    config.enforceForeignKeys(true);
    config.setGetGeneratedKeys(false); // or the driver runs a query after each insert

    Connection connection = config.createConnection("jdbc:sqlite:" + file.toUri() + options);
    try {
      Schema.set(connection, "trusted_schema", "OFF");
      Schema.set(connection, "cell_size_check", "ON");
      Schema.set(connection, "mmap_size", 0);
      return connection;
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }

  /** A step of opening. */
  @FunctionalInterface
  private interface Step {
    void on(Connection connection) throws SQLException, IOException;
  }

  private static Connection openedOrClosed(Connection connection, Step step)
      throws SQLException, IOException {
    boolean opened = false;
    try {
      step.on(connection);
      opened = true;
      return connection;
    } finally {
      if (!opened) {
        connection.close();
      }
    }
  }

  private void prepare(Connection connection, int maxPages) throws SQLException {
    Schema.set(connection, "journal_mode", "WAL");
    Schema.set(connection, "synchronous", DurableFiles.isForced(file) ? "FULL" : "OFF");
    Schema.set(connection, "fullfsync", "ON"); // macOS: to the platter; elsewhere nothing
    Schema.set(connection, "checkpoint_fullfsync", "ON");
    Schema.set(connection, "journal_size_limit", WAL_KEPT_BYTES);
    Schema.set(connection, "max_page_count", maxPages);
  }

  /** A restored backup may be open to others; the ledger holds the keys of the pseudonyms. */
  private void keepToOwner() throws IOException {
    for (Path each : List.of(file, beside("-wal"), beside("-shm"))) {
      PosixFileAttributeView view = Files.getFileAttributeView(each, PosixFileAttributeView.class);
      if (view != null
          && Files.exists(each)
          && !view.readAttributes().permissions().equals(OWNER_ONLY)) {
        view.setPermissions(OWNER_ONLY);
      }
    }
  }

  private Path beside(String suffix) {
    return file.resolveSibling(file.getFileName() + suffix);
  }
}
