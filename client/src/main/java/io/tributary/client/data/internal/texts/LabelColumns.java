package io.tributary.client.data.internal.texts;

import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.Markup;
import io.tributary.client.data.cells.LabelCells;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.internal.files.BadTextException;
import io.tributary.common.config.OneLine;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** A {@code data.label} such as {@code toxic,threat}: one column of 0 and 1 for each label. */
public final class LabelColumns {
  private LabelColumns() {}

  /** The columns that {@code data.label} names among these: itself, unless it is such a list. */
  public static List<String> named(String label, Collection<String> columns) {
    return label.contains(",") && !Vocabulary.ofNames(columns).contains(label)
        ? new LabelCells(List.copyOf(columns)).split(label)
        : List.of(label);
  }

  /**
   * The same as one cell, such as {@code toxic|threat}: empty if it is missing, and [] for none.
   */
  public static String cell(List<String> labels, List<String> cells) throws BadTextException {
    AnnotatedText row = row(List.of(), labels, cells);
    return row.label() != null
        ? row.label()
        : row.markup().labels().isEmpty() ? "[]" : LabelCells.join(row.markup().labels());
  }

  /** A row with the labels whose cells say yes. If one cell is missing, the row's label is. */
  static AnnotatedText row(List<String> texts, List<String> labels, List<String> cells)
      throws BadTextException {
    List<String> chosen = new ArrayList<>();
    for (int i = 0; i < cells.size(); i++) {
      String cell = Words.strip(cells.get(i));
      if (Words.isMissing(cell)) {
        return AnnotatedText.ofColumns(texts, "", Markup.NONE);
      }
      switch (Words.valueKey(cell)) {
        case "1", "yes" -> chosen.add(labels.get(i));
        case "0", "no" -> {}
        default ->
            throw new BadTextException(
                "%s is %s but must be 0 or 1, as one of several label columns"
                    .formatted(labels.get(i), OneLine.of(cell)));
      }
    }
    return AnnotatedText.ofColumns(texts, null, Markups.ofLabels(chosen));
  }
}
