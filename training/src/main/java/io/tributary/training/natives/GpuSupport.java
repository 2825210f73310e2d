package io.tributary.training.natives;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.system.NativeFailure;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.nd4j.linalg.api.ndarray.INDArray;
import org.nd4j.linalg.factory.Nd4j;
import org.slf4j.LoggerFactory;

/** Says whether a CUDA build can compute on a GPU, so that no site fetches a base in vain. */
@NullMarked
public final class GpuSupport {
  private GpuSupport() {}

  /**
   * Starts ND4J and runs a kernel.
   *
   * @param lacksKernels whether the GPU is known to be too old or too new, so that it is not tried
   * @throws UserErrorException with a reason that may leave the site
   */
  public static void require(boolean lacksKernels) {
    Optional<String> problem =
        lacksKernels
            ? Optional.of("ND4J's kernels are for compute capability 3.7 to 8.9")
            : problem();
    if (problem.isPresent()) {
      throw UserErrorException.failed(
          "this site has a CUDA build but no working GPU, because %s: run `tributary doctor` there, or set training: {backend: cpu} in its file, and start it again"
              .formatted(problem.get()));
    }
  }

  private static Optional<String> problem() {
    try {
      if (Nd4j.getEnvironment().isCPU()) {
        return Optional.of("ND4J has started on the CPU");
      }
      try (INDArray values = Nd4j.createFromArray(1f, 2f)) {
        return values.addi(values).getFloat(1) == 4
            ? Optional.empty()
            : Optional.of("its GPU adds two numbers wrongly");
      }
    } catch (LinkageError | RuntimeException e) {
      LoggerFactory.getLogger(GpuSupport.class).warn("the GPU fails: {}", NativeFailure.explain(e));
      return Optional.of("ND4J cannot start on one");
    }
  }
}
