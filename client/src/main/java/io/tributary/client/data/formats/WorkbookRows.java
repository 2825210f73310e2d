package io.tributary.client.data.formats;

import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tributary.shaded.fastexcel.reader.Cell;
import tributary.shaded.fastexcel.reader.ReadableWorkbook;
import tributary.shaded.fastexcel.reader.ReadingOptions;
import tributary.shaded.fastexcel.reader.Row;
import tributary.shaded.fastexcel.reader.Sheet;

/** One sheet of an Excel workbook. A row is at least as long as each row before it. */
final class WorkbookRows implements TypedRows {
  private static final int MAX_ROWS = 1 << 20;
  private static final int DAYS_TO_YEAR_10000 = 2_958_466;
  private static final Pattern ESCAPE = Pattern.compile("_x([0-9A-Fa-f]{4})_");

  /** Literal text, padding, colours and locales of a number format. */
  private static final Pattern DECORATION =
      Pattern.compile("\"[^\"]*+\"|[\\\\_*].|\\[(?![hms]++])[^]]*+]|general|standard");

  /** What a number stands for: only its format tells. */
  private enum Meaning {
    NUMBER,
    DATE,
    TIME
  }

  private final ReadableWorkbook workbook;
  private final boolean placeholders;
  private final String description;
  private final Iterator<Row> rows;
  private final Map<Integer, Meaning> meanings = new HashMap<>();
  private Row ahead;
  private int line;
  private int width;
  private boolean hidden;

  private WorkbookRows(ReadableWorkbook workbook, String wanted, boolean placeholders)
      throws IOException {
    this.workbook = workbook;
    this.placeholders = placeholders;
    Sheet sheet = SheetChoice.among(workbook.getSheets().toList(), wanted);
    List<Sheet> others = workbook.getSheets().filter(other -> !other.equals(sheet)).toList();
    description =
        "Excel workbook, sheet \""
            + sheet.getName()
            + '"'
            + (others.isEmpty() ? "" : " (not read: " + SheetChoice.names(others) + ")");
    rows = sheet.openStream().iterator();
  }

  static TypedRows open(Path file, String sheet) throws IOException {
    WorkbookCheck check = WorkbookCheck.of(file);
    ReadableWorkbook workbook =
        new ReadableWorkbook(file.toFile(), new ReadingOptions(check.isStyled(), true));
    return GuardedRows.owning(
        workbook, () -> new WorkbookRows(workbook, sheet, check.hasPlaceholders()));
  }

  @Override
  public String description() {
    return description;
  }

  @Override
  public Optional<List<String>> names() {
    return Optional.empty();
  }

  @Override
  public Optional<Object[]> next() {
    if (ahead == null) {
      if (!rows.hasNext()) {
        return Optional.empty();
      }
      ahead = rows.next();
      FormatLimits.atMost(ahead.getRowNum(), MAX_ROWS, "rows");
    }
    hidden = ++line >= ahead.getRowNum() && ahead.isHidden();
    if (line < ahead.getRowNum()) {
      return Optional.of(new Object[width]); // so that lines are counted as Excel shows them
    }
    Object[] values = new Object[ahead.getCellCount()];
    for (int i = 0; i < values.length; i++) {
      values[i] = ahead.getCell(i) == null ? null : value(ahead.getCell(i));
      width = values[i] == null ? width : Math.max(width, i + 1);
    }
    ahead = null;
    return Optional.of(Arrays.copyOf(values, width));
  }

  @Override
  public boolean isHidden() {
    return hidden;
  }

  private boolean lacksResult(Cell cell) {
    String raw = cell.getRawValue();
    return raw == null
        || (placeholders
            && (raw.isEmpty()
                || (cell.getValue() instanceof BigDecimal result && result.signum() == 0)));
  }

  private Object value(Cell cell) {
    if (cell.getFormula() != null && lacksResult(cell)) {
      throw new RefusedTableException(
          "the formula in cell "
              + cell.getAddress()
              + " was never calculated: open the workbook in Excel, and save it");
    }
    if (cell.getValue() instanceof BigDecimal stored) {
      double number = stored.doubleValue();
      Integer format = cell.getDataFormatId();
      if (format == null || number < 0 || number >= DAYS_TO_YEAR_10000) {
        return number;
      }
      return switch (meanings.computeIfAbsent(
          format, id -> meaning(id, cell.getDataFormatString()))) {
        case NUMBER -> number;
        case DATE -> cell.asDate();
        case TIME -> clock(Math.round(number * 86_400));
      };
    }
    if (cell.getValue() instanceof Boolean) {
      return cell.getValue();
    }
    String text = Objects.toString(cell.getRawValue(), "");
    if (text.isEmpty() || text.equals("#N/A")) {
      return null;
    }
    return text.contains("_x")
        ? ESCAPE
            .matcher(text)
            .replaceAll(code ->
                Matcher.quoteReplacement(Character.toString(Integer.parseInt(code.group(1), 16))))
        : text;
  }

  private static String clock(long seconds) {
    return String.format(
        Locale.ROOT, "%02d:%02d:%02d", seconds / 3600, seconds / 60 % 60, seconds % 60);
  }

  private static Meaning meaning(int id, String format) {
    if (format == null) { // the built-in dates of East Asian and Thai editions
      return (id >= 27 && id <= 36) || (id >= 50 && id <= 58) || (id >= 71 && id <= 81)
          ? Meaning.DATE
          : Meaning.NUMBER;
    }
    String codes = DECORATION.matcher(format.toLowerCase(Locale.ROOT)).replaceAll("");
    if (codes.contains("y") || codes.contains("d")) {
      return Meaning.DATE;
    }
    if (codes.contains("h") || codes.contains("s")) {
      return Meaning.TIME;
    }
    return codes.contains("m") ? Meaning.DATE : Meaning.NUMBER;
  }

  @Override
  public void close() throws IOException {
    workbook.close();
  }
}
