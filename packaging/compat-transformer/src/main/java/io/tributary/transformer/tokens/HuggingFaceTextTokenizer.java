package io.tributary.transformer.tokens;

import java.nio.file.Path;

/**
 * A Hugging Face {@code tokenizer.json}, run by the original native library through DJL.
 *
 * @deprecated Kept for release b11c14c. Use {@link
 *     io.tributary.training.tokens.HuggingFaceTextTokenizer}.
 */
@Deprecated
public final class HuggingFaceTextTokenizer implements TextTokenizer {
  public static final int MAX_TEXT = io.tributary.training.tokens.HuggingFaceTextTokenizer.MAX_TEXT;

  private final io.tributary.training.tokens.TextTokenizer current;

  HuggingFaceTextTokenizer(io.tributary.training.tokens.TextTokenizer current) {
    this.current = current;
  }

  public static HuggingFaceTextTokenizer open(Path path) {
    return new HuggingFaceTextTokenizer(
        io.tributary.training.tokens.HuggingFaceTextTokenizer.open(path));
  }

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
