package io.tributary.training.pretrained;

import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.runtime.Derived;
import io.tributary.training.tokens.HuggingFaceTextTokenizer;
import io.tributary.training.tokens.TextTokenizer;
import io.tributary.training.tokens.TokenizerFile;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.IntFunction;

/** The tokenizers that travel in base models. */
public final class BaseTokenizers {
  private static final int PRIVATE_USE = 0xE000;
  private static final int PRIVATE_USE_CHARACTERS = 6_400;
  private static final Derived<Map<Integer, String>> SPELLINGS = new Derived<>();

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

  /**
   * Returns the text of each token by itself. A token that is only part of a character gets a
   * stand-in of its own, so that it matches no other.
   */
  public static IntFunction<String> spelling(BaseModel base) {
    Map<Integer, String> known = SPELLINGS.get(base, base.digest(), ConcurrentHashMap::new);
    return token ->
        known.computeIfAbsent(
            token,
            id ->
                with(base, tokenizer -> tokenizer.text(new int[] {id}))
                    .replace('\uFFFD', (char) (PRIVATE_USE + id % PRIVATE_USE_CHARACTERS)));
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
