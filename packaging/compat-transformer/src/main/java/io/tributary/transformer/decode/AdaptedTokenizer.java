package io.tributary.transformer.decode;

import io.tributary.transformer.tokens.TextTokenizer;

/**
 * An old tokenizer, which may be a user's own, under the current interface.
 *
 * @deprecated Kept for release b11c14c. It joins the old names to the new.
 */
@Deprecated
record AdaptedTokenizer(TextTokenizer old) implements io.tributary.training.tokens.TextTokenizer {
  @Override
  public int[] encode(String text) {
    return old.encode(text);
  }

  @Override
  public byte[] decode(int[] ids) {
    return old.decode(ids);
  }

  @Override
  public int vocabularySize() {
    return old.vocabularySize();
  }

  @Override
  public int[] prefix() {
    return old.prefix();
  }

  @Override
  public int[] suffix() {
    return old.suffix();
  }

  @Override
  public String digest() {
    return old.digest();
  }

  @Override
  public void close() {
    old.close();
  }

  @Override
  public String text(int[] ids) {
    return old.text(ids);
  }

  @Override
  public io.tributary.training.tokens.SpecialTokens special() {
    var ids = old.special();
    return new io.tributary.training.tokens.SpecialTokens(
        ids.pad(), ids.unknown(), ids.mask(), ids.begin(), ids.end());
  }
}
