package io.tributary.training.chat;

import io.tributary.training.chat.ChatText.Kind;
import io.tributary.training.chat.ChatText.Piece;
import io.tributary.training.tokens.LocatedToken;
import java.util.BitSet;
import java.util.List;
import java.util.function.Function;

/**
 * The tokens of a written conversation, and which are targets: each answer's, up to the end of its
 * turn.
 */
final class ChatTokens {
  private final String marked;
  private final List<LocatedToken> tokens;
  private final BitSet targets = new BitSet();
  private final BitSet calls = new BitSet();

  /** Tokenizes pieces as one text. */
  ChatTokens(List<Piece> pieces, TokenGuard guard, Function<String, List<LocatedToken>> tokenizer) {
    StringBuilder all = new StringBuilder();
    BitSet learned = new BitSet();
    BitSet called = new BitSet();
    for (Piece piece : pieces) {
      int start = all.length();
      all.append(guard.marked(piece.text()));
      learned.set(start, all.length(), piece.kind() != Kind.PROMPT);
      called.set(start, all.length(), piece.kind() == Kind.CALL);
    }
    marked = all.toString();
    tokens = tokenizer.apply(marked);
    markTokens(learned, targets);
    markTokens(called, calls);
  }

  private void markTokens(BitSet characters, BitSet found) {
    int next = -1;
    for (int i = 0; i < tokens.size(); i++) {
      LocatedToken token = tokens.get(i);
      next = next >= token.start() ? next : characters.nextSetBit(token.start());
      if (next < 0) {
        return;
      } else if (next < token.end()) {
        found.set(i);
      }
    }
  }

  int[] ids() {
    return tokens.stream().mapToInt(LocatedToken::id).toArray();
  }

  BitSet targets() {
    return targets;
  }

  /** The targets that belong to calls of tools. */
  BitSet calls() {
    return calls;
  }

  int count() {
    return tokens.size();
  }

  /** The text of the first tokens, with the targets in double brackets. */
  String shown(int most) {
    int count = Math.min(most, tokens.size());
    StringBuilder shown = new StringBuilder();
    int at = 0;
    for (int i = 0; i < count; i++) {
      int end = Math.max(at, tokens.get(i).end());
      shown
          .append(targets.get(i) && (i == 0 || !targets.get(i - 1)) ? "[[" : "")
          .append(marked, at, end)
          .append(targets.get(i) && (i + 1 == count || !targets.get(i + 1)) ? "]]" : "");
      at = end;
    }
    return shown.toString().replace(MarkedTokenizer.MARK, "");
  }
}
