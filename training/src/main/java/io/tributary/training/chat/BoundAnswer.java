package io.tributary.training.chat;

import io.tributary.training.decode.TokenText;
import io.tributary.training.grammar.Grammar;
import java.util.function.IntPredicate;
import org.jspecify.annotations.NullMarked;

/** Reads an answer, and allows only the tokens with which it can still fit a grammar. */
@NullMarked
final class BoundAnswer implements TokenText.Reader {
  private final TokenText.Reader text;
  private final byte[][] spellings;
  private final IntPredicate endsText;
  private Grammar rest;

  BoundAnswer(TokenText.Reader text, byte[][] spellings, IntPredicate endsText, Grammar rest) {
    this.text = text;
    this.spellings = spellings;
    this.endsText = endsText;
    this.rest = rest;
  }

  @Override
  public boolean allows(int token) {
    return endsText.test(token)
        ? rest.mayEnd()
        : token < spellings.length
            && spellings[token].length > 0
            && !rest.after(spellings[token]).isEmpty();
  }

  @Override
  public byte[] next(int token) {
    rest = Grammar.anyOf(rest.after(spellings[token]));
    return text.next(token);
  }

  @Override
  public TokenText.Reader copy() {
    return new BoundAnswer(text.copy(), spellings, endsText, rest);
  }
}
