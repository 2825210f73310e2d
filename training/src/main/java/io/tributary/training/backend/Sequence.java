package io.tributary.training.backend;

import io.tributary.training.engine.BatchImage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The tokens of one text in a micro-batch.
 *
 * @param index its place among the texts or examples
 * @param types the token type of each token
 * @param firstRow where it begins among the packed rows
 * @param firstPosition of its first token here: how many {@code cache} holds; without one, how many
 *     of the micro-batch's first rows are its beginning too
 * @param cache keys and values of a text that is generated, or of a shared beginning; else null
 * @param image whose patches take the place of the tokens; null for a text
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record Sequence(
    int index,
    int[] tokens,
    int[] types,
    int firstRow,
    int firstPosition,
    @Nullable KeyValueCache cache,
    @Nullable BatchImage image) {

  /** A single text: all its tokens are of type 0. */
  public Sequence(int index, int[] tokens, int firstRow, int firstPosition, KeyValueCache cache) {
    this(index, tokens, new int[tokens.length], firstRow, firstPosition, cache, null);
  }

  /** How many rows the sequences of a micro-batch have together. */
  public static int rows(List<Sequence> sequences) {
    return sequences.get(sequences.size() - 1).lastRow() + 1;
  }

  public int lastRow() {
    return firstRow + tokens.length - 1;
  }
}
