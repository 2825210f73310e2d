package io.tributary.training.chat;

import io.tributary.training.chat.ChatText.Kind;
import io.tributary.training.chat.ChatText.Piece;
import io.tributary.training.tokens.HuggingFaceTextTokenizer;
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

  /** Tokenizes pieces as one text; {@code mark} marks the special tokens that count in a piece. */
  ChatTokens(
      List<Piece> pieces,
      Function<String, List<LocatedToken>> tokenizer,
      Function<Piece, String> mark,
      String endOfTurn) {
    StringBuilder all = new StringBuilder();
    BitSet learned = new BitSet();
    BitSet called = new BitSet();

    for (Piece piece : pieces) {
      if (piece.text().contains(MarkedTokenizer.MARK)) {
        throw new IllegalArgumentException("a message holds the noncharacter U+FDD0");
      }
      String text = mark.apply(piece);
      if (piece.kind() == Kind.CALL || piece.kind() == Kind.CALL_MARKUP) {
        called.set(all.length(), all.length() + text.length());
        learned.or(called);
      } else if (piece.kind() == Kind.ANSWER) {
        boolean afterSpace =
            !all.isEmpty() && all.charAt(all.length() - 1) == ' '; // no prompt ends with it
        learned.set(afterSpace ? all.length() - 1 : all.length(), all.length() + text.length());
      } else if (piece.kind() == Kind.END_OF_ANSWER) {
        learned.set(all.length(), all.length() + text.indexOf(endOfTurn) + endOfTurn.length());
      }
      all.append(text);

      if (all.length() > HuggingFaceTextTokenizer.MAX_TEXT) {
        throw new IllegalArgumentException(
            "a conversation has more than " + HuggingFaceTextTokenizer.MAX_TEXT + " characters");
      }
    }
    marked = all.toString();
    tokens = tokenizer.apply(marked);
    for (int i = 0; i < tokens.size(); i++) {
      targets.set(i, !learned.get(tokens.get(i).start(), tokens.get(i).end()).isEmpty());
      calls.set(
          i,
          !called.isEmpty() && !called.get(tokens.get(i).start(), tokens.get(i).end()).isEmpty());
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
