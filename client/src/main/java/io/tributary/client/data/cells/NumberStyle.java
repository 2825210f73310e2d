package io.tributary.client.data.cells;

/** How the numbers of a column are written. */
public enum NumberStyle {
  /** Like 1,234.5. */
  POINT,
  /** Like 1.234,5. */
  COMMA,
  /** The file does not tell, so neither 1.234 nor 1,234 is a number. */
  AMBIGUOUS,
  /** No other cell is asked: 1.234 has decimals, and 1,234 is no number. */
  BY_CELL
}
