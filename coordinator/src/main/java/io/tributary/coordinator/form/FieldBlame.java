package io.tributary.coordinator.form;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.AnalysisRules;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds the field of the key, column or line that an error names, and puts labels in place of keys.
 */
final class FieldBlame {
  private static final Pattern PLACE = Pattern.compile("^" + Draft.SOURCE + "(?: line (\\d+))?: ");
  private static final Pattern COLUMN = Pattern.compile("^column (.+?): ");
  private static final Pattern KEY =
      Pattern.compile("[a-z]+(\\.[a-z-]+)+|^(name|rounds|sites|dataset|purpose|reference)\\b");

  /** Keys that no form has, each with the key that it follows from. */
  private static final Map<String, String> DERIVED =
      Map.of("round.quorum", "round.cohort", "data.classes", "data.entities");

  private FieldBlame() {}

  static Draft.Problem of(UserErrorException error, List<Field> fields, FormYaml yaml) {
    String first =
        String.valueOf(error.getMessage())
            .lines()
            .findFirst()
            .orElse(""); // the others quote the YAML
    String message = PLACE.matcher(first).replaceFirst("");
    Optional<Field> blamed =
        KEY.matcher(message)
            .results()
            .flatMap(key -> named(key.group(), fields).stream())
            .findFirst()
            .or(() ->
                fields.stream()
                    .filter(field ->
                        field.type() == Field.Type.COLUMNS
                            && Stream.<Throwable>iterate(
                                    error, Objects::nonNull, Throwable::getCause)
                                .anyMatch(AnalysisRules.RepeatedColumn.class::isInstance))
                    .findFirst())
            .or(() -> ofColumn(message, fields, yaml))
            .or(() ->
                PLACE
                    .matcher(first)
                    .results()
                    .findFirst()
                    .map(place -> place.group(1))
                    .map(line -> yaml.fieldAt(Integer.parseInt(line)))
                    .map(field -> message.startsWith("column ") ? levelsOf(field, fields) : field));
    return new Draft.Problem(
        blamed.map(Field::key).orElse(null),
        KEY.matcher(message)
            .replaceAll(key ->
                named(key.group(), fields)
                    .map(field -> "“" + field.label() + "”")
                    .orElse(key.group())));
  }

  /** The label is checked without a line number, and is known by its column's name. */
  private static Optional<Field> ofColumn(String message, List<Field> fields, FormYaml yaml) {
    return named("data.label.name", fields)
        .filter(label ->
            COLUMN.matcher(message).results().anyMatch(column -> yaml.has(label, column.group(1))))
        .flatMap(label ->
            named("data.label.classes", fields).or(() -> named("data.label.range", fields)));
  }

  private static Optional<Field> named(String key, List<Field> fields) {
    return Stream.of(key, key + ".values", DERIVED.getOrDefault(key, key))
        .flatMap(wanted -> fields.stream().filter(field -> field.key().equals(wanted)))
        .findFirst();
  }

  /** The reader points at a column's first line, also when its levels are wrong. */
  private static Field levelsOf(Field column, List<Field> fields) {
    return named(column.key().replace(".name", ".values"), fields).orElse(column);
  }
}
