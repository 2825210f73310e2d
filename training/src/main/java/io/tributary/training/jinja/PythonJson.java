package io.tributary.training.jinja;

import static io.tributary.training.jinja.Values.truth;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.OneLine;
import java.math.BigDecimal;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes values character for character as Python does, because the model has learned that. */
@NullMarked
public final class PythonJson {
  private final StringBuilder out = new StringBuilder();
  private final Scope scope;
  private String comma = ", ";
  private String colon = ": ";
  private @Nullable String indent;
  private boolean ascii;
  private boolean sorted;
  private boolean repr;

  private PythonJson(Scope scope) {
    this.scope = scope;
  }

  /** As {@code json.dumps} without {@code ensure_ascii}. */
  public static String dumps(JsonNode value) {
    return dumps(
        Template.value(value, UnaryOperator.identity()), Arguments.NONE, new Scope(Long.MAX_VALUE));
  }

  /**
   * The same with {@code ensure_ascii}, {@code indent}, {@code separators} and {@code sort_keys}.
   */
  static String dumps(Object value, Arguments options, Scope scope) {
    PythonJson json = new PythonJson(scope);
    json.ascii = truth(options.get(0));
    if (!Values.isAbsent(options.get(1))) {
      json.indent = Values.string(Values.apply("*", " ", options.get(1), scope));
      json.comma = ",";
    }
    if (!Values.isAbsent(options.get(2))) {
      json.comma = Values.string(Values.member(options.get(2), 0, scope));
      json.colon = Values.string(Values.member(options.get(2), 1, scope));
    }
    json.sorted = truth(options.get(3));
    return json.write(value, 0).toString();
  }

  /** As {@code repr}. */
  static String repr(Object value, Scope scope) {
    PythonJson python = new PythonJson(scope);
    python.repr = true;
    return python.write(value, 0).toString();
  }

  private StringBuilder write(Object value, int depth) {
    switch (value) {
      case String text -> quote(text);
      case List<?> items -> items("[", items, depth, "]");
      case Map<?, ?> entries ->
          items(
              "{", (sorted ? new TreeMap<>(scope.paid(entries)) : entries).entrySet(), depth, "}");
      case Map.Entry<?, ?> entry -> {
        quote(Values.string(entry.getKey()));
        add(colon);
        write(entry.getValue(), depth);
      }
      case Double number -> add(real(number));
      case Number number -> add(number.toString());
      case Boolean flag -> add(!repr ? flag.toString() : flag ? "True" : "False");
      default -> {
        if (!value.equals(Values.NONE)) {
          throw new TemplateException("it writes a value that is no data");
        }
        add(repr ? "None" : "null");
      }
    }
    return out;
  }

  private void items(String open, Iterable<?> items, int depth, String close) {
    add(open);
    boolean any = false;
    for (Object item : items) {
      add(any ? comma : "");
      breakLine(depth + 1);
      var _ = scope.value(_ -> write(item, depth + 1));
      any = true;
    }
    if (any) {
      breakLine(depth);
    }
    add(close);
  }

  private void breakLine(int depth) {
    if (indent != null) {
      add("\n");
      for (int level = 0; level < depth; level++) {
        add(indent);
      }
    }
  }

  private void add(String text) {
    scope.spend(1 + text.length() / Scope.CHARACTERS_A_STEP);
    out.append(text);
  }

  private void quote(String text) {
    char quote = repr && !(text.contains("'") && !text.contains("\"")) ? '\'' : '"';
    String known = repr ? "\n\r\t" : "\n\r\t\b\f";
    int at = 0;
    while (at < text.length() && isPlain(text.charAt(at))) {
      at++;
    }
    out.append(quote).append(at == scope.paid(text).length() ? text : text.substring(0, at));
    while (at < text.length()) {
      int each = repr ? text.codePointAt(at) : text.charAt(at);
      at += Character.charCount(each);
      if (each == quote || each == '\\') {
        add("\\" + (char) each);
      } else if (each >= ' ' && (each < 0x7f || standsForItself(each))) {
        out.appendCodePoint(each);
      } else if (known.indexOf(each) >= 0) {
        add("\\" + "nrtbf".charAt(known.indexOf(each)));
      } else {
        int digits = each > 0xffff ? 8 : repr && each < 0x100 ? 2 : 4;
        add("\\" + "xuU".charAt(digits / 4) + HexFormat.of().toHexDigits(each, digits));
      }
    }
    out.append(quote);
  }

  private static boolean isPlain(char character) {
    return character > '\'' ? character < 0x7f && character != '\\' : character == ' ';
  }

  /** {@code repr} escapes what cannot be seen, and every space but the ordinary one. */
  private boolean standsForItself(int character) {
    if (character == Template.UNESCAPED || !repr) {
      return character == Template.UNESCAPED || !ascii;
    }
    scope.spend(1);
    String text = Character.toString(character);
    return !Character.isSpaceChar(character) && OneLine.of(text).equals(text);
  }

  private static String real(double value) {
    if (value == 0 || !Double.isFinite(value)) {
      return Double.toString(value);
    }
    BigDecimal digits = BigDecimal.valueOf(value).stripTrailingZeros();
    int exponent = digits.precision() - digits.scale() - 1;
    return exponent < -4 || exponent >= 16
        ? digits.movePointLeft(exponent).stripTrailingZeros().toPlainString()
            + String.format(Locale.ROOT, "e%+03d", exponent)
        : digits.setScale(Math.max(1, digits.scale())).toPlainString();
  }
}
