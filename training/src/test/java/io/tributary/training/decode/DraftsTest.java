package io.tributary.training.decode;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.BiPredicate;
import org.junit.jupiter.api.Test;

/** Each letter is a token. */
class DraftsTest {
  /** Asks a rule what may follow the letters that it has read. */
  private static final class Bound implements TokenText.Reader {
    private final BiPredicate<String, Character> rule;
    private String read;

    Bound(String read, BiPredicate<String, Character> rule) {
      this.read = read;
      this.rule = rule;
    }

    @Override
    public byte[] next(int token) {
      read += (char) token;
      return new byte[] {(byte) token};
    }

    @Override
    public boolean allows(int token) {
      return rule.test(read, (char) token);
    }

    @Override
    public TokenText.Reader copy() {
      return new Bound(read, rule);
    }
  }

  private final Drafts drafts = new Drafts();

  private String after(String text, int max, BiPredicate<String, Character> rule) {
    Bound reader = new Bound("", rule);
    int[] draft = drafts.after(text.chars().toArray(), reader, max);
    assertThat(reader.read).isEmpty();
    return new String(draft, 0, draft.length);
  }

  private String after(String text, int max) {
    return after(text, max, (_, _) -> true);
  }

  @Test
  void theLongestMatchIsContinuedAndOfEqualOnesTheLatest() {
    assertThat(after("xab123 ab456 xab", 3)).isEqualTo("123");
    assertThat(after("ab123,ab456;ab", 3)).isEqualTo("456");
  }

  @Test
  void oneCommonTokenIsNoHint() {
    assertThat(after("ab123 xb", 3)).isEmpty();
    assertThat(after("a", 3)).isEmpty();
  }

  @Test
  void theGrammarChoosesAmongTheMatchesAndEndsTheDraft() {
    assertThat(after("ab123,ab456;ab", 5, (read, next) -> read.length() < 2 && next < '4'))
        .isEqualTo("12");
  }

  @Test
  void oneCommonTokenIsEnoughIfTheGrammarLeavesOneGuess() {
    assertThat(after("b1 b4 xb", 1, (_, next) -> next != '4')).isEqualTo("1");
    assertThat(after("b1 b2 b4 xb", 1, (_, next) -> next != '4')).isEmpty();
  }

  @Test
  void aWrongGuessAsksForALongerMatchUntilOneIsRight() {
    assertThat(after("ab1,cde2,ab", 1)).isEqualTo("1");
    assertThat(after("ab1,cde2,ab-de", 1)).isEmpty();
    assertThat(after("ab1,cde2,ab-de.cde", 1)).isEqualTo("2");
    assertThat(after("ab1,cde2,ab-de.cde2+b1", 1)).isEqualTo(",");
  }
}
