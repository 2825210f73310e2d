package io.tributary.training.pretrained;

import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.TextModelConfig;
import io.tributary.training.tokens.HuggingFaceTextTokenizer;
import io.tributary.training.tokens.TextTokenizer;
import io.tributary.training.tokens.TokenizerFile;
import java.nio.file.Path;
import java.util.function.Function;

/** The tokenizers that travel in base models. */
public final class BaseTokenizers {
  private static String keptDigest;
  private static TextTokenizer kept;

  private BaseTokenizers() {}

  /**
   * Opens a model's tokenizer: that of its base, or without one as {@link TextTokenizer#open} does.
   */
  public static TextTokenizer open(TextModelConfig model, Path file) {
    return model.base() == null ? TextTokenizer.open(model, file) : open(model.base());
  }

  /** The same for generation: an imported model has its {@link TokenizerSettings}. */
  public static TextTokenizer open(ModelDescription model, Path file) {
    TextModelConfig config = model.textConfig();
    if (config.base() != null || config.tokenizer().equals(TextModelConfig.BYTES)) {
      return open(config, file);
    }
    TokenizerSettings settings =
        new TokenizerSettings(
            file, TokenizerFile.named(file, config.tokenizer()), model.round() > 0);
    return HuggingFaceTextTokenizer.open(file, settings.tokenizer(), settings.ends());
  }

  private static TextTokenizer open(BaseModel base) {
    return ChatFiles.of(base).open();
  }

  /** Lends a tokenizer that stays open for the next caller: a simulation has thousands of sites. */
  public static synchronized <T> T with(BaseModel base, Function<TextTokenizer, T> work) {
    if (!base.digest().equals(keptDigest)) {
      TextTokenizer opened = open(base);
      if (kept != null) {
        kept.close();
      }
      kept = opened;
      keptDigest = base.digest();
    }
    return work.apply(kept);
  }
}
