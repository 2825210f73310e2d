package io.tributary.training.backend.nd4j;

import io.tributary.training.backend.GpuFullException;
import io.tributary.training.backend.Transpose;
import java.util.stream.Stream;
import org.bytedeco.cuda.cublas.cublasContext;
import org.bytedeco.cuda.cudart.CUstream_st;
import org.bytedeco.cuda.global.cublas;
import org.bytedeco.cuda.global.cudart;
import org.bytedeco.javacpp.FloatPointer;
import org.bytedeco.javacpp.Pointer;
import org.bytedeco.javacpp.PointerPointer;
import org.jspecify.annotations.Nullable;
import org.nd4j.linalg.api.buffer.DataType;
import org.nd4j.linalg.factory.Nd4j;
import org.nd4j.nativeblas.OpaqueLaunchContext;

/**
 * A GPU, through CUDA's runtime and cuBLAS. All calls go to the stream of ND4J's kernels, so they
 * keep their order without waiting. ND4J's own matmul waits for each entry of a batch, and has no
 * tensor cores.
 */
final class CudaDevice implements Device {
  /** The blocks of a reduction count themselves in this part of a buffer that ND4J never clears. */
  private static final int REDUCTION_BYTES = 128 << 10;

  private final int index = Nd4j.getAffinityManager().getDeviceForCurrentThread();
  private final cublasContext blas = new cublasContext();
  private final PointerPointer<Pointer> launchContext = new PointerPointer<>(32).zero();
  private final FloatPointer alpha = new FloatPointer(1);
  private final FloatPointer beta = new FloatPointer(1);
  private CUstream_st stream = new CUstream_st();
  private @Nullable Thread owner;

  CudaDevice() {
    checkCuda(cudart.cudaSetDevice(index));
    checkBlas(cublas.cublasCreate_v2(blas));
  }

  /** Fails as a missing driver does. ND4J's own check would print a stack trace. */
  static void requirePresent() {
    int[] count = {0};
    int status = cudart.cudaGetDeviceCount(count);
    if (count[0] == 0) {
      throw new LinkageError("CUDA finds no GPU: status " + status);
    }
  }

  /** Each thread has its own stream and current GPU, and an engine may pass to another thread. */
  private CUstream_st stream() {
    if (owner != Thread.currentThread()) {
      try {
        followThread();
      } catch (RuntimeException e) {
        throw Natives.translated(e);
      }
    }
    return stream;
  }

  private void followThread() {
    Nd4j.getAffinityManager().unsafeSetDevice(index);
    checkCuda(cudart.cudaSetDevice(index));
    checkCuda(cudart.cudaDeviceSynchronize());
    OpaqueLaunchContext context = Natives.OPS.defaultLaunchContext();
    Pointer addressOfStream = Natives.OPS.lcExecutionStream(context);
    launchContext
        .put(1, addressOfStream)
        .put(3, Natives.OPS.lcAllocationPointer(context))
        .put(4, Natives.OPS.lcReductionPointer(context))
        .put(5, Natives.OPS.lcScalarPointer(context));
    stream = new CUstream_st(new PointerPointer<>(addressOfStream).get(0));
    checkBlas(cublas.cublasSetStream_v2(blas, stream));
    checkCuda(cudart.cudaMemsetAsync(launchContext.get(4), 0, REDUCTION_BYTES, stream));
    owner = Thread.currentThread();
  }

  private cublasContext blas() {
    stream();
    return blas;
  }

  @Override
  public int index() {
    return index;
  }

  @Override
  public TensorCores tensorCores() {
    int major = Natives.OPS.getDeviceMajor(index);
    return major >= 8 ? TensorCores.BFLOAT16 : major == 7 ? TensorCores.FLOAT16 : TensorCores.NONE;
  }

  @Override
  public PointerPointer<?> launchContext() {
    stream();
    return launchContext;
  }

  /** CUDA has read memory that is not pinned by the time that this call returns. */
  @Override
  public void upload(Pointer host, Nd4jTensor into) {
    checkCuda(
        cudart.cudaMemcpyAsync(
            into.pointer(), host, Device.bytes(into), cudart.cudaMemcpyHostToDevice, stream()));
  }

  @Override
  public void download(Nd4jTensor from, Pointer host) {
    checkCuda(
        cudart.cudaMemcpyAsync(
            host, from.pointer(), Device.bytes(from), cudart.cudaMemcpyDeviceToHost, stream()));
    finish();
  }

  @Override
  public void zero(Nd4jTensor tensor) {
    checkCuda(cudart.cudaMemsetAsync(tensor.pointer(), 0, Device.bytes(tensor), stream()));
  }

  @Override
  public void copy(Nd4jTensor from, Nd4jTensor into) {
    long width = from.dataType().width();
    checkCuda(
        cudart.cudaMemcpy2DAsync(
            into.pointer(),
            into.stride(0) * width,
            from.pointer(),
            from.stride(0) * width,
            from.columns() * width,
            from.rows(),
            cudart.cudaMemcpyDeviceToDevice,
            stream()));
  }

  // cuBLAS is column-major. So each matmul below computes cᵀ = bᵀ · aᵀ, whose columns are our rows.

  @Override
  public void multiply(Gemm gemm) {
    if (gemm.a().dataType() != DataType.FLOAT) {
      onTensorCores(gemm);
      return;
    }
    checkBlas(
        cublas.cublasSgemmStridedBatched(
            blas(),
            operation(gemm, Transpose.SECOND),
            operation(gemm, Transpose.FIRST),
            gemm.columns(),
            gemm.rows(),
            gemm.inner(),
            alpha.put(gemm.scale()),
            new FloatPointer(gemm.b().pointer()),
            Gemm.leading(gemm.b()),
            entryStride(gemm.b()),
            new FloatPointer(gemm.a().pointer()),
            Gemm.leading(gemm.a()),
            entryStride(gemm.a()),
            beta.put(gemm.accumulate() ? 1f : 0f),
            new FloatPointer(gemm.c().pointer()),
            Gemm.leading(gemm.c()),
            entryStride(gemm.c()),
            gemm.entries()));
  }

  /** Multiplies 16-bit factors, or lets cuBLAS round float32 ones to bfloat16 as it reads them. */
  void onTensorCores(Gemm gemm) {
    checkBlas(
        cublas.cublasGemmStridedBatchedEx(
            blas(),
            operation(gemm, Transpose.SECOND),
            operation(gemm, Transpose.FIRST),
            gemm.columns(),
            gemm.rows(),
            gemm.inner(),
            alpha.put(gemm.scale()),
            gemm.b().pointer(),
            type(gemm.b()),
            Gemm.leading(gemm.b()),
            entryStride(gemm.b()),
            gemm.a().pointer(),
            type(gemm.a()),
            Gemm.leading(gemm.a()),
            entryStride(gemm.a()),
            beta.put(gemm.accumulate() ? 1f : 0f),
            gemm.c().pointer(),
            type(gemm.c()),
            Gemm.leading(gemm.c()),
            entryStride(gemm.c()),
            gemm.entries(),
            gemm.a().dataType() == DataType.FLOAT
                ? cublas.CUBLAS_COMPUTE_32F_FAST_16BF
                : cublas.CUBLAS_COMPUTE_32F,
            cublas.CUBLAS_GEMM_DEFAULT));
  }

  private static int operation(Gemm gemm, Transpose which) {
    return gemm.transpose() == which ? cublas.CUBLAS_OP_T : cublas.CUBLAS_OP_N;
  }

  private static long entryStride(Nd4jTensor tensor) {
    return tensor.rank() == 3 ? tensor.stride(0) : tensor.size(0) * tensor.stride(0);
  }

  private static int type(Nd4jTensor tensor) {
    return tensor.dataType() == DataType.FLOAT
        ? cudart.CUDA_R_32F
        : tensor.dataType() == DataType.BFLOAT16 ? cudart.CUDA_R_16BF : cudart.CUDA_R_16F;
  }

  /** The Euclidean norm of a dense float32 tensor. */
  float norm(Nd4jTensor tensor) {
    try (FloatPointer norm = new FloatPointer(1)) {
      checkBlas(
          cublas.cublasSnrm2_v2(
              blas(),
              Math.toIntExact(tensor.length()),
              new FloatPointer(tensor.pointer()),
              1,
              norm));
      return norm.get();
    }
  }

  @Override
  public void finish() {
    checkCuda(cudart.cudaStreamSynchronize(stream()));
  }

  @Override
  public void close() {
    cublas.cublasDestroy_v2(blas);
    Stream.of(launchContext, alpha, beta).forEach(Pointer::close);
  }

  private static void checkCuda(int status) {
    check("CUDA", status, cudart.cudaErrorMemoryAllocation);
  }

  /** Without memory for its kernels, cuBLAS also says that it is not initialized, or has failed. */
  private void checkBlas(int status) {
    if (status != 0 && Natives.OPS.getDeviceFreeMemory(index) < Nd4jBackend.CUBLAS_BYTES) {
      throw new GpuFullException();
    }
    check("cuBLAS", status, cublas.CUBLAS_STATUS_ALLOC_FAILED);
  }

  private static void check(String library, int status, int outOfMemory) {
    if (status != 0) {
      throw status == outOfMemory
          ? new GpuFullException()
          : new IllegalStateException(library + " failed with the status " + status);
    }
  }
}
