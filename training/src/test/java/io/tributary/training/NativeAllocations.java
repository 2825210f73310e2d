package io.tributary.training;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.ObjectName;

/**
 * Counts what native libraries and direct buffers have taken from malloc and not given back. The
 * JVM's own blocks are left out, because its compilers take and free many megabytes at any time.
 */
public final class NativeAllocations {
  private static final int READINGS = 9;
  private static final int MAX_ATTEMPTS = 10_000;
  private static final long TOLERATED_KILOBYTES = 64;

  private NativeAllocations() {}

  /** Only the difference of two counts has a meaning. */
  public static long bytes() {
    // The two counters cannot be read at once. So a reading counts only if the JVM's has stood
    // still, and the median drops those during which it went up and down again.
    long[] kilobytes = new long[READINGS];
    for (int taken = 0, attempts = 0; taken < READINGS; attempts++) {
      assertThat(attempts).as("attempts while the JVM kept allocating").isLessThan(MAX_ATTEMPTS);
      long ofJvm = jvmKilobytes();
      long all = read("vmInfo", "C-Heap outstanding allocations: (\\d+)K");
      if (Math.abs(jvmKilobytes() - ofJvm) <= TOLERATED_KILOBYTES) {
        kilobytes[taken++] = all - ofJvm;
      }
    }
    Arrays.sort(kilobytes);
    return 1024 * kilobytes[READINGS / 2]
        + ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
            .filter(pool -> pool.getName().equals("direct"))
            .mapToLong(BufferPoolMXBean::getMemoryUsed)
            .sum();
  }

  private static long jvmKilobytes() {
    return read("vmNativeMemory", "malloc: (\\d+)KB");
  }

  private static long read(String command, String pattern) {
    try {
      Object report =
          ManagementFactory.getPlatformMBeanServer()
              .invoke(
                  new ObjectName("com.sun.management:type=DiagnosticCommand"),
                  command,
                  new Object[] {new String[0]},
                  new String[] {String[].class.getName()});
      Matcher figure = Pattern.compile(pattern).matcher(report.toString());
      assumeTrue(figure.find(), "needs glibc, and Java with -XX:NativeMemoryTracking=summary");
      return Long.parseLong(figure.group(1));
    } catch (JMException e) {
      throw new IllegalStateException(e);
    }
  }
}
