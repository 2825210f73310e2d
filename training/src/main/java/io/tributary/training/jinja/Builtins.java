package io.tributary.training.jinja;

import static io.tributary.training.jinja.Values.NONE;
import static io.tributary.training.jinja.Values.UNDEFINED;
import static io.tributary.training.jinja.Values.integer;
import static io.tributary.training.jinja.Values.items;
import static io.tributary.training.jinja.Values.member;
import static io.tributary.training.jinja.Values.printed;
import static io.tributary.training.jinja.Values.string;
import static io.tributary.training.jinja.Values.truth;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/** Functions, filters, tests and methods. An unknown one fails only when it is reached. */
final class Builtins {
  static final Map<String, Arguments.Callee> FUNCTIONS =
      Map.of(
          "dict", Builtins::dictionary,
          "namespace", (given, scope) -> new Values.Namespace(dictionary(given, scope)),
          "range",
              (given, scope) ->
                  given.count() == 1
                      ? Values.range(0, integer(given.get(0)), 1, scope)
                      : Values.range(
                          integer(given.get(0)),
                          integer(given.get(1)),
                          given.count() > 2 ? integer(given.get(2)) : 1,
                          scope));

  private Builtins() {}

  private static Map<String, Object> dictionary(Arguments given, Scope scope) {
    Map<String, Object> entries = new LinkedHashMap<>();
    for (Object key : items(given.get(0), scope)) {
      entries.put(string(key), member(given.get(0), key, scope));
    }
    entries.putAll(given.named());
    return scope.paid(entries);
  }

  static Object filter(String name, Object value, Arguments given, Scope scope) {
    return switch (name) {
      case "trim" -> method("strip", printed(value, scope), given, scope);
      case "lower", "upper", "capitalize", "replace" ->
          method(name, printed(value, scope), given, scope);
      case "items" -> value.equals(UNDEFINED) ? List.of() : method(name, value, given, scope);
      case "tojson" ->
          PythonJson.dumps(
              value, given.as(name, "ensure_ascii", "indent", "separators", "sort_keys"), scope);
      case "join" ->
          Values.joined(items(value, scope), printed(given.as(name, "d").get(0), scope), scope);
      case "default", "d" -> {
        Arguments all = given.as(name, "default_value", "boolean");
        boolean lacks = value.equals(UNDEFINED) || (truth(all.get(1)) && !truth(value));
        yield !lacks ? value : all.count() == 0 ? "" : all.get(0);
      }
      case "map", "select", "reject", "selectattr", "rejectattr", "sort", "dictsort", "unique" ->
          scope.paid(ofItems(name, value, given, scope));
      default -> {
        var _ = given.as(name);
        yield withoutArguments(name, value, scope);
      }
    };
  }

  private static Object withoutArguments(String name, Object value, Scope scope) {
    return switch (name) {
      case "string", "safe" -> printed(value, scope);
      case "length", "count" -> Values.length(value, scope);
      case "list" -> items(value, scope);
      case "first" -> member(items(value, scope), 0, scope);
      case "last" -> member(items(value, scope), -1, scope);
      case "reverse" -> Values.slice(value, NONE, NONE, -1, scope);
      case "float" -> number(value, scope);
      case "int" -> Math.toIntExact((long) number(value, scope));
      default -> throw TemplateException.unsupported("the filter " + name);
    };
  }

  /** What is no number counts as 0. */
  private static double number(Object value, Scope scope) {
    if (value instanceof String text) {
      boolean isOne =
          scope.paid(text).strip().matches("[-+]?(\\d{1,18}(\\.\\d{0,18})?|\\.\\d{1,18})");
      return isOne ? Double.parseDouble(text.strip()) : 0;
    }
    return value instanceof Number || value instanceof Boolean ? Values.real(value) : 0;
  }

  private static List<?> ofItems(String name, Object value, Arguments given, Scope scope) {
    if (name.equals("dictsort")) {
      List<?> pairs = items(method("items", value, given, scope), scope);
      return pairs.stream().sorted(order(0, false, scope)).toList();
    }
    List<?> items = truth(value) ? scope.paid(items(value, scope)) : List.of();
    return switch (name) {
      case "map" -> {
        List<Object> mapped = new ArrayList<>();
        Object attribute = given.named().get("attribute");
        for (Object item : items) {
          mapped.add(
              scope.value(_ ->
                  attribute != null && given.named().size() == 1
                      ? path(item, attribute, scope)
                      : filter(nameIn(given), item, given.from(1), scope)));
        }
        yield mapped;
      }
      case "sort" -> {
        Arguments all = given.as(name, "reverse", "case_sensitive", "attribute");
        Comparator<Object> order = order(all.get(2), truth(all.get(1)), scope);
        yield items.stream().sorted(truth(all.get(0)) ? order.reversed() : order).toList();
      }
      case "unique" -> {
        Arguments all = given.as(name, "case_sensitive", "attribute");
        Set<Object> seen = new TreeSet<>(order(all.get(1), truth(all.get(0)), scope));
        yield items.stream().filter(seen::add).toList();
      }
      default -> {
        boolean byAttribute = name.endsWith("attr");
        Arguments test = given.from(byAttribute ? 1 : 0);
        yield items.stream()
            .filter(item -> {
              Object tested = byAttribute ? path(item, given.get(0), scope) : item;
              return name.startsWith("select")
                  == (test.count() == 0
                      ? truth(tested)
                      : test(nameIn(test), tested, test.from(1), scope));
            })
            .toList();
      }
    };
  }

  /** The name of an unknown filter or test gets into the error, so it must not be a variable's. */
  private static String nameIn(Arguments given) {
    String name = string(given.get(0));
    if (!name.matches(
        "upper|lower|trim|string|tojson|length|int|(un)?defined|none|mapping|equalto|eq|ne|[=!]=|in")) {
      throw TemplateException.unsupported("another filter or test on each item");
    }
    return name;
  }

  /** Follows an attribute such as {@code function.name}. */
  private static Object path(Object item, Object attribute, Scope scope) {
    Object value = item;
    for (Object key :
        attribute instanceof String keys ? split(keys, ".", -1, scope) : List.of(attribute)) {
      value = member(value, key, scope);
    }
    return value;
  }

  private static Comparator<Object> order(Object attribute, boolean byCase, Scope scope) {
    UnaryOperator<Object> key =
        item -> {
          Object value = Values.isAbsent(attribute) ? item : path(item, attribute, scope);
          return !byCase && value instanceof String text
              ? scope.paid(text).toLowerCase(Locale.ROOT)
              : value;
        };
    return (one, other) -> Values.compare(key.apply(one), key.apply(other), scope);
  }

  static boolean test(String name, Object value, Arguments given, Scope scope) {
    return switch (name) {
      case "defined" -> !value.equals(UNDEFINED);
      case "undefined" -> value.equals(UNDEFINED);
      case "none" -> value.equals(NONE);
      case "true", "false" -> value.equals(Boolean.valueOf(name));
      case "sameas" ->
          (value instanceof Boolean || Values.isAbsent(value)) && value.equals(given.get(0));
      case "boolean" -> value instanceof Boolean;
      case "number" -> value instanceof Number || value instanceof Boolean;
      case "integer" -> value instanceof Number && !(value instanceof Double);
      case "float" -> value instanceof Double;
      case "string" -> value instanceof String;
      case "mapping" -> value instanceof Map;
      case "iterable", "sequence" ->
          value instanceof String
              || value instanceof List
              || value instanceof Map
              || value.equals(UNDEFINED);
      case "even", "odd" -> (integer(value) % 2 == 0) == name.equals("even");
      case "equalto", "eq", "==" -> Values.equal(value, given.get(0), scope);
      case "ne", "!=" -> !Values.equal(value, given.get(0), scope);
      case "in" -> truth(Values.apply(name, value, given.get(0), scope));
      default -> throw TemplateException.unsupported("the test " + name);
    };
  }

  static Object method(String name, Object owner, Arguments stated, Scope scope) {
    Arguments given =
        switch (name) {
          case "get" -> stated.as(name, "key", "default");
          case "split" -> stated.as(name, "sep", "maxsplit");
          case "replace" -> stated.as(name, "old", "new", "count");
          case "items", "keys", "values", "lower", "upper", "capitalize" -> stated.as(name);
          default -> stated.as(name, "chars");
        };
    if (owner instanceof String text) {
      return scope.paid(ofString(name, scope.paid(text), given, scope));
    } else if (!(owner instanceof Map<?, ?> entries)) {
      throw TemplateException.unsupported("the method " + name + " of such a value");
    } else if (name.equals("get")) {
      Object value = member(owner, given.get(0), scope);
      return !value.equals(UNDEFINED) ? value : given.count() > 1 ? given.get(1) : NONE;
    } else {
      return switch (name) {
        case "keys" -> items(entries, scope);
        case "values" -> List.copyOf(scope.paid(entries.values()));
        case "items" ->
            scope.paid(entries).entrySet().stream()
                .map(entry -> List.of(entry.getKey(), entry.getValue()))
                .toList();
        default -> throw TemplateException.unsupported("the method " + name);
      };
    }
  }

  private static Object ofString(String name, String text, Arguments given, Scope scope) {
    Object first = given.get(0);
    Object stripped = Values.isAbsent(first) ? PythonStrings.SPACE : first;
    int initial = text.isEmpty() ? 0 : text.offsetByCodePoints(0, 1);
    return switch (name) {
      case "strip" -> PythonStrings.strip(text, scope.sought(text, stripped));
      case "lstrip" -> PythonStrings.lstrip(text, scope.sought(text, stripped));
      case "rstrip" -> PythonStrings.rstrip(text, scope.sought(text, stripped));
      case "lower" -> text.toLowerCase(Locale.ROOT);
      case "upper" -> text.toUpperCase(Locale.ROOT);
      case "capitalize" ->
          text.substring(0, initial).toUpperCase(Locale.ROOT)
              + text.substring(initial).toLowerCase(Locale.ROOT);
      case "startswith", "endswith" ->
          (first instanceof List<?> choices ? choices : List.of(first))
              .stream()
                  .map(part -> scope.paid(string(part)))
                  .anyMatch(name.equals("startswith") ? text::startsWith : text::endsWith);
      case "split" -> split(text, first, limit(given.get(1)), scope);
      case "replace" ->
          Values.joined(
              split(text, first, limit(given.get(2)), scope), string(given.get(1)), scope);
      case "join" -> Values.joined(items(first, scope), text, scope);
      default -> throw TemplateException.unsupported("the method " + name);
    };
  }

  private static int limit(Object count) {
    return Values.isAbsent(count) ? -1 : integer(count);
  }

  /** Cuts at most so often, unless that is negative. */
  private static List<String> split(String text, Object at, int cuts, Scope scope) {
    String separator = scope.sought(scope.paid(text), at);
    if (separator.isEmpty()) {
      throw TemplateException.unsupported("an empty separator");
    }
    List<String> parts = new ArrayList<>();
    int from = 0;
    for (int end = text.indexOf(separator);
        end >= 0 && parts.size() != cuts;
        end = text.indexOf(separator, from)) {
      scope.spend(Scope.STEPS_AN_OBJECT);
      parts.add(text.substring(from, end));
      from = end + separator.length();
    }
    parts.add(text.substring(from));
    return parts;
  }
}
