package io.tributary.common.page;

import java.util.Map;
import java.util.Objects;

/** Says what has written a report. */
public final class ReportOrigin {
  private ReportOrigin() {}

  /** The versions, after how the job was simulated; that is null for a real job. */
  public static Map<String, Sheet.Cell> facts(String simulated) {
    String version = ReportOrigin.class.getPackage().getImplementationVersion();
    return Sheet.facts(
        "simulated",
        simulated,
        "report written by",
        "tributary/"
            + Objects.requireNonNullElse(version, "development")
            + ", Java "
            + Runtime.version()
            + ", "
            + System.getProperty("os.name")
            + " "
            + System.getProperty("os.arch"));
  }
}
