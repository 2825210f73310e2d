package io.tributary.training.jinja;

import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;

/** A parsed Jinja template. Everything that goes wrong is a {@link TemplateException}. */
public final class Template {
  /** Python's {@code None}, as the value of a variable. */
  public static final Object NONE = Values.NONE;

  static final int MAX_CHARS = 100_000;

  private final StatementParser.Statement body;

  /** Parses a template. */
  public Template(String text) {
    if (text.length() > MAX_CHARS) {
      throw new TemplateException("it has more than " + MAX_CHARS + " characters");
    }
    body = StatementParser.parse(text);
  }

  /** A function of one string, as the value of a variable. */
  public static Object function(UnaryOperator<String> function) {
    return (Arguments.Callee) given -> function.apply(Values.string(given.get(0)));
  }

  /**
   * Renders it.
   *
   * @param variables strings, integers, booleans, and lists and maps of them
   * @param searches is told each text in which the template looks for something, and for what
   */
  public String render(Map<String, ?> variables, BiConsumer<String, String> searches) {
    Scope scope = new Scope(searches);
    Builtins.FUNCTIONS.forEach(scope::set);
    variables.forEach(scope::set);
    try {
      return body.output(scope);
    } catch (ArithmeticException e) {
      throw new TemplateException("its arithmetic fails: " + e.getMessage());
    }
  }
}
