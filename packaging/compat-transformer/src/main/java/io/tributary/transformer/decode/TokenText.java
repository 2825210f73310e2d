package io.tributary.transformer.decode;

/**
 * What tokens stand for: the tokenizer, as generation sees it.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.training.decode.TokenText}.
 */
@Deprecated
public interface TokenText extends io.tributary.training.decode.TokenText {
  int NO_TOKEN = io.tributary.training.decode.TokenText.NO_TOKEN;

  @Override
  int tokens();

  @Override
  int[] prompt(String text);

  @Override
  int[] source(String text);

  @Override
  int[] start();

  @Override
  int endOfText();

  @Override
  Reader read(int[] before);

  /** Turns tokens into bytes, one after another. */
  interface Reader extends io.tributary.training.decode.TokenText.Reader {
    @Override
    byte[] next(int token);

    @Override
    Reader copy();
  }
}
