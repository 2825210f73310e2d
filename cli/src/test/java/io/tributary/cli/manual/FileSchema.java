package io.tributary.cli.manual;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.cli.manual.ReferenceRows.Row;
import io.tributary.client.SiteConfig;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ChatFormat;
import io.tributary.coordinator.CoordinatorConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The JSON Schema of each file that users write. Keys, types and defaults come from the code that
 * reads the file, and descriptions from the reference.
 */
enum FileSchema {
  JOB(
      JobSpec.class,
      """
      {name: a, rounds: 3, model: {preset: gpt-tiny}, local: {learning-rate: 0.003, epochs: 1},
       round: {cohort: 2}}
      """,
      "jobs.md algorithms.md analyses.md"),
  SITE(
      SiteConfig.class,
      """
      {coordinator: {host: fed.example.org, port: 7443}, home: home, data: patients.csv,
       tls: {certificate: site.pem, key: site-key.pem, ca: ca.pem}}
      """,
      "site-file.md coordinator-file.md"),
  COORDINATOR(
      CoordinatorConfig.class, "{home: home, tls: {directory: pki}}", "coordinator-file.md");

  private final Class<?> type;
  private final String shortestFile;

  /** The file's own page comes first. */
  private final String pages;

  FileSchema(Class<?> type, String shortestFile, String pages) {
    this.type = type;
    this.shortestFile = shortestFile;
    this.pages = pages;
  }

  Path file() {
    return Manual.DOCS.resolve("schemas").resolve(word() + ".json");
  }

  private String word() {
    return name().toLowerCase(Locale.ROOT);
  }

  Map<String, Row> ownRows() throws IOException {
    return ReferenceRows.of(List.of(pages.split(" ", -1)[0]));
  }

  Object read(String yaml) {
    return ConfigReader.readYamlText(yaml.getBytes(StandardCharsets.UTF_8), type, "the file");
  }

  ObjectNode generate() throws IOException, ClassNotFoundException {
    ObjectNode schema =
        RecordSchema.typed("object")
            .put("$schema", "http://json-schema.org/draft-07/schema#")
            .put("title", "Tributary's " + word() + " file");
    schema.setAll(RecordSchema.of(type));
    if (this == JOB) {
      addKeysOfFineTuning(schema);
    }
    Map<String, Row> rows = ReferenceRows.of(List.of(pages.split(" ", -1)));
    JsonNode filled =
        ConfigReader.readJson(
            ConfigReader.toCanonicalJson(read(shortestFile)), ObjectNode.class, "the file");
    keys(schema)
        .forEach((key, node) -> {
          RecordSchema.allowNull(node);
          // A data set has the keys of `data`, and groups of the site's own.
          Row row = rows.get(key);
          for (String site : List.of("", "data.")) {
            row = row != null ? row : rows.get(key.replace("datasets.NAME.", site));
          }
          if (row == null) {
            return;
          }
          node.put("description", row.description());
          JsonNode value = filled.at("/" + key.replace('.', '/'));
          if (value.isValueNode() && !value.isNull() && isConstant(row.byDefault())) {
            node.set("default", value);
          }
        });
    return schema;
  }

  /** Other cells give a rule, or say that fine-tuning differs. */
  private static boolean isConstant(String cell) {
    return cell.matches("true|false|[0-9][0-9.,e-]*|`[a-z0-9.-]+`");
  }

  /** They are gone once {@code model.from} is resolved, so a job's record lacks them. */
  private static void addKeysOfFineTuning(ObjectNode job) throws ClassNotFoundException {
    for (String reader : List.of("TaskKeys", "ImageKeys")) {
      Class<?> stated = Class.forName("io.tributary.common.stated." + reader + "$Stated");
      properties(RecordSchema.of(stated), "data")
          .properties()
          .forEach(key -> properties(job, "data").putIfAbsent(key.getKey(), key.getValue()));
    }
    // A user writes a model's name, and only a complete job has all its keys.
    job.withObject("/properties/compare").set("items", RecordSchema.typed("object", "string"));
    properties(job, "schedule").set("passes", RecordSchema.of(Integer.class));
    ObjectNode text = RecordSchema.of(String.class);
    properties(job, "data").set("entities", RecordSchema.typed("array").set("items", text));
    ObjectNode format = RecordSchema.of(ChatFormat.class);
    RecordSchema.allow(format, RecordSchema.typed("string"));
    ObjectNode model = properties(job, "model");
    model.set("from", RecordSchema.typed("string"));
    model.set("revision", text.deepCopy());
    model.set("chat-format", format);
    model.set("base", RecordSchema.typed("object").put("doNotSuggest", true));
    model.withObject("/tuning/properties/tokens").set("items", text);
  }

  private static ObjectNode properties(ObjectNode schema, String group) {
    return schema.withObject("/properties/" + group + "/properties");
  }

  /** The schemas of all keys and groups, by their names in the reference. */
  static Map<String, ObjectNode> keys(JsonNode schema) {
    Map<String, ObjectNode> keys = new LinkedHashMap<>();
    collect("", schema, keys);
    return keys;
  }

  private static void collect(String group, JsonNode schema, Map<String, ObjectNode> keys) {
    Map<String, JsonNode> below = new LinkedHashMap<>();
    schema.path("properties").forEachEntry(below::put);
    schema.at("/items/properties").forEachEntry(below::put);
    if (schema.path("additionalProperties").has("properties")) {
      below.put("NAME", schema.get("additionalProperties"));
    }
    below.forEach((key, node) -> {
      keys.put(group + key, (ObjectNode) node);
      collect(group + key + ".", node, keys);
    });
  }
}
