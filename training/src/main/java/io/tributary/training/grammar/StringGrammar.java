package io.tributary.training.grammar;

import io.tributary.training.grammar.Shape.Kind;
import io.tributary.training.grammar.Strings.Begun;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * Reads a JSON string after its first quote.
 *
 * @param choices that it may still fit
 * @param keepsText whether a choice, or what follows, needs the text
 * @param pending the bytes of an unfinished character or escape, each as one char
 */
record StringGrammar(List<Begun> choices, boolean keepsText, String pending, ValueGrammar.Then then)
    implements Grammar {
  private static final String ESCAPED = "\"\\/\b\f\n\r\t";
  private static final String ESCAPES = "\"\\/bfnrt";

  /** By the number of its bytes in UTF-8, the first code point. */
  private static final int[] FIRST = {0, 0, 0x80, 0x800, 0x10000};

  static Grammar of(List<Strings> sets, boolean keepsText, ValueGrammar.Then then) {
    return sets.isEmpty()
        ? NOTHING
        : new StringGrammar(
            sets.stream().map(set -> new Begun(set, 0, 0, "")).toList(),
            keepsText || sets.stream().anyMatch(set -> set.list() != null),
            "",
            then);
  }

  @Override
  public Grammar after(int unsignedByte) {
    if (!pending.isEmpty() || unsignedByte == '\\' || unsignedByte >= 0x80) {
      String unit = pending + (char) unsignedByte;
      return unit.charAt(0) == '\\' ? escape(unit) : utf8(unit);
    } else if (unsignedByte == '"') {
      List<Kind> fitting = choices.stream().filter(Begun::isWhole).<Kind>map(Begun::set).toList();
      return fitting.isEmpty() ? NOTHING : then.after(fitting, choices.getFirst().text());
    }
    return unsignedByte < ' ' ? NOTHING : grown(unsignedByte, false);
  }

  @Override
  public boolean takesWords() {
    return pending.isEmpty()
        && choices.stream()
            .anyMatch(one -> one.set().isFree() && one.set().max() - one.length() > WORD_BYTES);
  }

  private Grammar grown(int character, boolean inHex) {
    String text = keepsText ? choices.getFirst().text() + Character.toString(character) : "";
    boolean needless = inHex && character >= ' ' && character <= '~';
    List<Begun> left = new ArrayList<>(choices.size());
    for (Begun choice : choices) {
      Begun longer = choice.with(character, text);
      if ((!needless || choice.set().isFree()) && longer.mayFit()) {
        left.add(longer);
      }
    }
    return left.isEmpty() ? NOTHING : new StringGrammar(left, keepsText, "", then);
  }

  private boolean mayTake(int low, int high) {
    return choices.stream().anyMatch(choice -> choice.mayTake(low, high));
  }

  /** In a list or a pattern, printable ASCII stands for itself, or a model would evade them. */
  private boolean mayTakeInHex(int low, int high) {
    return mayTake(low, Math.min(high, ' ' - 1))
        || mayTake(Math.max(low, '~' + 1), high)
        || choices.stream().anyMatch(one -> one.set().isFree() && one.mayTake(low, high));
  }

  private Grammar waiting(String unit, boolean mayFit) {
    return mayFit ? new StringGrammar(choices, keepsText, unit, then) : NOTHING;
  }

  private Grammar utf8(String unit) {
    int bytes = Integer.numberOfLeadingZeros(~unit.charAt(0) << 24);
    if (bytes < 2 || bytes > 4 || (unit.length() > 1 && unit.charAt(unit.length() - 1) >> 6 != 2)) {
      return NOTHING;
    }
    int bits = unit.charAt(0) & (0x7f >> bytes);
    for (int i = 1; i < unit.length(); i++) {
      bits = (bits << 6) | (unit.charAt(i) & 0x3f);
    }
    int missing = 6 * (bytes - unit.length());
    return missing == 0
        ? grown(bits, false)
        : waiting(
            unit, mayTake(Math.max(bits << missing, FIRST[bytes]), ((bits + 1) << missing) - 1));
  }

  private Grammar escape(String unit) {
    int at = unit.length() - 1;
    char last = unit.charAt(at);
    if (at == 1 && ESCAPES.indexOf(last) >= 0) {
      return grown(ESCAPED.charAt(ESCAPES.indexOf(last)), false);
    } else if (at % 6 < 2 ? last != "\\u".charAt(at % 6) : !HexFormat.isHexDigit(last)) {
      return NOTHING;
    }
    // The least and the greatest pair of escapes that begin like this.
    String least = unit + "\\u0000\\u0000".substring(at + 1);
    String most = unit + "\\uffff\\uffff".substring(at + 1);
    int low = HexFormat.fromHexDigits(least, 2, 6);
    int high = HexFormat.fromHexDigits(most, 2, 6);
    if (at == 5 && !Character.isSurrogate((char) low)) {
      return grown(low, true);
    }
    char[] from = {
      (char) Math.max(low, 0xd800), (char) Math.max(HexFormat.fromHexDigits(least, 8, 12), 0xdc00)
    };
    char[] to = {
      (char) Math.min(high, 0xdbff), (char) Math.min(HexFormat.fromHexDigits(most, 8, 12), 0xdfff)
    };
    boolean asPair =
        from[0] <= to[0]
            && from[1] <= to[1]
            && mayTake(Character.codePointAt(from, 0), Character.codePointAt(to, 0));
    if (at == 11) {
      return asPair ? grown(Character.codePointAt(from, 0), true) : NOTHING;
    }
    return waiting(
        unit,
        asPair
            || mayTakeInHex(low, high)
            || (at == 0 && ESCAPED.chars().anyMatch(one -> mayTake(one, one))));
  }
}
