package io.tributary.common.system;

import io.tributary.common.config.OneLine;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Says why a native library did not load. Loaders bury the linker's words among their attempts. */
public final class NativeFailure {
  private static final int MAX_FAILURES = 200;
  private static final Pattern VERSION =
      Pattern.compile("version .(GLIBC|GLIBCXX|CXXABI)_([0-9.]+). not found");
  private static final Pattern MISSING =
      Pattern.compile(": ([\\w+.-]+): cannot open shared object file");

  private NativeFailure() {}

  /**
   * What the machine lacks and what to do, where the linker has said so; else the first message.
   */
  public static String explain(Throwable failure) {
    String said = messages(failure);
    return adviceIn(said)
        .orElseGet(() -> OneLine.of(said.lines().findFirst().orElse(failure.toString())));
  }

  /** The same for what a process has printed, if the linker's words are in it. */
  public static Optional<String> adviceIn(String said) {
    Matcher version = VERSION.matcher(said);
    if (version.find()) {
      return Optional.of(
          "it needs %s%s, and this system's is older: use a newer system, or a container (deploy/Dockerfile)"
              .formatted(
                  version.group(1).equals("GLIBC")
                      ? "glibc "
                      : "a libstdc++ with " + version.group(1) + "_",
                  version.group(2)));
    }
    if (said.contains("failed to map segment")) {
      return Optional.of(
          "the system does not execute it where it was unpacked, as on a noexec mount: set TRIBUTARY_CACHE to a directory that allows it");
    }
    if (said.contains("libcuda.so.1: cannot open")) {
      return Optional.of("it needs the system library libcuda.so.1: install NVIDIA's driver");
    }
    return MISSING
        .matcher(said)
        .results()
        .findFirst()
        .map(missing ->
            "it needs the system library "
                + missing.group(1)
                + ": install the package that has it");
  }

  private static String messages(Throwable failure) {
    List<Throwable> all = new ArrayList<>(List.of(failure));
    for (int i = 0; i < Math.min(all.size(), MAX_FAILURES); i++) {
      Optional.ofNullable(all.get(i).getCause()).ifPresent(all::add);
      all.addAll(List.of(all.get(i).getSuppressed()));
    }
    return all.stream()
        .map(Throwable::getMessage)
        .filter(Objects::nonNull)
        .collect(Collectors.joining("\n"));
  }
}
