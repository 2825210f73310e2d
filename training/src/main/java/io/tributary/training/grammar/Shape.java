package io.tributary.training.grammar;

import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

/** The values that a schema allows: those of any of its kinds. */
final class Shape {
  private static final int MAX_COST = 1_024;

  /** Set after the shape is made, because a schema may refer to itself. */
  List<Kind> kinds;

  Shape(Kind... kinds) {
    this.kinds = Arrays.asList(kinds);
  }

  /** Whether reading for all these at once would hold up the other answers. */
  static boolean areTooMany(Collection<Kind> kinds) {
    return kinds.stream().mapToLong(Kind::cost).sum() > MAX_COST;
  }

  boolean hasValues() {
    return !kinds.isEmpty();
  }

  /** Values of one JSON type. Kinds are compared by identity. */
  interface Kind {
    boolean hasValues();

    /** About how long it takes to find the tokens that fit it, where a list of strings takes 1. */
    default int cost() {
      return 1;
    }

    /** How many shapes it holds. */
    default int parts() {
      return 0;
    }

    /** Returns those that are none of these strings, numbers and words. */
    default Kind without(Collection<?> scalars) {
      return this;
    }
  }

  enum Word implements Kind {
    TRUE,
    FALSE,
    NULL;

    String text() {
      return name().toLowerCase(Locale.ROOT);
    }

    @Override
    public boolean hasValues() {
      return true;
    }

    @Override
    public Kind without(Collection<?> scalars) {
      return scalars.contains(this) ? Strings.listed(List.of()) : this;
    }
  }

  /** Arrays. */
  record Items(List<Shape> first, Shape rest, int min, int max, boolean unique) implements Kind {
    Shape at(int index) {
      return index < first.size() ? first.get(index) : rest;
    }

    @Override
    public int parts() {
      return first.size();
    }

    @Override
    public boolean hasValues() {
      return min <= max
          && IntStream.range(0, Math.min(min, first.size() + 1)).allMatch(i -> at(i).hasValues());
    }
  }

  /** Keys that an object's schema does not name, and their values. */
  record Others(Strings keys, Shape value) {}

  /**
   * Objects.
   *
   * @param ordered whether the required keys come in their order, and before any of the others
   */
  record Fields(
      Map<String, Shape> named,
      List<String> required,
      boolean ordered,
      List<Others> others,
      int min,
      int max)
      implements Kind {
    @Override
    public int parts() {
      return named.size() + others.size();
    }

    @Override
    public boolean hasValues() {
      return Math.max(min, required.size()) <= max
          && required.stream().allMatch(key -> Objects.requireNonNull(named.get(key)).hasValues())
          && (others.stream().anyMatch(other -> other.value.hasValues())
              || named.values().stream().filter(Shape::hasValues).count() >= min);
    }
  }
}
