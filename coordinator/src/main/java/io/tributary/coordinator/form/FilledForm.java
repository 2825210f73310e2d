package io.tributary.coordinator.form;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.tributary.common.config.YamlTree;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** A template with the values of an earlier job, so that its clone opens as a form. */
public record FilledForm(String template, ObjectNode values) {
  /** Returns the form that writes exactly these keys, if there is one. */
  public static Optional<FilledForm> of(ObjectNode keys) {
    return Template.all(null).stream()
        .map(template -> filled(template, keys))
        .filter(form -> form.writes(keys))
        .findFirst();
  }

  private static FilledForm filled(Template template, ObjectNode keys) {
    ObjectNode values = keys.objectNode();
    for (Field field : template.fields()) {
      if (JobKeys.has(keys, field.key())) {
        values.set(field.key(), typed(field, JobKeys.at(keys, field.key())));
      } else if (field.value() != null) {
        values.put(field.key(), field.value());
      }
    }
    return new FilledForm(template.id(), values);
  }

  private static JsonNode typed(Field field, JsonNode value) {
    return switch (field.type()) {
      case COLUMNS, FEATURES -> columns(value);
      case RANGE -> TextNode.valueOf(range(value));
      case LIST -> TextNode.valueOf(list(value));
      case TEXT, LONG_TEXT, NUMBER, CHOICE, FLAG -> TextNode.valueOf(text(value));
    };
  }

  private static ArrayNode columns(JsonNode all) {
    ArrayNode rows = JsonNodeFactory.instance.arrayNode();
    for (JsonNode column : all) {
      rows.addObject()
          .put("name", column.path("name").asText())
          .put("levels", list(column.path("values")))
          .put("range", range(column.path("range")))
          .put("missing", text(column.path("gap")));
    }
    return rows;
  }

  private static String text(JsonNode value) {
    return value.isNumber()
        ? value.decimalValue().stripTrailingZeros().toPlainString()
        : value.asText();
  }

  private static String range(JsonNode ends) {
    return ends.valueStream().map(FilledForm::text).collect(Collectors.joining(" to "));
  }

  private static String list(JsonNode items) {
    return items
        .valueStream()
        .map(JsonNode::asText)
        .map(item -> item.matches("[^,\"]*") ? item : '"' + item.replace("\"", "\"\"") + '"')
        .collect(Collectors.joining(", "));
  }

  private boolean writes(ObjectNode keys) {
    Draft draft = Draft.ofForm(template, values, keys.at("/round/cohort").asInt(), Set.of());
    return draft.problems().isEmpty()
        && YamlTree.read(draft.yaml().getBytes(StandardCharsets.UTF_8), Draft.SOURCE, JobSpec.class)
            .equals((one, other) -> text(one).equals(text(other)) ? 0 : 1, keys);
  }
}
