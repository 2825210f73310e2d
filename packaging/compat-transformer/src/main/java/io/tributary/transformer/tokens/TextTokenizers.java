package io.tributary.transformer.tokens;

import io.tributary.common.model.TextModelConfig;
import java.nio.file.Path;

/**
 * Opens the tokenizer that a model asks for.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.training.tokens.TextTokenizer}.
 */
@Deprecated
public final class TextTokenizers {
  private TextTokenizers() {}

  public static TextTokenizer open(TextModelConfig config, Path file) {
    return config.tokenizer().equals(TextModelConfig.BYTES)
        ? new ByteTokenizer()
        : new HuggingFaceTextTokenizer(
            io.tributary.training.tokens.TextTokenizer.open(config, file));
  }
}
