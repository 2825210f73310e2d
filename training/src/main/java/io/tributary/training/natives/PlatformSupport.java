package io.tributary.training.natives;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.system.OperatingSystem;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Says whether this machine can run a model, so that nobody downloads one in vain. */
@NullMarked
public final class PlatformSupport {
  private static volatile boolean runsModels;

  private PlatformSupport() {}

  /** Whether ND4J is on the class path. Loads nothing. */
  public static boolean hasNd4j() {
    return has("/org/nd4j/linalg/factory/Nd4j.class");
  }

  private static boolean has(String resource) {
    return PlatformSupport.class.getResource(resource) != null;
  }

  /** Why ND4J cannot be used in this installation, if so. Loads nothing. */
  public static Optional<String> missingMaths() {
    if (!hasNd4j()) {
      return Optional.of(
          has("/org/bytedeco/javacpp/Loader.class")
              ? "this model needs ND4J, which tributary-predict leaves out: depend on tributary-client"
              : "this is the small archive, without the maths library: it coordinates and trains"
                  + " tables; for texts and networks install the full one");
    }
    String processor = System.getProperty("os.arch", "");
    boolean x86 = List.of("amd64", "x86_64").contains(processor);
    boolean exists =
        switch (OperatingSystem.current()) {
          case LINUX, MAC -> x86 || processor.equals("aarch64");
          case WINDOWS -> x86;
          case OTHER -> false;
        };
    return exists
        ? missingNatives(x86 ? "x86_64" : "arm64")
        : Optional.of(
            "there is no maths library for %s on %s, so it can only coordinate and train tables: use %s"
                .formatted(
                    System.getProperty("os.name"),
                    processor,
                    OperatingSystem.isWindows()
                        ? "WSL, or a Java for x64"
                        : "Linux on x86-64 or ARM64"));
  }

  /** A build has the natives of the machine that made it, unless it names others. */
  private static Optional<String> missingNatives(String processor) {
    String platform =
        OperatingSystem.current().name().toLowerCase(Locale.ROOT).replace("mac", "macosx")
            + "-"
            + processor;
    Predicate<String> carries =
        each ->
            has(
                "/org/bytedeco/javacpp/%s/%s"
                    .formatted(
                        each,
                        each.startsWith("windows")
                            ? "jnijavacpp.dll"
                            : each.startsWith("macosx")
                                ? "libjnijavacpp.dylib"
                                : "libjnijavacpp.so"));
    // Without those of any platform, the libraries may lie outside the jars.
    return carries.test(platform)
        ? Optional.empty()
        : Stream.of(
                "linux-x86_64", "linux-arm64", "macosx-x86_64", "macosx-arm64", "windows-x86_64")
            .filter(carries)
            .findFirst()
            .map(other ->
                "this build has the native libraries for %s, but runs on %s: add the dependency io.tributary:tributary-natives-%s, or install the archive for this platform"
                    .formatted(other, platform, platform));
  }

  /**
   * Refuses a model for which a native library is missing.
   *
   * @param tokenizes whether the model has a Hugging Face tokenizer
   * @throws UserErrorException with what this machine lacks
   */
  public static void require(boolean tokenizes) {
    missingMaths()
        .ifPresent(why -> {
          throw UserErrorException.failed(why);
        });
    if (tokenizes) {
      TokenizerLibrary.load();
    }
  }

  /** Declares that this process will run the models that it downloads. */
  public static void expectToRunModels() {
    runsModels = true;
  }

  /** As {@link #require}, but only after {@link #expectToRunModels}. */
  public static void requireBeforeDownload(boolean tokenizes) {
    if (runsModels) {
      require(tokenizes);
    }
  }
}
