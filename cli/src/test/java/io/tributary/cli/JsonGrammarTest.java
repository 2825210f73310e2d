package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.store.Json;
import io.tributary.training.grammar.Grammar;
import io.tributary.training.grammar.JsonSchema;
import io.tributary.training.grammar.TokenTrie;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Holds the grammar of a schema against a real validator, on seeded random schemas and texts. */
class JsonGrammarTest {
  private static final List<String> SCALARS =
      List.of(
          "null",
          "true",
          "false",
          "0",
          "1",
          "2",
          "-3",
          "12",
          "120",
          "0.5",
          "2.25",
          "3.2e-8",
          "\"\"",
          "\"a\"",
          "\"ab\"",
          "\"b1\"",
          "\"é🙂\"",
          "\"\\u00e9\"");

  private final Random random = new Random(1);

  static Stream<String> schemas() {
    return """
    {"type": "integer", "exclusiveMinimum": -7.5, "maximum": 120}
    {"type": "number", "exclusiveMinimum": 0, "exclusiveMaximum": 0.25}
    {"type": "string", "minLength": 2, "maxLength": 3}
    {"enum": ["é/", "名", "a\\"", "🙂", "\\uffee", 15, null, [1, {"a": true}]]}
    {"type": "array", "prefixItems": [{"type": "boolean"}, {"const": "x"}], "items": false, "minItems": 1}
    {"type": "array", "items": {"type": ["number", "null"]}, "maxItems": 3}
    {"type": "array", "items": {"type": "string", "pattern": "^[ab]{1,2}$"}, "uniqueItems": true}
    {"anyOf": [{"type": "string", "format": "date"}, {"type": "string", "format": "uuid"}, {"type": "string", "format": "date-time"}]}
    {"type": "object", "additionalProperties": {"type": "integer"}, "properties": {"a": {"type": "null"}}}
    {"type": "object", "additionalProperties": false, "patternProperties": {"^[ab]$": {"type": "integer"}, "^[bc]$": {"enum": [1, "x"]}}}
    {"$ref": "#/$defs/N", "$defs": {"N": {"title": "N", "type": "object", "additionalProperties": false, "required": ["v"], "properties": {"v": {"enum": ["a", "ab"], "type": "string"}, "vv": {"anyOf": [{"$ref": "#/$defs/N"}, {"type": "null"}], "default": null}}}}}
    {}
    """
        .lines();
  }

  @ParameterizedTest
  @MethodSource("schemas")
  void everyFinishedTextIsValidAndEveryValidNeighbourIsAllowed(String text) {
    JsonSchema schema = JsonSchema.parse(text);
    SchemaOracle oracle = new SchemaOracle(text);
    assertThat(oracle.requireValidWalks(schema, random, 60)).isGreaterThan(30);
    for (int i = 0; i < 60; i++) {
      String value = SchemaOracle.walk(schema, random).orElse("0").strip();
      for (String near :
          List.of(
              "[" + value + "]",
              "{\"v\": \"a\", \"vv\": " + value + "}",
              "" + (random.nextInt(300) - 150))) {
        assertThat(schema.accepts(near)).as("%s", near).isEqualTo(oracle.isValid(near));
      }
    }
  }

  private String oneOf(String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private String several(int most, IntFunction<String> part) {
    return IntStream.range(0, 1 + random.nextInt(most))
        .mapToObj(part)
        .collect(Collectors.joining(", "));
  }

  private String value(int depth) {
    return switch (depth == 0 ? 9 : random.nextInt(6)) {
      case 0 -> "[" + several(3, _ -> value(depth - 1)) + "]";
      case 1 ->
          "{"
              + several(
                  3,
                  i -> "\"" + "abc".charAt(i) + oneOf("", "", "", "1") + "\": " + value(depth - 1))
              + "}";
      case 2 -> oneOf("[]", "{}", "{\"b\": 1}");
      default -> SCALARS.get(random.nextInt(SCALARS.size()));
    };
  }

  private String schema(int depth) {
    Map<String, String> keywords = new TreeMap<>();
    for (int i = random.nextInt(4); i >= 0; i--) {
      switch (random.nextInt(depth == 0 ? 8 : 16)) {
        case 0, 1 ->
            keywords.put(
                "type",
                oneOf(
                    "\"object\"",
                    "\"array\"",
                    "\"string\"",
                    "\"integer\"",
                    "[\"number\", \"null\"]"));
        case 2 -> keywords.put("enum", "[" + several(6, _ -> value(1)) + "]");
        case 3 ->
            keywords.put(
                oneOf("minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum"),
                oneOf("0", "0.5", "2", "-3", "100"));
        case 4 ->
            keywords.put(
                oneOf(
                    "minLength",
                    "maxLength",
                    "minItems",
                    "maxItems",
                    "minProperties",
                    "maxProperties"),
                oneOf("0", "1", "2"));
        case 5 -> keywords.put("pattern", oneOf("\"^a\"", "\"b\"", "\"^(ab)*$\"", "\"^[^a]$\""));
        case 6 -> keywords.put("multipleOf", oneOf("2", "0.25", "3"));
        case 7 -> keywords.put("required", oneOf("[\"a\"]", "[\"b\"]", "[\"a\", \"b\"]"));
        case 8, 9 ->
            keywords.put(
                "properties",
                "{"
                    + several(3, key -> "\"" + "abc".charAt(key) + "\": " + schema(depth - 1))
                    + "}");
        case 10 ->
            keywords.put(
                oneOf("additionalProperties", "items", "propertyNames"),
                oneOf("false", schema(depth - 1), schema(0)));
        case 11 ->
            keywords.put(
                "patternProperties", "{" + oneOf("\"^a\": ", "\"1$\": ") + schema(depth - 1) + "}");
        case 12 -> keywords.put("items", oneOf("{\"$ref\": \"#\"}", schema(depth - 1)));
        default ->
            keywords.put(
                oneOf("allOf", "anyOf", "oneOf", "prefixItems"),
                "[" + several(3, _ -> schema(depth - 1)) + "]");
      }
    }
    return keywords.entrySet().stream()
        .map(each -> "\"" + each.getKey() + "\": " + each.getValue())
        .collect(Collectors.joining(", ", "{", "}"));
  }

  @Test
  void randomSchemasAllowExactlyTheValidValues() {
    int followed = 0;
    for (int i = 0; i < 1_500; i++) {
      // Arguments may have their keys in any order, and this keyword opens them.
      String own = schema(2).replace("\"#\"", "\"#/properties/v\"");
      String text =
          "{\"type\": \"object\", \"required\": [\"v\"], \"additionalProperties\": false, \"properties\": {\"v\": %s}}"
              .formatted(own);
      String opened = opened(SchemaOracle.read(text)).toString();
      JsonSchema schema = JsonSchema.ofArguments(SchemaOracle.read(opened));
      boolean isEmpty = schema.unsupported().equals(List.of("parameters that no object fits"));
      if (!schema.unsupported().isEmpty() && !isEmpty) {
        assertThat(schema.unsupported()).as(text).contains("a oneOf whose choices overlap");
        continue;
      }
      SchemaOracle oracle = new SchemaOracle(text);
      for (int each = 0; each < 40; each++) {
        String value = "{\"v\": " + value(2) + "}";
        assertThat(!isEmpty && schema.accepts(value))
            .as("%s under %s", value, text)
            .isEqualTo(oracle.isValid(value));
      }
      if (!isEmpty) {
        followed += oracle.requireValidWalks(JsonSchema.parse(text), random, 3) > 0 ? 1 : 0;
      }
    }
    assertThat(followed).isGreaterThan(1_000);
  }

  private static JsonNode opened(JsonNode schema) {
    for (JsonNode parent : schema.findParents("properties")) {
      parent.forEach(JsonGrammarTest::opened);
      ((ObjectNode) parent).putIfAbsent("additionalProperties", BooleanNode.TRUE);
    }
    return schema;
  }

  @ParameterizedTest
  @ValueSource(strings = {"%d", "%d.5", "\"C%d\""})
  void aLongListAllowsEachOfItsValuesAndNoOther(String form) {
    List<String> values =
        random.ints(10_000, 30_000).distinct().limit(10_000).mapToObj(form::formatted).toList();
    String constants =
        values.stream().map("{\"const\": %s}"::formatted).collect(Collectors.joining(","));
    SchemaOracle oracle = new SchemaOracle("{\"enum\": " + values + "}");
    for (String text : List.of("{\"enum\": " + values + "}", "{\"anyOf\": [" + constants + "]}")) {
      JsonSchema schema = JsonSchema.parse(text);
      assertThat(values).allMatch(schema::accepts);
      random
          .ints(500, 0, 40_000)
          .mapToObj(form::formatted)
          .forEach(other ->
              assertThat(schema.accepts(other)).as(other).isEqualTo(oracle.isValid(other)));
      assertThat(oracle.requireValidWalks(schema, random, 100)).isGreaterThan(50);
    }
  }

  private String expression(int depth) {
    return switch (random.nextInt(depth == 0 ? 3 : 10)) {
      case 0, 1 ->
          oneOf(
              "a", "b", ".", "[ab]", "[^a]", "\\d", "\\W", "[a-c1-]", "🙂", "\\.", "\\x61",
              "\\P{Zs}");
      case 2 -> oneOf("a", "[^b]", ".", "\\w") + oneOf("*", "+", "?", "{2}", "{1,3}", "{2,}", "*?");
      case 3, 4, 5 -> expression(depth - 1) + expression(depth - 1);
      case 6 -> "(" + expression(depth - 1) + "|" + expression(depth - 1) + oneOf(")", "$)", "|)");
      case 7 -> "(?:" + expression(0) + expression(0) + oneOf(")*", ")+", "){0,2}", "){2,3}");
      case 8 -> "(" + expression(depth - 1) + ")?";
      default -> oneOf("(?=", "(?!") + expression(depth - 1) + oneOf(")", "$)");
    };
  }

  @Test
  void randomPatternsMatchAsJavasOwnDo() {
    for (int i = 0; i < 600; i++) {
      String pattern = oneOf("", "^", "^", "^a|") + expression(3) + oneOf("", "$", "$");
      Pattern expected = Pattern.compile(pattern);
      JsonSchema schema = JsonSchema.parse(Json.of(Map.of("pattern", pattern)));
      for (int each = 0; each < 60; each++) {
        String text =
            several(6, _ -> oneOf("a", "a", "b", "c", "1", ".", "é", "")).replace(", ", "");
        assertThat(schema.accepts(Json.of(text)))
            .as("%s for %s", text, pattern)
            .isEqualTo(expected.matcher(text).find());
      }
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {"minimum": 0, "maximum": 1} | 3.2e-08 | true
          {"minimum": 0.001, "maximum": 1} | 5E-3 | true
          {"type": "integer"} | 1234567890123456789012345678901234567890 | true
          {"type": "integer"} | 2e3 | true
          {"type": "integer", "$schema": "http://json-schema.org/draft-04/schema#"} | 2.0 | false
          {"type": "number", "maximum": 120} | 365 | false
          {"const": "get"} | "g\\u0065t" | false
          {"type": "string"} | "g\\u0065t" | true
          {"const": "é/🙂"} | "\\u00E9\\/\\ud83d\\ude42" | true
          {"pattern": "^\\\\p{Lu}\\\\p{L}{1,30}$"} | "Émile" | true
          {"pattern": "^(?!^[-+.]*$)[+-]?0*\\\\d*\\\\.?\\\\d*$"} | "-." | false
          {"pattern": "^.$"} | "🙂" | true
          {"type": "string"} | "\\ud83d" | false
          {"properties": {"why": {}, "answer": {}}, "required": ["answer", "why"]} | {"answer": 1, "why": 2} | false
          {"properties": {"why": {}, "answer": {}}, "required": ["answer", "why"]} | {"why": 1, "answer": 2, "more": 3} | true
          {"properties": {"note": {}, "answer": {}}, "required": ["answer"]} | {"answer": 1, "note": 2} | true
          {"$id": "https://example.org/a", "x-order": 1, "format": "int32", "type": "integer"} | 1 | true
          {"items": [{"type": "null"}], "additionalItems": false} | [null, 1] | false
          {"minimum": 1, "exclusiveMinimum": true} | 1 | false
          {"$defs": {"a b": {"type": "null"}}, "$ref": "#/$defs/a%20b"} | 1 | false
          {"uniqueItems": true, "items": {"type": ["number", "boolean"]}} | [1, true, 1.0] | false
          """)
  void spellingsAndOlderDraftsAreReadAsStated(String schema, String text, boolean fits) {
    assertThat(JsonSchema.parse(schema).accepts(text)).isEqualTo(fits);
  }

  @ParameterizedTest
  @MethodSource("schemas")
  void theTrieFindsTheTokensThatFitOneByOne(String text) {
    JsonSchema schema = JsonSchema.parse(text);
    byte[][] tokens = new byte[1_000][];
    for (int token = 0; token < tokens.length; token++) {
      String letters =
          several(4, _ -> oneOf("a", "b", "v", " ", "1", "\"", ",", ":", "]", "}", "é", "\\", ""))
              .replace(", ", "");
      tokens[token] =
          token < 256 ? new byte[] {(byte) token} : letters.getBytes(StandardCharsets.UTF_8);
    }
    TokenTrie trie = new TokenTrie(tokens);
    for (int walk = 0; walk < 5; walk++) {
      Grammar rest = schema.before(Grammar.END);
      for (byte next :
          SchemaOracle.walk(schema, random).orElse("").getBytes(StandardCharsets.UTF_8)) {
        BitSet expected = new BitSet();
        for (int token = 0; token < tokens.length; token++) {
          expected.set(token, tokens[token].length > 0 && rest.after(tokens[token]).fits());
        }
        assertThat(trie.allowedBy(rest)).isEqualTo(expected);
        rest = rest.after(next & 0xff);
      }
    }
  }
}
