package io.tributary.training.chat;

import io.tributary.training.jinja.Template;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Tells the special tokens that a template writes from those that a message spells, which stay
 * text. A message gets a guard after each character that might begin one, so not even a template
 * that joins or shortens messages makes a token of them.
 */
final class TokenGuard {
  private static final char GUARD = Template.UNESCAPED;

  /** Templates look for these in messages. */
  private static final List<String> TAGS =
      List.of(Thought.THINK, Thought.THINK_END, "<tool_response>", "</tool_response>");

  private final Set<String> tokens;
  private final List<Integer> lengths;
  private final BitSet beginnings = new BitSet();
  private final BitSet endings = new BitSet();
  private final List<String> passInText;

  /**
   * Takes the tokens to guard.
   *
   * @param ofTools those that count in a message's text, where users have always written calls
   */
  TokenGuard(Collection<String> special, Set<String> ofTools) {
    tokens = Set.copyOf(special);
    lengths =
        tokens.stream().map(String::length).distinct().sorted(Comparator.reverseOrder()).toList();
    tokens.forEach(token -> beginnings.set(token.charAt(0)));
    tokens.forEach(token -> endings.set(token.charAt(token.length() - 1)));
    passInText =
        Stream.concat(ofTools.stream(), TAGS.stream())
            .filter(tag ->
                tokens.stream().allMatch(each -> ofTools.contains(each) || !each.startsWith(tag)))
            .toList();
  }

  /** Guards the text of a prompt or an answer. */
  String text(String text) {
    return guarded(text, passInText);
  }

  /** Guards a part of a tool, a call or a result. */
  String data(String text) {
    return guarded(text, List.of());
  }

  private String guarded(String text, List<String> passing) {
    if (text.contains(MarkedTokenizer.MARK) || text.indexOf(GUARD) >= 0) {
      throw new IllegalArgumentException("a message holds the noncharacter U+FDD0 or U+FDD1");
    }
    StringBuilder guarded = new StringBuilder(0);
    int copied = 0;
    for (int at = 0; at < text.length(); at++) {
      char first = text.charAt(at);
      int from = at;
      if (beginnings.get(first)
          && (first == '<' || first == '[' || tokenLength(text, at) > 0)
          && passing.stream().noneMatch(tag -> text.startsWith(tag, from))) {
        guarded.append(text, copied, at + 1).append(GUARD);
        copied = at + 1;
      }
    }
    return copied == 0 ? text : guarded.append(text, copied, text.length()).toString();
  }

  /** Marks the tokens in what a template has written, and takes the guards out. */
  String marked(String text) {
    StringBuilder marked = new StringBuilder(text.length() + 16);
    int copied = 0;
    for (int at = 0; at < text.length(); at++) {
      char first = text.charAt(at);
      if (first == GUARD) {
        marked.append(text, copied, at);
        copied = at + 1;
      } else if (beginnings.get(first) && beginsWithToken(text, at)) {
        marked.append(text, copied, at).append(MarkedTokenizer.MARK);
        copied = at;
        at += tokenLength(text, at) - 1;
      }
    }
    return marked.append(text, copied, text.length()).toString();
  }

  /** Whether the template has written a token at a place. */
  boolean beginsWithToken(String text, int at) {
    return !(at + 1 < text.length() && text.charAt(at + 1) == GUARD) && tokenLength(text, at) > 0;
  }

  /** Returns the length of the longest guarded token that begins at this index, or 0. */
  private int tokenLength(String text, int at) {
    for (int length : lengths) {
      if (at + length <= text.length()
          && endings.get(text.charAt(at + length - 1))
          && tokens.contains(text.substring(at, at + length))) {
        return length;
      }
    }
    return 0;
  }
}
