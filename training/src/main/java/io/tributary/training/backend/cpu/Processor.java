package io.tributary.training.backend.cpu;

import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.Precision;
import io.tributary.training.kernels.Simd;

/** What the CPU back end can use of this machine. */
public final class Processor {
  /** The least width of a model at which bfloat16 is chosen unasked. */
  private static final int WORTH_ROUNDING = 256;

  private Processor() {}

  /** Whether the kernels of the Vector API have a part in matmuls. */
  static boolean usesKernels() {
    return Simd.available();
  }

  /** Whether oneDNN is installed, and fits the processor. */
  public static boolean hasOneDnn() {
    return Library.LOADS;
  }

  /** Whether the processor multiplies bfloat16, and has done so rightly in a trial. */
  public static boolean hasBfloat16() {
    return Bfloat16.WORKS;
  }

  /** The matmuls for a model of this width. */
  static Matmuls matmuls(Precision precision, int width) {
    Matmuls plain = Matmuls.open();
    if (!rounds(precision, width)) {
      return plain;
    }
    return hasBfloat16()
        ? new Bfloat16Matmuls(plain, OneDnn::matmul)
        : Bfloat16Matmuls.emulated(plain);
  }

  /** Whether training multiplies with frozen weights in int8. */
  static boolean takesInt8(Precision precision) {
    return precision == Precision.INT8 && hasOneDnn();
  }

  private static boolean rounds(Precision precision, int width) {
    return switch (precision) {
      case AUTO, AUTO_WITHOUT_INT8 -> width >= WORTH_ROUNDING && hasBfloat16();
      case FLOAT32, INT8 -> false;
      case BFLOAT16 -> true;
    };
  }

  /** What computes, in a few words. */
  public static String describe(Precision precision) {
    return "%s, %s, %s"
        .formatted(
            hasOneDnn() ? "oneDNN" : "OpenBLAS",
            Simd.available() ? "Vector API" : "plain loops",
            takesInt8(precision)
                ? "int8"
                : !rounds(precision, WORTH_ROUNDING)
                    ? "float32"
                    : hasBfloat16() ? "bfloat16" : "emulated bfloat16");
  }

  /** The best rate of a product whose factors stay in the caches, in operations a second. */
  public static double peakFlops(int threads, Precision precision) {
    int before = ComputeThreads.count();
    ComputeThreads.useInJava(threads);
    try {
      return TrialMatmul.bestRate(matmuls(precision, WORTH_ROUNDING), threads);
    } finally {
      ComputeThreads.useInJava(before);
    }
  }

  private static final class Library {
    static final boolean LOADS = loads();

    private static boolean loads() {
      try {
        return !"false".equals(System.getProperty("tributary.onednn")) && OneDnn.hasAvx2();
      } catch (LinkageError e) {
        return false; // another platform, or a build that has left it out
      }
    }
  }

  private static final class Bfloat16 {
    static final boolean WORKS =
        hasOneDnn() && OneDnn.hasBfloat16() && TrialMatmul.roundsRightly(OneDnn::matmul);
  }
}
