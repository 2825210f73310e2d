package io.tributary.training.backend.cpu;

import io.tributary.training.backend.Transpose;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Mixed precision: both factors of a product with a layer's matrix are rounded to bfloat16, and the
 * sums are float32. Adapters, attention and all else stay float32.
 *
 * <p>Operands and result are dense, because oneDNN's kernel for AMX and AVX512-BF16 takes no
 * others, and it would silently choose an older one.
 */
final class Bfloat16Matmuls implements Matmuls {
  private static final int BLOCK = 1_536;

  /** Tokens are padded to a multiple of this, because oneDNN writes code for each shape. */
  private static final int STEP = 16;

  private static final Staging FIRST = Staging.dense(/* bfloat16= */ true);
  private static final Staging SECOND = Staging.dense(/* bfloat16= */ true);
  private static final Staging RESULT = Staging.dense(/* bfloat16= */ false);
  private final Matmuls plain;
  private final BiConsumer<Term, Matrix> rounded;

  /**
   * Leaves all but the layers' matrices to the plain matmuls.
   *
   * @param rounded writes the product of two bfloat16 matrices, on the calling thread
   */
  Bfloat16Matmuls(Matmuls plain, BiConsumer<Term, Matrix> rounded) {
    this.plain = plain;
    this.rounded = rounded;
  }

  /**
   * The same rounding without the instructions: a product of two bfloat16 values is exact in
   * float32.
   */
  static Matmuls emulated(Matmuls plain) {
    return new Bfloat16Matmuls(
        plain, (term, c) -> plain.small(term.a(), term.b(), term.transpose(), 1, false, c));
  }

  @Override
  public void layer(List<Term> terms, @Nullable Matrix start, Matrix c) {
    plain.layer(terms.subList(1, terms.size()), start, c);
    Term whole = terms.get(0);
    for (int first = 0; first < whole.inner(); first += BLOCK) {
      multiply(
          whole.part(first, Math.min(BLOCK, whole.inner() - first)),
          first > 0 || start != null || terms.size() > 1,
          c);
    }
  }

  /** The factor that all blocks need whole is rounded once. */
  private void multiply(Term term, boolean accumulate, Matrix c) {
    boolean byColumns = Term.cutsColumns(c);
    Matrix common = byColumns ? padded(term.a(), FIRST) : second(term);
    term.split(
        c,
        (own, block) -> {
          Matrix a = byColumns ? common : padded(own.a(), FIRST);
          Matrix b = byColumns ? second(own) : common;
          Matrix product =
              RESULT.take(term.transpose() == Transpose.FIRST ? block.rows : a.rows, block.columns);
          rounded.accept(new Term(a, b, term.transpose(), 1), product);
          if (accumulate) {
            block.add(product.rows(0, block.rows));
          } else {
            block.assign(product);
          }
        });
  }

  private static Matrix second(Term term) {
    if (term.transpose() == Transpose.FIRST) {
      return padded(term.b(), SECOND);
    }
    return term.b().isBfloat16() && term.b().isDense() ? term.b() : SECOND.copy(term.b());
  }

  private static Matrix padded(Matrix tokens, Staging staging) {
    Matrix copy = staging.take((tokens.rows + STEP - 1) / STEP * STEP, tokens.columns);
    copy.rows(0, tokens.rows).assign(tokens);
    copy.rows(tokens.rows, copy.rows - tokens.rows).clear();
    return copy;
  }

  @Override
  public void large(
      Matrix a, Matrix b, Transpose transpose, float scale, boolean accumulate, Matrix c) {
    plain.large(a, b, transpose, scale, accumulate, c);
  }

  @Override
  public void small(
      Matrix a, Matrix b, Transpose transpose, float scale, boolean accumulate, Matrix c) {
    plain.small(a, b, transpose, scale, accumulate, c);
  }
}
