package io.tributary.training.finetune;

import java.util.List;
import java.util.function.BiConsumer;

/**
 * Mixed precision: both factors of a product with a layer's matrix are rounded to bfloat16, and the
 * sums are float32. Adapters, attention and all else stay float32.
 */
final class Bfloat16Products implements Products {
  private static final int BLOCK = 1_536;

  /** Tokens are padded to a multiple of this, because oneDNN writes code for each shape. */
  private static final int STEP = 16;

  private static final Staging FIRST = new Staging(true);
  private static final Staging SECOND = new Staging(true);
  private static final Staging RESULT = new Staging(false);
  private final Products plain;
  private final BiConsumer<Term, Matrix> rounded;

  /**
   * Takes over the plain products.
   *
   * @param rounded writes the product of two bfloat16 matrices, on the calling thread
   */
  Bfloat16Products(Products plain, BiConsumer<Term, Matrix> rounded) {
    this.plain = plain;
    this.rounded = rounded;
  }

  /**
   * The same rounding without the instructions: a product of two bfloat16 values is exact in
   * float32.
   */
  static Products emulated(Products plain) {
    return new Bfloat16Products(
        plain, (term, c) -> plain.small(term.a(), term.b(), term.turn(), 1, false, c));
  }

  @Override
  public void layer(List<Term> terms, Matrix start, Matrix c) {
    plain.layer(terms.subList(1, terms.size()), start, c);
    boolean adds = start != null || terms.size() > 1;
    terms
        .get(0)
        .split(
            c,
            (term, part) ->
                part.inBlocks(
                    BLOCK,
                    BLOCK,
                    (row, column, block) ->
                        multiply(
                            term.rows(row, block.rows).columns(column, block.columns),
                            adds,
                            block)));
  }

  private void multiply(Term term, boolean adds, Matrix c) {
    boolean overTokens = term.turn() == Turn.FIRST;
    for (int first = 0; first < term.inner(); first += BLOCK) {
      Term part = term.part(first, Math.min(BLOCK, term.inner() - first));
      Matrix a = padded(part.a(), FIRST);
      Matrix b =
          overTokens
              ? padded(part.b(), SECOND)
              : part.b().isBfloat16() ? part.b() : SECOND.copy(part.b());
      Matrix product = RESULT.take(overTokens ? c.rows : a.rows, c.columns);
      rounded.accept(new Term(a, b, term.turn(), 1), product);
      if (adds || first > 0) {
        c.add(product.rows(0, c.rows));
      } else {
        c.assign(product);
      }
    }
  }

  private static Matrix padded(Matrix tokens, Staging staging) {
    Matrix copy = staging.take((tokens.rows + STEP - 1) / STEP * STEP, tokens.columns);
    copy.rows(0, tokens.rows).assign(tokens);
    copy.rows(tokens.rows, copy.rows - tokens.rows).clear();
    return copy;
  }

  @Override
  public void large(Matrix a, Matrix b, Turn turn, float scale, boolean adds, Matrix c) {
    plain.large(a, b, turn, scale, adds, c);
  }

  @Override
  public void small(Matrix a, Matrix b, Turn turn, float scale, boolean adds, Matrix c) {
    plain.small(a, b, turn, scale, adds, c);
  }

  @Override
  public void close() {
    plain.close();
  }
}
