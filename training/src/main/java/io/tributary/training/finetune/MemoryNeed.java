package io.tributary.training.finetune;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.runtime.MemoryLimits;
import io.tributary.training.pretrained.StoredTypes;
import java.util.Objects;

/**
 * The memory that a model with a base takes, known before anything is loaded.
 *
 * @param work what it is for, in a message
 * @param sharedBytes of the base, once in a process
 * @param nativeBytes of each engine: a copy of the trained tensors, and the activations of one
 *     micro-batch
 * @param heapBytes of each engine: the vectors of optimizer and update
 */
public record MemoryNeed(String work, long sharedBytes, long nativeBytes, long heapBytes) {
  /** Activations are allocated in multiples of so many rows. */
  static final int ROW_STEP = 64;

  /** With fewer rows, a product spends its time on fetching the weights. */
  private static final int LEAST_ROWS = 256;

  /** Layers times width, up to which twice those rows cost little memory. */
  private static final int SMALL_MODEL = 6 * 768;

  private static final int MOST_LOGITS = 1 << 24;

  /**
   * A round's model, its trained copy, gradient, AdamW's two, the update, and the collector's room.
   */
  private static final int HEAP_COPIES = 9;

  /** Java, the libraries and a tokenizer. */
  private static final long PROCESS_BYTES = 350L << 20;

  /** Of training. */
  public static MemoryNeed of(TransformerConfig model) {
    return of(model, StoredTypes.of(model));
  }

  /** The same of a base that has no file yet. */
  public static MemoryNeed of(TransformerConfig model, StoredTypes base) {
    int layers = model.tuning().kind() == TuningRules.Kind.HEAD_ONLY ? 1 : model.layers();
    return estimate(
        "fine-tuning %s with model.context-length %d"
            .formatted(model.base(), model.contextLength()),
        model,
        base,
        layers,
        HEAP_COPIES,
        0);
  }

  /** Of predicting. */
  static MemoryNeed toAnswer(TransformerConfig model) {
    return toAnswer(model, StoredTypes.of(model));
  }

  /** The same of a base that has no file yet. */
  public static MemoryNeed toAnswer(TransformerConfig model, StoredTypes base) {
    return estimate(model.base().toString(), model, base, 1, 2, 0);
  }

  /** Of generating so many texts side by side, each of so many tokens. */
  public static MemoryNeed toGenerate(TransformerConfig model, int texts, int tokens) {
    long cache =
        2L
            * model.keyValueHeads()
            * model.headWidth()
            * model.layers()
            * texts
            * (tokens + ROW_STEP);
    return estimate(
        "generating %d texts of %d tokens with %s".formatted(texts, tokens, model.base()),
        model,
        StoredTypes.of(model),
        1,
        3,
        cache);
  }

  private static MemoryNeed estimate(
      String work,
      TransformerConfig model,
      StoredTypes base,
      int keptLayers,
      int heapCopies,
      long moreValues) {
    // Only bfloat16 is held as it is stored: float16 is widened.
    long baseBytes = base.bytes() + base.float16() * Short.BYTES;
    long trained = model.wholeLayout().trainableCount();
    long layer =
        4L * model.width()
            + (model.variant().queryKeyNorm() ? 4L : 2L) * model.attentionWidth()
            + 2L * model.keyValueHeads() * model.headWidth()
            + (model.feedForward().gated() ? 3L : 2L) * model.feedForwardWidth();
    long adapters =
        4L * model.layers() * Vectors.padded(Objects.requireNonNullElse(model.tuning().rank(), 0));
    long rows = (microBatchRows(model) + ROW_STEP - 1L) / ROW_STEP * ROW_STEP;
    // Four layers more stand for the gradients of activations, shared keys, and both ends.
    long scores = 2L * ROW_STEP * Runtime.getRuntime().availableProcessors() * (rows + ROW_STEP);
    long activations =
        scores
            + rows * ((keptLayers + 4) * layer + adapters)
            + Math.min(rows, logitRows(model)) * answers(model);
    return new MemoryNeed(
        work,
        baseBytes,
        (trained + activations + moreValues) * Float.BYTES,
        heapCopies * trained * Float.BYTES);
  }

  /**
   * Most tokens of a micro-batch: one whole sequence, so that a machine which can do the job at all
   * needs no smaller one.
   */
  static int microBatchRows(TransformerConfig model) {
    boolean small = (long) model.layers() * model.width() <= SMALL_MODEL;
    return Math.max(small ? 2 * LEAST_ROWS : LEAST_ROWS, model.contextLength());
  }

  /** Most rows whose logits are in memory at once. */
  static int logitRows(TransformerConfig model) {
    return Math.max(1, MOST_LOGITS / answers(model) / ROW_STEP) * ROW_STEP;
  }

  private static int answers(TransformerConfig model) {
    return model.head().languageModel() ? model.vocabularySize() : model.head().classes();
  }

  /**
   * How many engines this process has room for; at least 1, which {@link #require} may still
   * refuse.
   */
  public int enginesThatFit() {
    MemoryLimits limits = MemoryLimits.here();
    long fit =
        Math.min(
            (limits.machineBytes() - PROCESS_BYTES - sharedBytes) / (nativeBytes + heapBytes),
            Math.min(
                (limits.nativeBytes() - sharedBytes) / nativeBytes,
                limits.heapBytes() / heapBytes));
    return (int) Math.max(1, Math.min(Integer.MAX_VALUE, fit));
  }

  /** Throws a {@link UserErrorException} with need and limit unless so many engines fit. */
  public void require(int engines) {
    require(engines, MemoryLimits.here());
  }

  void require(int engines, MemoryLimits limits) {
    long outside = sharedBytes + engines * nativeBytes;
    String less =
        engines > 1
            ? "lower --workers from " + engines
            : "take a smaller model, or fewer tokens at once";
    within(
        PROCESS_BYTES + outside + engines * heapBytes,
        limits.machineBytes(),
        "this machine or container",
        "give it more, or " + less);
    within(
        outside, limits.nativeBytes(), "the maths library", "raise TRIBUTARY_MEMORY, or " + less);
    within(
        engines * heapBytes,
        limits.heapBytes(),
        "the Java heap",
        "raise -Xmx by TRIBUTARY_JAVA_OPTS, or " + less);
  }

  private void within(long need, long limit, String of, String advice) {
    if (need > limit) {
      throw UserErrorException.failed(
          "%s needs %d MiB of memory but %s has %d MiB: %s"
              .formatted(work, (need >> 20) + 1, of, limit >> 20, advice));
    }
  }
}
