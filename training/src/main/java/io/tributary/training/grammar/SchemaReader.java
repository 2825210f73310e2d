package io.tributary.training.grammar;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.OneLine;
import io.tributary.training.grammar.Shape.AnyOf;
import io.tributary.training.grammar.Shape.Bound;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Turns the keywords of a JSON Schema into a {@link Shape}, and lists those that it leaves out. */
final class SchemaReader {
  /** These do not change which values are valid. */
  private static final Set<String> NOTES =
      words(
          "$schema $comment $defs definitions title description default examples deprecated readOnly writeOnly discriminator");

  private static final Set<String> KEYWORDS =
      words(
          "type enum const properties required additionalProperties items prefixItems minItems maxItems minLength maxLength format minimum maximum exclusiveMinimum exclusiveMaximum");
  private static final List<String> TYPES =
      List.of("object", "array", "string", "number", "boolean", "null");

  private static final String DATE =
      "(?!0000)(?:\\d{4}-(?:(?:0[1-9]|1[0-2])-(?:0[1-9]|1\\d|2[0-8])|(?:0[13-9]|1[0-2])-(?:29|30)|(?:0[13578]|1[02])-31)"
          + "|(?:\\d\\d(?:0[48]|[2468][048]|[13579][26])|(?:[02468][048]|[13579][26])00)-02-29)";
  private static final String TIME =
      "(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d{1,9})?(?:Z|[-+](?:0\\d|1[0-4]):[0-5]\\d)";
  private static final Map<String, Pattern> FORMATS =
      Map.of(
          "date", Pattern.compile(DATE),
          "time", Pattern.compile(TIME),
          "date-time", Pattern.compile(DATE + "T" + TIME),
          "uuid", Pattern.compile("\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12}"));

  /** A bound with a larger exponent would make every comparison slow. */
  private static final int MAX_SCALE = 400;

  private static final Shape ANYTHING = anything();

  private final JsonNode root;
  private final Set<String> unsupported;
  private final IdentityHashMap<JsonNode, AnyOf> referred = new IdentityHashMap<>();

  SchemaReader(JsonNode root, Set<String> unsupported) {
    this.root = root;
    this.unsupported = unsupported;
  }

  private static Set<String> words(String text) {
    return Set.of(text.split(" ", -1));
  }

  private static Shape anything() {
    AnyOf any = new AnyOf();
    any.choices.addAll(
        List.of(
            new Shape.Fields(Map.of(), Set.of(), any),
            new Shape.Items(List.of(), any, 0, Integer.MAX_VALUE),
            Shape.Text.ANY,
            new Shape.Numeric(false, null, null)));
    Stream.of("true", "false", "null").map(Shape.Word::new).forEach(any.choices::add);
    return any;
  }

  Shape whole() {
    Shape shape = shape(root, 0);
    // Flat lists keep a chain of references from costing time at every byte, or from never ending.
    referred.values().forEach(SchemaReader::flatten);
    return shape;
  }

  private static void flatten(AnyOf any) {
    Set<Shape> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    List<Shape> all = new ArrayList<>(any.choices);
    for (int i = 0; i < all.size(); i++) {
      if (all.get(i) instanceof AnyOf inner && seen.add(inner)) {
        all.addAll(inner.choices);
      }
    }
    all.removeIf(shape -> shape instanceof AnyOf || !seen.add(shape));
    require(!all.isEmpty(), "a $ref that leads only to itself");
    any.choices.clear();
    any.choices.addAll(all);
  }

  private Shape shape(JsonNode schema, int depth) {
    require(depth <= JsonSchema.MAX_DEPTH, "more than " + JsonSchema.MAX_DEPTH + " levels");
    if (schema.asBoolean() && schema.isBoolean()) {
      return ANYTHING;
    }
    require(schema.isObject(), "a part that is no object: " + OneLine.of(schema.toString(), 60));
    String combines =
        schema.has("oneOf") && schema.has("discriminator") // then no two choices overlap
            ? "oneOf"
            : schema.path("allOf").size() == 1 ? "allOf" : schema.has("$ref") ? "$ref" : "anyOf";
    boolean isCombined = schema.has(combines);
    schema
        .propertyStream()
        .map(Map.Entry::getKey)
        .filter(key ->
            !NOTES.contains(key) && !(isCombined ? key.equals(combines) : KEYWORDS.contains(key)))
        .map(key -> "the keyword " + OneLine.of(key) + (isCombined ? " beside " + combines : ""))
        .forEach(unsupported::add);
    if (combines.equals("$ref")) {
      return referred(schema.get("$ref").asText(), depth);
    } else if (isCombined) {
      return anyOf(list(schema, combines).map(choice -> shape(choice, depth + 1)));
    }
    JsonNode type = schema.path("type");
    Shape typed =
        anyOf(
            (type.isMissingNode()
                    ? TYPES.stream()
                    : (type.isArray() ? type.valueStream() : Stream.of(type)).map(JsonNode::asText))
                .flatMap(name -> ofType(name, schema, depth + 1)));
    if (!schema.has("const") && !schema.has("enum")) {
      return typed;
    }
    List<JsonNode> values =
        (schema.has("enum") ? list(schema, "enum") : Stream.of(schema.get("const")))
            .filter(value -> !schema.has("const") || value.equals(schema.get("const")))
            .filter(value -> ValueGrammar.of(typed, 0, Grammar.END).matches(value.toString()))
            .toList();
    Set<String> texts =
        values.stream()
            .filter(JsonNode::isTextual)
            .map(JsonNode::asText)
            .collect(Collectors.toSet());
    return anyOf(
        Stream.concat(
            texts.isEmpty() ? Stream.empty() : Stream.of(Shape.Text.among(texts)),
            values.stream()
                .filter(value -> !value.isTextual())
                .map(value -> constant(value, type.asText().equals("integer")))));
  }

  private Shape referred(String reference, int depth) {
    JsonNode target =
        reference.matches("#(/.*)?") ? root.at(reference.substring(1)) : root.path(-1);
    require(
        !target.isMissingNode(),
        "the $ref " + OneLine.of(reference) + ", which names no part of the same schema");
    AnyOf known = referred.get(target);
    if (known == null) {
      known = new AnyOf();
      referred.put(target, known);
      known.choices.add(shape(target, depth + 1));
    }
    return known;
  }

  private Stream<Shape> ofType(String type, JsonNode schema, int depth) {
    return switch (type) {
      case "object" -> Stream.of(object(schema, depth));
      case "array" -> Stream.of(array(schema, depth));
      case "string" -> Stream.of(string(schema));
      case "number", "integer" -> Stream.of(number(schema, type.equals("integer")));
      case "boolean" -> Stream.of(new Shape.Word("true"), new Shape.Word("false"));
      case "null" -> Stream.of(new Shape.Word("null"));
      default -> {
        unsupported.add("the type " + OneLine.of(type));
        yield Stream.of(ANYTHING);
      }
    };
  }

  private Shape object(JsonNode schema, int depth) {
    Map<String, Shape> named = new HashMap<>();
    schema.path("properties").forEachEntry((key, value) -> named.put(key, shape(value, depth)));
    Set<String> required = new HashSet<>();
    if (schema.has("required")) {
      list(schema, "required").forEach(key -> required.add(key.asText()));
    }
    Shape others = further(schema.path("additionalProperties"), depth);
    require(
        others != null || named.keySet().containsAll(required),
        "a required key that its properties lack");
    return new Shape.Fields(named, required, others);
  }

  private Shape array(JsonNode schema, int depth) {
    List<Shape> first =
        schema.path("prefixItems").valueStream().map(item -> shape(item, depth)).toList();
    Shape rest = further(schema.path("items"), depth);
    int least = count(schema, "minItems", 0);
    int most =
        Math.min(
            count(schema, "maxItems", Integer.MAX_VALUE),
            rest == null ? first.size() : Integer.MAX_VALUE);
    require(least <= most, "more minItems than it allows");
    return new Shape.Items(first, rest, least, most);
  }

  private @Nullable Shape further(JsonNode schema, int depth) {
    return schema.isMissingNode()
        ? ANYTHING
        : schema.isBoolean() && !schema.asBoolean() ? null : shape(schema, depth);
  }

  private Shape string(JsonNode schema) {
    Pattern format = FORMATS.get(schema.path("format").asText());
    if (schema.has("format") && format == null) {
      unsupported.add("the format " + OneLine.of(schema.get("format").asText()));
    }
    int least = count(schema, "minLength", 0);
    int most = count(schema, "maxLength", Integer.MAX_VALUE);
    require(least <= most, "a minLength above its maxLength");
    return new Shape.Text(null, least, most, format);
  }

  private static Shape number(JsonNode schema, boolean whole) {
    Bound least = bound(schema, "minimum", "exclusiveMinimum", 1, whole);
    Bound most = bound(schema, "maximum", "exclusiveMaximum", -1, whole);
    require(
        least == null
            || most == null
            || most.value().compareTo(least.value())
                >= (least.exclusive() || most.exclusive() ? 1 : 0),
        "bounds that no number lies within");
    return new Shape.Numeric(whole, least, most);
  }

  /** Returns the tighter bound, and for integers the nearest one that is allowed. */
  private static @Nullable Bound bound(
      JsonNode schema, String inclusive, String exclusive, int inwards, boolean whole) {
    Bound tightest = null;
    for (String key : List.of(inclusive, exclusive)) {
      if (schema.has(key)) {
        BigDecimal value = decimal(schema.get(key), key);
        if (tightest == null || Integer.signum(value.compareTo(tightest.value())) * inwards >= 0) {
          tightest = new Bound(value, key.equals(exclusive));
        }
      }
    }
    if (tightest == null || !whole) {
      return tightest;
    }
    BigDecimal nearest =
        tightest.value().setScale(0, inwards > 0 ? RoundingMode.CEILING : RoundingMode.FLOOR);
    boolean isExcluded = tightest.exclusive() && nearest.compareTo(tightest.value()) == 0;
    return new Bound(nearest.add(BigDecimal.valueOf(isExcluded ? inwards : 0)), false);
  }

  private static BigDecimal decimal(JsonNode number, String key) {
    require(
        number.isNumber()
            && Double.isFinite(number.doubleValue())
            && Math.abs(number.decimalValue().scale()) <= MAX_SCALE,
        "a " + key + " that is no ordinary number");
    return number.decimalValue();
  }

  private static Shape constant(JsonNode value, boolean whole) {
    if (value.isObject()) {
      Map<String, Shape> named = new HashMap<>();
      value.forEachEntry((key, part) -> named.put(key, constant(part, false)));
      return new Shape.Fields(named, named.keySet(), null);
    } else if (value.isArray()) {
      List<Shape> items = value.valueStream().map(item -> constant(item, false)).toList();
      return new Shape.Items(items, null, items.size(), items.size());
    } else if (value.isNumber()) {
      Bound only = new Bound(decimal(value, "const"), false);
      return new Shape.Numeric(whole, only, only);
    }
    return value.isTextual()
        ? Shape.Text.among(Set.of(value.asText()))
        : new Shape.Word(value.toString());
  }

  private static Shape anyOf(Stream<Shape> choices) {
    AnyOf any = new AnyOf();
    choices.forEach(any.choices::add);
    require(!any.choices.isEmpty(), "a part that no value fits");
    return any.choices.size() == 1 ? any.choices.get(0) : any;
  }

  private static Stream<JsonNode> list(JsonNode schema, String key) {
    require(schema.get(key).isArray(), "a " + key + " that is no list");
    return schema.get(key).valueStream();
  }

  private static int count(JsonNode schema, String key, int otherwise) {
    JsonNode count = schema.path(key);
    require(
        count.isMissingNode() || (count.isInt() && count.asInt() >= 0),
        "a " + key + " that is no count");
    return count.asInt(otherwise);
  }

  private static void require(boolean holds, String fault) {
    if (!holds) {
      throw new IllegalArgumentException("the schema has " + fault + ": change that");
    }
  }
}
