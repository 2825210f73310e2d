package io.tributary.client.data.files;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.Database;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.Checks;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.runtime.JavaOptions;
import io.tributary.common.system.NativeDirectory;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.ServiceLoader;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Runs a site's query on its {@link Database}, read-only and within the time limit. */
public final class DatabaseQuery {

  private static final int FETCHED_ROWS = 4_096;

  private static final long CANCEL_MILLIS = 5_000;

  private static final long RECANCEL_MILLIS = 100;

  private static final Pattern COMMENT = Pattern.compile("--[^\n]*|(?s:/\\*.*?\\*/)");

  /** By jar, for good: a driver's native library loads only once. */
  private static final Map<String, ClassLoader> DRIVERS = new ConcurrentHashMap<>();

  private DatabaseQuery() {}

  /**
   * Gives the rows of a file's query, on a thread that is given up at the time limit: drivers
   * differ in what theirs covers.
   */
  static void read(Database database, Path file, DataLimits limits, Rows.Header header) {
    String query = text(file);
    // Not even a quoted semicolon: each database quotes in ways of its own.
    if (!query.matches("[^;]*+;?\\s*")
        || !COMMENT.matcher(query).replaceAll(" ").matches("(?is)[\\s(]*(select|with)\\b.*")) {
      throw DataErrors.failed(
          file
              + " must hold one query that begins with SELECT or WITH, and no semicolon before its end, not even in a comment: a site only reads",
          null);
    }
    String password =
        database.passwordFile() != null
            ? text(Path.of(database.passwordFile())).lines().findFirst().orElse("")
            : database.passwordEnv() != null ? System.getenv(database.passwordEnv()) : "";
    if (password == null) {
      throw DataErrors.failed(
          "the variable that data.database.password-env names is not set: set it, or set password-file",
          null);
    }
    AtomicReference<Statement> running = new AtomicReference<>();
    AtomicBoolean givenUp = new AtomicBoolean();
    FutureTask<Long> reading =
        started(() -> {
          try (Connection connection = connect(database, password);
              Statement statement = connection.createStatement()) {
            running.set(statement);
            if (givenUp.get()) {
              return 0L;
            }
            statement.setFetchSize(FETCHED_ROWS);
            try (ResultSet rows = statement.executeQuery(query)) {
              return copy(database, rows, file, limits, header);
            } finally {
              connection.rollback();
            }
          }
        });
    try {
      if (reading.get(database.timeoutSeconds(), TimeUnit.SECONDS) == 0) {
        throw DataErrors.failed(
            "the query in "
                + file
                + " gives no rows: check its conditions, and what its user may see",
            null);
      }
    } catch (ExecutionException e) {
      if (e.getCause() instanceof UserErrorException own) {
        throw own;
      }
      if (lacksNativeLibrary(e)) {
        throw DataErrors.failed(
            "the native library of the database's driver cannot be loaded. If %s is full or mounted noexec, name another directory by %s; else take a driver for this platform"
                .formatted(System.getProperty("java.io.tmpdir"), JavaOptions.temporaryDirectory()),
            null);
      }
      Throwable cause = Objects.requireNonNull(e.getCause());
      String said = Objects.toString(cause.getMessage(), cause.toString());
      // Without its cause, which a log would print as the driver wrote it.
      throw DataErrors.failed(
          "the query in %s failed (%s): %s"
              .formatted(
                  file,
                  OneLine.of(password.isEmpty() ? said : said.replace(password, "***")),
                  running.get() == null
                      ? "check url, user and password under data.database, and that the database runs"
                      : "mend it; it may only read"),
          null);
    } catch (TimeoutException | InterruptedException e) {
      givenUp.set(true);
      reading.cancel(true);
      cancel(running.get());
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      throw DataErrors.failed(
          "the query in %s has not ended within %d s: %s, or raise data.database.timeout-seconds"
              .formatted(
                  file,
                  database.timeoutSeconds(),
                  running.get() == null ? "check that the database answers" : "make it cheaper"),
          null);
    }
  }

  private static boolean lacksNativeLibrary(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .anyMatch(cause ->
            cause instanceof UnsatisfiedLinkError
                || cause.getClass().getName().equals("org.sqlite.NativeLibraryNotFoundException"));
  }

  private static void cancel(@Nullable Statement statement) {
    try {
      if (statement != null) {
        var unused =
            started(
                    () -> {
                      // A driver ignores a request that comes before it has sent the query.
                      for (long waited = 0; waited < CANCEL_MILLIS; waited += RECANCEL_MILLIS) {
                        statement.cancel();
                        Thread.sleep(RECANCEL_MILLIS);
                        if (statement.isClosed()) {
                          break;
                        }
                      }
                      return 0L;
                    })
                .get(CANCEL_MILLIS, TimeUnit.MILLISECONDS);
      }
    } catch (ExecutionException | TimeoutException e) {
      LoggerFactory.getLogger(Database.class).debug("the query may still run at the database");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static FutureTask<Long> started(Callable<Long> work) {
    FutureTask<Long> task = new FutureTask<>(work);
    Daemons.start("site-query", task);
    return task;
  }

  private static String text(Path file) {
    try {
      return new String(
              BoundedFile.read(file, ConfigReader.MAX_CONFIG_BYTES), StandardCharsets.UTF_8)
          .replace("\uFEFF", "");
    } catch (IOException e) {
      throw DataErrors.unreadable(file, e);
    }
  }

  /** What the driver is told beside the URL. */
  public static Properties settings(Database database, String password) {
    Properties settings = new Properties();
    Optional.ofNullable(database.user()).ifPresent(name -> settings.setProperty("user", name));
    if (!password.isEmpty()) {
      settings.setProperty("password", password);
    }
    // These two are opened read-only; they cannot be told so later. DuckDB without a file has
    // nothing to spoil.
    if (database.url().startsWith("jdbc:duckdb:")) {
      settings.setProperty(
          "duckdb.read_only", Boolean.toString(!database.url().matches("jdbc:duckdb:(:memory:)?")));
      settings.setProperty("jdbc_stream_results", "true");
      settings.setProperty("autoinstall_known_extensions", "false");
    } else if (database.url().startsWith("jdbc:sqlite:")) {
      settings.setProperty("open_mode", "1");

    } else if (database.url().startsWith("jdbc:mysql")
        && !database.url().contains("useCursorFetch=")) {
      // Without it, MySQL's driver ignores the fetch size and holds the whole result.
      settings.setProperty("useCursorFetch", "true");
    }
    return settings;
  }

  private static Connection connect(Database database, String password)
      throws SQLException, IOException {
    NativeDirectory.offer("org.sqlite.tmpdir");
    ClassLoader own = Database.class.getClassLoader();
    if (database.driver() != null && Files.isRegularFile(Path.of(database.driver()))) {
      URL[] jar = {Path.of(database.driver()).toUri().toURL()};
      own =
          DRIVERS.computeIfAbsent(
              database.driver(), any -> new URLClassLoader(jar, Database.class.getClassLoader()));
    }
    for (Driver each : ServiceLoader.load(Driver.class, own)) {
      if (each.acceptsURL(database.url())) {
        Connection connection = each.connect(database.url(), settings(database, password));
        try {
          if (!database.url().startsWith("jdbc:duckdb:")) {
            connection.setReadOnly(true);
          }
          connection.setAutoCommit(false);
          return connection;
        } catch (SQLException e) {
          connection.close();
          throw e;
        }
      }
    }
    throw DataErrors.failed(
        "data.database.driver is %s, but must be the jar of a JDBC driver for %s"
            .formatted(
                Objects.toString(database.driver(), "missing"), database.url().split(":", -1)[1]),
        null);
  }

  private static long copy(
      Database database, ResultSet rows, Path file, DataLimits limits, Rows.Header header)
      throws SQLException, IOException {
    ResultSetMetaData columns = rows.getMetaData();
    Checks.range("the number of its columns", columns.getColumnCount(), 1, limits.maxColumns());
    List<String> names = new ArrayList<>();
    boolean[] objects = new boolean[columns.getColumnCount()];
    for (int c = 0; c < objects.length; c++) {
      names.add(columns.getColumnLabel(c + 1));
      // As text, PostgreSQL writes t and f, SQLite is slow with numbers, and MySQL's cursor
      // writes a FLOAT of 0.1 as 0.10000000149011612.
      objects[c] =
          database.url().startsWith("jdbc:sqlite:")
              || "bool".equals(columns.getColumnTypeName(c + 1))
              || (database.url().startsWith("jdbc:mysql")
                  && columns.getColumnType(c + 1) == Types.REAL);
    }
    Rows.Sink<String[]> sink = header.columns(names);
    long count = 0;
    while (rows.next() && !Thread.currentThread().isInterrupted()) {
      String[] cells = new String[objects.length];
      for (int c = 0; c < cells.length; c++) {
        cells[c] = Objects.toString(objects[c] ? rows.getObject(c + 1) : rows.getString(c + 1), "");
      }
      sink.row(file, ++count, cells);
    }
    return count;
  }
}
