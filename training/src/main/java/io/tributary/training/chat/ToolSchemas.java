package io.tributary.training.chat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.store.Json;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Brings tools and arguments into the one form that a model sees, whoever has written them. */
final class ToolSchemas {
  private static final Map<String, String> PYTHONS_TYPES =
      Map.of(
          "str", "string", "int", "integer", "float", "number", "bool", "boolean", "list", "array",
          "tuple", "array", "set", "array", "dict", "object");
  private static final List<String> TYPES =
      List.of("string", "integer", "number", "boolean", "array", "object");

  /** Their values are data, and no schemas. */
  private static final List<String> VALUES = List.of("default", "const", "enum", "examples");

  private ToolSchemas() {}

  /** Returns a tool of OpenAI's two APIs, of Anthropic's or of xLAM as chat completions have it. */
  static JsonNode definition(JsonNode stated) {
    if (!(withoutNulls(stated, false) instanceof ObjectNode tool)) {
      return stated;
    }
    tool.remove("cache_control");
    if (tool.has("function")) {
      return tool;
    }
    String type = tool.path("type").asText("function");
    if (!List.of("function", "custom").contains(type)) {
      throw new IllegalArgumentException(
          "a tool has the type %s, but only functions are read: remove it"
              .formatted(OneLine.of(type, 40)));
    }
    ObjectNode whole = Json.MAPPER.createObjectNode().put("type", "function");
    ObjectNode function = whole.putObject("function");
    tool.forEachEntry((key, value) -> {
      switch (key) {
        case "type" -> {}
        case "parameters", "input_schema" -> function.set("parameters", schema(value));
        default -> function.set(key, value);
      }
    });
    return whole;
  }

  /** xLAM lists the parameters by name, with types such as {@code List[int], optional}. */
  private static JsonNode schema(JsonNode parameters) {
    if (parameters.isEmpty()
        || !parameters.isObject()
        || !parameters
            .valueStream()
            .allMatch(
                each -> each.path("type").isTextual() && each.path("description").isTextual())) {
      return parameters;
    }
    ObjectNode schema = Json.MAPPER.createObjectNode().put("type", "object");
    ObjectNode properties = schema.putObject("properties");
    ArrayNode required = schema.putArray("required");
    parameters.forEachEntry((name, parameter) -> {
      String type = parameter.get("type").asText().toLowerCase(Locale.ROOT);
      ObjectNode property = typed(type);
      parameter.forEachEntry(
          (key, value) -> property.putIfAbsent(key, key.equals("type") ? null : value));
      properties.set(name, withoutNulls(property, false));
      if (!type.contains("optional")) {
        required.add(name);
      }
    });
    return schema;
  }

  private static ObjectNode typed(String python) {
    String[] words = python.replace("optional[", "").split("[^a-z]+", 3);
    String type = PYTHONS_TYPES.getOrDefault(words[0], words[0]);
    ObjectNode schema = Json.MAPPER.createObjectNode();
    if (TYPES.contains(type)) {
      schema.put("type", type);
    }
    if (python.startsWith("list[") && PYTHONS_TYPES.containsKey(words[1])) {
      schema.set("items", typed(words[1]));
    }
    return schema;
  }

  /** A table with typed columns gives every object the keys of all others, as nulls. */
  private static JsonNode withoutNulls(JsonNode schema, boolean hasNamesAsKeys) {
    if (schema.isArray()) {
      ArrayNode items = Json.MAPPER.createArrayNode();
      schema.forEach(item -> items.add(withoutNulls(item, false)));
      return items;
    } else if (!schema.isObject()) {
      return schema;
    }
    ObjectNode kept = Json.MAPPER.createObjectNode();
    schema.forEachEntry((key, value) -> {
      boolean isData = !hasNamesAsKeys && VALUES.contains(key);
      if (!value.isNull()) {
        kept.set(
            key, isData ? value : withoutNulls(value, !hasNamesAsKeys && key.equals("properties")));
      } else if (isData && List.of("default", "const").contains(key) && allowsNull(schema)) {
        kept.set(key, value);
      }
    });
    return kept;
  }

  /** The same for a call's arguments. A null stays where the schema has a place for it. */
  static JsonNode withoutAbsent(JsonNode value, JsonNode schema) {
    if (value.isArray()) {
      ArrayNode items = Json.MAPPER.createArrayNode();
      value.forEach(item -> items.add(withoutAbsent(item, schema.path("items"))));
      return items;
    } else if (!value.isObject() || !schema.has("properties")) {
      return value;
    }
    ObjectNode kept = Json.MAPPER.createObjectNode();
    value.forEachEntry((key, part) -> {
      JsonNode own = schema.path("properties").path(key);
      if (!part.isNull() || (own.isObject() && allowsNull(own))) {
        kept.set(key, withoutAbsent(part, own));
      }
    });
    return kept;
  }

  private static boolean allowsNull(JsonNode schema) {
    JsonNode type = schema.path("type");
    JsonNode choices = schema.path(schema.hasNonNull("anyOf") ? "anyOf" : "oneOf");
    if (schema.path("nullable").asBoolean()) {
      return true;
    } else if (schema.hasNonNull("type")) {
      return type.asText().equals("null")
          || type.valueStream().anyMatch(each -> each.asText().equals("null"));
    } else if (schema.hasNonNull("enum")) {
      return schema.get("enum").valueStream().anyMatch(JsonNode::isNull);
    }
    return choices.isArray()
        ? choices.valueStream().anyMatch(ToolSchemas::allowsNull)
        : !schema.hasNonNull("$ref");
  }
}
