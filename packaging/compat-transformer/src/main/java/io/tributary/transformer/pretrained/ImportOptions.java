package io.tributary.transformer.pretrained;

import io.tributary.common.model.HeadRules;

/**
 * What an import leaves to whoever asks for it.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.training.pretrained.ImportOptions}.
 */
@Deprecated
public record ImportOptions(
    HeadRules.Kind head,
    Integer classes,
    HeadRules.Pooling pooling,
    Integer contextLength,
    boolean freezeEmbeddings,
    long seed) {
  public static final int DEFAULT_CONTEXT_LENGTH =
      io.tributary.training.pretrained.ImportOptions.DEFAULT_CONTEXT_LENGTH;

  public static final ImportOptions DEFAULTS = new ImportOptions(null, null, null, null, false, 42);

  io.tributary.training.pretrained.ImportOptions current() {
    return new io.tributary.training.pretrained.ImportOptions(
        head, classes, pooling, contextLength, freezeEmbeddings, seed);
  }
}
