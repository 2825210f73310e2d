package io.tributary.training.backend;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import java.util.Locale;
import java.util.stream.Stream;

/** The back ends that can compute a model with a base. They agree up to rounding. */
public enum BackendKind {
  /** oneDNN and the Vector API. */
  CPU,
  /** ND4J's arrays: on the GPU in a CUDA build, else on the CPU. */
  ND4J;

  private static final String VARIABLE = "TRIBUTARY_BACKEND";

  /** Whether this installation has ND4J for CUDA. Loads nothing. */
  public static boolean builtForCuda() {
    return BackendKind.class.getResource("/org/nd4j/linalg/jcublas/JCublasBackend.class") != null;
  }

  /**
   * The one that the system property {@code tributary.backend} or {@code TRIBUTARY_BACKEND} names;
   * else ND4J in a CUDA build, and the CPU in any other.
   */
  public static BackendKind ofProcess() {
    String stated = System.getProperty("tributary.backend", System.getenv(VARIABLE));
    if (stated == null || stated.isBlank()) {
      return ofBuild();
    }
    try {
      return of(VARIABLE, stated.strip());
    } catch (IllegalArgumentException e) {
      throw UserErrorException.usage(String.valueOf(e.getMessage()));
    }
  }

  /** The default of this installation. */
  public static BackendKind ofBuild() {
    return builtForCuda() ? ND4J : CPU;
  }

  /** The one of this name, in the value of a key or variable. */
  public static BackendKind of(String key, String word) {
    return Stream.of(values())
        .filter(each -> each.toString().equals(word))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                key + " is " + OneLine.of(word) + " but must be cpu or nd4j"));
  }

  /** Whether it computes on a GPU in this installation. */
  public boolean onGpu() {
    return this == ND4J && builtForCuda();
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
