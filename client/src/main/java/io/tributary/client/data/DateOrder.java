package io.tributary.client.data;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.tributary.common.model.KebabCase;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How a column writes dates; {@code data.columns.NAME.dates} of a site's file. It is never guessed.
 */
public enum DateOrder {
  /** Like 31/01/2024. */
  @JsonProperty("day-first")
  DAY_FIRST,
  /** Like 01/31/2024. */
  @JsonProperty("month-first")
  MONTH_FIRST,
  /** Like 2024-01-31 or 20240131, which the other two read as well. */
  @JsonProperty("year-first")
  YEAR_FIRST;

  private static final String TIME = "(?:[T ]\\d{1,2}:\\d\\d.{0,24})?";
  private static final Pattern YEAR_LAST =
      Pattern.compile("(\\d\\d?)[-./](\\d\\d?)[-./](\\d{4})" + TIME);
  private static final Pattern ISO =
      Pattern.compile("(\\d{4})(?:[-./]|(?=\\d{4}$))(\\d\\d?+)[-./]?(\\d\\d?)" + TIME);

  /** Days since 1970-01-01, or NaN. */
  float days(String text) {
    Matcher date = ISO.matcher(text);
    if (date.matches()) {
      return days(date.group(1), date.group(2), date.group(3));
    }
    date = YEAR_LAST.matcher(text);
    if (this == YEAR_FIRST || !date.matches()) {
      return Float.NaN;
    }
    return this == DAY_FIRST
        ? days(date.group(3), date.group(2), date.group(1))
        : days(date.group(3), date.group(1), date.group(2));
  }

  private static float days(String year, String month, String day) {
    try {
      return (float)
          LocalDate.of(Integer.parseInt(year), Integer.parseInt(month), Integer.parseInt(day))
              .toEpochDay();
    } catch (DateTimeException e) {
      return Float.NaN;
    }
  }

  @Override
  public String toString() {
    return KebabCase.of(this);
  }
}
