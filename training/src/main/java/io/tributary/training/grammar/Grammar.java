package io.tributary.training.grammar;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** What may follow the bytes that were read so far. It is immutable. */
@FunctionalInterface
public interface Grammar {
  /** Bounds the work for a byte. Further readings of a text are given up, which allows less. */
  int MAX_READINGS = 1_024;

  /** A model that may write white space for ever sometimes does. */
  int MAX_SPACES = 64;

  Grammar NOTHING = (_, _) -> {};

  Grammar END =
      new Grammar() {
        @Override
        public void read(int unsignedByte, Consumer<Grammar> rest) {}

        @Override
        public boolean mayEnd() {
          return true;
        }
      };

  /** Gives what may follow one more byte, for each way in which it fits. */
  void read(int unsignedByte, Consumer<Grammar> rest);

  default boolean mayEnd() {
    return false;
  }

  /** Returns the ways in which a text may go on after these bytes; none if they do not fit. */
  default List<Grammar> after(byte[] bytes) {
    List<Grammar> readings = List.of(this);
    for (int i = 0; i < bytes.length && !readings.isEmpty(); i++) {
      List<Grammar> next = new ArrayList<>(2);
      for (Grammar reading : readings) {
        reading.read(bytes[i] & 0xff, next::add);
      }
      readings = next.subList(0, Math.min(next.size(), MAX_READINGS));
    }
    return readings;
  }

  default Grammar after(String text) {
    List<Grammar> readings = after(text.getBytes(StandardCharsets.UTF_8));
    return readings.isEmpty() ? NOTHING : anyOf(readings);
  }

  /** Makes a grammar that cannot be empty only when it is read, so that it may contain itself. */
  static Grammar later(Supplier<Grammar> grammar) {
    return (read, rest) -> grammar.get().read(read, rest);
  }

  /** Reads {@code then} after a text that begins with a mark, and any other text as usual. */
  static Grammar ifBegins(String mark, Grammar then, Grammar usual) {
    return anyOf(List.of(spaces(literal(mark, then)), usual));
  }

  default boolean matches(String text) {
    return after(text.getBytes(StandardCharsets.UTF_8)).stream().anyMatch(Grammar::mayEnd);
  }

  static Grammar anyOf(List<Grammar> choices) {
    return choices.size() == 1
        ? choices.get(0)
        : new Grammar() {
          @Override
          public void read(int unsignedByte, Consumer<Grammar> rest) {
            choices.forEach(choice -> choice.read(unsignedByte, rest));
          }

          @Override
          public boolean mayEnd() {
            return choices.stream().anyMatch(Grammar::mayEnd);
          }
        };
  }

  static Grammar literal(String text, Grammar then) {
    Grammar all = then;
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    for (int i = bytes.length - 1; i >= 0; i--) {
      int wanted = bytes[i] & 0xff;
      Grammar later = all;
      all =
          (read, rest) -> {
            if (read == wanted) {
              rest.accept(later);
            }
          };
    }
    return all;
  }

  static Grammar spaces(Grammar then) {
    return spaces(MAX_SPACES, then);
  }

  private static Grammar spaces(int most, Grammar then) {
    return new Grammar() {
      @Override
      public void read(int unsignedByte, Consumer<Grammar> rest) {
        if (" \t\r\n".indexOf(unsignedByte) < 0) {
          then.read(unsignedByte, rest);
        } else if (most > 0) {
          rest.accept(spaces(most - 1, then));
        }
      }

      @Override
      public boolean mayEnd() {
        return then.mayEnd();
      }
    };
  }
}
