package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import io.tributary.common.store.Json;
import io.tributary.training.grammar.Grammar;
import io.tributary.training.grammar.JsonSchema;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;

/** An independent validator of a schema, and random texts that a grammar allows. */
final class SchemaOracle {
  private static final String LIKELY = "\"\"\"\"]]}}\\u,.@e-01ab";

  /** The validator's own format takes only the top-level domains that exist. */
  private static final String EMAIL =
      "\"allOf\":[{\"pattern\":\"^[!-?A-~]+@[-.a-zA-Z0-9]+[.][a-zA-Z]+$\"}]";

  private final Schema validator;

  SchemaOracle(String schema) {
    // The validator has Java's expressions, which name two properties otherwise.
    String forJava =
        schema
            .replace("\\\\p{Regional_Indicator}", "\\\\x{1F1E6}-\\\\x{1F1FF}")
            .replace("p{E", "p{IsE")
            .replace("\"format\":\"email\"", EMAIL);
    validator =
        SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12)
            .getSchema(read(forJava));
  }

  static JsonNode read(String text) {
    try {
      return Json.MAPPER
          .reader()
          .with(
              DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS,
              DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .readTree(text);
    } catch (JsonProcessingException e) {
      return Json.MAPPER.missingNode();
    }
  }

  /** Within lists and objects, the validator tells 1.0 from 1. */
  private static JsonNode withIntegers(JsonNode value) {
    if (value instanceof ArrayNode list) {
      IntStream.range(0, list.size()).forEach(i -> list.set(i, withIntegers(list.get(i))));
    } else if (value instanceof ObjectNode object) {
      object.properties().forEach(entry -> entry.setValue(withIntegers(entry.getValue())));
    }
    return value.canConvertToExactIntegral() ? read(value.bigIntegerValue().toString()) : value;
  }

  boolean isValid(String text) {
    JsonNode value = withIntegers(read(text));
    return !value.isMissingNode()
        && validator
            .validate(
                value,
                context -> context.executionConfig(config -> config.formatAssertionsEnabled(true)))
            .isEmpty();
  }

  /** Writes allowed bytes at random, and fails at a dead end. Empty if it meets a limit. */
  static Optional<String> walk(JsonSchema schema, Random random) {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    Grammar rest = schema.before(Grammar.END);
    while (!rest.mayEnd() || random.nextInt(4) > 0) {
      int next = LIKELY.charAt(random.nextInt(LIKELY.length()));
      int start = random.nextInt(256);
      int stride = 2 * random.nextInt(128) + 1;
      for (int i = 0; i < 256 && !rest.after(next).fits(); i++) {
        next = (start + i * stride) % 256;
      }
      if (!rest.after(next).fits()) {
        assertThat(rest.mayEnd()).as("after %s", text.toString(StandardCharsets.UTF_8)).isTrue();
        break;
      }
      text.write(next);
      rest = rest.after(next);
      if (rest.equals(Grammar.CUT_OFF) || text.size() > 3_000) {
        return Optional.empty();
      }
    }
    return Optional.of(text.toString(StandardCharsets.UTF_8));
  }

  /** The validator computes with longs and doubles, so it cannot judge those. */
  private static boolean hasHugeNumber(JsonNode value) {
    return (value.isNumber() && Math.abs(value.asDouble()) > 1e15)
        || value.valueStream().anyMatch(SchemaOracle::hasHugeNumber);
  }

  /** Returns how many of the walks were finished and judged. */
  int requireValidWalks(JsonSchema schema, Random random, int walks) {
    int finished = 0;
    for (int i = 0; i < walks; i++) {
      Optional<String> written = walk(schema, random).filter(text -> !hasHugeNumber(read(text)));
      written.ifPresent(text ->
          assertThat(isValid(text)).as("%s under %s", text, validator.getSchemaNode()).isTrue());
      finished += written.isPresent() ? 1 : 0;
    }
    return finished;
  }
}
