package io.tributary.transformer.decode;

/**
 * A current reader of tokens under the old interface.
 *
 * @deprecated Kept for release b11c14c. It joins the old names to the new.
 */
@Deprecated
record ForwardedReader(io.tributary.training.decode.TokenText.Reader current)
    implements TokenText.Reader {
  @Override
  public byte[] next(int token) {
    return current.next(token);
  }

  @Override
  public TokenText.Reader copy() {
    return new ForwardedReader(current.copy());
  }
}
