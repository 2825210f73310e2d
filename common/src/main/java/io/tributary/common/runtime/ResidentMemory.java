package io.tributary.common.runtime;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** How much memory this process holds, heap and native, as Linux counts it. */
public final class ResidentMemory {
  private static final Path STATUS = Path.of("/proc/self/status");

  private ResidentMemory() {}

  /** Most resident memory so far in bytes, or 0 where the system does not tell. */
  public static long peakBytes() {
    return bytes(STATUS, "VmHWM:");
  }

  /**
   * Most resident memory of another process so far, or 0 if it is gone or the system does not tell.
   */
  public static long peakBytes(long pid) {
    return bytes(Path.of("/proc", String.valueOf(pid), "status"), "VmHWM:");
  }

  /** Resident memory now in bytes, or 0 where the system does not tell. */
  public static long currentBytes() {
    return bytes(STATUS, "VmRSS:");
  }

  private static long bytes(Path status, String name) {
    try {
      return parse(Files.readString(status, StandardCharsets.ISO_8859_1), name);
    } catch (IOException e) {
      return 0;
    }
  }

  /** Reads a line such as {@code VmHWM: 1234 kB}. */
  static long parse(String status, String name) {
    int from = status.indexOf(name);
    int to = status.indexOf("kB", from);
    return from < 0 || to < 0
        ? 0
        : 1024 * Long.parseLong(status.substring(from + name.length(), to).strip());
  }
}
