package io.tributary.training.finetune;

/**
 * The tokens of one text in a micro-batch.
 *
 * @param index its place in the whole batch
 * @param firstRow where it begins among the packed rows
 * @param firstPosition of its first token here: how many {@code past} holds
 * @param past keys and values of a text that is generated; else null
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record Sequence(int index, int[] tokens, int firstRow, int firstPosition, PastKeys past) {
  int lastRow() {
    return firstRow + tokens.length - 1;
  }

  /** Its rows of an activation. */
  Matrix of(Matrix packed) {
    return packed.rows(firstRow, tokens.length);
  }
}
