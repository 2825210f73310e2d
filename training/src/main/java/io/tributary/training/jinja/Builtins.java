package io.tributary.training.jinja;

import static io.tributary.training.jinja.Values.NONE;
import static io.tributary.training.jinja.Values.UNDEFINED;
import static io.tributary.training.jinja.Values.integer;
import static io.tributary.training.jinja.Values.items;
import static io.tributary.training.jinja.Values.member;
import static io.tributary.training.jinja.Values.printed;
import static io.tributary.training.jinja.Values.string;
import static io.tributary.training.jinja.Values.truth;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ContainerNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.store.Json;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/** Functions, filters, tests and methods. An unknown one fails only when it is reached. */
final class Builtins {
  static final Map<String, Arguments.Callee> FUNCTIONS =
      Map.of(
          "namespace", given -> new Values.Namespace(given.named()),
          "range",
              given ->
                  given.count() == 1
                      ? Values.range(0, integer(given.get(0)), 1)
                      : Values.range(
                          integer(given.get(0)),
                          integer(given.get(1)),
                          given.count() > 2 ? integer(given.get(2)) : 1),
          "raise_exception",
              given -> {
                throw new TemplateException("it says: " + printed(given.get(0)));
              });

  private Builtins() {}

  static Object filter(String name, Object value, Arguments given, Scope scope) {
    if (!name.equals("tojson")) {
      given.requireAtMost(name.equals("join") ? 1 : 3, name);
    }
    return switch (name) {
      case "trim" -> method("strip", printed(value), given, scope);
      case "lower", "upper", "capitalize", "replace" -> method(name, printed(value), given, scope);
      case "items" -> method(name, value, given, scope);
      case "string" -> value instanceof Map ? PythonJson.repr(tree(value, scope)) : printed(value);
      case "safe" -> printed(value);
      case "tojson" -> json(tree(value, scope), given.named());
      case "length", "count" -> items(value).size();
      case "list" -> items(value);
      case "first" -> member(items(value), 0);
      case "last" -> member(items(value), -1);
      case "reverse" -> Values.slice(value, NONE, NONE, -1);
      case "join" -> Values.joined(items(value), printed(given.get(0)));
      case "default", "d" ->
          value.equals(UNDEFINED) || (truth(given.get(1)) && !truth(value))
              ? (given.count() == 0 ? "" : given.get(0))
              : value;
      case "selectattr", "rejectattr" ->
          items(value).stream()
              .filter(item ->
                  passes(member(item, given.get(0)), given.from(1), scope)
                      == name.equals("selectattr"))
              .toList();
      default -> throw TemplateException.unsupported("the filter " + name);
    };
  }

  private static String json(JsonNode value, Map<String, Object> options) {
    if (options.isEmpty() || options.equals(Map.of("ensure_ascii", false))) {
      return PythonJson.dumps(value);
    } else if (options.equals(Map.of("separators", List.of(",", ":")))) {
      return PythonJson.compact(value);
    } else if (options.equals(Map.of("indent", 4))) {
      return PythonJson.indented(value, 4);
    }
    throw TemplateException.unsupported("these options of tojson");
  }

  /** Lists can share their parts, so each item is paid for. */
  private static JsonNode tree(Object value, Scope scope) {
    ContainerNode<?> tree =
        value instanceof Map ? Json.MAPPER.createObjectNode() : Json.MAPPER.createArrayNode();
    if (!(value instanceof Map || value instanceof List)) {
      return value instanceof String || value instanceof Number || value instanceof Boolean
          ? Json.MAPPER.valueToTree(value)
          : tree.nullNode();
    }
    for (Object item : items(value)) {
      Object part = value instanceof Map ? member(value, item) : item;
      scope.value(same -> part);
      if (tree instanceof ObjectNode fields) {
        fields.set(printed(item), tree(part, scope));
      } else {
        ((ArrayNode) tree).add(tree(part, scope));
      }
    }
    return tree;
  }

  private static boolean passes(Object value, Arguments test, Scope scope) {
    return test.count() == 0 ? truth(value) : test(string(test.get(0)), value, test.from(1), scope);
  }

  static boolean test(String name, Object value, Arguments given, Scope scope) {
    return switch (name) {
      case "defined" -> !value.equals(UNDEFINED);
      case "undefined" -> value.equals(UNDEFINED);
      case "none" -> value.equals(NONE);
      case "true", "false" -> value.equals(Boolean.valueOf(name));
      case "boolean" -> value instanceof Boolean;
      case "string" -> value instanceof String;
      case "mapping" -> value instanceof Map;
      case "iterable", "sequence" ->
          value instanceof String
              || value instanceof List
              || value instanceof Map
              || value.equals(UNDEFINED);
      case "even", "odd" -> (integer(value) % 2 == 0) == name.equals("even");
      case "equalto", "eq", "==" -> truth(Values.apply("==", value, given.get(0), scope));
      case "in", "!=" -> truth(Values.apply(name, value, given.get(0), scope));
      default -> throw TemplateException.unsupported("the test " + name);
    };
  }

  static Object method(String name, Object owner, Arguments given, Scope scope) {
    given.requireAtMost(name.equals("get") || name.equals("replace") ? 2 : 1, name);
    if (owner instanceof String text) {
      return ofString(name, text, given, scope);
    }
    if (owner instanceof Map && name.equals("get")) {
      Object value = member(owner, given.get(0));
      return !value.equals(UNDEFINED) ? value : given.count() > 1 ? given.get(1) : NONE;
    }
    if (owner instanceof Map && name.equals("items")) {
      return items(owner).stream().map(key -> List.of(key, member(owner, key))).toList();
    }
    throw TemplateException.unsupported("the method " + name);
  }

  private static Object ofString(String name, String text, Arguments given, Scope scope) {
    Object first = given.get(0);
    String stripped = first instanceof String characters ? characters : PythonStrings.SPACE;
    int initial = Math.min(1, text.length());
    return switch (name) {
      case "strip" -> PythonStrings.strip(text, stripped);
      case "lstrip" -> PythonStrings.lstrip(text, stripped);
      case "rstrip" -> PythonStrings.rstrip(text, stripped);
      case "lower" -> text.toLowerCase(Locale.ROOT);
      case "upper" -> text.toUpperCase(Locale.ROOT);
      case "capitalize" ->
          text.substring(0, initial).toUpperCase(Locale.ROOT)
              + text.substring(initial).toLowerCase(Locale.ROOT);
      case "startswith" -> text.startsWith(scope.sought(text, first));
      case "endswith" -> text.endsWith(scope.sought(text, first));
      case "split" -> split(text, first, scope);
      case "replace" -> Values.joined(split(text, first, scope), string(given.get(1)));
      case "join" -> Values.joined(items(first), text);
      default -> throw TemplateException.unsupported("the method " + name);
    };
  }

  private static List<String> split(String text, Object separator, Scope scope) {
    return List.of(text.split(Pattern.quote(scope.sought(text, separator)), -1));
  }
}
