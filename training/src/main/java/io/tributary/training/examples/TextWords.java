package io.tributary.training.examples;

import io.tributary.common.model.Span;
import io.tributary.training.tokens.LocatedToken;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** The words of a text, each with its first token, at which a tagger answers for it. */
public final class TextWords {
  /** Scripts without spaces, in which any token may begin a word. */
  private static final Set<Character.UnicodeScript> UNSPACED =
      EnumSet.of(
          Character.UnicodeScript.HAN,
          Character.UnicodeScript.HIRAGANA,
          Character.UnicodeScript.KATAKANA,
          Character.UnicodeScript.THAI,
          Character.UnicodeScript.LAO,
          Character.UnicodeScript.KHMER,
          Character.UnicodeScript.MYANMAR);

  /** A word's characters, and the index of its first token. */
  public record Word(int start, int end, int token) {}

  private final int[] tokens;
  private final List<Word> found = new ArrayList<>();
  private final List<Word> words;

  /**
   * Tokenizes a text whole.
   *
   * @param given its words, of which those without a token are left out; if there are none, words
   *     end at spaces and punctuation
   */
  public TextWords(TextInput.Encoder encoder, String text, List<Span> given) {
    List<LocatedToken> located = encoder.tokenizer().locate(text);
    tokens = located.stream().mapToInt(LocatedToken::id).toArray();
    for (int i = 0; i < tokens.length; i++) {
      add(text, located.get(i), i);
    }
    words =
        given.isEmpty() ? found.stream().map(word -> trimmed(text, word)).toList() : aligned(given);
  }

  /** Some tokens hold punctuation too, such as "2014." in XLM-R. That is no part of an entity. */
  private static Word trimmed(String text, Word word) {
    int start = word.start();
    int end = word.end();
    while (start < end && ",:;(".indexOf(text.charAt(start)) >= 0) {
      start++;
    }
    while (start < end && ".,:;)".indexOf(text.charAt(end - 1)) >= 0) {
      end--;
    }
    return start < end ? new Word(start, end, word.token()) : word;
  }

  private void add(String text, LocatedToken token, int index) {
    int start = token.start();
    int end = token.end();
    while (start < end && isSpace(text.charAt(start))) {
      start++;
    }
    while (start < end && isSpace(text.charAt(end - 1))) {
      end--;
    }
    if (start == end) {
      return;
    }
    while (end < text.length() && isMark(text.charAt(end))) {
      end++; // an accent that the tokenizer has stripped
    }
    Word last = found.isEmpty() ? null : found.get(found.size() - 1);
    if (last != null
        && (start < last.end()
            || (text.substring(last.end(), start).chars().noneMatch(TextWords::isSpace)
                && joins(text.codePointBefore(last.end()))
                && joins(text.codePointAt(start))))) {
      found.set(found.size() - 1, new Word(last.start(), Math.max(last.end(), end), last.token()));
    } else {
      found.add(new Word(start, end, index));
    }
  }

  private static boolean isSpace(int character) {
    return Character.isWhitespace(character) || Character.isSpaceChar(character);
  }

  private static boolean isMark(int character) {
    int type = Character.getType(character);
    return type == Character.NON_SPACING_MARK || type == Character.COMBINING_SPACING_MARK;
  }

  private static boolean joins(int character) {
    return (Character.isLetterOrDigit(character) || isMark(character))
        && !UNSPACED.contains(Character.UnicodeScript.of(character));
  }

  private List<Word> aligned(List<Span> given) {
    List<Word> aligned = new ArrayList<>();
    int at = 0;
    for (Span word : given) {
      while (at < found.size() && found.get(at).start() < word.start()) {
        at++;
      }
      if (at < found.size() && found.get(at).start() < word.end()) {
        aligned.add(new Word(word.start(), word.end(), found.get(at).token()));
      }
    }
    return aligned;
  }

  /** In the order of the text. */
  public List<Word> words() {
    return words;
  }

  /** The words that the text would have if none were given: O'Brien is three. */
  List<Word> pieces() {
    return found;
  }

  int[] tokens() {
    return tokens;
  }
}
