package io.tributary.client.data.formats;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.Closeable;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Turns a library's values into cells, and its failures into messages that quote no data. */
final class GuardedRows implements CellRows {
  /** A call into a library. */
  interface Step<T> {
    T run() throws IOException;
  }

  private final String format;
  private final TypedRows rows;
  private Object[] latest;

  private GuardedRows(String format, TypedRows rows) {
    this.format = format;
    this.rows = rows;
  }

  static GuardedRows open(String format, Step<TypedRows> opening) throws IOException {
    return new GuardedRows(format, guarded(format, opening));
  }

  /** Rows that own a resource, which is closed if they cannot be made. */
  static TypedRows owning(Closeable resource, Step<TypedRows> opening) throws IOException {
    TypedRows rows = null;
    try {
      rows = opening.run();
      return rows;
    } finally {
      if (rows == null) {
        resource.close();
      }
    }
  }

  private static <T> T guarded(String format, Step<T> step) throws IOException {
    try {
      return step.run();
    } catch (RefusedTableException e) {
      throw new IOException(e.getMessage());
    } catch (IOException | RuntimeException | StackOverflowError e) {
      throw new IOException("the " + format + " is cut short or damaged: copy or export it again");
    } catch (OutOfMemoryError e) { // decoders allocate one array by a count in the file
      throw new IOException(
          "the "
              + format
              + " is damaged or too large for the heap: export it as CSV, or give Java more memory (-Xmx)");
    }
  }

  @Override
  public String description() {
    return rows.description();
  }

  @Override
  public boolean namesColumns() {
    return rows.names().isPresent();
  }

  @Override
  public Optional<List<String>> next() throws IOException {
    Optional<Object[]> row =
        latest == null && namesColumns()
            ? rows.names().map(List::toArray)
            : guarded(format, rows::next);
    latest = row.orElse(new Object[0]);
    List<String> cells = new ArrayList<>(latest.length);
    for (Object value : latest) {
      cells.add(text(value));
    }
    return row.map(any -> cells);
  }

  @Override
  public boolean isNumber(int column) {
    return column < latest.length
        && latest[column] instanceof Number number
        && Double.isFinite(number.doubleValue());
  }

  @Override
  public boolean isHidden() {
    return rows.isHidden();
  }

  boolean hasLists() {
    return rows.hasLists();
  }

  @Override
  public Optional<JsonNode> list(int column) {
    return latest[column] instanceof JsonNode list ? Optional.of(list) : Optional.empty();
  }

  private static String text(Object value) {
    if (value instanceof Double || value instanceof Float) {
      return decimal((Number) value);
    }
    if (value instanceof BigDecimal decimal) {
      return decimal.stripTrailingZeros().toPlainString();
    }
    if (value instanceof LocalDateTime time) {
      return time.format(
          time.toLocalTime().equals(LocalTime.MIDNIGHT)
              ? DateTimeFormatter.ISO_LOCAL_DATE
              : DateTimeFormatter.ISO_LOCAL_DATE_TIME);
    }
    return value instanceof LocalTime time
        ? time.format(DateTimeFormatter.ISO_LOCAL_TIME)
        : Objects.toString(value, "");
  }

  /** A whole number has no point: the label 1 is "1" also in a column of floats. */
  private static String decimal(Number number) {
    double value = number.doubleValue();
    if (Double.isNaN(value)) {
      return "";
    }
    return value == Math.rint(value) && Math.abs(value) < 1e18
        ? Long.toString((long) value)
        : number.toString();
  }

  @Override
  public void close() throws IOException {
    rows.close();
  }
}
