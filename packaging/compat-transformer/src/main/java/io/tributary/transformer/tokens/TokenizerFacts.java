package io.tributary.transformer.tokens;

import io.tributary.training.tokens.TokenizerFile;
import java.nio.file.Path;
import java.util.Map;

/**
 * What a {@code tokenizer.json} says of itself, checked but not run: no native library is loaded.
 *
 * @deprecated Kept for release b11c14c. Use {@link TokenizerFile}.
 */
@Deprecated
public record TokenizerFacts(
    String digest, int vocabularySize, SpecialTokens special, Map<Integer, String> added) {
  public static final int MAX_BYTES = TokenizerFile.MAX_BYTES;

  public TokenizerFacts {
    added = Map.copyOf(added);
  }

  public static TokenizerFacts of(Path path, byte[] content) {
    TokenizerFile file = TokenizerFile.of(path, content);
    return new TokenizerFacts(
        file.digest(), file.vocabularySize(), SpecialTokens.of(file.special()), file.added());
  }
}
