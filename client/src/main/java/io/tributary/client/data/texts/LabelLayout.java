package io.tributary.client.data.texts;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.files.DataErrors;
import io.tributary.client.data.files.Rows;
import io.tributary.client.data.texts.LabelColumns.Flag;
import io.tributary.common.config.OneLine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** How tables hold their labels, for the draft of a job. */
@NullMarked
public enum LabelLayout {
  /** In one column, or in no table. */
  ONE_COLUMN,
  /** In a column for each class, with exactly one 1 in every row. */
  ONE_HOT,
  /** In a column for each label, of which a row has any number. */
  COLUMNS;

  /**
   * Reads all rows of those sources that name several label columns.
   *
   * @throws io.tributary.common.config.UserErrorException if a cell is neither 0 nor 1 and is not
   *     mapped. That holds for empty cells too, because leaving their rows out would keep only the
   *     rows in which every finding was mentioned
   */
  public static LabelLayout of(Collection<DataSource> sources) {
    return sources.stream()
        .filter(source -> source.label() != null && source.label().contains(","))
        .map(source -> new Survey(source).read())
        .max(Comparator.naturalOrder())
        .orElse(ONE_COLUMN);
  }

  private static final class Survey {
    private static final int MAX_NAMED = 5;

    private final DataSource source;
    private final Map<String, String> unmapped = new LinkedHashMap<>(); // to its first place
    private LabelLayout layout = ONE_COLUMN;

    Survey(DataSource source) {
      this.source = source;
    }

    LabelLayout read() {
      Rows.ofTable(source, DataLimits.standard(), this::columns);
      if (!unmapped.isEmpty()) {
        throw DataErrors.failed(
            "the label columns of %s must hold 0 or 1, but have %s. To say what that means, %s"
                .formatted(
                    source.path(),
                    String.join(" and ", unmapped.values()),
                    LabelColumns.advice(unmapped.keySet())),
            null);
      }
      return layout;
    }

    private Rows.Sink<String[]> columns(List<String> header) throws IOException {
      LabelColumns labels = new LabelColumns(source, header);
      if (labels.names().size() < 2) {
        return (file, line, cells) -> {};
      }
      layout = ONE_HOT;
      List<Integer> places = new ArrayList<>();
      for (String name : labels.names()) {
        places.add(Rows.column(header, name, "data.label (--label)"));
      }
      return (file, line, cells) -> {
        int present = 0;
        boolean complete = true;
        for (int place : places) {
          String cell = Words.strip(cells[place]);
          Flag flag = labels.flag(cell);
          present += flag == Flag.PRESENT ? 1 : 0;
          complete &= flag != Flag.MISSING;
          if (flag == Flag.UNKNOWN || (flag == Flag.MISSING && !isExplained(cell))) {
            note(cell, header.get(place), line);
          }
        }
        layout = complete && present != 1 ? COLUMNS : layout;
      };
    }

    /** Whether the site has said that a row with this cell is left out. */
    private boolean isExplained(String missing) {
      return !Words.isMissing(missing)
          || (source.labels() != null && source.labels().containsKey(missing));
    }

    private void note(String cell, String column, long line) {
      if (unmapped.size() < MAX_NAMED) {
        unmapped.computeIfAbsent(
            cell,
            any ->
                OneLine.of(
                    "%s (first in line %d, column %s)"
                        .formatted(cell.isEmpty() ? "empty cells" : cell, line, column)));
      }
    }
  }
}
