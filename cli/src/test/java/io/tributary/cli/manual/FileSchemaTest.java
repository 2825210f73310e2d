package io.tributary.cli.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.util.DefaultIndenter;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The shipped JSON Schemas agree with the code, with the reference, and with real files. */
class FileSchemaTest {
  private static final ObjectMapper JSON = new ObjectMapper();

  @ParameterizedTest
  @EnumSource
  void theShippedSchemaIsTheGeneratedOne(FileSchema kind) throws Exception {
    var lines = new DefaultPrettyPrinter().withObjectIndenter(new DefaultIndenter("  ", "\n"));
    String generated = JSON.writer(lines).writeValueAsString(kind.generate()) + "\n";
    if (Boolean.getBoolean("tributary.schemas.write")) {
      Files.writeString(kind.file(), generated);
    }
    assertThat(shipped(kind))
        .as("a key or its row has changed: run this test with -Dtributary.schemas.write=true")
        .isEqualTo(JSON.readTree(generated));
  }

  @ParameterizedTest
  @EnumSource
  void theReferenceHasItsKeysAndDefaults(FileSchema kind) throws IOException {
    Map<String, ObjectNode> keys = FileSchema.keys(shipped(kind));
    var rows = kind.ownRows();
    assertThat(keys.keySet()).containsAll(rows.keySet());
    List<String> withDefault =
        rows.keySet().stream().filter(key -> keys.get(key).has("default")).toList();
    assertThat(withDefault).hasSizeGreaterThan(5);
    for (String key : withDefault) {
      JsonNode value = keys.get(key).get("default");
      String cell = rows.get(key).byDefault().replaceAll("[`,]", "");
      if (value.isNumber()) {
        assertThat(Double.parseDouble(cell)).as(key).isEqualTo(value.asDouble());
      } else {
        assertThat(cell).as(key).isEqualTo(value.asText());
      }
    }
  }

  @Test
  void theExampleOfEveryKeyOfAJobIsValid() throws IOException {
    Schema job = compiled(FileSchema.JOB);
    JsonNode examples = yaml(Files.readString(Path.of("src/test/resources/job-examples.yaml")));
    assertThat(examples).hasSizeGreaterThan(80);
    examples.forEachEntry((key, example) -> assertThat(job.validate(example)).as(key).isEmpty());
  }

  @Test
  void everyBundledFileIsValid() throws IOException {
    List<Path> files = Manual.sources("examples/(?!src|.*(table|audit)\\.yaml).*\\.yaml");
    assertThat(files).hasSizeGreaterThan(30);
    for (Path file : files) {
      JsonNode keys = yaml(Files.readString(file));
      FileSchema kind =
          keys.has("name")
              ? FileSchema.JOB
              : file.endsWith("coordinator.yaml") ? FileSchema.COORDINATOR : FileSchema.SITE;
      assertThat(compiled(kind).validate(keys)).as(file.toString()).isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          JOB | {local: {gradient-clipping-norm: none}, objective: classification}
          JOB | {data: {classes: [0, 1], augment: true}, server: {optimizer: adam, beta1: 0.8}}
          JOB | {analysis: {method: cox, covariates: [age, {name: sex, values: [f, m]}]}}
          SITE | {engine: pytorch, on-event: notify, policy: {quiet-hours: '01:00-02:00'}}
          SITE | {data: {path: a.csv, text: note, columns: {age: alter, sex: 3}}}
          SITE | {datasets: {a: a.csv, b: {path: b.csv, policy: {approval: steward}}}}
          """)
  void shortFormsAreValid(FileSchema kind, String keys) throws IOException {
    assertThat(compiled(kind).validate(yaml(keys))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          JOB | {local: {learning-rat: 0.1}} | learning-rat
          JOB | {rounds: 2.5} | rounds
          JOB | {keep: first} | keep
          JOB | {server: {optimizer: lion}} | optimizer
          SITE | {datasets: {a: {path: a.csv, polcy: {}}}} | polcy
          SITE | {data: {path: a, resize: {width: 8, height: 8, channels: 3}}} | channels
          SITE | {reconnect: {first-millis: soon}} | first-millis
          COORDINATOR | {listen: 7443} | listen
          """)
  void aMistakeIsNamedByTheSchemaAndByTheProgram(FileSchema kind, String keys, String key)
      throws IOException {
    assertThat(compiled(kind).validate(yaml(keys))).singleElement().asString().contains(key);
    assertThatThrownBy(() -> kind.read(keys))
        .isInstanceOf(UserErrorException.class)
        .hasMessageContaining(key);
  }

  private static JsonNode shipped(FileSchema kind) throws IOException {
    return JSON.readTree(kind.file().toFile());
  }

  private static Schema compiled(FileSchema kind) throws IOException {
    return SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_7).getSchema(shipped(kind));
  }

  private static JsonNode yaml(String text) {
    return ConfigReader.readYamlText(
        text.getBytes(StandardCharsets.UTF_8), ObjectNode.class, "the file");
  }
}
