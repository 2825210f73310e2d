package io.tributary.training.pretrained.checkpoint;

import io.tributary.common.model.HeadRules;

/** Applies {@link ImportOptions} to what a checkpoint has. */
public final class ImportChoices {
  private ImportChoices() {}

  /** The head asked for, or the one given. */
  static HeadRules headOr(ImportOptions options, HeadRules languageModel) {
    HeadRules.Kind kind = options.head() == null ? languageModel.kind() : options.head();
    if (kind == HeadRules.Kind.CLASSIFICATION) {
      return HeadRules.builder()
          .kind(kind)
          .pooling(options.pooling())
          .classes(options.classes())
          .build();
    }
    return kind == languageModel.kind() && options.classes() == null && options.pooling() == null
        ? languageModel
        : HeadRules.builder()
            .kind(kind)
            .tied(languageModel.tied())
            .pooling(options.pooling())
            .classes(options.classes())
            .build();
  }

  /**
   * The context asked for, or as much of the trained one as is usual.
   *
   * @param positions that the model was trained for
   */
  public static int contextOf(ImportOptions options, int positions) {
    if (options.contextLength() != null && options.contextLength() > positions) {
      throw new IllegalArgumentException(
          "the context length is "
              + options.contextLength()
              + " but the model has "
              + positions
              + " positions: ask for fewer");
    }
    return options.contextLength() == null
        ? Math.min(positions, ImportOptions.DEFAULT_CONTEXT_LENGTH)
        : options.contextLength();
  }
}
