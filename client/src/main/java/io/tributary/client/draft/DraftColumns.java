package io.tributary.client.draft;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.files.DataProblems;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableExamples;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.Word;
import io.tributary.common.model.Feature;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * The columns of a table as any draft sees them: which are fit for a job, and which need a look.
 */
final class DraftColumns {

  private final Table table;
  private final Consumer<DataProblem> warnings;
  private final int rows;
  private final Persons persons;
  private final RareValues rareValues;
  private final Vocabulary names;
  private final Map<Integer, String> jobNames = new HashMap<>(); // by column

  /** The column of persons is null unless the site states one. */
  DraftColumns(Table table, String person, RareValues rareValues, Consumer<DataProblem> warnings) {
    this.table = table;
    this.warnings = warnings;
    this.rareValues = rareValues;
    if (table.rows() < TableExamples.LEAST_ROWS) {
      throw refused(
          "has %s rows but a site needs at least %s"
              .formatted(table.rows(), TableExamples.LEAST_ROWS));
    }
    table.decisions().warnings().forEach(warnings);
    persons = new Persons(table, person);
    rareValues.requireMany(persons);
    rows =
        IntStream.range(0, table.names().size()).anyMatch(this::endsWithSum) && endsWithoutWords()
            ? table.rows() - 1
            : table.rows();
    if (rows < table.rows()) {
      warnings.accept(
          new DataProblem(
              DataProblem.Severity.WARNING,
              table.file(rows).toString(),
              table.line(rows),
              "the last row seems to hold totals, and sets no range: to keep it out of training, set data.footer-rows (--footer-rows)"));
    }
    names = Vocabulary.ofNames(table.names().stream().map(Words::tidy).toList());
  }

  /**
   * The columns with the names, words and units that {@code data.columns} of a site's file gives
   * them.
   */
  static DraftColumns asTheSiteNames(
      Table table, String person, RareValues rareValues, Consumer<DataProblem> warnings) {
    DraftColumns columns = new DraftColumns(table, person, rareValues, warnings);
    if (table.source().columns() != null) {
      for (String name : table.source().columns().keySet()) {
        columns.jobNames.putIfAbsent(
            columns.names.indexOf(table.source().column(name, false).name()), name);
      }
    }
    return columns;
  }

  /** Whether the last number of a column is the sum of many above it. */
  private boolean endsWithSum(int column) {
    double last = table.number(table.rows() - 1, column);
    return Math.abs(table.columns().get(column).numbers().getSum() - 2 * last) < 1e-4 * last
        && IntStream.range(0, table.rows() - 1)
            .noneMatch(row -> Math.abs(table.number(row, column)) > last / 3);
  }

  /** Whether the last row has at most one word, as a caption. */
  private boolean endsWithoutWords() {
    int last = table.rows() - 1;
    return IntStream.range(0, table.names().size())
            .filter(c ->
                Float.isNaN(table.number(last, c)) && !Words.isMissing(table.texts(c).apply(last)))
            .count()
        <= 1;
  }

  boolean repeatsPersons() {
    return persons.repeatIn(table);
  }

  /** Without a last one of sums. */
  int rows() {
    return rows;
  }

  ColumnProfile at(int index) {
    return new ColumnProfile(table, persons, index, rows, jobNames.get(index));
  }

  /** The column that an option names. */
  ColumnProfile named(String name, String option) {
    ColumnProfile column =
        at(
            table.column(
                jobNames.containsValue(name) ? table.source().column(name, false).name() : name,
                option));
    requireUnambiguous(column);
    return column;
  }

  /** The lines that {@code entry} makes of a column, or a comment on why it is left out. */
  List<String> lines(ColumnProfile column, Supplier<List<String>> entry) {
    if (column.name().isEmpty() && column.column().gaps() == table.rows()) {
      return List.of();
    }
    boolean onlyNumbered = !jobNames.isEmpty() && Boolean.FALSE.equals(table.source().header());
    Optional<String> unfit =
        jobNames.containsKey(column.index())
                || (!onlyNumbered
                    && Feature.isWord(column.name())
                    && names.indexOf(column.name()) >= 0)
            ? UnfitColumns.reason(column)
            : Optional.of("a column needs a name of its own");
    if (column.mostly(cell -> Numeral.of(cell).isNumber())
        && (unfit.isEmpty() || !column.isNumber())) {
      requireUnambiguous(column);
    }
    if (unfit.isPresent()) {
      return List.of(
          JobDraft.LEFT_OUT
              + (column.name().isEmpty()
                  ? "column " + (column.index() + 1)
                  : OneLine.of(column.name(), Feature.MAX_CHARACTERS))
              + " ("
              + unfit.get()
              + ")");
    }
    return entry.get();
  }

  /** Tells the drafter what must not stand in the job. */
  void tell(String message) {
    warnings.accept(DataProblems.warning(message));
  }

  /**
   * Returns a warning as a comment if it is about many persons. Otherwise only the drafter gets it.
   */
  private Optional<String> warning(boolean ofMany, String message) {
    if (ofMany) {
      return Optional.of(JobDraft.WARNING + message);
    }
    tell(message);
    return Optional.empty();
  }

  /** Tells the drafter of rare values and what becomes of them, if there are any. */
  void tellRare(ColumnProfile column, List<String> rare, String consequence) {
    if (!rare.isEmpty()) {
      tell(
          "%s has values of fewer than %d persons (%s): %s"
              .formatted(column.name(), persons.min(), DataProblems.some(rare), consequence));
    }
  }

  /** Those of a column's values that a draft lists where no other value can stand for the rest. */
  List<String> listed(ColumnProfile column, List<String> all) {
    return rareValues.listed(column.name(), all, column.rare(all), persons.min(), 2);
  }

  /** The values that a predictor lists. It takes all others as one. */
  List<String> sharedValues(ColumnProfile column) {
    List<String> rare = column.rare(column.keptValues());
    List<String> shared =
        column.keptValues().stream().filter(value -> !rare.contains(value)).toList();
    Set<String> others = new LinkedHashSet<>(column.values());
    shared.forEach(others::remove);
    if (!others.isEmpty()) {
      tell(
          "%s has rare values, which the draft leaves out%s: %s"
              .formatted(
                  column.name(),
                  shared.isEmpty() ? "" : " and counts as other",
                  DataProblems.some(others)));
    }
    return shared;
  }

  static String leftOutAsRare(ColumnProfile column) {
    return JobDraft.LEFT_OUT + OneLine.of(column.name()) + " (its values need grouping)";
  }

  /** Comments on a column that is taken. */
  List<String> doubts(ColumnProfile column) {
    List<String> lines = new ArrayList<>();
    missingCodes(column).ifPresent(lines::add);
    if (column.holdsAmounts() && column.words() > 0) {
      warning(
              column.manyHaveWords(),
              column.name()
                  + " has cells that are no numbers, and is refused until they are mapped: `tributary client data` shows them")
          .ifPresent(lines::add);
    }

    return lines;
  }

  private void requireUnambiguous(ColumnProfile column) {
    table
        .decisions()
        .doubt(column.index(), column.name())
        .ifPresent(doubt -> {
          if (doubt.severity() != DataProblem.Severity.WARNING) {
            throw UserErrorException.usage(OneLine.of(doubt.toString(), Integer.MAX_VALUE));
          }
          warnings.accept(doubt);
        });
  }

  Optional<String> missingCodes(ColumnProfile column) {
    List<String> codes =
        column.holdsAmounts()
            ? column.missingCodes().stream().map(Word::of).toList()
            : column.isCategory()
                ? column.values().stream().filter(value -> value.matches("-9|-?99+|--?")).toList()
                : List.of();
    return codes.isEmpty()
        ? Optional.empty()
        : warning(
            column.rare(codes).isEmpty(),
            "%s has %s, likely for a missing value. If so, list it in data.columns.%s.gaps of the site's file; --missing-values is for a code in all columns"
                .formatted(column.name(), String.join(" and ", codes), column.name()));
  }

  UserErrorException refused(String why) {
    return UserErrorException.usage(table.source().path() + " " + why);
  }

  /** The spelling that some values have for a word, or else the word. */
  static String spelled(String word, List<String> values) {
    int at = Vocabulary.ofValues(values).indexOf(word);
    return at < 0 ? word : values.get(at);
  }
}
