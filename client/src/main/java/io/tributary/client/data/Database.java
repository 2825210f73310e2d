package io.tributary.client.data;

import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.Checks;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.runtime.Daemons;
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
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/**
 * The database that a site's own query asks, by JDBC. The password is no part of this record, so
 * nothing can print it.
 *
 * @param url without a password
 * @param driver its jar; that of SQLite is built in
 * @param passwordFile has the password in its first line
 * @param passwordEnv or the variable that has it
 * @param timeoutSeconds from connecting to the last row; default 300
 */
public record Database(
    String url,
    String driver,
    String user,
    String passwordFile,
    String passwordEnv,
    Integer timeoutSeconds) {
  private static final int FETCHED_ROWS = 4_096;
  private static final long CANCEL_MILLIS = 2_000;
  private static final Pattern SECRET =
      Pattern.compile(
          "(?i)(password|pwd|secret|token)\\s*=|//[^/?;]*:[^/?;]*@|^jdbc:oracle:\\w+:[^@/]+/");
  private static final Pattern FILE = Pattern.compile("(jdbc:(?:sqlite|duckdb):)([^:]+)");
  private static final Pattern COMMENT = Pattern.compile("--[^\n]*|(?s:/\\*.*?\\*/)");

  /** By jar, for good: a driver's native library loads only once. */
  private static final Map<String, ClassLoader> DRIVERS = new ConcurrentHashMap<>();

  /** Checks all, and quotes no URL. */
  public Database {
    if (url == null || !url.startsWith("jdbc:") || SECRET.matcher(url).find()) {
      throw new IllegalArgumentException(
          "data.database.url must begin with jdbc: and hold no password: state that by password-file or password-env");
    }
    if (passwordFile != null && passwordEnv != null) {
      throw new IllegalArgumentException(
          "data.database has password-file and password-env: state one of them");
    }
    timeoutSeconds = timeoutSeconds == null ? 300 : timeoutSeconds;
    Checks.range("data.database.timeout-seconds", timeoutSeconds, 1, 36_000);
  }

  Database resolvedAgainst(Path directory) {
    UnaryOperator<String> resolved =
        path -> path == null ? null : directory.resolve(path).normalize().toString();
    Matcher file = FILE.matcher(url);
    return new Database(
        file.matches() ? file.group(1) + resolved.apply(file.group(2)) : url,
        resolved.apply(driver),
        user,
        resolved.apply(passwordFile),
        passwordEnv,
        timeoutSeconds);
  }

  /**
   * Gives the rows of a file's query, on a thread that is given up at the time limit: drivers
   * differ in what theirs covers.
   */
  void read(Path file, DataLimits limits, Rows.Header header) {
    String query = text(file);
    // Not even a quoted semicolon: each database quotes in ways of its own.
    if (!query.matches("[^;]*+;?\\s*")
        || !COMMENT.matcher(query).replaceAll(" ").matches("(?is)[\\s(]*(select|with)\\b.*")) {
      throw Rows.failed(
          file
              + " must hold one query that begins with SELECT or WITH, and no semicolon before its end, not even in a comment: a site only reads",
          null);
    }
    String password =
        passwordFile != null
            ? text(Path.of(passwordFile)).lines().findFirst().orElse("")
            : passwordEnv != null ? System.getenv(passwordEnv) : "";
    if (password == null) {
      throw Rows.failed(
          "the variable that data.database.password-env names is not set: set it, or state password-file",
          null);
    }
    AtomicReference<Statement> running = new AtomicReference<>();
    FutureTask<Long> reading =
        started(
            () -> {
              try (Connection connection = connect(password);
                  Statement statement = connection.createStatement()) {
                running.set(statement);
                statement.setFetchSize(FETCHED_ROWS);
                try (ResultSet rows = statement.executeQuery(query)) {
                  return copy(rows, file, limits, header);
                } finally {
                  connection.rollback();
                }
              }
            });
    try {
      if (reading.get(timeoutSeconds, TimeUnit.SECONDS) == 0) {
        throw Rows.failed(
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
        throw Rows.failed(
            "the native library of the database's driver cannot be loaded. If %s is full or mounted noexec, name another directory by TRIBUTARY_JAVA_OPTS=-Djava.io.tmpdir=DIR; else take a driver for this platform"
                .formatted(System.getProperty("java.io.tmpdir")),
            null);
      }
      String said = Objects.toString(e.getCause().getMessage(), e.getCause().toString());
      // Without its cause, which a log would print as the driver wrote it.
      throw Rows.failed(
          "the query in %s failed (%s): %s"
              .formatted(
                  file,
                  OneLine.of(password.isEmpty() ? said : said.replace(password, "***")),
                  running.get() == null
                      ? "check url, user and password under data.database, and that the database runs"
                      : "mend it; it may only read"),
          null);
    } catch (TimeoutException | InterruptedException e) {
      reading.cancel(true);
      cancel(running.get());
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      throw Rows.failed(
          "the query in %s has not ended within %d s: %s, or raise data.database.timeout-seconds"
              .formatted(
                  file,
                  timeoutSeconds,
                  running.get() == null ? "check that the database answers" : "make it cheaper"),
          null);
    }
  }

  private static boolean lacksNativeLibrary(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .anyMatch(
            cause ->
                cause instanceof UnsatisfiedLinkError
                    || cause
                        .getClass()
                        .getName()
                        .equals("org.sqlite.NativeLibraryNotFoundException"));
  }

  private static void cancel(Statement statement) {
    try {
      if (statement != null) {
        var unused =
            started(
                    () -> {
                      statement.cancel();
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
      throw DataFiles.unreadable(file, e);
    }
  }

  /** What the driver is told beside the URL. */
  Properties settings(String password) {
    Properties settings = new Properties();
    Optional.ofNullable(user).ifPresent(name -> settings.setProperty("user", name));
    if (!password.isEmpty()) {
      settings.setProperty("password", password);
    }
    // These two are opened read-only; they cannot be told so later. DuckDB without a file has
    // nothing to spoil.
    if (url.startsWith("jdbc:duckdb:")) {
      settings.setProperty(
          "duckdb.read_only", Boolean.toString(!url.matches("jdbc:duckdb:(:memory:)?")));
      settings.setProperty("jdbc_stream_results", "true");
      settings.setProperty("autoinstall_known_extensions", "false");
    } else if (url.startsWith("jdbc:sqlite:")) {
      settings.setProperty("open_mode", "1");

    } else if (url.startsWith("jdbc:mysql") && !url.contains("useCursorFetch=")) {
      // Without it, MySQL's driver ignores the fetch size and holds the whole result.
      settings.setProperty("useCursorFetch", "true");
    }
    return settings;
  }

  private Connection connect(String password) throws SQLException, IOException {
    NativeDirectory.offer("org.sqlite.tmpdir");
    ClassLoader own = Database.class.getClassLoader();
    if (driver != null && Files.isRegularFile(Path.of(driver))) {
      URL[] jar = {Path.of(driver).toUri().toURL()};
      own =
          DRIVERS.computeIfAbsent(
              driver, any -> new URLClassLoader(jar, Database.class.getClassLoader()));
    }
    for (Driver each : ServiceLoader.load(Driver.class, own)) {
      if (each.acceptsURL(url)) {
        Connection connection = each.connect(url, settings(password));
        try {
          if (!url.startsWith("jdbc:duckdb:")) {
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
    throw Rows.failed(
        "data.database.driver is %s, but must be the jar of a JDBC driver for %s"
            .formatted(Objects.toString(driver, "missing"), url.split(":", -1)[1]),
        null);
  }

  private long copy(ResultSet rows, Path file, DataLimits limits, Rows.Header header)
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
          url.startsWith("jdbc:sqlite:")
              || "bool".equals(columns.getColumnTypeName(c + 1))
              || (url.startsWith("jdbc:mysql") && columns.getColumnType(c + 1) == Types.REAL);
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
