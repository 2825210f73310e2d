package io.tributary.transformer.tokens;

/**
 * The built-in tokenizer: a text's UTF-8 bytes are its tokens, so there is no file to agree on and
 * nothing that it cannot write.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.training.tokens.ByteTokenizer}.
 */
@Deprecated
public final class ByteTokenizer implements TextTokenizer {
  public static final String DIGEST = io.tributary.training.tokens.ByteTokenizer.DIGEST;

  public static final int MASK = io.tributary.training.tokens.ByteTokenizer.MASK;
  public static final int BEGIN = io.tributary.training.tokens.ByteTokenizer.BEGIN;
  public static final int END = io.tributary.training.tokens.ByteTokenizer.END;
  public static final int FIRST_SENTINEL =
      io.tributary.training.tokens.ByteTokenizer.FIRST_SENTINEL;
  public static final int SENTINELS = io.tributary.training.tokens.ByteTokenizer.SENTINELS;

  private final io.tributary.training.tokens.ByteTokenizer current =
      new io.tributary.training.tokens.ByteTokenizer();

  @Override
  public int[] encode(String text) {
    return current.encode(text);
  }

  @Override
  public byte[] decode(int[] ids) {
    return current.decode(ids);
  }

  @Override
  public int vocabularySize() {
    return current.vocabularySize();
  }

  @Override
  public int[] prefix() {
    return current.prefix();
  }

  @Override
  public int[] suffix() {
    return current.suffix();
  }

  @Override
  public String digest() {
    return current.digest();
  }

  @Override
  public void close() {
    current.close();
  }

  @Override
  public SpecialTokens special() {
    return SpecialTokens.of(current.special());
  }
}
