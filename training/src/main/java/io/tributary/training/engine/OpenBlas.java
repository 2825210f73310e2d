package io.tributary.training.engine;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import org.bytedeco.javacpp.FloatPointer;

/**
 * The BLAS of ND4J's backend for a CPU, called directly and on row-major matrices. It is found by
 * its name: a build for CUDA has none, and never comes here.
 */
public final class OpenBlas {
  private static final int ROW_MAJOR = 101;
  private static final int AS_IT_IS = 111;
  private static final int TRANSPOSED = 112;
  private static final MethodHandle SGEMM = find("cblas_sgemm", "(IIIIIIF*I*IF*I)V");
  private static final MethodHandle SGEMV = find("cblas_sgemv", "(IIIIF*I*IF*I)V");

  private OpenBlas() {}

  private static MethodHandle find(String name, String type) {
    try {
      return MethodHandles.publicLookup()
          .findStatic(
              Class.forName("org.bytedeco.openblas.global.openblas_nolapack"),
              name,
              MethodType.fromMethodDescriptorString(
                  type.replace("*", FloatPointer.class.descriptorString()),
                  FloatPointer.class.getClassLoader()));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("ND4J's backend for a CPU came without OpenBLAS", e);
    }
  }

  /** C = alpha · A · B + beta · C, where C is (m, n). */
  public static void gemm(
      boolean turnA,
      boolean turnB,
      int m,
      int n,
      int k,
      float alpha,
      FloatPointer a,
      int strideA,
      FloatPointer b,
      int strideB,
      float beta,
      FloatPointer c,
      int strideC) {
    try {
      SGEMM.invokeExact(
          ROW_MAJOR,
          turnA ? TRANSPOSED : AS_IT_IS,
          turnB ? TRANSPOSED : AS_IT_IS,
          m,
          n,
          k,
          alpha,
          a,
          strideA,
          b,
          strideB,
          beta,
          c,
          strideC);
    } catch (Throwable e) {
      throw new IllegalStateException("OpenBLAS cannot multiply", e);
    }
  }

  /** y += alpha · A · x, where A is (m, n) as it is stored. */
  public static void gemv(
      boolean turn,
      int m,
      int n,
      float alpha,
      FloatPointer a,
      int stride,
      FloatPointer x,
      FloatPointer y) {
    try {
      SGEMV.invokeExact(
          ROW_MAJOR, turn ? TRANSPOSED : AS_IT_IS, m, n, alpha, a, stride, x, 1, 1f, y, 1);
    } catch (Throwable e) {
      throw new IllegalStateException("OpenBLAS cannot multiply", e);
    }
  }
}
