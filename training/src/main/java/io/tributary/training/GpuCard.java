package io.tributary.training;

import io.tributary.common.config.OneLine;
import io.tributary.training.GpuCard.ComputeCapability;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * One graphics card.
 *
 * @param name as its driver says
 * @param capability CUDA compute capability such as 8.6; empty if an old driver does not say
 * @param memoryBytes its memory, 0 if unknown
 * @param driver the version of NVIDIA's driver
 */
public record GpuCard(
    String name, Optional<ComputeCapability> capability, long memoryBytes, String driver) {
  /** The kernels in DL4J's library for CUDA 11.6. It has no PTX that a driver could compile. */
  private static final List<ComputeCapability> DL4J_KERNELS =
      Stream.of("3.7", "5.0", "5.2", "6.0", "6.1", "7.0", "7.5", "8.0", "8.6")
          .map(text -> ComputeCapability.parse(text).orElseThrow())
          .toList();

  /** Whether DL4J has kernels for it: a card runs those of its major version, up to its own. */
  private boolean fitsDl4j() {
    return capability.stream()
        .anyMatch(own ->
            DL4J_KERNELS.stream()
                .anyMatch(built -> built.major == own.major && built.minor <= own.minor));
  }

  /** Whether DL4J is known to have no kernels for it. Only a trial shows that it works. */
  public boolean excludesDl4j() {
    return capability.isPresent() && !fitsDl4j();
  }

  /** Version of a card's instruction set. */
  public record ComputeCapability(int major, int minor) {
    /** Parses {@code 9.0}. */
    static Optional<ComputeCapability> parse(String text) {
      String[] parts = text.strip().split("\\.", -1);
      try {
        return parts.length == 2
            ? Optional.of(
                new ComputeCapability(Integer.parseInt(parts[0]), Integer.parseInt(parts[1])))
            : Optional.empty();
      } catch (NumberFormatException e) {
        return Optional.empty();
      }
    }

    @Override
    public String toString() {
      return major + "." + minor;
    }
  }

  private static final long TIMEOUT_SECONDS = 10;
  private static final int MAX_OUTPUT_BYTES = 1 << 16;
  private static final long MEBIBYTE = 1L << 20;

  /**
   * The cards that CUDA shows this process; none if the tool is missing, fails or does not answer
   * in time.
   */
  public static List<GpuCard> installed() {
    // Old drivers do not know compute_cap and fail as a whole: ask again without it.
    List<GpuCard> cards = parse(run("name,memory.total,driver_version,compute_cap"));
    return visible(
        cards.isEmpty() ? parse(run("name,memory.total,driver_version")) : cards,
        System.getenv("CUDA_VISIBLE_DEVICES"));
  }

  /** CUDA takes the listed numbers up to the first that is no card's. UUIDs are not looked up. */
  static List<GpuCard> visible(List<GpuCard> all, String listed) {
    if (listed == null || listed.startsWith("GPU-") || listed.startsWith("MIG-")) {
      return all;
    }
    return Stream.of(listed.split(",", -1))
        .map(String::strip)
        .takeWhile(word -> word.matches("[0-9]{1,3}") && Integer.parseInt(word) < all.size())
        .map(word -> all.get(Integer.parseInt(word)))
        .toList();
  }

  private static String run(String fields) {
    try {
      Process process =
          new ProcessBuilder("nvidia-smi", "--query-gpu=" + fields, "--format=csv,noheader,nounits")
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS) || process.exitValue() != 0) {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
        return "";
      }
      InputStream output = process.getInputStream(); // it fits into the pipe
      int bytes = Math.min(output.available(), MAX_OUTPUT_BYTES);
      return new String(output.readNBytes(bytes), StandardCharsets.UTF_8);
    } catch (IOException e) {
      return ""; // Not installed.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return "";
    }
  }

  /** Reads lines of name, mebibytes, driver and perhaps capability, separated by commas. */
  static List<GpuCard> parse(String output) {
    List<GpuCard> cards = new ArrayList<>();
    for (String line : output.lines().toList()) {
      String[] fields = OneLine.of(line).split(",", -1);
      if (fields.length >= 3) {
        Optional<ComputeCapability> capability =
            fields.length > 3 ? ComputeCapability.parse(fields[3]) : Optional.empty();
        cards.add(
            new GpuCard(
                fields[0].strip(),
                capability.or(() -> byName(fields[0])),
                mebibytes(fields[1]) * MEBIBYTE,
                fields[2].strip()));
      }
    }
    return List.copyOf(cards);
  }

  /** Kepler's last driver, 470, cannot be asked for the compute capability. */
  private static Optional<ComputeCapability> byName(String name) {
    if (name.matches(".*\\bK80\\b.*")) {
      return Optional.of(new ComputeCapability(3, 7));
    }
    return name.matches(".*Tesla K[24]0\\D*")
        ? Optional.of(new ComputeCapability(3, 5))
        : Optional.empty();
  }

  private static long mebibytes(String text) {
    try {
      return Long.parseLong(text.strip());
    } catch (NumberFormatException e) {
      return 0; // "[N/A]" on cards that share the host's memory.
    }
  }
}
