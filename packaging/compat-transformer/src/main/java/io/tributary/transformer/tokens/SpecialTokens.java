package io.tributary.transformer.tokens;

/**
 * The ids of a tokenizer's tokens that stand for no text; {@code #NONE} where there is no such
 * token.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.training.tokens.SpecialTokens}.
 */
@Deprecated
public record SpecialTokens(int pad, int unknown, int mask, int begin, int end) {
  public static final int NONE = io.tributary.training.tokens.SpecialTokens.NONE;

  public SpecialTokens {
    var unusedButChecked =
        new io.tributary.training.tokens.SpecialTokens(pad, unknown, mask, begin, end);
  }

  static SpecialTokens of(io.tributary.training.tokens.SpecialTokens ids) {
    return new SpecialTokens(ids.pad(), ids.unknown(), ids.mask(), ids.begin(), ids.end());
  }

  public boolean contains(int id) {
    return new io.tributary.training.tokens.SpecialTokens(pad, unknown, mask, begin, end)
        .contains(id);
  }
}
