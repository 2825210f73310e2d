package io.tributary.training.finetune;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.backend.GpuFullException;
import io.tributary.training.backend.nd4j.Nd4jBackend;
import io.tributary.training.pretrained.formats.StoredTypes;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** How much of a GPU an engine can have, and what we say when that is too little. */
@NullMarked
final class GpuMemory {
  private static final long FREE_STEP_MIB = 256;

  private GpuMemory() {}

  /**
   * What an engine that has loaded its base keeps in a step. Other engines and processes may hold
   * memory too, so it goes by what is free.
   */
  static KeptActivations plan(TransformerConfig model, BackendKind kind) {
    StoredTypes base = StoredTypes.of(model);
    MemoryNeed.Engine engine = MemoryNeed.Engine.of(kind);
    long limit = Long.MAX_VALUE;
    if (kind.onGpu()) {
      MemoryNeed need = MemoryNeed.toAnswer(model, base, engine);
      long held = need.gpuBytes() - need.nativeBytes(); // by CUDA and by the base
      limit = held + Nd4jBackend.freeGpuBytes() - Nd4jBackend.CUBLAS_BYTES;
    }
    return MemoryNeed.keptActivations(model, base, engine, limit);
  }

  /** Runs work, and turns a full GPU into an error for the user. */
  static <T> T explained(TransformerConfig model, Supplier<T> work) {
    try {
      return work.get();
    } catch (GpuFullException e) {
      throw declined(model, e);
    }
  }

  /** The same for work without a result. */
  static void run(TransformerConfig model, Runnable work) {
    try {
      work.run();
    } catch (GpuFullException e) {
      throw declined(model, e);
    }
  }

  /**
   * The message leaves the site, so the need follows from the job. The free memory is rounded,
   * because ND4J's tables depend on the batches that it has seen.
   */
  private static UserErrorException declined(TransformerConfig model, GpuFullException cause) {
    MemoryNeed least =
        MemoryNeed.of(
            model, StoredTypes.of(model), MemoryNeed.Engine.ND4J_GPU, /* gpuLimitBytes= */ 0);
    return UserErrorException.failed(
        ("the GPU is full: %s needs %d MiB for its base and up to %d MiB more to compute, and less than %d MiB are free."
                + " End other programs on the GPU (nvidia-smi lists them), take a smaller model or shorter texts,"
                + " or use the CPU by TRIBUTARY_BACKEND=cpu or training.backend in a site's file")
            .formatted(
                model.base(),
                (least.sharedBytes() >> 20) + 1,
                (least.nativeBytes() >> 20) + 1,
                ((Nd4jBackend.freeGpuBytes() >> 20) / FREE_STEP_MIB + 1) * FREE_STEP_MIB),
        cause);
  }
}
