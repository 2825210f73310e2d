package io.tributary.transformer.tokens;

import io.tributary.training.tokens.TokenizerFile;

/**
 * The name by which a job says which {@code tokenizer.json} its sites must have.
 *
 * @deprecated Kept for release b11c14c. Use {@link TokenizerFile#digest(byte[])}.
 */
@Deprecated
public final class TokenizerDigest {
  private TokenizerDigest() {}

  public static String of(byte[] file) {
    return TokenizerFile.digest(file);
  }
}
