package io.tributary.training.jinja;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.tributary.common.config.OneLine;
import java.math.BigDecimal;
import java.util.Locale;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Writes values character for character as Python does, because the model has learned that. */
@NullMarked
public final class PythonJson {
  private static final Pattern ESCAPE = Pattern.compile("\\\\(?:u\\p{XDigit}{4}|.)");

  private PythonJson() {}

  /** As {@code json.dumps} without {@code ensure_ascii}. */
  public static String dumps(JsonNode value) {
    return written(value, ", ", ": ", "", "", false);
  }

  public static String compact(JsonNode value) {
    return written(value, ",", ":", "", "", false);
  }

  public static String indented(JsonNode value, int spaces) {
    return written(value, ",", ": ", "\n", " ".repeat(spaces), false);
  }

  /** As {@code str} of the dictionaries and lists that {@code json.loads} gives. */
  public static String repr(JsonNode value) {
    return written(value, ", ", ": ", "", "", true);
  }

  private static String written(
      JsonNode value, String comma, String colon, String line, String indent, boolean repr) {
    UnaryOperator<String> quoted = repr ? PythonJson::literal : PythonJson::string;
    if (value.isContainerNode()) {
      String inner = line + indent;
      Stream<String> parts =
          value.isArray()
              ? value.valueStream().map(item -> written(item, comma, colon, inner, indent, repr))
              : value
                  .propertyStream()
                  .map(field ->
                      quoted.apply(field.getKey())
                          + colon
                          + written(field.getValue(), comma, colon, inner, indent, repr));
      String body =
          value.isEmpty() ? "" : parts.collect(Collectors.joining(comma + inner, inner, line));
      return value.isArray() ? "[" + body + "]" : "{" + body + "}";
    } else if (value.isTextual()) {
      return quoted.apply(value.asText());
    } else if (value.isFloatingPointNumber()) {
      return real(value.doubleValue());
    } else if (repr && !value.isNumber()) {
      return value.isNull() ? "None" : value.asBoolean() ? "True" : "False";
    }
    return value.toString();
  }

  public static String string(String text) {
    return ESCAPE
        .matcher(TextNode.valueOf(text).toString())
        .replaceAll(escape -> Matcher.quoteReplacement(escape.group().toLowerCase(Locale.ROOT)));
  }

  private static String literal(String text) {
    String quote = text.contains("'") && !text.contains("\"") ? "\"" : "'";
    return text.replace("\\", "\\\\")
        .replace(quote, "\\" + quote)
        .codePoints()
        .mapToObj(each -> isPrintable(each) ? Character.toString(each) : escaped(each))
        .collect(Collectors.joining("", quote, quote));
  }

  /** Python escapes what cannot be seen, and every space but the ordinary one. */
  private static boolean isPrintable(int character) {
    String text = Character.toString(character);
    return character == ' ' || (!Character.isSpaceChar(character) && OneLine.of(text).equals(text));
  }

  private static String escaped(int character) {
    int known = "\n\r\t".indexOf(character);
    return known >= 0
        ? "\\" + "nrt".charAt(known)
        : character < 0x100
            ? "\\x%02x".formatted(character)
            : character < 0x10000 ? "\\u%04x".formatted(character) : "\\U%08x".formatted(character);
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
