package io.tributary.training.chat;

import io.tributary.training.decode.TokenText;
import io.tributary.training.grammar.Grammar;
import io.tributary.training.grammar.TokenTrie;
import java.util.BitSet;
import java.util.function.IntPredicate;
import org.jspecify.annotations.NullMarked;

/** Reads an answer, and allows only the tokens with which it can still fit a grammar. */
@NullMarked
final class BoundAnswer implements TokenText.Reader {
  private final TokenText.Reader text;
  private final TokenTrie tokens;
  private final IntPredicate endsText;
  private Grammar rest;

  BoundAnswer(TokenText.Reader text, TokenTrie tokens, IntPredicate endsText, Grammar rest) {
    this.text = text;
    this.tokens = tokens;
    this.endsText = endsText;
    this.rest = rest;
  }

  @Override
  public boolean allows(int token) {
    byte[] bytes = tokens.spelling(token);
    return endsText.test(token) ? rest.mayEnd() : bytes.length > 0 && rest.after(bytes).fits();
  }

  @Override
  public void forbid(float[] logits) {
    BitSet allowed = tokens.allowedBy(rest);
    boolean mayEnd = rest.mayEnd();
    for (int token = 0; token < logits.length; token++) {
      if (!(endsText.test(token) ? mayEnd : allowed.get(token))) {
        logits[token] = Float.NEGATIVE_INFINITY;
      }
    }
  }

  @Override
  public byte[] next(int token) {
    rest = rest.after(tokens.spelling(token));
    rest = rest.equals(Grammar.CUT_OFF) ? Grammar.NOTHING : rest;
    return text.next(token);
  }

  @Override
  public TokenText.Reader copy() {
    return new BoundAnswer(text.copy(), tokens, endsText, rest);
  }
}
