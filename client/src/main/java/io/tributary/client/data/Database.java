package io.tributary.client.data;

import io.tributary.common.config.Checks;
import java.nio.file.Path;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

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
  private static final Pattern SECRET =
      Pattern.compile(
          "(?i)(password|pwd|secret|token)\\s*=|//[^/?;]*:[^/?;]*@|^jdbc:oracle:\\w+:[^@/]+/");
  private static final Pattern FILE = Pattern.compile("(jdbc:(?:sqlite|duckdb):)([^:]+)");

  /** Checks all, and quotes no URL. */
  public Database {
    if (url == null || !url.startsWith("jdbc:") || SECRET.matcher(url).find()) {
      throw new IllegalArgumentException(
          "data.database.url must begin with jdbc: and hold no password: give that by password-file or password-env");
    }
    if (passwordFile != null && passwordEnv != null) {
      throw new IllegalArgumentException(
          "data.database has password-file and password-env: set one of them");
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
}
