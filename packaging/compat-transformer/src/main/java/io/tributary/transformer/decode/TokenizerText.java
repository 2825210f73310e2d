package io.tributary.transformer.decode;

import io.tributary.transformer.tokens.TextTokenizer;

/**
 * Any tokenizer, as generation sees it.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.training.decode.TokenizerText}.
 */
@Deprecated
public final class TokenizerText implements TokenText {
  private final io.tributary.training.decode.TokenizerText current;

  public TokenizerText(TextTokenizer tokenizer, int vocabulary) {
    current =
        new io.tributary.training.decode.TokenizerText(new AdaptedTokenizer(tokenizer), vocabulary);
  }

  @Override
  public int tokens() {
    return current.tokens();
  }

  @Override
  public int[] prompt(String text) {
    return current.prompt(text);
  }

  @Override
  public int[] source(String text) {
    return current.source(text);
  }

  @Override
  public int[] start() {
    return current.start();
  }

  @Override
  public int endOfText() {
    return current.endOfText();
  }

  @Override
  public TokenText.Reader read(int[] before) {
    return new ForwardedReader(current.read(before));
  }
}
