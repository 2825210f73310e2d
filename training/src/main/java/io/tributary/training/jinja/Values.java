package io.tributary.training.jinja;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Python's meaning of strings, integers, booleans, lists and dictionaries. */
final class Values {
  private enum Absent {
    UNDEFINED,
    NONE
  }

  static final Object UNDEFINED = Absent.UNDEFINED;
  static final Object NONE = Absent.NONE;

  /** The only value that a template can change. */
  static final class Namespace {
    final Map<String, Object> fields;

    Namespace(Map<String, Object> fields) {
      this.fields = new HashMap<>(fields);
    }
  }

  private Values() {}

  static boolean isAbsent(Object value) {
    return value instanceof Absent;
  }

  static boolean truth(Object value) {
    return !isAbsent(value) && !List.of(false, 0, "", List.of(), Map.of()).contains(value);
  }

  static String printed(Object value) {
    if (isAbsent(value)) {
      return value.equals(NONE) ? "None" : "";
    }
    if (value instanceof Boolean flag) {
      return flag ? "True" : "False";
    }
    return value instanceof Integer ? value.toString() : string(value);
  }

  static String string(Object value) {
    if (value instanceof String text) {
      return text;
    }
    throw TemplateException.unsupported("another value in place of a string");
  }

  static int integer(Object value) {
    if (value instanceof Integer number) {
      return number;
    }
    throw TemplateException.unsupported("another value in place of an integer");
  }

  static List<?> items(Object value) {
    if (value instanceof List<?> list) {
      return list;
    }
    if (value instanceof Map<?, ?> map) {
      return List.copyOf(map.keySet());
    }
    return value.equals(UNDEFINED)
        ? List.of()
        : string(value).codePoints().mapToObj(Character::toString).toList();
  }

  /** Both {@code owner.key} and {@code owner[key]}. */
  static Object member(Object owner, Object key) {
    if (owner.equals(UNDEFINED)) {
      throw new TemplateException("it reads " + printed(key) + " of an undefined value");
    }
    if (owner instanceof Namespace space) {
      return member(space.fields, key);
    }
    if (owner instanceof Map<?, ?> map) {
      Object value = map.get(printed(key));
      return value == null ? UNDEFINED : value;
    }
    if (key instanceof Integer index) {
      List<?> items = items(owner);
      return index >= -items.size() && index < items.size()
          ? items.get(Math.floorMod(index, items.size()))
          : UNDEFINED;
    }
    return UNDEFINED;
  }

  static Object slice(Object owner, Object from, Object to, Object step) {
    List<?> items = items(owner);
    int size = items.size();
    int by = isAbsent(step) ? 1 : integer(step);
    int first = isAbsent(from) ? (by > 0 ? 0 : size - 1) : bound(integer(from), size, by);
    int end = isAbsent(to) ? (by > 0 ? size : -1) : bound(integer(to), size, by);
    List<?> part = range(first, end, by).stream().map(items::get).toList();
    return owner instanceof String ? joined(part, "") : part;
  }

  private static int bound(int index, int size, int step) {
    int least = step > 0 ? 0 : -1;
    return Math.max(least, Math.min(size + least, index < 0 ? index + size : index));
  }

  static List<Integer> range(int first, int end, int step) {
    if (step == 0 || Math.abs((long) end - first) > Template.MAX_CHARS) {
      throw TemplateException.unsupported("a range from " + first + " to " + end + " by " + step);
    }
    return LongStream.iterate(first, i -> step > 0 ? i < end : i > end, i -> i + step)
        .mapToObj(i -> (int) i)
        .toList();
  }

  static String joined(List<?> items, String separator) {
    if (items.stream().mapToLong(item -> (long) printed(item).length() + separator.length()).sum()
        > Template.MAX_CHARS) {
      throw TemplateException.unsupported(
          "a string of more than " + Template.MAX_CHARS + " characters");
    }
    return items.stream().map(Values::printed).collect(Collectors.joining(separator));
  }

  /** Lists can share their parts, so a comparison is paid for item by item. */
  private static boolean equal(Object left, Object right, Scope scope) {
    if (left instanceof List<?> one && right instanceof List<?> other) {
      return one.size() == other.size() && equalAt(range(0, one.size(), 1), left, right, scope);
    }
    if (left instanceof Map<?, ?> one && right instanceof Map<?, ?> other) {
      return one.size() == other.size() && equalAt(items(one), left, right, scope);
    }
    if (left instanceof String one && right instanceof String other) {
      return scope.sought(other, one).equals(scope.sought(one, other));
    }
    return counted(left).equals(counted(right));
  }

  private static Object counted(Object value) {
    return value instanceof Boolean flag ? Integer.valueOf(flag ? 1 : 0) : value;
  }

  private static boolean equalAt(List<?> keys, Object left, Object right, Scope scope) {
    return keys.stream()
        .allMatch(
            key -> truth(scope.value(same -> equal(member(left, key), member(right, key), same))));
  }

  static Object apply(String operator, Object left, Object right, Scope scope) {
    return switch (operator) {
      case "==" -> equal(left, right, scope);
      case "!=" -> !equal(left, right, scope);
      case "in" ->
          right instanceof String text
              ? text.contains(scope.sought(text, left))
              : items(right).stream().anyMatch(item -> equal(left, item, scope));
      case "<" -> integer(left) < integer(right);
      case ">" -> integer(left) > integer(right);
      case "<=" -> integer(left) <= integer(right);
      case ">=" -> integer(left) >= integer(right);
      case "~" -> printed(left) + printed(right);
      case "+" -> sum(left, right);
      case "-" -> Math.subtractExact(integer(left), integer(right));
      case "*" -> Math.multiplyExact(integer(left), integer(right));
      case "//" -> Math.floorDiv(integer(left), integer(right));
      case "%" -> Math.floorMod(integer(left), integer(right));
      default -> throw TemplateException.unsupported("the operator " + operator);
    };
  }

  private static Object sum(Object left, Object right) {
    if (left instanceof List<?> one && right instanceof List<?> other) {
      return Stream.concat(one.stream(), other.stream()).toList();
    }
    if (left instanceof String text) {
      return text + string(right);
    }
    return Math.addExact(integer(left), integer(right));
  }
}
