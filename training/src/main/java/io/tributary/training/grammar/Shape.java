package io.tributary.training.grammar;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The values that a schema allows. */
sealed interface Shape {
  /** Its list is filled after it is made, because a schema may refer to itself. */
  final class AnyOf implements Shape {
    final List<Shape> choices = new ArrayList<>();
  }

  /** One of true, false and null. */
  record Word(String text) implements Shape {}

  /** A string; null stands for no restriction. Lengths count code points. */
  record Text(@Nullable Set<String> among, int minLength, int maxLength, @Nullable Pattern format)
      implements Shape {
    static final Text ANY = among(null);

    static Text among(@Nullable Set<String> values) {
      return new Text(values, 0, Integer.MAX_VALUE, null);
    }
  }

  record Bound(BigDecimal value, boolean exclusive) {}

  record Numeric(boolean whole, @Nullable Bound least, @Nullable Bound most) implements Shape {}

  /** An array; {@code rest} is null if nothing may follow the first items. */
  record Items(List<Shape> first, @Nullable Shape rest, int minItems, int maxItems)
      implements Shape {}

  /** An object; {@code others} is null if it has only the named keys. */
  record Fields(Map<String, Shape> named, Set<String> required, @Nullable Shape others)
      implements Shape {}
}
