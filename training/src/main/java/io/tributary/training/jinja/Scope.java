package io.tributary.training.jinja;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The variables of a block, and the bounds that all blocks of one rendering share. */
final class Scope {
  /** A step is one evaluation, one item or so many characters. So steps bound the memory too. */
  static final int CHARACTERS_A_STEP = 4;

  /** For a value that is an object of its own, such as an entry of a dictionary. */
  static final int STEPS_AN_OBJECT = 8;

  private static final int MAX_DEPTH = 400;

  private final @Nullable Scope outer;
  private final Map<String, Object> variables = new HashMap<>();
  private final Rendering rendering;

  private static final class Rendering {
    long stepsLeft;
    int depth;
  }

  Scope(long maxSteps) {
    this.outer = null;
    this.rendering = new Rendering();
    rendering.stepsLeft = maxSteps;
  }

  Scope(Scope outer) {
    this.outer = outer;
    this.rendering = outer.rendering;
    spend(STEPS_AN_OBJECT); // a macro may keep its scope alive
  }

  Object get(String name) {
    Object value = variables.get(name);
    return value != null ? value : outer == null ? Values.UNDEFINED : outer.get(name);
  }

  void set(String name, Object value) {
    spend(STEPS_AN_OBJECT);
    variables.put(name, value);
  }

  /** Evaluates an expression within the bounds. */
  Object value(Expression expression) {
    if (++rendering.depth > MAX_DEPTH) {
      throw new TemplateException("it recurses more than " + MAX_DEPTH + " deep");
    }
    spend(1);
    Object value = expression.evaluate(this);
    rendering.depth--;
    return value;
  }

  void spend(long steps) {
    rendering.stepsLeft -= steps;
    if (rendering.stepsLeft < 0) {
      throw new TemplateException("it takes too many steps");
    }
  }

  /** Pays for reading or copying a value, but not for its parts. */
  <T> T paid(T value) {
    spend(
        switch (value) {
          case String text -> 1 + text.length() / CHARACTERS_A_STEP;
          case Collection<?> items -> items.size();
          case Map<?, ?> entries -> (long) STEPS_AN_OBJECT * entries.size();
          default -> 0;
        });
    return value;
  }

  /** Pays for a search in a text at its worst, and returns what is sought. */
  String sought(String text, Object part) {
    String sought = Values.string(part);
    spend((long) text.length() * sought.length() / Long.SIZE);
    return sought;
  }
}
