package io.tributary.training.jinja;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Python's meaning of strings, numbers, booleans, lists and dictionaries. */
final class Values {
  private enum Absent {
    UNDEFINED,
    NONE
  }

  static final Object UNDEFINED = Absent.UNDEFINED;
  static final Object NONE = Absent.NONE;

  /** As in Jinja's sandbox. */
  private static final int MAX_RANGE = 100_000;

  /** The only value that a template can change. */
  static final class Namespace {
    final Map<String, Object> fields;

    Namespace(Map<String, Object> fields) {
      this.fields = fields;
    }
  }

  /** The variable {@code loop}. */
  static final class Loop {
    private final List<?> items;
    private final int at;

    Loop(List<?> items, int at) {
      this.items = items;
      this.at = at;
    }

    private Object member(String name) {
      int left = items.size() - at;
      return switch (name) {
        case "index0" -> at;
        case "index" -> at + 1;
        case "revindex0" -> left - 1;
        case "revindex" -> left;
        case "first" -> at == 0;
        case "last" -> left == 1;
        case "length" -> items.size();
        case "previtem" -> at == 0 ? UNDEFINED : items.get(at - 1);
        case "nextitem" -> left == 1 ? UNDEFINED : items.get(at + 1);
        default -> UNDEFINED;
      };
    }
  }

  private Values() {}

  static boolean isAbsent(Object value) {
    return value instanceof Absent;
  }

  static boolean truth(Object value) {
    return switch (value) {
      case Boolean flag -> flag;
      case String text -> !text.isEmpty();
      case List<?> items -> !items.isEmpty();
      case Map<?, ?> entries -> !entries.isEmpty();
      case Number number -> number.doubleValue() != 0;
      default -> !isAbsent(value);
    };
  }

  static String printed(Object value, Scope scope) {
    return value instanceof String text
        ? text
        : value.equals(UNDEFINED) ? "" : PythonJson.repr(value, scope);
  }

  static String string(Object value) {
    if (value instanceof String text) {
      return text;
    }
    throw new TemplateException("it takes another value for a string");
  }

  static int integer(Object value) {
    if (counted(value) instanceof Integer number) {
      return number;
    }
    throw new TemplateException("it takes another value for a small integer");
  }

  private static Object counted(Object value) {
    return value instanceof Boolean flag ? Integer.valueOf(flag ? 1 : 0) : value;
  }

  static List<?> items(Object value, Scope scope) {
    if (value instanceof List<?> list) {
      return list;
    } else if (value instanceof Map<?, ?> map) {
      return List.copyOf(scope.paid(map.keySet()));
    }
    String text = value.equals(UNDEFINED) ? "" : string(value);
    scope.spend((long) Scope.STEPS_AN_OBJECT * text.length());
    return text.codePoints().mapToObj(Character::toString).toList();
  }

  static int length(Object value, Scope scope) {
    return switch (value) {
      case String text -> scope.paid(text).codePointCount(0, text.length());
      case Map<?, ?> entries -> entries.size();
      default -> items(value, scope).size();
    };
  }

  /** Both {@code owner.key} and {@code owner[key]}. */
  static Object member(Object owner, Object key, Scope scope) {
    if (owner.equals(UNDEFINED)) {
      throw new TemplateException("it reads a part of an undefined value");
    } else if (key instanceof String name) {
      Object value =
          switch (owner) {
            case Map<?, ?> entries -> entries.get(scope.paid(name));
            case Namespace space -> space.fields.get(scope.paid(name));
            case Loop loop -> loop.member(name);
            default -> null;
          };
      return value == null ? UNDEFINED : value;
    } else if (key instanceof Integer index && (owner instanceof List || owner instanceof String)) {
      int size = length(owner, scope);
      if (index >= -size && index < size) {
        int at = Math.floorMod(index, size);
        return owner instanceof List<?> items ? items.get(at) : slice(owner, at, at + 1, 1, scope);
      }
    }
    return UNDEFINED;
  }

  static Object slice(Object owner, Object from, Object to, Object step, Scope scope) {
    int size = length(owner, scope);
    int by = isAbsent(step) ? 1 : integer(step);
    int first = isAbsent(from) ? (by > 0 ? 0 : size - 1) : bound(integer(from), size, by);
    int end = isAbsent(to) ? (by > 0 ? size : -1) : bound(integer(to), size, by);
    IntStream places = places(first, end, by);
    if (owner instanceof String text) {
      int[] all = text.codePoints().toArray();
      int[] part = places.map(at -> all[at]).toArray();
      return scope.paid(new String(part, 0, part.length));
    }
    return scope.paid(places.mapToObj(items(owner, scope)::get).toList());
  }

  private static int bound(int index, int size, int step) {
    int least = step > 0 ? 0 : -1;
    return Math.max(least, Math.min(size + least, index < 0 ? index + size : index));
  }

  private static IntStream places(int first, int end, int step) {
    return IntStream.range(0, Math.toIntExact(Math.ceilDiv((long) end - first, step)))
        .map(i -> first + i * step);
  }

  static List<Integer> range(int first, int end, int step, Scope scope) {
    List<Integer> range = places(first, end, step).limit(MAX_RANGE + 1L).boxed().toList();
    if (range.size() > MAX_RANGE) {
      throw TemplateException.unsupported("a range of more than " + MAX_RANGE + " numbers");
    }
    scope.spend(3L * range.size());
    return range;
  }

  static String joined(List<?> items, String separator, Scope scope) {
    StringBuilder all = new StringBuilder();
    for (int i = 0; i < items.size(); i++) {
      all.append(scope.paid(i == 0 ? "" : separator));
      all.append(scope.paid(printed(items.get(i), scope)));
    }
    return all.toString();
  }

  /** Lists can share their parts, so a comparison is paid for item by item. */
  static boolean equal(Object left, Object right, Scope scope) {
    scope.spend(1);
    if (left instanceof String one && right instanceof String other) {
      return one.length() == other.length() && scope.paid(one).equals(other);
    } else if (left instanceof List<?> one && right instanceof List<?> other) {
      return one.size() == other.size()
          && equalAt(range(0, one.size(), 1, scope), left, right, scope);
    } else if (left instanceof Map<?, ?> one && right instanceof Map<?, ?> other) {
      return one.size() == other.size() && equalAt(items(one, scope), left, right, scope);
    } else if (counted(left) instanceof Number && counted(right) instanceof Number) {
      return compare(left, right, scope) == 0;
    }
    return left.equals(right);
  }

  private static boolean equalAt(List<?> keys, Object left, Object right, Scope scope) {
    for (Object key : keys) {
      if (!truth(
          scope.value(_ -> equal(member(left, key, scope), member(right, key, scope), scope)))) {
        return false;
      }
    }
    return true;
  }

  static int compare(Object left, Object right, Scope scope) {
    scope.spend(1);
    if (left instanceof String one && right instanceof String other) {
      return scope.paid(one).compareTo(other);
    } else if (counted(left) instanceof Integer one && counted(right) instanceof Integer other) {
      return one.compareTo(other);
    } else if (left instanceof Double || right instanceof Double) {
      return Double.compare(
          real(left) + 0.0, real(right) + 0.0); // the sum takes the sign from a zero
    }
    return exact(left, scope).compareTo(exact(right, scope));
  }

  static double real(Object value) {
    if (counted(value) instanceof Number number) {
      return number.doubleValue();
    }
    throw new TemplateException("it takes another value for a number");
  }

  private static BigDecimal exact(Object value, Scope scope) {
    return real(value) == 0 ? BigDecimal.ZERO : new BigDecimal(printed(counted(value), scope));
  }

  static Object apply(String operator, Object left, Object right, Scope scope) {
    return switch (operator) {
      case "==" -> equal(left, right, scope);
      case "!=" -> !equal(left, right, scope);
      case "in" ->
          switch (right) {
            case String text -> scope.paid(text).contains(scope.sought(text, left));
            case Map<?, ?> entries ->
                left instanceof String key && entries.containsKey(scope.paid(key));
            default -> items(right, scope).stream().anyMatch(item -> equal(left, item, scope));
          };
      case "<" -> compare(left, right, scope) < 0;
      case ">" -> compare(left, right, scope) > 0;
      case "<=" -> compare(left, right, scope) <= 0;
      case ">=" -> compare(left, right, scope) >= 0;
      case "~" -> apply("+", printed(left, scope), printed(right, scope), scope);
      default ->
          left instanceof String || left instanceof List
              ? ofSequence(operator, left, right, scope)
              : arithmetic(operator, left, right);
    };
  }

  private static Object ofSequence(String operator, Object left, Object right, Scope scope) {
    if (operator.equals("+") && left instanceof List<?> one && right instanceof List<?> other) {
      List<Object> both = new ArrayList<>(scope.paid(one));
      both.addAll(scope.paid(other));
      return both;
    } else if (operator.equals("+")) {
      return scope.paid(string(left)) + scope.paid(string(right));
    } else if (operator.equals("*")) {
      int times = Math.max(0, integer(right));
      scope.spend((long) string(left).length() * times / Scope.CHARACTERS_A_STEP);
      return string(left).repeat(times);
    }
    throw TemplateException.unsupported("the operator " + operator + " on a string or a list");
  }

  private static Object arithmetic(String operator, Object left, Object right) {
    if (operator.equals("/") || left instanceof Double || right instanceof Double) {
      double result =
          switch (operator) {
            case "+" -> real(left) + real(right);
            case "-" -> real(left) - real(right);
            case "*" -> real(left) * real(right);
            case "/" -> real(left) / real(right);
            default -> Double.NaN;
          };
      if (!Double.isFinite(result)) {
        throw new ArithmeticException();
      }
      return result;
    }
    return switch (operator) {
      case "+" -> Math.addExact(integer(left), integer(right));
      case "-" -> Math.subtractExact(integer(left), integer(right));
      case "*" -> Math.multiplyExact(integer(left), integer(right));
      case "//" -> Math.floorDivExact(integer(left), integer(right));
      default -> Math.floorMod(integer(left), integer(right));
    };
  }
}
