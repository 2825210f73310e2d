package io.tributary.training.finetune;

import io.tributary.common.model.Patches;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.TextWindows;
import io.tributary.training.backend.AttentionOptions;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.backend.nd4j.Nd4jBackend;
import java.util.Objects;

/**
 * The pieces into which a step is cut, and the memory of their activations. They follow from the
 * job and the back end, and never from the machine, so the bits of a gradient do too.
 */
record StepSizes(TransformerConfig model, BackendKind backend) {
  /** Activations are allocated in multiples of so many rows. */
  static final int ROW_STEP = 64;

  /** With fewer rows, a matmul on the CPU spends its time on fetching the weights. */
  private static final int MIN_CPU_ROWS = 256;

  /** Each call of ND4J costs tens of microseconds whatever its size, so a GPU needs many rows. */
  private static final int MIN_ND4J_ROWS = 2_048;

  /** Layers times width, up to which twice the CPU's rows cost little memory. */
  private static final int SMALL_MODEL = 6 * 768;

  private static final int MAX_CPU_LOGITS = 1 << 24;
  private static final int MAX_REPLICAS = 8;
  private static final int MAX_REPLICA_VALUES = 1 << 27;

  /** Attention copies shared keys, or pads sequences, up to so many times a micro-batch's rows. */
  private static final int MAX_COPIES = 2;

  /**
   * Most tokens of a micro-batch. One whole sequence is enough for a long context, so a machine
   * that can do the job at all needs no smaller one. A longer conversation has one of its own, or
   * shares it with one that begins alike.
   */
  int microBatchRows() {
    boolean small = (long) model.layers() * model.width() <= SMALL_MODEL;
    int rows =
        switch (backend) {
          case CPU -> small ? 2 * MIN_CPU_ROWS : MIN_CPU_ROWS;
          case ND4J -> MIN_ND4J_ROWS;
        };
    return Math.max(rows, TextWindows.planned(model));
  }

  /**
   * The same for a pass that keeps no activations. A language model's has the room of their
   * gradients, and more rows spare it from fetching the weights again.
   */
  int forwardRows() {
    return backend == BackendKind.CPU && model.head().languageModel()
        ? Math.max(2 * MIN_CPU_ROWS, microBatchRows())
        : microBatchRows();
  }

  /** The same for a step of generation, which a new question waits for. */
  int generatingRows() {
    return Math.min(forwardRows(), backend == BackendKind.CPU ? 2 * MIN_CPU_ROWS : MIN_ND4J_ROWS);
  }

  /**
   * Most forward passes that run side by side. A language model's passes are large enough to split,
   * and each would need its own logits.
   */
  int maxReplicas() {
    return backend != BackendKind.CPU || model.head().languageModel()
        ? 1
        : (int)
            Math.max(
                1,
                Math.min(
                    MAX_REPLICAS, MAX_REPLICA_VALUES / activationValues(KeptActivations.NONE)));
  }

  /** Most rows whose logits are in memory at once. */
  int logitRows() {
    int logits = backend == BackendKind.CPU ? MAX_CPU_LOGITS : Nd4jBackend.MAX_TEMPORARY;
    return Math.max(1, logits / answers(model) / ROW_STEP) * ROW_STEP;
  }

  /**
   * Whether a beginning that sequences have in common, such as a system prompt, is computed once.
   */
  boolean sharesBeginnings() {
    return model.causal() && backend == BackendKind.CPU;
  }

  /**
   * Whether a micro-batch has room for these sequences.
   *
   * @param maxRows of the micro-batch
   * @param rows that are computed
   * @param shared tokens that the sequences take from the first one, in all
   */
  boolean holds(int maxRows, int sequences, int longest, int rows, int shared) {
    long copied =
        backend == BackendKind.CPU ? shared : (long) sequences * Nd4jBackend.paddedLength(longest);
    return rows <= maxRows && copied <= (long) MAX_COPIES * microBatchRows();
  }

  static int answers(TransformerConfig model) {
    return model.head().languageModel() ? model.vocabularySize() : model.head().classes();
  }

  /** An upper bound of the float32 values of one micro-batch. */
  long activationValues(KeptActivations kept) {
    long rows = (microBatchRows() + ROW_STEP - 1L) / ROW_STEP * ROW_STEP;
    long keys = (long) model.keyValueHeads() * model.headWidth();
    long block =
        4L * model.width()
            + 64 // the norms' inverse RMS
            + 2L * model.attentionWidth()
            + (model.variant().queryKeyNorm()
                ? model.attentionWidth() + keys + 2L * model.heads()
                : 0)
            + (Patches.of(model.base()).filter(Patches::dinov2).isPresent()
                ? 2L * model.width()
                : 0)
            + (model.variant().hasGemmaBlocks() ? 2L * model.width() + 64 : 0)
            + 2 * keys
            + (model.feedForward().gated() ? 2L : 1L) * model.feedForwardWidth();
    long lora = 4L * model.layers() * (Objects.requireNonNullElse(model.tuning().rank(), 0) + 15);
    long ofBlocks =
        switch (kept) {
          case NONE -> block;
          case BLOCK_INPUTS -> block + model.layers() * (model.width() + 16L);
          case ALL -> model.layers() * block;
        };
    // Four blocks more stand for the gradients of activations, shared keys, and both ends.
    long values =
        rows * (ofBlocks + 4 * block + lora) + Math.min(rows, logitRows()) * answers(model);
    return switch (backend) {
      case CPU ->
          values + 2L * ROW_STEP * Runtime.getRuntime().availableProcessors() * (rows + ROW_STEP);
      case ND4J ->
          (values + nd4jTemporaries(rows, keys))
              * 8
              / 7; // its buffers round up, and have spare rows
    };
  }

  /** ND4J has no fused operations, so it needs arrays for what lies between them. */
  private long nd4jTemporaries(long rows, long keys) {
    long limit = Nd4jBackend.MAX_TEMPORARY;
    long padded = MAX_COPIES * rows;
    long length = Nd4jBackend.paddedLength(TextWindows.planned(model));
    long scores =
        Math.max(
            Math.min(limit, padded * model.heads() * length),
            model.heads() / model.keyValueHeads() * length * length);
    long widest = Math.max(model.vocabularySize(), 2L * model.feedForwardWidth());
    return padded * (3L * model.attentionWidth() + 4 * keys)
        + 2 * scores
        + (new AttentionOptions(model).localRadius().isPresent() ? 2 : 1) * length * length // masks
        + rows * (2L * model.feedForwardWidth() + 4L * model.width() + 4L * model.attentionWidth())
        + Math.min(limit, rows * rows) // one-hot rows
        + 2
            * Math.max(
                Math.min(limit, widest * Math.max(rows, model.width())),
                2 * rows * model.feedForwardWidth()) // factors in other types
        + Math.min(rows, logitRows())
            * answers(model); // the exponentials of logits that are scored
  }
}
