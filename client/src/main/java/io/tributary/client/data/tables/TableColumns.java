package io.tributary.client.data.tables;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.Records;
import io.tributary.client.data.files.DataErrors;
import io.tributary.client.data.tables.ColumnFindings.CellNote;
import io.tributary.common.analysis.SiteRows;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.wire.SiteCheck;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;

/**
 * The columns of a site's table that an analysis reads, with all digits. It has all rows, but for
 * those of a rare class that a job of trees lacks. Immutable.
 */
public final class TableColumns {
  private final Table exact;
  private final int[] rows;
  private final TableReading reading;
  private final boolean repeatsPersons;
  private final int onlyPresent; // how many columns only analysis.complete names

  /** Looks at some rows of a table, or with null at all. */
  public TableColumns(Table table, int[] some, AnalysisRules rules) {
    if (table.holdsPictures()) {
      throw DataErrors.failed(
          "an analysis reads a table, but " + table.source().path() + " holds images", null);
    }
    exact = table.exact();
    int[] all = some == null ? IntStream.range(0, exact.rows()).toArray() : some;
    onlyPresent = rules.columnNames().size() - rules.variables().size();
    reading =
        new TableReading(
            exact,
            all,
            rules.columnNames().stream()
                .skip(rules.variables().size())
                .map(name -> AnalysisRules.Variable.named(name).feature())
                .toList(),
            rules.variables().stream().map(AnalysisRules.Variable::feature).toList(),
            isLabel(exact, rules.outcome()),
            rules.trees() != null);
    // As missing outcomes, these few rows would be counted in what the site sends.
    rows = reading.withoutRareClasses(all);
    repeatsPersons =
        exact.source().person() != null
            && IntStream.range(0, exact.rows())
                    .mapToLong(exact::person)
                    .filter(person -> person != Records.NOBODY)
                    .distinct()
                    .count()
                < exact.rows();
  }

  /**
   * The {@link #values} of rows to predict for. A cell that the model cannot read counts as
   * missing, with a warning.
   *
   * @throws io.tributary.common.config.UserErrorException if a whole column is missing, unreadable
   *     or misread
   */
  public static List<double[]> toPredict(
      Table table, List<AnalysisRules.Variable> inputs, Consumer<DataProblem> warnings) {
    return finiteColumns(
        readAll(table, inputs).answerable(false, TableReading.AS_MISSING, warnings), table);
  }

  /**
   * The same for a table that is known to have the columns. It refuses nothing, and gives a note on
   * each cell that is no number, or none of its category's values.
   */
  public static List<double[]> withNotes(
      Table table, List<AnalysisRules.Variable> inputs, ObjIntConsumer<CellNote> notes) {
    TableReading read = readAll(table, inputs);
    IntStream.range(0, table.rows())
        .forEach(row ->
            read.notesOnUnknown(row, TableReading.AS_MISSING)
                .forEach(note -> notes.accept(note, row)));
    return finiteColumns(read, table);
  }

  private static TableReading readAll(Table table, List<AnalysisRules.Variable> inputs) {
    return new TableReading(
        table.exact(),
        IntStream.range(0, table.exact().rows()),
        inputs.stream().map(AnalysisRules.Variable::feature).toList(),
        null);
  }

  private static List<double[]> finiteColumns(TableReading read, Table table) {
    List<double[]> columns = read.exactColumns(IntStream.range(0, table.exact().rows()).toArray());
    for (double[] column : columns) {
      Arrays.setAll(column, row -> Double.isFinite(column[row]) ? column[row] : Double.NaN);
    }
    return columns;
  }

  /** The same for the outcome of rows to score. */
  public static double[] outcomes(
      Table table, AnalysisRules.Variable outcome, Consumer<DataProblem> warnings) {
    Table exact = table.exact();
    int[] all = IntStream.range(0, exact.rows()).toArray();
    TableReading read =
        new TableReading(
                exact, all, List.of(), List.of(outcome.feature()), isLabel(exact, outcome), false)
            .understood();
    read.problems(false).forEach(warnings);
    return read.exactColumns(all).get(0);
  }

  /**
   * The site's {@code data.labels} hold for an outcome, unless its {@code data.label} is another
   * column.
   */
  private static boolean isLabel(Table table, AnalysisRules.Variable outcome) {
    return outcome != null
        && outcome.values() != null
        && table.indexOf(table.entries().of(outcome.name(), true).name())
            == table.indexOf(table.entries().of(outcome.name(), false).name());
  }

  /** Returns the table with all digits. */
  public Table table() {
    return exact;
  }

  /** Returns the rows of {@link #table} that it reads. */
  public int[] rows() {
    return rows;
  }

  /** Returns a number for each row, which the rows of one patient share, if the table has ids. */
  public long[] patients() {
    boolean hasIds = IntStream.of(rows).anyMatch(row -> exact.patient(row) != row + 1L);
    return IntStream.of(rows)
        .mapToLong(row -> hasIds ? exact.patient(row) : SiteRows.NO_ID)
        .toArray();
  }

  /** How the analysis reads the table. */
  public TableReading reading() {
    return reading;
  }

  /** What a coordinator may hear of it. */
  public SiteCheck check() {
    return repeatsPersons
        ? new SiteCheck(
            null,
            "by data.person, some rows of this site are of the same person or of none: an analysis needs one row for each person")
        : reading.check();
  }

  /** All findings, for the site's own eyes. */
  public List<DataProblem> problems() {
    return reading.problems(false);
  }

  /** Entries of {@code data.columns} that would mend them. */
  public List<String> proposals() {
    return reading.proposals();
  }

  /**
   * One array for each of {@link AnalysisRules#columnNames}, with NaN for a missing value; only if
   * the check refuses nothing.
   */
  public List<double[]> values() {
    List<double[]> columns = new ArrayList<>(reading.exactColumns(rows));
    for (double[] column : columns.subList(0, onlyPresent)) {
      Arrays.setAll(column, row -> Double.isNaN(column[row]) ? Double.NaN : 0);
    }

    Collections.rotate(columns, -onlyPresent);
    return columns;
  }
}
