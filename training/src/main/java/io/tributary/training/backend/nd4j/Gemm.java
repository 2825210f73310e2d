package io.tributary.training.backend.nd4j;

import io.tributary.training.backend.Transpose;
import java.util.Arrays;

/** c = scale · a · b, perhaps added to c, of matrices or of equally many in a batch. */
record Gemm(
    Nd4jTensor a,
    Nd4jTensor b,
    Transpose transpose,
    float scale,
    boolean accumulate,
    Nd4jTensor c) {
  Gemm {
    int innerOfA = transpose == Transpose.FIRST ? -2 : -1;
    int innerOfB = transpose == Transpose.SECOND ? -1 : -2;
    if (a.size(innerOfA) != b.size(innerOfB)
        || a.size(-3 - innerOfA) != c.size(-2)
        || b.size(-3 - innerOfB) != c.size(-1)) {
      throw new IllegalArgumentException(
          "a matmul of %s and %s cannot give %s"
              .formatted(
                  Arrays.toString(a.shape()),
                  Arrays.toString(b.shape()),
                  Arrays.toString(c.shape())));
    }
  }

  /** The same with other factors, whose product is multiplied by a further number. */
  Gemm with(Nd4jTensor otherA, Nd4jTensor otherB, double factor) {
    return new Gemm(otherA, otherB, transpose, (float) (scale * factor), accumulate, c);
  }

  int entries() {
    return c.rank() == 3 ? c.rows() : 1;
  }

  int rows() {
    return (int) c.size(-2);
  }

  int columns() {
    return (int) c.size(-1);
  }

  int inner() {
    return (int) a.size(transpose == Transpose.FIRST ? -2 : -1);
  }

  /** The distance between two rows, which BLAS calls the leading dimension. */
  static int leading(Nd4jTensor matrix) {
    return (int) matrix.stride(-2);
  }
}
