package io.tributary.training.jinja;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The variables of a block, and what all blocks of one rendering share. */
final class Scope {
  /** In steps, characters and items. */
  private static final long MAX_WORK = 5_000_000;

  private static final int MAX_DEPTH = 400;

  private final @Nullable Scope outer;
  private final Map<String, Object> variables = new HashMap<>();
  private final Rendering rendering;

  private static final class Rendering {
    final BiConsumer<String, String> searches;
    long work;
    int depth;

    Rendering(BiConsumer<String, String> searches) {
      this.searches = searches;
    }
  }

  Scope(BiConsumer<String, String> searches) {
    this.outer = null;
    this.rendering = new Rendering(searches);
  }

  Scope(Scope outer) {
    this.outer = outer;
    this.rendering = outer.rendering;
  }

  Object get(String name) {
    Object value = variables.get(name);
    return value != null ? value : outer == null ? Values.UNDEFINED : outer.get(name);
  }

  void set(String name, Object value) {
    variables.put(name, value);
  }

  /** Evaluates an expression within the bounds. */
  Object value(Expression expression) {
    if (++rendering.depth > MAX_DEPTH) {
      throw new TemplateException("it recurses more than " + MAX_DEPTH + " deep");
    }
    Object value = expression.evaluate(this);
    rendering.depth--;
    spend(
        1L
            + (value instanceof String text
                ? text.length()
                : value instanceof List<?> list ? list.size() : 0));
    return value;
  }

  void spend(long work) {
    rendering.work += work;
    if (rendering.work > MAX_WORK) {
      throw new TemplateException("it takes more than " + MAX_WORK + " steps");
    }
  }

  /** Reports that the template looks for something in a text, and returns what. */
  String sought(String text, Object part) {
    String sought = Values.string(part);
    spend((long) text.length() * sought.length() / Long.SIZE);
    rendering.searches.accept(text, sought);
    return sought;
  }
}
