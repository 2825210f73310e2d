package io.tributary.common.system;

import org.jspecify.annotations.NullMarked;

/** The families of operating systems that need different treatment. */
@NullMarked
public enum OperatingSystem {
  LINUX,
  MAC,
  WINDOWS,
  OTHER;

  /** The system that runs this process. */
  public static OperatingSystem current() {
    String name = System.getProperty("os.name", "");
    if (name.startsWith("Windows")) {
      return WINDOWS;
    }
    return name.startsWith("Mac") ? MAC : name.equals("Linux") ? LINUX : OTHER;
  }

  /** Whether this process runs on Windows. */
  public static boolean isWindows() {
    return current() == WINDOWS;
  }

  /** Quotes a text as one argument for this system's shell, which is cmd.exe on Windows. */
  public String quote(String text) {
    if (this != WINDOWS) {
      return text.matches("[\\w./:@%+,=-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }
    if (text.matches("[\\w./:+\\\\-]+")) {
      return text;
    }
    // Backslashes escape only before a quote, and cmd.exe expands %NAME% even between quotes.
    String escaped =
        text.replaceAll("(\\\\+)(?=[\"%]|$)", "$1$1").replace("\"", "\"\"").replace("%", "\"^%\"");
    return '"' + escaped + '"';
  }
}
