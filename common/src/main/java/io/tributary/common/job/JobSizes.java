package io.tributary.common.job;

import io.tributary.common.algorithm.Algorithm;
import io.tributary.common.algorithm.Algorithm.Need;
import io.tributary.common.algorithm.MaskFormat;
import io.tributary.common.algorithm.ServerStep;
import io.tributary.common.config.Checks;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.tensor.Layout;

/** The sizes of a job's uploads and state, and the bounds on the size of a training step. */
public record JobSizes(JobSpec job) {
  /** Most values of one activation of a training step, in floats: 1 GiB at a site. */
  public static final long MAX_ACTIVATION_VALUES = 1L << 28;

  /** Most attention scores of one layer in a training step: 1 GiB at a site as well. */
  private static final long MAX_ATTENTION_VALUES = 1L << 28;

  private static final long MAX_BATCH_TOKENS = 1L << 22;

  /** Length of an update's values, and of the algorithm's note behind them. */
  public long updateBytes() {
    if (job.method().isAnalysis()) {
      return new AnalysisJob(job.analysis(), job.round(), job.privacy(), job.seed(), job.model())
          .mostAnswerBytes();
    }
    long values = job.updateLayout().trainableCount();
    return job.masksUpdates() || job.method() == Method.JOINT_STEPS
        ? values * MaskFormat.VALUE_BYTES
        : job.update().encoding().byteCount(values)
            + (job.needs(Need.NOTE) ? Algorithm.NOTE_BYTES : 0);
  }

  /** Length of the algorithm's vector that follows the model from round 2 on. */
  public long sentVectorBytes() {
    return job.needs(Need.SENT_VECTOR)
        ? (long) job.updateLayout().trainableCount() * Float.BYTES
        : 0;
  }

  /** How many values of state the coordinator keeps from round to round. */
  public long serverStateValues() {
    Layout layout = job.updateLayout();
    return (long) ServerStep.stateVectors(job.server().optimizer(), job.algorithmUsed())
            * layout.trainableCount()
        + (job.needs(Need.SENT_VECTOR) ? layout.parameterCount() : 0);
  }

  static void requireStepFits(ModelConfig config, Method method, int batchSize) {
    if (config instanceof TextModelConfig text) {
      requireActivations(text, method == Method.JOINT_STEPS ? 1 : batchSize);
    } else if (config instanceof TableConfig table) {
      long widest =
          table.layout().tensors().stream()
              .flatMap(tensor -> tensor.shape().stream())
              .reduce(1, Math::max);
      Checks.range(
          "local.batch-size for a network of this size",
          batchSize,
          1,
          Math.min(
              MAX_ACTIVATION_VALUES / widest / (table.network().size() + 1),
              MAX_ACTIVATION_VALUES / 4 / table.pictureValues()));
    }
  }

  /** What a site must hold for one step; indices of these arrays are ints everywhere. */
  private static void requireActivations(TextModelConfig model, long batchSize) {
    long tokens = batchSize * model.contextLength();
    if (model.base() != null) { // computed in micro-batches
      // A language model's window stands for its context, which only long conversations fill.
      Integer window = model.head().languageModel() ? model.head().window() : null;
      long planned = window == null ? tokens : Math.min(tokens, batchSize * window);
      requireAtMost("batch", planned, MAX_BATCH_TOKENS, model, batchSize);
      return;
    }
    requireAtMost(
        "activation", tokens * model.widestActivation(), MAX_ACTIVATION_VALUES, model, batchSize);
    // Below 2^63: context times heads is less than the parameters, which are fewer than 2^31.
    requireAtMost(
        "attention layer",
        model.attentionScores() * batchSize,
        MAX_ATTENTION_VALUES,
        model,
        batchSize);
  }

  private static void requireAtMost(
      String what, long values, long bound, TextModelConfig model, long batchSize) {
    if (values > bound) {
      throw new IllegalArgumentException(
          ("local.batch-size is %s and model.context-length is %s, so the largest %s has %s values"
                  + " but at most %s are possible: lower local.batch-size or model.context-length")
              .formatted(batchSize, model.contextLength(), what, values, bound));
    }
  }
}
