package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.databind.JsonNode;
import com.networknt.schema.InputFormat;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import io.tributary.common.model.Stack;
import io.tributary.common.store.Json;
import io.tributary.training.chat.AnswerRules;
import io.tributary.training.chat.ChatEncoder;
import io.tributary.training.chat.ChatPrompt;
import io.tributary.training.chat.Message;
import io.tributary.training.chat.ToolCall;
import io.tributary.training.decode.ByteText;
import io.tributary.training.decode.Continuation;
import io.tributary.training.decode.GeneratedText;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.decode.TokenChoice.SamplingSettings;
import io.tributary.training.grammar.Grammar;
import io.tributary.training.grammar.JsonSchema;
import io.tributary.training.tokens.ByteTokenizer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Holds the grammar of a schema against a real validator, on seeded random texts. */
class JsonGrammarTest {
  private static final List<Integer> BYTES = IntStream.range(0, 256).boxed().toList();

  static Stream<String> schemas() {
    return """
    {"type": "integer", "exclusiveMinimum": -7.5, "maximum": 120}
    {"type": "number", "exclusiveMinimum": 0, "exclusiveMaximum": 0.25}
    {"type": "string", "minLength": 2, "maxLength": 3}
    {"enum": ["é/", "名", "a\\"", "🙂", 15, null, [1, {"a": true}]]}
    {"type": "array", "prefixItems": [{"type": "boolean"}, {"const": "x"}], "items": false, "minItems": 1}
    {"type": "array", "items": {"type": ["number", "null"]}, "maxItems": 3}
    {"anyOf": [{"type": "string", "format": "date"}, {"type": "string", "format": "uuid"}, {"type": "string", "format": "date-time"}]}
    {"type": "object", "additionalProperties": {"type": "integer"}, "properties": {"a": {"type": "null"}}}
    {"$ref": "#/$defs/N", "$defs": {"N": {"title": "N", "type": "object", "additionalProperties": false, "required": ["v"], "properties": {"v": {"enum": ["a", "ab"], "type": "string"}, "vv": {"anyOf": [{"$ref": "#/$defs/N"}, {"type": "null"}], "default": null}}}}}
    {}
    """
        .lines();
  }

  private static boolean isValid(Schema validator, String text) {
    return validator
        .validate(
            text,
            InputFormat.JSON,
            context -> context.executionConfig(config -> config.formatAssertionsEnabled(true)))
        .isEmpty();
  }

  /** Writes allowed bytes at random, and fails at a dead end. */
  private static String walk(JsonSchema schema, Random random) {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    Grammar rest = schema.before(Grammar.END);
    while (!rest.mayEnd() || random.nextInt(4) > 0) {
      List<Integer> order = new ArrayList<>(BYTES);
      Collections.shuffle(order, random);
      order.add(0, (int) "\"\"\"]}\\u".charAt(random.nextInt(7)));
      Grammar now = rest;
      Optional<Integer> next =
          order.stream()
              .skip(random.nextInt(2))
              .filter(each -> !now.after(new byte[] {each.byteValue()}).isEmpty())
              .findFirst();
      if (next.isEmpty()) {
        assertThat(rest.mayEnd()).as("%s", text.toString(StandardCharsets.UTF_8)).isTrue();
        break;
      }
      text.write(next.get());
      rest = Grammar.anyOf(rest.after(new byte[] {next.get().byteValue()}));
    }
    return text.toString(StandardCharsets.UTF_8);
  }

  @ParameterizedTest
  @MethodSource("schemas")
  void everyFinishedTextIsValidAndEveryValidNeighbourIsAllowed(String text) throws IOException {
    JsonSchema schema = JsonSchema.parse(text);
    Schema validator =
        SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12).getSchema(text);
    Random random = new Random(1);
    for (int i = 0; i < 60; i++) {
      String written = walk(schema, random);
      assertThat(isValid(validator, written)).as("%s", written).isTrue();
      JsonNode value = Json.MAPPER.readTree(written);
      for (JsonNode near :
          List.of(
              value,
              Json.MAPPER.valueToTree(List.of(value)),
              Json.MAPPER.valueToTree(Map.of("v", "a", "vv", value)),
              Json.MAPPER.valueToTree(random.nextInt(300) - 150))) {
        String other =
            value.isFloatingPointNumber() && near.equals(value) ? written : near.toPrettyString();
        if (!other.matches("(?s).*\\dE-?\\d.*")) { // Java writes large whole numbers with exponents
          assertThat(schema.accepts(other)).as("%s", other).isEqualTo(isValid(validator, other));
        }
      }
    }
  }

  /** A model that mostly spells the intended bytes, and now and then another one. */
  private static GeneratedText drawn(byte[] intended, Optional<JsonSchema> schema, long seed) {
    int vocabulary = 256;
    ChatPrompt prompt =
        new ChatPrompt(
            ChatEncoder.ofBytes(Stack.DECODER),
            new ByteText(vocabulary),
            List.of(Message.of(Message.Role.USER, "?")),
            false,
            AnswerRules.of(schema));
    Continuation text =
        new Continuation(
            prompt,
            GenerationSettings.of(SamplingSettings.of(1, vocabulary, seed), 2_000),
            prompt.prompt(""),
            new int[0],
            1,
            piece -> {});
    for (int i = 0; !text.hasEnded(); i++) {
      float[] logits = new float[vocabulary];
      logits[i < intended.length ? intended[i] & 0xff : ByteTokenizer.END] = 9;
      text.next(logits, 0);
    }
    return text.result().join();
  }

  @ParameterizedTest
  @MethodSource("schemas")
  void aBoundAnswerIsValidAndEqualsTheFreeOneIfThatIsValid(String text) {
    JsonSchema schema = JsonSchema.parse(text);
    Schema validator =
        SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12).getSchema(text);
    int unchanged = 0;
    for (int seed = 0; seed < 40; seed++) {
      byte[] intended = walk(schema, new Random(seed)).getBytes(StandardCharsets.UTF_8);
      GeneratedText free = drawn(intended, Optional.empty(), seed);
      GeneratedText bound = drawn(intended, Optional.of(schema), seed);
      if (bound.ending() == GeneratedText.Ending.END_OF_TEXT) {
        assertThat(isValid(validator, bound.text())).as("%s", bound.text()).isTrue();
      }
      // Bytes that are no UTF-8, and special tokens, are no part of a valid text.
      if (free.tokens().size() == free.text().getBytes(StandardCharsets.UTF_8).length + 1
          && !ToolCall.parsed(free.text()).isMissingNode()
          && isValid(validator, free.text())) {
        assertThat(bound).isEqualTo(free);
        unchanged++;
      }
    }
    assertThat(unchanged).isBetween(1, 39);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"type": "string", "pattern": "a"} | the keyword pattern
          {"type": "string", "format": "email"} | the format email
          {"oneOf": [{}]} | the keyword oneOf
          {"$ref": "https://example.org/a"} | names no part of the same schema
          {"anyOf": [{"$ref": "#"}]} | leads only to itself
          {"type": "integer", "minimum": 0.2, "maximum": 0.8} | no number lies within
          """)
  void whatCannotBeFollowedIsRefusedByName(String schema, String reason) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> JsonSchema.parse(schema))
        .withMessageContaining(reason);
  }

  @Test
  void sizeAndDepthHaveLimits() {
    assertThatIllegalArgumentException()
        .isThrownBy(() ->
            JsonSchema.parse(
                "{\"type\": \"array\", \"items\": ".repeat(40) + "{}" + "}".repeat(40)))
        .withMessageContaining("32 levels");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> JsonSchema.parse(" ".repeat(100_001)))
        .withMessageContaining("100000");
  }
}
