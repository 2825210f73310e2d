package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.management.ThreadMXBean;
import io.tributary.training.grammar.Grammar;
import io.tributary.training.grammar.JsonSchema;
import java.lang.management.ManagementFactory;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** What a schema cannot ask for, and what that costs. */
class SchemaLimitsTest {
  private static final String EXPLODES = "{\"pattern\": \"^[ab]*a[ab]{40}$\"}";

  private static String many(int count, IntFunction<String> part) {
    return IntStream.range(0, count).mapToObj(part).collect(Collectors.joining(","));
  }

  private static JsonNode json(String text) {
    return SchemaOracle.read(text.replace('\'', '"'));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"pattern": "(a)\\\\1"} | the pattern (a)
          {"pattern": "(?<=a)b"} | the pattern (?<=a)b
          {"pattern": "a{2,1}"} | the pattern a{2,1}
          {"pattern": "\\\\p{Nonsense}"} | the pattern
          {"pattern": "^[ab]*a[ab]{40}$"} | too long to compile
          {"format": "iri"} | the format iri
          {"oneOf": [{"type": "integer"}, {"minimum": 3}]} | a oneOf whose choices overlap
          {"oneOf": [{"properties": {"a": {"const": 1}}}, {}], "discriminator": {"propertyName": "a"}} | a oneOf whose choices overlap
          {"$ref": "https://example.org/a"} | names no part of the same schema
          {"anyOf": [{"$ref": "#/properties/odd"}]} | $ref
          {"not": {"type": "null"}} | the keyword not
          {"type": "dict"} | the type dict
          {"required": true} | the required true
          {"uniqueItems": true} | uniqueItems of lists or objects
          """)
  void aKeywordIsRefusedByNameInAnAnswerAndCostsOnlyItselfInATool(String odd, String name) {
    String text =
        "{\"type\": \"object\", \"properties\": {\"odd\": %s, \"n\": {\"type\": \"integer\"}}}"
            .formatted(odd);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> JsonSchema.parse(text))
        .withMessageContaining(name);
    JsonSchema tool = JsonSchema.ofArguments(json(text));
    assertThat(tool.unsupported()).singleElement().asString().contains(name);
    assertThat(tool.accepts("{\"n\": 1, \"odd\": \"x\"}")).isTrue();
    assertThat(List.of("{\"n\": \"1\"}", "{\"other\": 1}", "1")).noneMatch(tool::accepts);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          null | {'altitude': 30} | false
          {} | {'altitude': 30} | false
          {'type': 'object'} | {} | true
          {'type': 'object', 'additionalProperties': true} | {'altitude': 30} | true
          {'altitude': {'type': 'int'}} | {'altitude': 30} | true
          {'type': 'object', '$ref': 'other.json'} | {'altitude': 30} | true
          {'type': 'string'} | 'a' | false
          {'properties': {'map': {'type': 'object', 'properties': {}}}} | {'map': {'a': 1}} | true
          {'properties': {'in': {'properties': {'b': {}}}}} | {'in': {'a': 1}} | false
          {'properties': {'a': {}, 'b': {}}, 'anyOf': [{'required': ['a']}, {'required': ['b']}]} | {} | false
          {'properties': {'a': {}, 'b': {}}, 'required': ['a', 'b']} | {'b': 1, 'a': 2} | true
          {'allOf': [{'properties': {'a': {}}}, {'properties': {'b': {}}}]} | {'a': 1, 'b': 2} | true
          """)
  void argumentsHaveOnlyTheListedKeysUnlessTheToolOpensThem(
      String parameters, String arguments, boolean fits) {
    assertThat(JsonSchema.ofArguments(json(parameters)).accepts(json(arguments).toString()))
        .isEqualTo(fits);
  }

  @Test
  void aSchemaThatNoValueFitsIsRefused() {
    for (String text :
        List.of(
            "{'type': 'integer', 'minimum': 0.2, 'maximum': 0.8}",
            "{'type': 'object', 'required': ['a'], 'properties': {'a': {'$ref': '#'}}}",
            "{'type': 'string', 'format': 'date', 'maxLength': 9}")) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> JsonSchema.parse(json(text).toString()))
          .withMessageContaining("no value fits");
    }
  }

  static Stream<Arguments> large() {
    return Stream.of(
        Arguments.argumentSet("characters", " ".repeat(250_001)),
        Arguments.argumentSet("states", EXPLODES),
        Arguments.argumentSet(
            "many patterns",
            "{'properties': {%s}}"
                .formatted(many(3_000, i -> "'%d': {'pattern': 'a.{%d}$'}".formatted(i, 30 + i)))),
        Arguments.argumentSet("repeats", "{'pattern': '((a{999}){999}){999}'}"),
        Arguments.argumentSet("optional parts", "{'pattern': '^(a?){99999}$'}"),
        Arguments.argumentSet("classes", "{'pattern': '%s'}".formatted("[^a]".repeat(50_000))),
        Arguments.argumentSet(
            "properties", "{'pattern': '%s'}".formatted("\\\\p{L}".repeat(30_000))),
        Arguments.argumentSet(
            "lookaheads",
            "{'pattern': '^%s'}"
                .formatted(many(26, i -> "(?=.*%c)".formatted('a' + i)).replace(",", ""))),
        Arguments.argumentSet("anchors", "{'pattern': '%s'}".formatted("(a$|b|c)".repeat(20_000))),
        Arguments.argumentSet("groups", "{'pattern': '%s'}".formatted("(".repeat(100_000))),
        Arguments.argumentSet("length", "{'pattern': 'a', 'minLength': 2000000000}"),
        Arguments.argumentSet(
            "combinations",
            "{'allOf': [%s]}"
                .formatted(many(40, "{'anyOf': [{'minimum': %d}, {'maxLength': 1}]}"::formatted))),
        Arguments.argumentSet(
            "pairs", "{'oneOf': [%s]}".formatted(many(5_000, "{'required': ['%d']}"::formatted))),
        Arguments.argumentSet(
            "choices",
            "{'anyOf': [%s]}"
                .formatted(many(300, "{'type': 'string', 'maxLength': %d}"::formatted))),
        Arguments.argumentSet(
            "regions",
            "{'patternProperties': {%s}}".formatted(many(26, i -> "'%c': {}".formatted('a' + i)))),
        Arguments.argumentSet(
            "references",
            "{'$ref': '#/0', %s}"
                .formatted(many(5_000, i -> "'%d': {'$ref': '#/%d'}".formatted(i, i + 1)))));
  }

  @ParameterizedTest
  @MethodSource("large")
  void aSchemaPastTheBoundsIsRefusedAfterLittleWork(String text) {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    assertThatIllegalArgumentException()
        .isThrownBy(() -> JsonSchema.parse(text.replace('\'', '"')))
        .withMessageStartingWith("the schema ")
        .withMessageNotContaining("no JSON");
    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(1L << 30);
  }

  @Test
  void toolsThatExplodeLeaveTheNextOneBound() {
    Map<String, JsonNode> tools = new LinkedHashMap<>();
    for (String name : List.of("a", "b", "c")) {
      tools.put(name, json("{'properties': {'x': " + EXPLODES + "}}"));
    }
    tools.put("last", json("{'properties': {'x': {'pattern': '^a+$'}}}"));
    JsonSchema last = JsonSchema.ofTools(tools).get("last");
    assertThat(last.accepts(json("{'x': 'aa'}").toString())).isTrue();
    assertThat(last.accepts(json("{'x': 'b'}").toString())).isFalse();
  }

  @Test
  void repeatedTypesAndOverlappingUnionsDoNotMultiplyTheWork() {
    String twice =
        "{'type': ['object', 'object'], 'properties': {'a': ".repeat(40) + "{}" + "}}".repeat(40);
    assertThat(JsonSchema.parse(json(twice).toString()).accepts("{\"a\": {\"a\": 1}}")).isFalse();
    String lists =
        "{'type': 'array', 'anyOf': [{'items': {'$ref': '#'}}, {'items': {'$ref': '#'}, 'maxItems': 9}]}";
    assertThat(JsonSchema.parse(json(lists).toString()).accepts("[".repeat(60) + "]".repeat(60)))
        .isTrue();
  }

  @Test
  void aUnionMayHaveManyClassesThatBeginAlike() {
    String one =
        "{'type': 'object', 'required': ['id', 'kind'], 'properties': {'id': {'type': 'integer'}, 'kind': {'const': 'k%d'}}}";
    JsonSchema schema =
        JsonSchema.parse(json("{'oneOf': [" + many(80, one::formatted) + "]}").toString());
    assertThat(schema.accepts("{\"id\": 1, \"kind\": \"k79\"}")).isTrue();
  }

  @Test
  void anAnswerPastALimitIsCutOffAndNotSteered() {
    Grammar any = JsonSchema.parse("{}").before(Grammar.END);
    assertThat(List.of("[".repeat(70), "1".repeat(101), "1e999"))
        .allMatch(text -> any.after(text).equals(Grammar.CUT_OFF));
    assertThat(any.matches(" ".repeat(64) + "1")).isTrue();
    assertThat(List.of(" ".repeat(65), "\n".repeat(5))).noneMatch(run -> any.after(run).fits());
  }
}
