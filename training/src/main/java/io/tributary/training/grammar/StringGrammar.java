package io.tributary.training.grammar;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads a JSON string after its first quote.
 *
 * @param pending the bytes of an unfinished character or escape, each as one char
 * @param then what follows a value; null if that value must not stand here
 */
record StringGrammar(
    Shape.Text shape, String text, String pending, Function<String, @Nullable Grammar> then)
    implements Grammar {
  private static final String ESCAPED = "\"\\/\b\f\n\r\t";
  private static final String ESCAPES = "\"\\/bfnrt";

  /** An escape without a lone surrogate, or well-formed UTF-8 (Unicode, table 3-7). */
  private static final Pattern CHARACTER =
      Pattern.compile(
          ("\\\\[\"\\\\/bfnrt]|\\\\u(?:[0-9a-cefA-CEF]H{3}|[dD][0-7]H{2}|[dD][89abAB]H{2}\\\\u[dD][c-fC-F]H{2})"
                  + "|[\\xc2-\\xdf]T|\\xe0[\\xa0-\\xbf]T|[\\xe1-\\xec\\xee\\xef]TT|\\xed[\\x80-\\x9f]T"
                  + "|\\xf0[\\x90-\\xbf]TT|[\\xf1-\\xf3]TTT|\\xf4[\\x80-\\x8f]TT")
              .replace("H", "[0-9a-fA-F]")
              .replace("T", "[\\x80-\\xbf]"));

  static Grammar of(Shape.Text shape, Function<String, @Nullable Grammar> then) {
    return new StringGrammar(shape, "", "", then);
  }

  @Override
  @SuppressWarnings("JdkObsolete")
  public void read(int unsignedByte, Consumer<Grammar> rest) {
    String unit = pending + (char) unsignedByte;
    if (unit.equals("\"")) {
      Grammar next = isWhole() ? then.apply(text) : null;
      if (next != null) {
        rest.accept(next);
      }
      return;
    }
    if (length() >= shape.maxLength()) {
      return;
    }
    if (pending.isEmpty() && unsignedByte != '\\' && unsignedByte < 0x80) {
      if (unsignedByte >= ' ') {
        grown(unit, rest);
      }
    } else {
      Matcher character = CHARACTER.matcher(unit);
      if (character.matches()) {
        grown(decoded(unit), rest);
      } else if (character.hitEnd() && mayBecomeNext(unit)) {
        rest.accept(new StringGrammar(shape, text, unit, then));
      }
    }
  }

  private int length() {
    return text.codePointCount(0, text.length());
  }

  private boolean isWhole() {
    return length() >= shape.minLength()
        && (shape.among() == null || shape.among().contains(text))
        && (shape.format() == null || shape.format().matcher(text).matches());
  }

  @SuppressWarnings("JdkObsolete")
  private void grown(String character, Consumer<Grammar> rest) {
    String longer = text + character;
    Matcher format = shape.format() == null ? null : shape.format().matcher(longer);
    if ((shape.among() == null || shape.among().stream().anyMatch(one -> one.startsWith(longer)))
        && (format == null || format.matches() || format.hitEnd())) {
      rest.accept(new StringGrammar(shape, longer, "", then));
    }
  }

  /** A formatted string is plain ASCII, so it has neither escapes nor longer characters. */
  private boolean mayBecomeNext(String unit) {
    if (shape.among() == null) {
      return shape.format() == null;
    }
    String begun = unit.startsWith("\\") ? unit.toLowerCase(Locale.ROOT) : unit;
    return shape.among().stream()
        .filter(one -> one.length() > text.length() && one.startsWith(text))
        .flatMap(one -> spellings(Character.toString(one.codePointAt(text.length()))).stream())
        .anyMatch(spelling -> spelling.startsWith(begun));
  }

  private static List<String> spellings(String character) {
    return List.of(
        new String(character.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1),
        character.chars().mapToObj("\\u%04x"::formatted).collect(Collectors.joining()));
  }

  private static String decoded(String unit) {
    if (!unit.startsWith("\\")) {
      return new String(unit.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
    } else if (unit.length() == 2) {
      return String.valueOf(ESCAPED.charAt(ESCAPES.indexOf(unit.charAt(1))));
    }
    StringBuilder character = new StringBuilder();
    for (int at = 2; at < unit.length(); at += 6) {
      character.append((char) Integer.parseInt(unit.substring(at, at + 4), 16));
    }
    return character.toString();
  }
}
