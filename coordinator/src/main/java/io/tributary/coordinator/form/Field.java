package io.tributary.coordinator.form;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.KebabCase;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One labelled control of a form. Components are the keys that fields.js reads.
 *
 * @param key in a template, the job's key with dots
 * @param value what it holds at first
 * @param advanced whether it is folded away
 * @param when the values of other fields, by their keys, with which it is used
 * @param offers what the page lists to choose from; anything else may still be typed
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record Field(
    String key,
    String label,
    Type type,
    @Nullable String hint,
    @Nullable String value,
    Boolean optional,
    Boolean advanced,
    List<Choice> choices,
    Map<String, List<String>> when,
    @Nullable Offer offers) {
  private static final Pattern NUMBER =
      Pattern.compile("[+-]?(\\d{1,20}\\.?\\d{0,20}|\\.\\d{1,20})([eE][+-]?\\d{1,2})?");

  /** What is typed or chosen. */
  public enum Type {
    TEXT,
    LONG_TEXT,
    NUMBER,
    /** Words with commas between. */
    LIST,
    CHOICE,
    FLAG,
    /** Columns of a table, each with a name and perhaps levels. */
    COLUMNS,
    /** Columns that a model reads, each with levels or a range, and perhaps a value to impute. */
    FEATURES,
    /** Two numbers. */
    RANGE;

    @JsonValue
    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /** What the federation knows the names of. */
  public enum Offer {
    SITES,
    DATASETS,
    COLUMNS;

    @JsonValue
    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /** One option of a choice. */
  public record Choice(String value, String label) {}

  /** Fills what a template leaves out. */
  public Field {
    optional = Boolean.TRUE.equals(optional);
    advanced = Boolean.TRUE.equals(advanced);
    choices = choices == null ? List.of() : choices;
    when = when == null ? Map.of() : when;
  }

  /** A text of several lines. */
  public static Field longText(String key, String label) {
    return new Field(
        key, label, Type.LONG_TEXT, null, null, false, false, List.of(), Map.of(), null);
  }

  /** A number that must be given. */
  static Field number(String key, String label) {
    return new Field(key, label, Type.NUMBER, null, null, false, false, List.of(), Map.of(), null);
  }

  /** A cell of a table: a number, or with levels a category. It is empty at first. */
  public static Field cell(
      String column, @Nullable List<String> levels, boolean optional, String hint) {
    List<Choice> choices =
        levels == null
            ? List.of()
            : Stream.concat(Stream.of(""), levels.stream())
                .map(level -> new Choice(level, level))
                .toList();
    return new Field(
        column,
        column,
        levels == null ? Type.NUMBER : Type.CHOICE,
        hint,
        null,
        optional,
        false,
        choices,
        Map.of(),
        null);
  }

  /** What was typed, if it fits this field; a number in plain digits. Empty if it is left out. */
  public String accept(String typed) {
    if (typed.isBlank()) {
      require(optional, "is missing: fill it in");
      return "";
    }
    String text = type == Type.LONG_TEXT || type == Type.CHOICE ? typed : typed.strip();
    String shown = "is " + OneLine.of(text, 40);
    switch (type) {
      case NUMBER -> {
        require(
            NUMBER.matcher(text).matches(),
            shown + " but must be a number, in digits and with a point for decimals");
        return new BigDecimal(text).toPlainString();
      }
      case CHOICE ->
          require(
              choices.stream().anyMatch(choice -> choice.value().equals(text)),
              shown + " but must be one of " + choices.stream().map(Choice::value).toList());
      case FLAG -> require(text.equals("true"), shown + " but must be true or empty");
      case TEXT, LIST, COLUMNS, FEATURES, RANGE ->
          require(
              OneLine.of(text, Integer.MAX_VALUE).equals(text),
              "has an invisible character: type it again");
      case LONG_TEXT -> {}
    }
    return text;
  }

  private void require(boolean holds, String otherwise) {
    if (!holds) {
      throw UserErrorException.usage(label + " " + otherwise);
    }
  }

  boolean isUsedWith(JsonNode values) {
    return when.entrySet().stream()
        .allMatch(other -> other.getValue().contains(values.path(other.getKey()).asText()));
  }
}
