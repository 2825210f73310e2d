package io.tributary.client.data;

import io.tributary.client.data.internal.texts.EqualTexts;
import java.util.function.IntBinaryOperator;

/** Which of a site's texts are exact copies of others. */
public final class TextCopies {
  private final EqualTexts equal;

  /** Compares all texts, token by token where their hashes are equal. */
  public TextCopies(TokenizedTexts texts) {
    this.equal = new EqualTexts(texts.tokens);
  }

  /** Number of texts that are equal to an earlier one. */
  public int count() {
    return equal.count();
  }

  /**
   * Number of texts that judge, in part at least, while a copy of them is trained on: they make a
   * model look better than it is.
   *
   * @param heldOutWithin tokens held out from a place up to before another
   */
  public int acrossSplit(IntBinaryOperator heldOutWithin) {
    return equal.acrossSplit(
        (start, end) -> heldOutWithin.applyAsInt(Math.toIntExact(start), Math.toIntExact(end)));
  }
}
