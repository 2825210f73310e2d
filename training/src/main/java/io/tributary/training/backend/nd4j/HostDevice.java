package io.tributary.training.backend.nd4j;

import io.tributary.training.backend.Transpose;
import io.tributary.training.engine.OpenBlas;
import org.bytedeco.javacpp.FloatPointer;
import org.bytedeco.javacpp.Pointer;
import org.bytedeco.javacpp.PointerPointer;
import org.jspecify.annotations.Nullable;

/** Main memory and OpenBLAS, in a build for the CPU. */
final class HostDevice implements Device {
  @Override
  public int index() {
    return 0;
  }

  @Override
  public TensorCores tensorCores() {
    return TensorCores.NONE;
  }

  @Override
  public @Nullable PointerPointer<?> launchContext() {
    return null;
  }

  @Override
  public void upload(Pointer host, Nd4jTensor into) {
    Pointer.memcpy(into.pointer(), host, Device.bytes(into));
  }

  @Override
  public void download(Nd4jTensor from, Pointer host) {
    Pointer.memcpy(host, from.pointer(), Device.bytes(from));
  }

  @Override
  public void zero(Nd4jTensor tensor) {
    Pointer.memset(tensor.pointer(), 0, Device.bytes(tensor));
  }

  @Override
  public void copy(Nd4jTensor from, Nd4jTensor into) {
    for (int row = 0; row < from.rows(); row++) {
      upload(from.rows(row, 1).pointer(), into.rows(row, 1));
    }
  }

  @Override
  public void multiply(Gemm gemm) {
    for (int entry = 0; entry < gemm.entries(); entry++) {
      OpenBlas.gemm(
          gemm.transpose() == Transpose.FIRST,
          gemm.transpose() == Transpose.SECOND,
          gemm.rows(),
          gemm.columns(),
          gemm.inner(),
          gemm.scale(),
          start(gemm.a(), entry),
          Gemm.leading(gemm.a()),
          start(gemm.b(), entry),
          Gemm.leading(gemm.b()),
          gemm.accumulate() ? 1 : 0,
          start(gemm.c(), entry),
          Gemm.leading(gemm.c()));
    }
  }

  private static FloatPointer start(Nd4jTensor tensor, int entry) {
    return new FloatPointer(tensor.rows(entry, 1).pointer());
  }

  @Override
  public void finish() {}

  @Override
  public void close() {}
}
