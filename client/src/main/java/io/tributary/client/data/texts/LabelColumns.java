package io.tributary.client.data.texts;

import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.Markup;
import io.tributary.client.data.cells.LabelCells;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.files.BadTextException;
import io.tributary.client.data.files.SourceKeys;
import io.tributary.common.config.OneLine;
import io.tributary.common.store.Json;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Reads the cells of {@code data.label}, which names one column, or as in {@code toxic,threat} one
 * column of 0 and 1 for each label. {@code data.labels} says what other cells mean, such as −1 or
 * an empty one.
 */
public final class LabelColumns {
  /** Ends a warning that rows without a label are left out. */
  public static final String EMPTY_CELLS =
      ". Of several label columns, one empty cell leaves the row out: if it means absent, write data: {labels: {\"\": 0}} in the site's own file, or in a file for --config";

  /** Ends a classifier's refusal of rows with no label or with several. */
  public static final String ONE_CLASS =
      ". Label columns are one class only if each row has exactly one 1";

  /** What a cell says of its column's label. */
  enum Flag {
    PRESENT,
    ABSENT,
    MISSING,
    UNKNOWN;

    static Flag of(String cell) {
      return switch (Words.valueKey(cell)) {
        case "1", "yes" -> PRESENT;
        case "0", "no" -> ABSENT;
        default -> Words.isMissing(cell) ? MISSING : UNKNOWN;
      };
    }
  }

  private final DataSource source;
  private final List<String> names;
  private final Map<String, Flag> flags = new HashMap<>();
  private boolean advised;

  /** For a table with these columns. */
  public LabelColumns(DataSource source, Collection<String> columns) {
    this.source = source;
    this.names = source.label() == null ? List.of() : named(source.label(), columns);
  }

  /** The columns that {@code data.label} names among these: itself, unless it is such a list. */
  public static List<String> named(String label, Collection<String> columns) {
    return label.contains(",") && !Vocabulary.ofNames(columns).contains(label)
        ? new LabelCells(List.copyOf(columns)).split(label)
        : List.of(label);
  }

  /** Whether {@code data.labels} maps this word to 0, to 1 or to a missing value. */
  public static boolean mapsToFlag(DataSource source, String own) {
    String mapped = mapped(source, own);
    return !mapped.equals(own) && Flag.of(mapped) != Flag.UNKNOWN;
  }

  private static String mapped(DataSource source, String cell) {
    return cell.isEmpty() && source.labels() != null
        ? source.labels().getOrDefault("", "")
        : source.labelFor(cell);
  }

  /** Says how to map these cells. */
  static String advice(Collection<String> cells) {
    return "write data: {labels: {%s}} in the site's own file, or in a file for --config. There, 0 means absent, 1 means present, and NA leaves the row out"
        .formatted(
            cells.stream()
                .map(cell -> Json.of(OneLine.of(cell)) + ": 0")
                .collect(Collectors.joining(", ")));
  }

  /** The columns of the labels. */
  public List<String> names() {
    return names;
  }

  /**
   * A row's labels as one cell, such as {@code toxic|threat}: empty if it is missing, and [] for
   * none.
   */
  public String cell(List<String> cells) throws BadTextException {
    AnnotatedText row = row(List.of(), cells);
    if (row.label() != null || names.isEmpty()) {
      return row.label() == null ? "" : row.label();
    }
    return row.markup().labels().isEmpty() ? "[]" : LabelCells.join(row.markup().labels());
  }

  /**
   * A row with the label in its one cell, or with the labels whose cells say yes. If one cell is
   * missing, the row's label is.
   */
  AnnotatedText row(List<String> texts, List<String> cells) throws BadTextException {
    if (names.size() < 2) {
      String label = names.isEmpty() ? null : cells.get(0);
      boolean empty = label != null && Words.strip(label).isEmpty();
      return AnnotatedText.ofColumns(texts, empty ? mapped(source, "") : label, Markup.NONE);
    }
    List<String> chosen = new ArrayList<>();
    for (int i = 0; i < cells.size(); i++) {
      String cell = Words.strip(cells.get(i));
      switch (flag(cell)) {
        case PRESENT -> chosen.add(names.get(i));
        case ABSENT -> {}
        case MISSING -> {
          return AnnotatedText.ofColumns(texts, "", Markup.NONE);
        }
        case UNKNOWN -> throw unknown(names.get(i), cell);
      }
    }
    return AnnotatedText.ofColumns(texts, null, Markups.ofLabels(chosen));
  }

  /** What a stripped cell says. */
  Flag flag(String cell) {
    return flags.computeIfAbsent(
        cell,
        own -> {
          // A mapping to anything else renames a column, which may itself be called 0 or 1.
          if (mapsToFlag(source, own)) {
            return Flag.of(mapped(source, own));
          }
          return Flag.of(own) == Flag.UNKNOWN && SourceKeys.statedMissing(source).contains(own)
              ? Flag.MISSING
              : Flag.of(own);
        });
  }

  private BadTextException unknown(String column, String cell) {
    String advice = advised ? "" : ". To say what it means, " + advice(List.of(cell));
    advised = true;
    return new BadTextException(
        "%s is %s but must be 0 or 1, as one of several label columns%s"
            .formatted(column, OneLine.of(cell), advice));
  }
}
