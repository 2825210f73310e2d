package io.tributary.common.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.util.regex.Pattern;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class OneLineTest {
  /** By the JDK's own table of properties: controls, formats, surrogates, private, unassigned. */
  private static final Pattern UNSEEN = Pattern.compile("[\\p{C}\\p{Zl}\\p{Zp}]");

  @Test
  void aFailedFileSaysWhyInWords() {
    assertThat(OneLine.of(new AccessDeniedException("a"))).isEqualTo("a: permission denied");
    assertThat(OneLine.of(new FileSystemException("a", null, "Is full"))).isEqualTo("a: Is full");
  }

  @Test
  @Tag("slow")
  void noCharacterThatIsNotSeenPassesAndEveryOtherDoes() {
    for (int c = 0; c <= Character.MAX_CODE_POINT; c++) {
      String character = Character.toString(c);
      String line = OneLine.of("a" + character + "b");
      if (UNSEEN.matcher(character).matches()) {
        assertThat(line).as("U+%04X", c).isIn("a?b", "a b");
      } else if (!line.equals("a" + character + "b")) { // 300,000 assertions would take seconds
        throw new AssertionError("U+%04X became %s".formatted(c, line));
      }
    }
  }

  @Test
  void aPeersWordsCannotSteerATerminal() {
    assertThat(OneLine.of("not\u202etonight\u009b31m\u001b[2J\ufeff, Zoë\r\n"))
        .isEqualTo("not?tonight?31m?[2J?, Zoë");
    assertThat(OneLine.of("one\ntwo\u2028three\u2029four\u0085five\tsix"))
        .isEqualTo("one two three four five six");
  }

  @Property(tries = 200)
  void anyTextIsCutToItsBoundInWholeCharacters(@ForAll String text) {
    String line = OneLine.of(text.repeat(3), 20);
    assertThat(line.codePointCount(0, line.length())).isLessThanOrEqualTo(20);
    // Persian is spelled with joiners after its letters, so those stay.
    assertThat(line.replaceAll("(?<=[\\u0620-\\u0dff])[\u200c\u200d]", ""))
        .doesNotContainPattern(UNSEEN);
  }

  @Test
  void aCutIsSeenAndAFailureWithoutWordsIsNamed() {
    assertThat(OneLine.of("0123456789", 10)).isEqualTo("0123456789");
    assertThat(OneLine.of("0123456789a", 10)).isEqualTo("0123456...");
    assertThat(OneLine.of("😀".repeat(11), 10)).isEqualTo("😀".repeat(7) + "...");
    assertThat(OneLine.of(new IllegalStateException(" "))).isEqualTo("IllegalStateException");
    assertThat(OneLine.of(new IllegalStateException("full"))).isEqualTo("full");
  }
}
