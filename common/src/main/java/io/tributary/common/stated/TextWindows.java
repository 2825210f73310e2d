package io.tributary.common.stated;

import io.tributary.common.config.Kinds;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * How many tokens of a long text a model reads at once. The sizes were measured: see
 * docs/reference/fine-tuning-quality.md.
 */
@NullMarked
public final class TextWindows {
  /**
   * The key of an export's {@code config.json} that holds {@link HeadRules#window}. Releases refuse
   * an unknown key with "window" in its name.
   */
  public static final String EXPORT_KEY = "tributary_text_span";

  /** The same for {@link HeadRules#prefix}, named so that releases without it refuse the export. */
  public static final String PREFIX_EXPORT_KEY = "tributary_window_prefix";

  /** A shorter window would hold little but the special tokens. */
  static final int MIN_STATED = 16;

  // These models were trained on short texts, and do worse in a full context.
  private static final int OF_SENTENCE_ENCODER = 64;
  private static final int OF_TAGGER = 128;

  private TextWindows() {}

  /** Returns the most tokens in one sequence. */
  public static int length(TextModelConfig model) {
    return Math.min(
        model.contextLength(),
        Objects.requireNonNullElse(model.head().window(), Integer.MAX_VALUE));
  }

  /**
   * Returns the tokens of a sequence for which an engine plans its memory. A language model's
   * conversation may be longer, and then takes more.
   */
  public static int planned(TextModelConfig model) {
    return model.head().languageModel() ? length(model) : model.contextLength();
  }

  /** Whether the model answers a long text in windows. A language model only trains in them. */
  public static boolean areInAnswers(TextModelConfig model) {
    return model.head().window() != null && !model.head().languageModel();
  }

  /** Whether a long text's logits are the mean of its windows'. */
  public static boolean arePooled(TextModelConfig model) {
    return model.head().window() != null && !model.head().perToken();
  }

  /** Whether the model can answer in windows. */
  public static boolean suit(TransformerConfig model) {
    return model.base() != null
        && model.base().vision() == null
        && !model.head().languageModel()
        && model.head().pairs() == null;
  }

  /** Returns the default window. A trained classifier keeps its answers to all texts that fit. */
  public static int usual(HeadRules head, boolean newOnSentenceEncoder, int context) {
    return Math.min(
        context,
        head.perToken() ? OF_TAGGER : newOnSentenceEncoder ? OF_SENTENCE_ENCODER : context);
  }

  public static TransformerConfig withPrefix(TransformerConfig model, @Nullable String prefix) {
    return model.edit().head(Kinds.with(model.head(), "prefix", prefix)).build();
  }

  public static TransformerConfig with(TransformerConfig model, @Nullable Integer window) {
    return model.edit().head(Kinds.with(model.head(), "window", window)).build();
  }
}
