package io.tributary.client.predict;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.system.HostLibraries;
import io.tributary.common.system.NativeFailure;
import io.tributary.training.natives.PlatformSupport;
import java.util.function.Supplier;

/**
 * Explains a class or native library that does not load. It asks only after a failure, because what
 * a predictor needs depends on its model.
 */
final class MissingLibraries {
  private MissingLibraries() {}

  static <T> T explained(Supplier<T> work) {
    try {
      return work.get();
    } catch (LinkageError e) {
      HostLibraries.requireForPredictor();
      boolean ofMaths =
          PlatformSupport.hasNd4j()
              || String.valueOf(e.getMessage()).matches(".*org.(nd4j|deeplearning4j).*");
      throw UserErrorException.failed(
          PlatformSupport.missingMaths()
              .filter(any -> ofMaths)
              .orElseGet(() -> "a library cannot be loaded: " + NativeFailure.explain(e)),
          e);
    }
  }
}
