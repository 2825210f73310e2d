package io.tributary.coordinator.form;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.Label;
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
  /** The names of keys are a contract, so they may be looked up whatever the words around them. */
  private static final Pattern KEY =
      Pattern.compile("[a-z]+(\\.[a-z-]+)+|^(name|rounds|sites|dataset|purpose|reference)\\b");

  /** Keys that no form has, each with the key that it follows from. */
  private static final Map<String, String> DERIVED =
      Map.of("round.quorum", "sites", "round.cohort", "sites", "data.classes", "data.entities");

  private FieldBlame() {}

  static Draft.Problem of(UserErrorException error, List<Field> fields, FormYaml yaml) {
    String message = error.withoutFile().what();
    Optional<Field> blamed =
        KEY.matcher(message)
            .results()
            .flatMap(key -> named(key.group(), fields).stream())
            .findFirst()
            .or(() ->
                fields.stream()
                    .filter(field ->
                        field.type() == Field.Type.COLUMNS
                            && causedBy(error, AnalysisRules.RepeatedColumn.class))
                    .findFirst())
            .or(() ->
                named("data.label.classes", fields)
                    .or(() -> named("data.label.range", fields))
                    .filter(_ -> causedBy(error, Label.Unfit.class)))
            .or(() ->
                Optional.ofNullable(error.withoutFile().line())
                    .map(yaml::fieldAt)
                    .map(field -> levelsOf(field, fields)));
    return new Draft.Problem(
        blamed.map(Field::key).orElse(null),
        KEY.matcher(message)
            .replaceAll(key ->
                named(key.group(), fields)
                    .map(field -> "“" + field.label() + "”")
                    .orElse(key.group())));
  }

  private static boolean causedBy(Throwable error, Class<? extends Throwable> type) {
    return Stream.iterate(error, Objects::nonNull, Throwable::getCause).anyMatch(type::isInstance);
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
