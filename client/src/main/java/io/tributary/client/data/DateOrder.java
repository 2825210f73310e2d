package io.tributary.client.data;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.tributary.common.model.KebabCase;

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

  @Override
  public String toString() {
    return KebabCase.of(this);
  }
}
