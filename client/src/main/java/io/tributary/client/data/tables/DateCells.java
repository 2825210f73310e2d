package io.tributary.client.data.tables;

import io.tributary.client.data.DateOrder;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads a cell as a date, in the order that the site has stated. */
final class DateCells {

  private static final String TIME = "(?:[T ]\\d{1,2}:\\d\\d.{0,24})?";

  private static final Pattern YEAR_LAST =
      Pattern.compile("(\\d\\d?)[-./](\\d\\d?)[-./](\\d{4})" + TIME);

  private static final Pattern ISO =
      Pattern.compile("(\\d{4})(?:[-./]|(?=\\d{4}$))(\\d\\d?+)[-./]?(\\d\\d?)" + TIME);

  private DateCells() {}

  /** Days since 1970-01-01, or NaN. */
  static float days(DateOrder order, String text) {
    Matcher date = ISO.matcher(text);
    if (date.matches()) {
      return epochDay(date.group(1), date.group(2), date.group(3));
    }
    date = YEAR_LAST.matcher(text);
    if (order == DateOrder.YEAR_FIRST || !date.matches()) {
      return Float.NaN;
    }
    return order == DateOrder.DAY_FIRST
        ? epochDay(date.group(3), date.group(2), date.group(1))
        : epochDay(date.group(3), date.group(1), date.group(2));
  }

  private static float epochDay(String year, String month, String day) {
    try {
      return (float)
          LocalDate.of(Integer.parseInt(year), Integer.parseInt(month), Integer.parseInt(day))
              .toEpochDay();
    } catch (DateTimeException e) {
      return Float.NaN;
    }
  }
}
