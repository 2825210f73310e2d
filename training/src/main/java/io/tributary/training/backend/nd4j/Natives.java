package io.tributary.training.backend.nd4j;

import io.tributary.training.backend.GpuFullException;
import org.bytedeco.javacpp.Pointer;
import org.nd4j.nativeblas.NativeOps;
import org.nd4j.nativeblas.NativeOpsHolder;

/** The C interface of ND4J's library, which reports errors only when it is asked. */
final class Natives {
  static final NativeOps OPS = NativeOpsHolder.getInstance().getDeviceNativeOps();

  /** ND4J ends a message with CUDA's error code, and 2 is cudaErrorMemoryAllocation. */
  private static final String OUT_OF_MEMORY = "Error code: [2]";

  private Natives() {}

  /** Throws if this thread's last call failed. */
  static void check() {
    if (OPS.lastErrorCode() != 0) {
      throw translated(new IllegalStateException("ND4J failed: " + OPS.lastErrorMessage()));
    }
  }

  /** Tells a full GPU from ND4J's other failures. */
  static RuntimeException translated(RuntimeException failure) {
    return String.valueOf(failure.getMessage()).contains(OUT_OF_MEMORY)
        ? new GpuFullException()
        : failure;
  }

  /** A pointer that owns nothing. */
  static Pointer at(long address) {
    return new Address(address);
  }

  private static final class Address extends Pointer {
    Address(long value) {
      address = value;
    }
  }
}
