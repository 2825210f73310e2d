package io.tributary.coordinator.form;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.Word;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The YAML of a form, with each field on lines of its own. What was typed never becomes syntax. */
final class FormYaml {
  /** An item of a list, which may be quoted as in CSV. */
  private static final Pattern ITEM = Pattern.compile(" *+\"((?:[^\"]|\"\")*+)\" *+(?=,|$)|[^,]+");

  private final List<String> lines = new ArrayList<>();
  private final List<Field> owners = new ArrayList<>();

  /** Nests values, which are YAML already, by their fields' keys. */
  FormYaml(Map<Field, String> values) {
    write(List.copyOf(values.entrySet()), 0);
  }

  private void write(List<Map.Entry<Field, String>> values, int depth) {
    Map<String, List<Map.Entry<Field, String>>> groups =
        values.stream()
            .collect(
                Collectors.groupingBy(
                    value -> path(value.getKey()).get(depth),
                    LinkedHashMap::new,
                    Collectors.toList()));
    groups.forEach((key, members) -> {
      Field first = members.get(0).getKey();
      boolean leaf = path(first).size() == depth + 1;
      for (String line : (key + ": " + (leaf ? members.get(0).getValue() : "")).lines().toList()) {
        lines.add("  ".repeat(depth) + line.stripTrailing());
        owners.add(first);
      }
      if (!leaf) {
        write(members, depth + 1);
      }
    });
  }

  private static List<String> path(Field field) {
    return List.of(field.key().split("\\.", -1));
  }

  String text() {
    return String.join("\n", lines) + "\n";
  }

  /** The field that wrote a line, counted from 1. */
  Field fieldAt(int line) {
    return owners.get(Math.min(line, owners.size()) - 1);
  }

  /** What was typed into a field, as YAML; empty if it is left out. Throws if it does not fit. */
  static String value(Field field, JsonNode typed) {
    if (field.type() == Field.Type.COLUMNS || field.type() == Field.Type.FEATURES) {
      return columns(field, typed);
    }
    String text = field.accept(typed.asText(""));
    if (text.isEmpty() || field.type() == Field.Type.NUMBER) {
      return text;
    }
    if (field.type() == Field.Type.RANGE) {
      return range(field.label(), text);
    }
    return field.type() == Field.Type.LIST ? list(text) : word(text);
  }

  /** A value for a field that has none yet, so that the others can be checked meanwhile. */
  static String placeholder(Field field) {
    if (field.value() != null || field.optional()) {
      return value(field, TextNode.valueOf(Objects.requireNonNullElse(field.value(), "")));
    }
    if (field.type() == Field.Type.NUMBER) {
      return "1";
    }
    if (field.type() == Field.Type.RANGE) {
      return "[0, 1]";
    }
    if (field.type() == Field.Type.FEATURES) {
      return "[{name: some-feature, range: [0, 1]}]";
    }
    String word = "some-" + field.key().replace('.', '-');
    return field.type() == Field.Type.TEXT ? word : "[" + word + "-1, " + word + "-2]";
  }

  private static String columns(Field field, JsonNode rows) {
    StringBuilder items = new StringBuilder();
    for (JsonNode row : rows) {
      String name = row.path("name").asText("");
      String levels = row.path("levels").asText("");
      if (name.isBlank() && row.valueStream().anyMatch(part -> !part.asText("").isBlank())) {
        throw UserErrorException.usage("a column has values but no name: fill that in");
      } else if (!name.isBlank()) {
        items.append("\n  - {name: ").append(word(field.accept(name)));
        items.append(levels.isBlank() ? "" : ", values: " + list(field.accept(levels)));
        items.append(field.type() == Field.Type.FEATURES ? feature(field, row) : "").append('}');
      }
    }
    if (items.isEmpty()) {
      throw UserErrorException.usage("name at least one column");
    }
    return items.toString();
  }

  /** The keys that a feature has beside its name and levels. */
  private static String feature(Field field, JsonNode row) {
    String name = OneLine.of(row.path("name").asText());
    String range = row.path("range").asText("");
    String missing = row.path("missing").asText("");
    if (range.isBlank() == row.path("levels").asText("").isBlank()) {
      throw UserErrorException.usage(
          "column "
              + name
              + " needs either levels, if it is a category, or a range, if it is a number");
    }
    if (range.isBlank()) {
      boolean hasOther = list(row.path("levels").asText()).matches("(?s)(\\[|.*, )other(]|, .*)");
      return (missing.isBlank() ? "" : ", gap: " + word(field.accept(missing)))
          + (hasOther ? ", unseen: other" : "");
    }
    return ", range: "
        + range("the range of " + name, range)
        + (missing.isBlank() ? "" : ", gap: " + number("the value for a missing " + name, missing));
  }

  private static String range(String label, String text) {
    String[] ends = text.split(",| to ", -1);
    if (ends.length != 2) {
      throw UserErrorException.usage(
          label + " is " + OneLine.of(text, 40) + " but must be two numbers, such as 20 to 90");
    }
    return "["
        + number("the start of " + label, ends[0])
        + ", "
        + number("the end of " + label, ends[1])
        + "]";
  }

  private static String number(String label, String text) {
    return Field.number(label, label).accept(text);
  }

  private static String list(String text) {
    return ITEM.matcher(text)
        .results()
        .map(item -> item.group(1) == null ? item.group() : item.group(1).replace("\"\"", "\""))
        .map(String::strip)
        .filter(item -> !item.isEmpty())
        .map(FormYaml::word)
        .collect(Collectors.joining(", ", "[", "]"));
  }

  private static String word(String text) {
    return text.matches("[0-9_].*") && !text.matches("[0-9]")
        ? "'" + text.replace("'", "''") + "'"
        : Word.yaml(text);
  }
}
