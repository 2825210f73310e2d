package io.tributary.common.page;

import io.tributary.common.config.OneLine;
import java.util.regex.Pattern;

/** Keeps a cell of a CSV file from becoming a formula when a spreadsheet opens the file. */
public final class CsvCells {
  private static final String SIGNS = "=+-@\uff1d\uff0b\uff0d\uff20"; // also at full width
  private static final Pattern NUMBER =
      Pattern.compile(" *+[-+][.,]?+[0-9][0-9.,]*+(?:[eE][-+]?+[0-9]++)?+%?+ *+");

  private CsvCells() {}

  /**
   * The cell, behind an apostrophe if it begins as a formula does. A number, with a decimal point
   * or comma, is left as it is. Quoting is the writer's task.
   */
  public static String text(String cell) {
    int first = 0;
    while (first < cell.length() && isInvisible(cell.charAt(first))) {
      first++;
    }
    boolean signed = first < cell.length() && SIGNS.indexOf(cell.charAt(first)) >= 0;
    return signed && !NUMBER.matcher(cell).matches() ? "'" + cell : cell;
  }

  private static boolean isInvisible(char c) {
    return Character.isSpaceChar(c)
        || (!Character.isSurrogate(c) && !OneLine.of(String.valueOf(c)).equals(String.valueOf(c)));
  }
}
