package io.tributary.coordinator.ledger;

import io.tributary.common.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.jspecify.annotations.NullMarked;
import org.sqlite.SQLiteConnection;

/**
 * Copies a ledger as it is at one instant. A reader of SQLite's write-ahead log holds up no writer.
 */
@NullMarked
public final class LedgerSnapshot {
  private LedgerSnapshot() {}

  /**
   * Writes the copy and its promise file, both for their owner only.
   *
   * @param aroundInstant runs just before that instant, and again just after it
   */
  public static void write(Path ledger, Path copy, Runnable aroundInstant) throws IOException {
    NativeSqlite.loadFromTemporaryDirectory();
    Path promises = Path.of(ledger + "-promises");
    if (Files.exists(promises)) { // first, so that it promises nothing that the copy lacks
      DurableFiles.writeOwnerOnly(Path.of(copy + "-promises"), Files.readAllBytes(promises));
    }
    Path unfinished = Path.of(copy + DurableFiles.TEMPORARY_SUFFIX);
    DurableFiles.createOwnerOnly(unfinished);
    try (Connection connection = new LedgerFile(ledger, Schema.CURRENT).openForReading();
        Statement statement = connection.createStatement()) {
      statement.execute("BEGIN");
      aroundInstant.run();
      statement.executeQuery("SELECT count(*) FROM sqlite_schema").close(); // fixes what is seen
      aroundInstant.run();
      int code =
          connection
              .unwrap(SQLiteConnection.class)
              .getDatabase()
              .backup("main", unfinished.toAbsolutePath().toString(), null);
      if (code != 0
          || Files.size(unfinished)
              != (long) Schema.number(connection, "page_count")
                  * Schema.number(connection, "page_size")) {
        throw new IOException("SQLite could not write all of the ledger's copy");
      }
    } catch (SQLException e) {
      throw new IOException(e.getMessage(), e);
    }
    DurableFiles.publish(unfinished, copy);
  }
}
