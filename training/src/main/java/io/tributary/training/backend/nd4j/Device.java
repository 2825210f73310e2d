package io.tributary.training.backend.nd4j;

import io.tributary.training.backend.BackendKind;
import org.bytedeco.javacpp.Pointer;
import org.bytedeco.javacpp.PointerPointer;
import org.jspecify.annotations.Nullable;

/** What differs between ND4J's builds for a GPU and for a CPU: copies and BLAS. */
sealed interface Device permits CudaDevice, HostDevice {
  /** Opens the calling thread's device for one engine. */
  static Device open() {
    return BackendKind.builtForCuda() ? new CudaDevice() : new HostDevice();
  }

  int index();

  /** The best type that its tensor cores multiply. */
  TensorCores tensorCores();

  /** The first argument of ND4J's operations, which names their stream. */
  @Nullable PointerPointer<?> launchContext();

  /** Fills a dense tensor. The host's memory may be used again at once. */
  void upload(Pointer host, Nd4jTensor into);

  /** Reads a dense tensor, after all work before it. */
  void download(Nd4jTensor from, Pointer host);

  /** Writes zeros into a dense tensor. */
  void zero(Nd4jTensor tensor);

  /** Copies between matrices of one type and shape. */
  void copy(Nd4jTensor from, Nd4jTensor into);

  /** Multiplies factors of one type, with float32 sums. */
  void multiply(Gemm gemm);

  /** Waits for all work, so that other threads may read its results. */
  void finish();

  void close();

  static long bytes(Nd4jTensor dense) {
    if (!dense.isDense()) {
      throw new IllegalArgumentException("only a dense tensor is one block of memory");
    }
    return dense.length() * dense.dataType().width();
  }
}
