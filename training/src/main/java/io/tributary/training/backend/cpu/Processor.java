package io.tributary.training.backend.cpu;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.Precision;
import io.tributary.training.kernels.Simd;

/** What the CPU back end can use of this machine. */
public final class Processor {
  /** The least width of a model at which bfloat16 or int8 is chosen unasked. */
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

  /** Whether training multiplies with this model's frozen blocks in int8. */
  public static boolean takesInt8(Precision precision, TransformerConfig model) {
    return switch (model.tuning().kind()) {
      case LORA, BIAS_ONLY -> takesInt8(precision, model.width());
      case FULL, HEAD_ONLY -> false;
    };
  }

  private static boolean takesInt8(Precision precision, int width) {
    return switch (precision) {
      // In plain loops, rounding the inputs would cost more than the integers save.
      case AUTO -> width >= WORTH_ROUNDING && usesKernels() && Int8.WORKS;
      case INT8 -> Int8.WORKS;
      case AUTO_WITHOUT_INT8, FLOAT32, BFLOAT16 -> false;
    };
  }

  private static boolean rounds(Precision precision, int width) {
    return switch (precision) {
      case AUTO, AUTO_WITHOUT_INT8 -> width >= WORTH_ROUNDING && hasBfloat16();
      case FLOAT32, INT8 -> false;
      case BFLOAT16 -> true;
    };
  }

  /** What computes LoRA on a wide model, in a few words. */
  public static String describe(Precision precision) {
    return describe(precision, WORTH_ROUNDING, takesInt8(precision, WORTH_ROUNDING));
  }

  /** What trains this model, in a few words. */
  public static String describe(Precision precision, TransformerConfig model) {
    return describe(precision, model.width(), takesInt8(precision, model));
  }

  private static String describe(Precision precision, int width, boolean int8) {
    String floats =
        !rounds(precision, width) ? "float32" : hasBfloat16() ? "bfloat16" : "emulated bfloat16";
    return "%s, %s, %s"
        .formatted(
            hasOneDnn() ? "oneDNN" : "OpenBLAS",
            usesKernels() ? "Vector API" : "plain loops",
            int8 ? "int8 and " + floats : floats);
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

  private static final class Int8 {
    static final boolean WORKS = hasOneDnn() && Int8Trial.passes(OneDnn::integerGemm);
  }
}
