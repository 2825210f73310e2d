package io.tributary.training.grammar;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.store.Json;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a schema's references and combinations into choices. A choice is a list of terms that
 * all hold. A term has only well-formed keywords, as draft 2020-12 writes them.
 */
final class Keywords {
  /** How deeply references, allOf, anyOf and oneOf may nest in one value's schema. */
  private static final int MAX_DEPTH = 64;

  /** A keyword of our own: arguments have no keys but the listed ones, even if none is listed. */
  static final String CLOSED = "tributary:closed";

  private static final Set<String> TYPES = words("object array string number integer boolean null");

  /** These assert something that decoding cannot follow. A keyword that no draft has is a note. */
  private static final Set<String> UNSUPPORTED =
      words(
          "not if dependencies dependentRequired dependentSchemas contains unevaluatedItems unevaluatedProperties $dynamicRef $recursiveRef extends disallow divisibleBy");

  private static final Set<String> UNSUPPORTED_FORMATS =
      words(
          "idn-email idn-hostname iri iri-reference uri-reference uri-template json-pointer relative-json-pointer regex");

  private static final Map<String, Predicate<JsonNode>> FORMS = new HashMap<>();

  static {
    Predicate<JsonNode> type = value -> TYPES.contains(value.asText());
    form("type", type.or(value -> value.isArray() && value.valueStream().allMatch(type)));
    form("enum prefixItems allOf anyOf oneOf", JsonNode::isArray);
    form("const " + CLOSED, _ -> true);
    form("properties patternProperties", JsonNode::isObject);
    form("required", value -> value.isArray() && value.valueStream().allMatch(JsonNode::isTextual));
    form(
        "additionalProperties propertyNames additionalItems",
        value -> value.isObject() || value.isBoolean());
    form("items", value -> value.isContainerNode() || value.isBoolean());
    form(
        "minItems maxItems minLength maxLength minProperties maxProperties",
        value -> value.canConvertToExactIntegral() && value.asDouble() >= 0);
    form("pattern format contentEncoding $ref", JsonNode::isTextual);
    form("uniqueItems", JsonNode::isBoolean);
    form("minimum maximum", Keywords::isOrdinary);
    form("exclusiveMinimum exclusiveMaximum", value -> value.isBoolean() || isOrdinary(value));
    form("multipleOf", value -> isOrdinary(value) && value.decimalValue().signum() > 0);
  }

  private final JsonNode root;
  private final Budget budget;
  private final Set<String> unsupported;

  /** The innermost schema with an $id around each reference. */
  private final IdentityHashMap<JsonNode, JsonNode> bases = new IdentityHashMap<>();

  private final IdentityHashMap<JsonNode, @Nullable List<List<JsonNode>>> known =
      new IdentityHashMap<>();

  /** What fits two choices of a oneOf. */
  final List<List<JsonNode>> overlaps = new ArrayList<>();

  Keywords(JsonNode root, Budget budget, Set<String> unsupported) {
    this.root = root;
    this.budget = budget;
    this.unsupported = unsupported;
    findBases(root, root);
  }

  private static Set<String> words(String text) {
    return Set.of(text.split(" ", -1));
  }

  private static void form(String keywords, Predicate<JsonNode> isWellFormed) {
    words(keywords).forEach(keyword -> FORMS.put(keyword, isWellFormed));
  }

  static boolean isOrdinary(JsonNode number) {
    return number.isNumber()
        && Double.isFinite(number.doubleValue())
        && Math.abs(number.decimalValue().scale()) <= Numbers.MAX_EXPONENT;
  }

  static ObjectNode term() {
    return Json.MAPPER.createObjectNode();
  }

  boolean isDraft4() {
    return root.path("$schema").asText().contains("draft-04");
  }

  private void findBases(JsonNode node, JsonNode base) {
    JsonNode id = node.path(isDraft4() ? "id" : "$id");
    JsonNode inner = id.isTextual() && !id.asText().startsWith("#") ? node : base;
    if (node.has("$ref")) {
      bases.put(node, inner);
    }
    for (JsonNode part : node) {
      findBases(part, inner);
    }
  }

  /** Returns the choices of a value that fits all these schemas. */
  List<List<JsonNode>> choices(List<JsonNode> schemas) {
    List<List<JsonNode>> all = List.of(List.of());
    for (JsonNode schema : schemas) {
      all = both(all, choices(schema, 0));
    }
    return all;
  }

  private List<List<JsonNode>> choices(JsonNode schema, int depth) {
    if (schema.isBoolean()) {
      return schema.asBoolean() ? List.of(List.of()) : List.of();
    } else if (!schema.isObject()) {
      return leftOut("a part that is no schema");
    } else if (depth > MAX_DEPTH) {
      return leftOut("more than " + MAX_DEPTH + " references and combinations within each other");
    } else if (!known.containsKey(schema)) {
      known.put(schema, null);
      known.put(schema, resolved(schema, depth + 1));
    }
    List<List<JsonNode>> choices = known.get(schema);
    return choices == null ? leftOut("a $ref that leads only to itself") : choices;
  }

  /** What is left out may have named keys, so it opens a tool's arguments. */
  private List<List<JsonNode>> leftOut(String what) {
    unsupported.add(what);
    return List.of(List.of(term().put("additionalProperties", true)));
  }

  private List<List<JsonNode>> resolved(JsonNode schema, int depth) {
    budget.spend(30L + 5L * schema.size());
    ObjectNode term = term();
    List<List<JsonNode>> all = List.of(List.of());
    for (Map.Entry<String, JsonNode> entry : schema.properties()) {
      String key = entry.getKey();
      JsonNode value = entry.getValue();
      Predicate<JsonNode> form = FORMS.get(key);
      if (key.equals("not") && (value.equals(BooleanNode.TRUE) || value.equals(term()))) {
        return List.of();
      } else if (key.equals("format") && UNSUPPORTED_FORMATS.contains(value.asText())) {
        unsupported.add("the format " + value.asText());
      } else if (form != null && form.test(value)) {
        term.set(key, value);
      } else if (key.equals("type") || key.equals("required")) {
        unsupported.add(named(key, value));
      } else if (form != null || UNSUPPORTED.contains(key)) {
        all = both(all, leftOut(form == null ? "the keyword " + key : named(key, value)));
      }
    }
    if (term.has("$ref")) {
      all = both(all, referred(schema, term.remove("$ref").asText(), depth));
    }
    for (JsonNode part : term.path("allOf")) {
      all = both(all, choices(part, depth));
    }
    if (term.has("anyOf")) {
      all =
          both(
              all,
              term.get("anyOf")
                  .valueStream()
                  .flatMap(part -> choices(part, depth).stream())
                  .toList());
    }
    JsonNode oneOf = term.path("oneOf");
    term.remove(List.of("allOf", "anyOf", "oneOf"));
    all = both(List.of(modern(term)), all);
    return oneOf.isArray()
        ? oneOf(all, oneOf, schema.at("/discriminator/propertyName"), depth)
        : all;
  }

  private static String named(String key, JsonNode value) {
    return "the "
        + key
        + " "
        + OneLine.of(value.isTextual() ? value.asText() : value.toString(), 60);
  }

  /** Rewrites const, and what earlier drafts spell otherwise. */
  private static List<JsonNode> modern(ObjectNode term) {
    JsonNode additional = term.remove("additionalItems");
    if (term.path("items").isArray()) {
      term.set("prefixItems", term.get("items"));
      term.set("items", additional == null ? BooleanNode.TRUE : additional);
    }
    Map.of("exclusiveMinimum", "minimum", "exclusiveMaximum", "maximum")
        .forEach((exclusive, bound) -> {
          if (term.path(exclusive).isBoolean()
              && term.remove(exclusive).asBoolean()
              && term.has(bound)) {
            term.set(exclusive, term.get(bound));
          }
        });
    ObjectNode constant = term();
    if (term.has("const")) {
      constant.putArray("enum").add(term.remove("const"));
    }
    return Stream.<JsonNode>of(term, constant).filter(each -> !each.isEmpty()).toList();
  }

  private List<List<JsonNode>> referred(JsonNode schema, String reference, int depth) {
    JsonNode target = Json.MAPPER.missingNode();
    if (reference.matches("#|#/[^%]*+(?:%\\p{XDigit}{2}[^%]*+)*+")) {
      String pointer =
          URLDecoder.decode(reference.substring(1).replace("+", "%2B"), StandardCharsets.UTF_8);
      target = bases.getOrDefault(schema, root).at(pointer);
      target = target.isMissingNode() ? root.at(pointer) : target;
    }
    return target.isMissingNode()
        ? leftOut(
            "the $ref " + OneLine.of(reference, 200) + " (it names no part of the same schema)")
        : choices(target, depth);
  }

  /** A oneOf is an anyOf if nothing fits two of its parts, which the reader checks at its end. */
  private List<List<JsonNode>> oneOf(
      List<List<JsonNode>> beside, JsonNode parts, JsonNode tag, int depth) {
    List<List<JsonNode>> shared = beside;
    if (tag.isTextual()) { // Pydantic needs the tag even if it has a default
      ObjectNode tagged = term();
      tagged.putArray("required").add(tag);
      shared = both(beside, List.of(List.of(tagged)));
    }
    boolean areConstants =
        parts
                .valueStream()
                .map(part -> part.path("const").textValue())
                .filter(Objects::nonNull)
                .distinct()
                .count()
            == parts.size();
    List<List<JsonNode>> all = new ArrayList<>();
    for (JsonNode part : parts) {
      List<List<JsonNode>> next = both(shared, choices(part, depth));
      overlaps.addAll(areConstants ? List.of() : both(all, next));
      all.addAll(next);
    }
    return all;
  }

  private List<List<JsonNode>> both(List<List<JsonNode>> ones, List<List<JsonNode>> others) {
    List<List<JsonNode>> all = new ArrayList<>();
    for (List<JsonNode> one : ones) {
      for (List<JsonNode> other : others) {
        budget.spend(5L + one.size() + other.size());
        all.add(Stream.concat(one.stream(), other.stream()).toList());
      }
    }
    return all;
  }

  /** Returns the schema that only this list or object fits. */
  static JsonNode onlyValue(JsonNode value) {
    ObjectNode term = term().put("type", value.isArray() ? "array" : "object");
    if (value.isArray()) {
      ArrayNode items =
          term.put("minItems", value.size()).put("items", false).putArray("prefixItems");
      value.forEach(item -> items.addObject().set("const", item));
    } else {
      ObjectNode properties = term.put("additionalProperties", false).putObject("properties");
      value.forEachEntry((key, part) -> properties.putObject(key).set("const", part));
      value.fieldNames().forEachRemaining(term.putArray("required")::add);
    }
    return term;
  }
}
