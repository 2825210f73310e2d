package io.tributary.training.grammar;

import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;

/**
 * What may follow the bytes that were read so far. It is immutable, and it takes a byte only if the
 * text can still be finished.
 */
@FunctionalInterface
public interface Grammar {
  /** A model that may write white space for ever sometimes does. */
  int MAX_SPACES = 64;

  int MAX_LINE_BREAKS = 4;

  /** The most bytes in a word of {@link #takesWords}. */
  int WORD_BYTES = 16;

  /** What follows a byte that does not fit. */
  Grammar NOTHING = _ -> Grammar.NOTHING;

  /** Past one of our limits. The text ends unfinished, since to forbid the byte would change it. */
  Grammar CUT_OFF = _ -> Grammar.CUT_OFF;

  Grammar END =
      new Grammar() {
        @Override
        public Grammar after(int unsignedByte) {
          return NOTHING;
        }

        @Override
        public boolean mayEnd() {
          return true;
        }
      };

  Grammar after(int unsignedByte);

  default Grammar after(byte[] bytes) {
    Grammar rest = this;
    for (int i = 0; i < bytes.length && rest.fits(); i++) {
      rest = rest.after(bytes[i] & 0xff);
    }
    return rest;
  }

  default Grammar after(String text) {
    return after(text.getBytes(StandardCharsets.UTF_8));
  }

  default boolean fits() {
    return !equals(NOTHING);
  }

  default boolean mayEnd() {
    return false;
  }

  /** True only if every short run of letters, digits and spaces fits. It saves asking for each. */
  default boolean takesWords() {
    return false;
  }

  default boolean matches(String text) {
    return after(text).mayEnd();
  }

  /** Makes a grammar that needs a byte only when it reads one, so that it may contain itself. */
  static Grammar later(Supplier<Grammar> grammar) {
    return read -> grammar.get().after(read);
  }

  static Grammar either(Grammar one, Grammar other) {
    if (!one.fits() || !other.fits()) {
      return one.fits() ? one : other;
    }
    return new Grammar() {
      @Override
      public Grammar after(int unsignedByte) {
        return either(one.after(unsignedByte), other.after(unsignedByte));
      }

      @Override
      public boolean mayEnd() {
        return one.mayEnd() || other.mayEnd();
      }
    };
  }

  /** Reads {@code then} after white space and a mark, and any other text as usual. */
  static Grammar ifBegins(String mark, Grammar then, Grammar usual) {
    return ifBegins(spaces(literal(mark, END)), then, usual);
  }

  private static Grammar ifBegins(Grammar mark, Grammar then, Grammar usual) {
    if (!mark.fits() || mark.mayEnd()) {
      return mark.fits() ? then : usual;
    }
    return new Grammar() {
      @Override
      public Grammar after(int unsignedByte) {
        return ifBegins(mark.after(unsignedByte), then, usual.after(unsignedByte));
      }

      @Override
      public boolean mayEnd() {
        return usual.mayEnd();
      }
    };
  }

  static Grammar literal(String text, Grammar then) {
    Grammar all = then;
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    for (int i = bytes.length - 1; i >= 0; i--) {
      int wanted = bytes[i] & 0xff;
      Grammar later = all;
      all = read -> read == wanted ? later : NOTHING;
    }
    return all;
  }

  /** Allows just enough white space to end a number: a model that wants prose would write more. */
  static Grammar lastSpaces() {
    return spaces(2, 2, END);
  }

  static Grammar spaces(Grammar then) {
    return spaces(MAX_SPACES, MAX_LINE_BREAKS, then);
  }

  private static Grammar spaces(int most, int breaks, Grammar then) {
    return new Grammar() {
      @Override
      public Grammar after(int unsignedByte) {
        if (" \t\r\n".indexOf(unsignedByte) < 0) {
          return then.after(unsignedByte);
        }
        int left = unsignedByte == '\n' ? breaks - 1 : breaks;
        return most > 0 && left >= 0 ? spaces(most - 1, left, then) : NOTHING;
      }

      @Override
      public boolean mayEnd() {
        return then.mayEnd();
      }
    };
  }
}
