package io.tributary.training.grammar;

import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads a JSON value in every spelling: with any spaces, and with its keys in any order. */
final class ValueGrammar {
  private ValueGrammar() {}

  static Grammar of(Shape shape, int depth, Grammar then) {
    return (read, rest) -> {
      if (shape instanceof Shape.AnyOf any) {
        any.choices.forEach(choice -> of(choice, depth, then).read(read, rest));
      } else if (shape instanceof Shape.Word word) {
        Grammar.literal(word.text(), then).read(read, rest);
      } else if (shape instanceof Shape.Text text && read == '"') {
        rest.accept(StringGrammar.of(text, value -> then));
      } else if (shape instanceof Shape.Numeric number) {
        new NumberGrammar(number, "", then).read(read, rest);
      } else if (depth < JsonSchema.MAX_DEPTH) {
        if (shape instanceof Shape.Items items && read == '[') {
          rest.accept(items(items, 0, depth + 1, then));
        } else if (shape instanceof Shape.Fields fields && read == '{') {
          rest.accept(fields(fields, Set.of(), depth + 1, then));
        }
      }
    };
  }

  private static Grammar items(Shape.Items shape, int count, int depth, Grammar then) {
    Shape next = count < shape.first().size() ? shape.first().get(count) : shape.rest();
    return Grammar.spaces((read, rest) -> {
      if (read == ']' && count >= shape.minItems()) {
        rest.accept(then);
      } else if (next != null && count < shape.maxItems()) {
        Grammar item = Grammar.spaces(of(next, depth, items(shape, count + 1, depth, then)));
        (count == 0 ? item : Grammar.literal(",", item)).read(read, rest);
      }
    });
  }

  private static Grammar fields(Shape.Fields shape, Set<String> seen, int depth, Grammar then) {
    return Grammar.spaces((read, rest) -> {
      if (read == '}' && seen.containsAll(shape.required())) {
        rest.accept(then);
      } else if (shape.others() != null || seen.size() < shape.named().size()) {
        Set<String> open = new HashSet<>(shape.named().keySet());
        open.removeAll(seen);
        Grammar key =
            StringGrammar.of(
                Shape.Text.among(shape.others() == null ? open : null),
                name -> afterKey(shape, seen, name, depth, then));
        Grammar field = Grammar.spaces(Grammar.literal("\"", key));
        (seen.isEmpty() ? field : Grammar.literal(",", field)).read(read, rest);
      }
    });
  }

  private static @Nullable Grammar afterKey(
      Shape.Fields shape, Set<String> seen, String key, int depth, Grammar then) {
    Set<String> all = new HashSet<>(seen);
    if (!all.add(key)) {
      return null;
    }
    Shape value = Objects.requireNonNull(shape.named().getOrDefault(key, shape.others()));
    return Grammar.spaces(
        Grammar.literal(":", Grammar.spaces(of(value, depth, fields(shape, all, depth, then)))));
  }
}
