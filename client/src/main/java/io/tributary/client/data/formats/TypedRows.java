package io.tributary.client.data.formats;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** The rows of one format, with values as its library gives them. */
interface TypedRows extends Closeable {
  /** See {@link CellRows#description}. */
  String description();

  /** The names of the columns, if the format has them. */
  Optional<List<String>> names();

  /** The next row of numbers, texts, truth values, dates and times; null is a missing value. */
  Optional<Object[]> next() throws IOException;

  /** See {@link CellRows#isHidden}. */
  default boolean isHidden() {
    return false;
  }

  /** Whether some values are lists, as JSON. */
  default boolean hasLists() {
    return false;
  }
}
