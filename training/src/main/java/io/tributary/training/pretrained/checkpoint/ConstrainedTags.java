package io.tributary.training.pretrained.checkpoint;

import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.TextModelConfig;
import io.tributary.training.pretrained.formats.SourceFiles;
import org.jspecify.annotations.NullMarked;

/**
 * Tells which taggers are decoded under the rules of IOB2. One from elsewhere may have learned
 * IOB1, where an entity begins with I.
 */
@NullMarked
public final class ConstrainedTags {
  /** The key of {@code config.json} by which the export of such a tagger is known again. */
  public static final String EXPORT_KEY = "tributary_constrained_tags";

  private ConstrainedTags() {}

  /** A stored job without a window keeps the tags, and so the scores, that it began with. */
  public static boolean suit(TextModelConfig model) {
    return model.head().perToken()
        && model.head().window() != null
        && (!model.base().classifier()
            || SourceFiles.packedIn(BaseFiles.locate(model.base()))
                .json(SourceFiles.CONFIG)
                .flag(EXPORT_KEY, false));
  }
}
