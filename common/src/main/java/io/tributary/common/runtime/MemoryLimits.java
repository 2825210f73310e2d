package io.tributary.common.runtime;

import com.sun.management.OperatingSystemMXBean;
import io.tributary.common.config.UserErrorException;
import java.lang.management.ManagementFactory;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How much memory this process may take.
 *
 * @param machineBytes of the machine, or of the process's cgroup
 * @param heapBytes of Java's heap
 * @param nativeBytes of the maths library
 */
public record MemoryLimits(long machineBytes, long heapBytes, long nativeBytes) {
  private static final Pattern SIZE = Pattern.compile("([0-9]{1,18})\\s*([kmgt]?)b?");

  /** Loads no native library. */
  public static MemoryLimits here() {
    long heap = Runtime.getRuntime().maxMemory();
    long machine =
        ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
            ? system.getTotalMemorySize()
            : Long.MAX_VALUE;
    return new MemoryLimits(
        machine, heap, nativeBytes(System.getProperty(JavaOptions.NATIVE_BYTES), heap));
  }

  /** As JavaCPP reads its setting: absent is as much as the heap, and 0 is no limit. */
  static long nativeBytes(String stated, long heapBytes) {
    if (stated == null) {
      return heapBytes;
    }
    Matcher size = SIZE.matcher(stated.strip().toLowerCase(Locale.ROOT));
    if (!size.matches()) {
      throw UserErrorException.usage(
          JavaOptions.nativeMemory()
              + " is "
              + stated
              + " but must be a whole number with its unit, such as 1500m or 8g");
    }
    long bytes =
        (long) (Long.parseLong(size.group(1)) * Math.pow(1024, " kmgt".indexOf(size.group(2))));
    return bytes == 0 ? Long.MAX_VALUE : bytes;
  }
}
