package io.tributary.training.finetune;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.model.VisionRules;
import io.tributary.common.runtime.JavaOptions;
import io.tributary.common.runtime.MemoryLimits;
import io.tributary.common.stated.TextWindows;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.backend.KeyValueCache;
import io.tributary.training.backend.cpu.Processor;
import io.tributary.training.engine.Precision;
import io.tributary.training.pretrained.formats.StoredTypes;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The memory that a model with a base takes, known before anything is loaded.
 *
 * @param work what it is for, in a message
 * @param sharedBytes of the base, once in a process
 * @param nativeBytes of each engine: a copy of the trained tensors, and the activations of one
 *     micro-batch
 * @param heapBytes of each engine: the vectors of optimizer and update
 * @param engine what computes. PyTorch holds base and activations outside this process, and each of
 *     its engines has a base of its own
 * @param gpuLimitBytes the memory of the GPU; {@link Long#MAX_VALUE} if it is not known
 */
public record MemoryNeed(
    String work,
    long sharedBytes,
    long nativeBytes,
    long heapBytes,
    Engine engine,
    long gpuLimitBytes) {
  private static final int MOST_LOGITS = 1 << 24;

  /**
   * A round's model, its trained copy, gradient, AdamW's two, the update, and the collector's room.
   */
  private static final int HEAP_COPIES = 9;

  /** Java, the libraries and a tokenizer. */
  private static final long PROCESS_BYTES = 350L << 20;

  /** Python, PyTorch and transformers. */
  private static final long PYTHON_BYTES = 400L << 20;

  /**
   * ND4J's kernels take 554 MiB of a GPU, and its stacks 864 on an A100. cuBLAS's part is a guess.
   */
  private static final long CUDA_BYTES = 2L << 30;

  private static final Pattern IN_A_BLOCK = Pattern.compile("\\.\\d+\\.");

  /** What computes a model, and where. */
  public enum Engine {
    DL4J("DL4J"),
    ND4J_CPU("DL4J, with the back end nd4j on the CPU"),
    ND4J_GPU("DL4J on a GPU"),
    PYTORCH_CPU("PyTorch on the CPU"),
    PYTORCH_GPU("PyTorch on a GPU");

    private final String words;

    Engine(String words) {
      this.words = words;
    }

    /** The DL4J engine with this back end. */
    public static Engine of(BackendKind backend) {
      return backend == BackendKind.CPU ? DL4J : backend.onGpu() ? ND4J_GPU : ND4J_CPU;
    }

    /** Whether base and activations lie on a GPU. */
    public boolean onGpu() {
      return this == ND4J_GPU || this == PYTORCH_GPU;
    }

    private boolean isPyTorch() {
      return this == PYTORCH_CPU || this == PYTORCH_GPU;
    }

    @Override
    public String toString() {
      return words;
    }
  }

  /** The same on a GPU with so much memory. */
  public MemoryNeed onGpuOf(long bytes) {
    return new MemoryNeed(work, sharedBytes, nativeBytes, heapBytes, engine, bytes);
  }

  /**
   * The same with an int8 copy of the blocks' frozen matrices, if the precision uses one and it
   * fits beside so many engines. Without the copy, int8 gives the same bits more slowly, so it
   * never makes a model too large.
   */
  public MemoryNeed withInt8Copy(TransformerConfig model, Precision precision, int engines) {
    return withInt8Copy(model, precision, engines, MemoryLimits.here());
  }

  MemoryNeed withInt8Copy(
      TransformerConfig model, Precision precision, int engines, MemoryLimits limits) {
    if (engine != Engine.DL4J || !Processor.takesInt8(precision, model)) {
      return this;
    }
    long copy = blockMatrices(model).mapToLong(TensorSpec::size).sum();
    MemoryNeed more =
        new MemoryNeed(
            work, sharedBytes + copy, nativeBytes, heapBytes, Engine.DL4J, Long.MAX_VALUE);
    return more.objection(engines, limits).isEmpty() ? more : this;
  }

  private static Stream<TensorSpec> blockMatrices(TransformerConfig model) {
    return model.wholeLayout().tensors().stream()
        .filter(tensor -> tensor.shape().size() == 2 && model.isInBase(tensor.name()))
        .filter(tensor -> IN_A_BLOCK.matcher(tensor.name()).find());
  }

  /**
   * Of training. The DL4J engine keeps all activations if they fit, and else recomputes them.
   *
   * @param gpuLimitBytes the memory of the GPU, for an engine that uses one
   */
  public static MemoryNeed of(
      TransformerConfig model, StoredTypes base, Engine engine, long gpuLimitBytes) {
    KeptActivations kept = keptActivations(model, base, engine, gpuLimitBytes);
    return toTrain(model, base, engine, kept).onGpuOf(gpuLimitBytes);
  }

  /** The least that training takes, which is with gradient checkpointing. */
  public static MemoryNeed checkpointed(TransformerConfig model, StoredTypes base, Engine engine) {
    return toTrain(model, base, engine, KeptActivations.BLOCK_INPUTS);
  }

  /**
   * Whether this need of training a model is that of the DL4J engine with gradient checkpointing.
   */
  public boolean recomputes(TransformerConfig model, StoredTypes base) {
    return !engine.isPyTorch()
        && keptActivations(model, base, engine, gpuLimitBytes) == KeptActivations.BLOCK_INPUTS;
  }

  static KeptActivations keptActivations(
      TransformerConfig model, StoredTypes base, Engine engine, long gpuLimitBytes) {
    if (model.tuning().kind() == TuningRules.Kind.HEAD_ONLY) {
      return KeptActivations.NONE;
    }
    MemoryNeed keeping = toTrain(model, base, engine, KeptActivations.ALL).onGpuOf(gpuLimitBytes);
    return keeping.objection().isEmpty() ? KeptActivations.ALL : KeptActivations.BLOCK_INPUTS;
  }

  private static MemoryNeed toTrain(
      TransformerConfig model, StoredTypes base, Engine engine, KeptActivations kept) {
    String work =
        VisionRules.of(model).isPresent()
            ? "fine-tuning " + model.base()
            : "fine-tuning %s with %s %d"
                .formatted(
                    model.base(),
                    TextWindows.planned(model) < model.contextLength()
                        ? "model.head.window"
                        : "model.context-length",
                    TextWindows.planned(model));
    int layers = kept == KeptActivations.NONE ? 1 : model.layers();
    return engine.isPyTorch()
        ? ofPyTorch(work, model, base, engine, layers, HEAP_COPIES)
        : estimate(work, model, base, engine, kept, HEAP_COPIES, 0);
  }

  /** Of predicting. */
  public static MemoryNeed toAnswer(TransformerConfig model, StoredTypes base, Engine engine) {
    String work = model.base().toString();
    return engine.isPyTorch()
        ? ofPyTorch(work, model, base, engine, 1, 2)
        : estimate(work, model, base, engine, KeptActivations.NONE, 2, 0);
  }

  /** Of generating so many texts side by side, each of so many tokens. */
  public static MemoryNeed toGenerate(TransformerConfig model, int texts, int tokens) {
    long cache =
        2L
            * model.keyValueHeads()
            * model.headWidth()
            * model.layers()
            * texts
            * (tokens + KeyValueCache.GROWTH);
    return estimate(
        "generating %d texts of %d tokens with %s".formatted(texts, tokens, model.base()),
        model,
        StoredTypes.of(model),
        Engine.of(BackendKind.ofProcess()),
        KeptActivations.NONE,
        3,
        cache);
  }

  /**
   * The least that PyTorch takes: it goes down to one sequence at a time, and keeps only each
   * layer's input. Its own trial has the last word.
   */
  private static MemoryNeed ofPyTorch(
      String work,
      TransformerConfig model,
      StoredTypes base,
      Engine engine,
      int keptLayers,
      int heapCopies) {
    long trained = model.wholeLayout().trainableCount();
    long ofOneLayer = 8L * model.width() + 4L * model.feedForwardWidth();
    long length = TextWindows.planned(model);
    long activations = length * ((long) keptLayers * model.width() + ofOneLayer);
    long logits = Math.min(MOST_LOGITS, length * StepSizes.answers(model));
    return new MemoryNeed(
        work,
        TuningRules.quantizesBase(model) ? quantizedBytes(model, base) : base.bytes(),
        (2 * trained + activations + 4 * logits) * Float.BYTES,
        heapCopies * trained * Float.BYTES,
        engine,
        Long.MAX_VALUE);
  }

  /** The matrices of the blocks have 4 bits and a scale for every 64; all else stays as stored. */
  private static long quantizedBytes(TransformerConfig model, StoredTypes base) {
    long rounded = blockMatrices(model).mapToLong(TensorSpec::size).sum();
    double keptShare = 1 - (double) rounded / base.values();
    return rounded / 2 + rounded / 64 + Math.round(keptShare * base.bytes());
  }

  private static MemoryNeed estimate(
      String work,
      TransformerConfig model,
      StoredTypes base,
      Engine engine,
      KeptActivations kept,
      int heapCopies,
      long moreValues) {
    // Only bfloat16 is held as it is stored: float16 is widened.
    long baseBytes = base.bytes() + base.float16() * Short.BYTES;
    long trained = model.wholeLayout().trainableCount();
    BackendKind backend = engine == Engine.DL4J ? BackendKind.CPU : BackendKind.ND4J;
    // ND4J holds the trained values, their gradient, and their sum with the base.
    long copies = backend == BackendKind.CPU ? 1 : 3;
    long activations = new StepSizes(model, backend).activationValues(kept);
    return new MemoryNeed(
        work,
        baseBytes,
        (copies * trained + activations + moreValues) * Float.BYTES,
        heapCopies * trained * Float.BYTES,
        engine,
        Long.MAX_VALUE);
  }

  /**
   * How many engines this process has room for; at least 1, which {@link #require} may still
   * refuse.
   */
  public int enginesThatFit() {
    MemoryLimits limits = MemoryLimits.here();
    long fit =
        Math.min(
            limits.heapBytes() / heapBytes,
            engine == Engine.ND4J_GPU
                ? Math.min(
                    (limits.machineBytes() - machineBytes(0)) / heapBytes,
                    (gpuLimitBytes - gpuBytes(0)) / nativeBytes)
                : Math.min(
                    (limits.machineBytes() - PROCESS_BYTES - sharedBytes)
                        / (nativeBytes + heapBytes),
                    (limits.nativeBytes() - sharedBytes) / nativeBytes));
    return (int) Math.max(1, Math.min(Integer.MAX_VALUE, fit));
  }

  /** All that one engine takes, of the machine and of a GPU. */
  public long totalBytes() {
    return machineBytes(1) + gpuBytes();
  }

  /** What one engine takes of a GPU. */
  public long gpuBytes() {
    return gpuBytes(1);
  }

  private long gpuBytes(int engines) {
    return switch (engine) {
      case DL4J, ND4J_CPU, PYTORCH_CPU -> 0;
      case ND4J_GPU -> CUDA_BYTES + sharedBytes + engines * nativeBytes;
      case PYTORCH_GPU -> engines * (sharedBytes + nativeBytes);
    };
  }

  private long machineBytes(int engines) {
    return PROCESS_BYTES
        + engines * heapBytes
        + switch (engine) {
          case ND4J_GPU -> CUDA_BYTES; // the libraries are about as large on the host
          case DL4J, ND4J_CPU -> sharedBytes + engines * nativeBytes;
          case PYTORCH_CPU -> engines * (PYTHON_BYTES + sharedBytes + nativeBytes);
          case PYTORCH_GPU -> engines * PYTHON_BYTES;
        };
  }

  /** Throws a {@link UserErrorException} with need and limit unless so many engines fit. */
  public void require(int engines) {
    require(engines, MemoryLimits.here());
  }

  void require(int engines, MemoryLimits limits) {
    objection(engines, limits)
        .ifPresent(why -> {
          throw UserErrorException.failed(why);
        });
  }

  /** Why not even one engine fits, with need and limit. */
  public Optional<String> objection() {
    return objection(1, MemoryLimits.here());
  }

  Optional<String> objection(int engines, MemoryLimits limits) {
    String less = engines > 1 ? "lower --workers from " + engines : lessForOne();
    long ofLibrary = engine.isPyTorch() || engine.onGpu() ? 0 : sharedBytes + engines * nativeBytes;
    return beyond(
            machineBytes(engines),
            limits.machineBytes(),
            "this machine or container",
            "give it more, or " + less)
        .or(() ->
            beyond(
                ofLibrary,
                limits.nativeBytes(),
                "the maths library",
                "raise %s to %sg, or %s"
                    .formatted(JavaOptions.nativeMemory(), (ofLibrary >> 30) + 1, less)))
        .or(() -> beyond(gpuBytes(engines), gpuLimitBytes, "the GPU", less))
        .or(() ->
            beyond(
                engines * heapBytes,
                limits.heapBytes(),
                "the Java heap",
                "raise " + JavaOptions.heap() + ", or " + less));
  }

  private String lessForOne() {
    String less =
        switch (engine) {
          case ND4J_CPU -> "take the back end cpu, or a smaller model";
          case ND4J_GPU -> "take a smaller model, or at most 2,048 tokens at once";
          case DL4J, PYTORCH_CPU, PYTORCH_GPU -> "take a smaller model, or fewer tokens at once";
        };
    return engine.isPyTorch() || sharedBytes <= 2 * nativeBytes
        ? less
        : less
            + ". The base takes the most: QLoRA (model.tuning.quantization: nf4) holds it in 4 bits";
  }

  private Optional<String> beyond(long need, long limit, String of, String advice) {
    return need <= limit
        ? Optional.empty()
        : Optional.of(
            "%s needs %d MiB of memory but %s has %d MiB: %s"
                .formatted(work, (need >> 20) + 1, of, limit >> 20, advice));
  }
}
