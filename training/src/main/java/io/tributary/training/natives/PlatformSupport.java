package io.tributary.training.natives;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.system.OperatingSystem;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Says whether this machine can run a model, so that nobody downloads one in vain. */
@NullMarked
public final class PlatformSupport {
  private static volatile boolean runsModels;

  private PlatformSupport() {}

  /** Why ND4J cannot be used in this installation, if so. Loads nothing. */
  public static Optional<String> missingMaths() {
    if (PlatformSupport.class.getResource("/org/nd4j/linalg/factory/Nd4j.class") == null) {
      return Optional.of(
          "this is the small archive, without the maths library: it coordinates and trains"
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
        ? Optional.empty()
        : Optional.of(
            "there is no maths library for %s on %s, so it can only coordinate and train tables: use %s"
                .formatted(
                    System.getProperty("os.name"),
                    processor,
                    OperatingSystem.isWindows()
                        ? "WSL, or a Java for x64"
                        : "Linux on x86-64 or ARM64"));
  }

  /**
   * Refuses a model for which a native library is missing.
   *
   * @param tokenizes whether the model has a Hugging Face tokenizer
   * @throws UserErrorException with what this machine lacks
   */
  public static void require(boolean tokenizes) {
    missingMaths()
        .ifPresent(
            why -> {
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
