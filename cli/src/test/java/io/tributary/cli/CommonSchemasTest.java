package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.training.grammar.JsonSchema;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The schemas that libraries write for common types, and those of four MCP servers' tools without
 * their descriptions. Each line names its source. Its value, if any, passed that library.
 */
class CommonSchemasTest {
  static Stream<Arguments> cases() throws IOException {
    return Files.readAllLines(Path.of("src/test/resources/common-schemas.jsonl")).stream()
        .map(SchemaOracle::read)
        .map(one ->
            Arguments.argumentSet(
                one.get("from").asText() + ": " + one.get("name").asText(),
                one.get("schema"),
                one.path("valid")));
  }

  @ParameterizedTest
  @MethodSource("cases")
  void isFollowedWholeInAnAnswerAndInATool(JsonNode schema, JsonNode valid) {
    SchemaOracle oracle = new SchemaOracle(schema.toString());
    for (JsonSchema read :
        new JsonSchema[] {JsonSchema.parse(schema.toString()), JsonSchema.ofArguments(schema)}) {
      assertThat(read.unsupported()).isEmpty();
      assertThat(valid.isMissingNode() || read.accepts(valid.toString())).as("%s", valid).isTrue();
      assertThat(oracle.requireValidWalks(read, new Random(1), 10)).isPositive();
    }
  }
}
