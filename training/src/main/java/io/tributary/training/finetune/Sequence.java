package io.tributary.training.finetune;

/**
 * The tokens of one text in a micro-batch.
 *
 * @param index its place among the texts or examples
 * @param types the token type of each token
 * @param firstRow where it begins among the packed rows
 * @param firstPosition of its first token here: how many {@code past} holds; without one, how many
 *     of the micro-batch's first rows are its beginning too
 * @param past keys and values of a text that is generated; else null
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record Sequence(
    int index, int[] tokens, int[] types, int firstRow, int firstPosition, PastKeys past) {
  /** A single text: all its tokens are of type 0. */
  Sequence(int index, int[] tokens, int firstRow, int firstPosition, PastKeys past) {
    this(index, tokens, new int[tokens.length], firstRow, firstPosition, past);
  }

  int lastRow() {
    return firstRow + tokens.length - 1;
  }

  /** Its rows of an activation. */
  Matrix of(Matrix packed) {
    return packed.rows(firstRow, tokens.length);
  }
}
