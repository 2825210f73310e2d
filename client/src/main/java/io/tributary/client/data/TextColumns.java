package io.tributary.client.data;

import com.fasterxml.jackson.core.JsonToken;
import io.tributary.common.config.Kinds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The columns of a CSV or JSON Lines file as its first rows show them, and whether they plainly are
 * texts and not a table.
 */
public final class TextColumns {
  /** The column of the texts, unless another is named. */
  public static final String TEXT = "text";

  /** The column of their labels, unless another is named. */
  public static final String LABEL = "label";

  private static final int SAMPLED_ROWS = 1_000;
  private static final Pattern LABELS =
      Pattern.compile("(?i)labels?|class|category|sentiment|target");

  /** An index that pandas wrote has no name. */
  private static final Pattern IDS =
      Pattern.compile("(?i:|idx|index|uuid|(.*[^a-z])?id)|.*[a-z](Id|ID)");

  private static final Pattern NUMBER = Pattern.compile("[-+]?[0-9.,]+([eE][-+]?[0-9]+)?");

  private final Set<String> names = new LinkedHashSet<>();
  private String delimiter; // null for the one that the file's ending stands for
  private boolean words; // in the column TEXT
  private int rows;

  /** Ends a reading early. */
  private static final class SampleComplete extends IOException {}

  private TextColumns() {}

  /**
   * Fills in {@code data.text} and {@code data.label} if there is a column {@code text} with words
   * in it, and beside it at most a label and an id.
   *
   * @param stated of a file, or of a directory of files in one format
   * @return empty for all other data, and if the text's column is stated already
   */
  public static Optional<DataSource> detect(DataSource stated) {
    if (stated.text() != null
        || stated.columns() != null
        || stated.decimalComma() != null
        || !Files.exists(stated.location())) {
      return Optional.empty();
    }
    List<Path> files = DataFiles.at(stated.location());
    List<DataFormat> formats = files.stream().map(DataFormat::ofFile).distinct().toList();
    if (formats.size() != 1 || !hasRows(formats.get(0))) {
      return Optional.empty();
    }
    TextColumns found = of(files.get(0), formats.get(0), stated);
    String label = stated.label() != null ? stated.label() : found.label();
    if (!found.areTexts(label)) {
      return Optional.empty();
    }
    Map<String, Object> keys = Kinds.parameters(stated);
    keys.put("format", formats.get(0));
    keys.put("text", List.of(TEXT));
    keys.put("label", label);
    keys.put("delimiter", found.delimiter);
    return Optional.of(Kinds.create(DataSource.class, keys));
  }

  static boolean hasRows(DataFormat format) {
    return format == DataFormat.CSV || format == DataFormat.JSON_LINES;
  }

  /** Looks at a file. What is wrong with it is left to the reading that follows. */
  static TextColumns of(Path file, DataFormat format, DataSource stated) {
    DataSource table =
        new DataSource(
            file.toString(),
            null,
            null,
            null,
            null,
            stated.delimiter(),
            stated.header(),
            stated.encoding());
    Rows reader = new Rows(table, DataLimits.standard(), (in, line, problem) -> {});
    TextColumns found = new TextColumns();
    try {
      if (format == DataFormat.CSV) {
        char used = reader.delimiter(file);
        found.delimiter =
            used == table.delimiterOf(file)
                ? stated.delimiter()
                : used == '\t' ? "tab" : String.valueOf(used);
        reader.csv(
            file,
            header -> {
              found.names.addAll(header);
              int text = header.indexOf(TEXT);
              return (in, line, cells) -> found.sample(text < 0 ? null : cells[text]);
            });
      } else {
        reader.jsonLines(
            file,
            (in, line, values) -> {
              found.names.addAll(values.keySet());
              Rows.Value text = values.get(TEXT);
              found.sample(
                  text != null && text.kind() == JsonToken.VALUE_STRING ? text.text() : null);
            });
      }
    } catch (IOException completeOrUnreadable) {
      return found;
    }
    return found;
  }

  private void sample(String text) throws SampleComplete {
    words |= text != null && !Table.isGap(text.strip()) && !NUMBER.matcher(text.strip()).matches();
    if (++rows == SAMPLED_ROWS || names.size() > DataLimits.standard().maxColumns()) {
      throw new SampleComplete();
    }
  }

  /** Whether there is nothing but texts, this label and an id. */
  boolean areTexts(String label) {
    List<String> others =
        names.stream().filter(name -> !name.equals(TEXT) && !name.equals(label)).toList();
    return words
        && !TEXT.equals(label)
        && others.size() <= 1
        && others.stream().allMatch(IDS.asMatchPredicate());
  }

  /** The first column with a usual name of labels, or null. */
  String label() {
    return names.stream().filter(LABELS.asMatchPredicate()).findFirst().orElse(null);
  }

  /** Empty if no row could be read. */
  Set<String> names() {
    return names;
  }

  /** The value for {@code data.delimiter}, or null if none is needed. */
  String delimiter() {
    return delimiter;
  }
}
