package io.tributary.training.jinja;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * A parsed Jinja template, which any thread may render. Everything that goes wrong is a {@link
 * TemplateException}, whose message never quotes a variable.
 */
public final class Template {
  /** Python's {@code None}, as the value of a variable. */
  public static final Object NONE = Values.NONE;

  /** A noncharacter that no filter escapes, so that a caller can mark places in its strings. */
  public static final char UNESCAPED = '\uFDD1';

  static final int MAX_CHARS = 250_000;

  /** The steps that one rendering may take. Each character of its input allows a few more. */
  static final int MAX_STEPS = 5_000_000;

  private static final int STEPS_AN_INPUT_CHARACTER = 8;

  private final String text;
  private final StatementParser.Statement body;

  /** Parses a template. */
  public Template(String text) {
    if (text.length() > MAX_CHARS) {
      throw new TemplateException("it has more than " + MAX_CHARS + " characters");
    }
    this.text = text;
    body = StatementParser.parse(text);
  }

  /** A function of one string, as the value of a variable. */
  public static Object function(UnaryOperator<String> function) {
    return (Arguments.Callee) (given, _) -> function.apply(Values.string(given.get(0)));
  }

  /** Returns JSON as the value of a variable, with a change to each string and key. */
  public static Object value(JsonNode json, UnaryOperator<String> change) {
    if (json.isObject()) {
      Map<String, Object> fields = new LinkedHashMap<>();
      json.forEachEntry((key, value) -> fields.put(change.apply(key), value(value, change)));
      return fields;
    } else if (json.isArray()) {
      List<Object> items = new ArrayList<>(json.size());
      json.forEach(item -> items.add(value(item, change)));
      return items;
    }
    return switch (json.getNodeType()) {
      case STRING -> change.apply(json.asText());
      case NUMBER -> json.isIntegralNumber() ? json.numberValue() : (Object) json.doubleValue();
      case BOOLEAN -> json.booleanValue();
      default -> NONE;
    };
  }

  /**
   * Renders it.
   *
   * @param variables strings, numbers, booleans, and lists and maps of them
   * @param characters of their strings, since a longer input needs more steps
   */
  public String render(Map<String, ?> variables, long characters) {
    Scope scope = new Scope(MAX_STEPS + STEPS_AN_INPUT_CHARACTER * characters);
    Builtins.FUNCTIONS.forEach(scope::set);
    scope.set("raise_exception", (Arguments.Callee) (given, _) -> raise(given.get(0)));
    variables.forEach(scope::set);
    try {
      return body.output(scope);
    } catch (ArithmeticException e) {
      throw new TemplateException("its arithmetic fails");
    }
  }

  /** A message that the template has computed may hold its input. */
  private Object raise(Object message) {
    throw new TemplateException(
        message instanceof String words && words.length() < 1_000 && text.contains(words)
            ? "it says: " + words
            : "it raises an error");
  }
}
