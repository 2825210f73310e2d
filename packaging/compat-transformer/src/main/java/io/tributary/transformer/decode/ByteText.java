package io.tributary.transformer.decode;

/**
 * The built-in tokenizer: a token is a byte of UTF-8.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.training.decode.ByteText}.
 */
@Deprecated
public final class ByteText implements TokenText {
  private final io.tributary.training.decode.ByteText current;

  public ByteText(int vocabulary) {
    current = new io.tributary.training.decode.ByteText(vocabulary);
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
