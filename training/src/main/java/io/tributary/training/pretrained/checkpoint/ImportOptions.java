package io.tributary.training.pretrained.checkpoint;

import io.tributary.common.model.HeadRules;

/**
 * What an import leaves to whoever asks for it.
 *
 * @param head null: the language model's that the weights come from
 * @param classes of a classification head; null otherwise
 * @param pooling of a classification head; null: the mean
 * @param contextLength T; null: what the weights were trained for, at most {@link
 *     #DEFAULT_CONTEXT_LENGTH}
 * @param freezeEmbeddings whether training leaves token and position embeddings alone
 * @param seed of tensors that the file does not have, such as a new classifier
 */
public record ImportOptions(
    HeadRules.Kind head,
    Integer classes,
    HeadRules.Pooling pooling,
    Integer contextLength,
    boolean freezeEmbeddings,
    long seed) {
  /** T unless stated: attention takes memory by its square. */
  public static final int DEFAULT_CONTEXT_LENGTH = 512;

  /** Whatever the weights are. */
  public static final ImportOptions DEFAULTS = new ImportOptions(null, null, null, null, false, 42);
}
