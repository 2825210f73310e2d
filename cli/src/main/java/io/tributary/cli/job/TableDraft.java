package io.tributary.cli.job;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.Table;
import io.tributary.client.data.TableExamples;
import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.Word;
import io.tributary.common.model.Feature;
import io.tributary.common.wire.SiteCheck;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Chooses the label's kind and the features of a table, with a comment on each column that is left
 * out or needs a look.
 */
final class TableDraft {
  /** A label of so few whole numbers is taken for classes. */
  private static final int MAX_CODES = 10;

  /** Of a job's bytes; the rest is for its other keys, and for the description of its model. */
  private static final int FEATURE_BYTES = ConfigReader.MAX_CONFIG_BYTES - (16 << 10);

  /** Most that a line takes beside its text: indented, or as JSON. */
  private static final int BYTES_A_LINE = 8;

  private static final Pattern PLACE =
      Pattern.compile(
          "(?i)inst(itution)?|site|cent(er|re)|hospital|clinic|ward|branch|region|race|ethnicity");

  private final Table table;
  private final Consumer<DataProblem> warnings;
  private final int rows; // without a last one of sums
  private final ColumnProfile label;
  private final Vocabulary names;

  /**
   * Looks at the label.
   *
   * @throws UserErrorException if it makes no job
   */
  TableDraft(Table table, String labelName, Consumer<DataProblem> warnings) {
    this.table = table;
    this.warnings = warnings;
    int labelAt = table.column(labelName, "--label");
    if (table.rows() < TableExamples.LEAST_ROWS) {
      throw refused(
          "has %s rows but a site needs at least %s"
              .formatted(table.rows(), TableExamples.LEAST_ROWS));
    }
    table.decisions().warnings().forEach(warnings);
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
              "the last row seems to hold totals, and sets no range: to keep it out of training, state data.footer-rows (--footer-rows)"));
    }
    names = Vocabulary.ofNames(table.names().stream().map(Words::tidy).toList());
    label = new ColumnProfile(table, labelAt, rows);
    requireUnambiguous(label);
    if (!predictsNumber() && (label.values().size() < 2 || !label.isCategory())) {
      throw refused(
          "has %s different values in %s, but a label is a number or has 2 to %s classes: name another --label"
              .formatted(label.values().size(), label.name(), ColumnProfile.MAX_VALUES));
    }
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
            .filter(
                c ->
                    Float.isNaN(table.number(last, c))
                        && !Words.isMissing(table.texts(c).apply(last)))
            .count()
        <= 1;
  }

  ColumnProfile label() {
    return label;
  }

  boolean predictsNumber() {
    return label.isNumber() && (label.distinctNumbers() > MAX_CODES || !label.isWhole());
  }

  /** The lines of {@code data.features}, as many as a job has room for. */
  List<String> features() {
    LabelLeakage leakage = new LabelLeakage(label, predictsNumber(), rows);
    List<String> lines = new ArrayList<>();
    long bytes = 0;
    for (int at = 0; at < table.names().size(); at++) {
      List<String> own =
          at == label.index() ? List.of() : lines(new ColumnProfile(table, at, rows), leakage);
      for (String line : own) {
        bytes +=
            line.getBytes(StandardCharsets.UTF_8).length
                + BYTES_A_LINE
                + (line.contains("values: ") ? line.split(",", -1).length : 0);
      }
      if (bytes > FEATURE_BYTES) {
        lines.add(
            0,
            JobDraft.WARNING
                + "the columns from number %d on are left out, since a job has at most %d bytes: choose the features first"
                    .formatted(at + 1, ConfigReader.MAX_CONFIG_BYTES));
        break;
      }
      lines.addAll(own);
    }
    if (lines.stream().allMatch(line -> line.startsWith("#"))) {
      throw refused("has no column of numbers or categories beside the label");
    }
    missingCodes(label).ifPresent(lines::add);
    if (!predictsNumber()) {
      JobDraft.loneClasses(label.column().spellings()).ifPresent(lines::add);
    }
    return lines;
  }

  private List<String> lines(ColumnProfile column, LabelLeakage leakage) {
    if (column.name().isEmpty() && column.column().gaps() == table.rows()) {
      return List.of();
    }
    Optional<String> unfit =
        Feature.isWord(column.name()) && names.indexOf(column.name()) >= 0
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
    List<String> lines = new ArrayList<>();
    lines.add(
        "- {name: "
            + Word.yaml(column.name())
            + (column.isNumber() ? number(column) : category(column)));
    missingCodes(column).ifPresent(lines::add);
    if (column.isNumber() && column.words() > 0) {
      lines.add(
          JobDraft.WARNING
              + column.name()
              + " has cells that are no numbers, and is refused until they are mapped: `tributary client data` shows them");
    }
    if (column.isNumber() && column.isWhole() && PLACE.matcher(column.name()).matches()) {
      lines.add(
          JobDraft.WARNING
              + column.name()
              + " seems to hold codes, not amounts: make it a category, or take it out");
    }
    if (leakage.isIn(column)) {
      lines.add(
          JobDraft.WARNING
              + "%s gives the label away (leakage): it predicts %s almost perfectly. Take it out unless it is known beforehand"
                  .formatted(column.name(), label.name()));
    }
    return lines;
  }

  private void requireUnambiguous(ColumnProfile column) {
    table
        .decisions()
        .doubt(column.index(), column.name())
        .ifPresent(
            doubt -> {
              if (doubt.severity() != DataProblem.Severity.WARNING) {
                throw UserErrorException.usage(OneLine.of(doubt.toString(), Integer.MAX_VALUE));
              }
              warnings.accept(doubt);
            });
  }

  private static Optional<String> missingCodes(ColumnProfile column) {
    List<String> codes =
        column.isNumber()
            ? column.missingCodes().stream().map(Word::of).toList()
            : column.values().stream().filter(value -> value.matches("-9|-?99+|--?")).toList();
    return codes.isEmpty()
        ? Optional.empty()
        : Optional.of(
            JobDraft.WARNING
                + "%s has %s, likely for a missing value. If so, list it in data.columns.%s.gaps of the site's file; --missing-values is for a code in all columns"
                    .formatted(column.name(), String.join(" and ", codes), column.name()));
  }

  private static String number(ColumnProfile column) {
    boolean whole = column.column().gaps() + column.words() == 0 && column.missingCodes().isEmpty();
    return ", kind: number, "
        + column.range()
        + (whole ? "" : ", gap: " + column.roundMean())
        + "}";
  }

  private static String category(ColumnProfile column) {
    Set<String> values = new LinkedHashSet<>(column.values());
    String unknown =
        values.stream().filter("unknown"::equalsIgnoreCase).findFirst().orElse("unknown");
    boolean gaps = column.column().gaps() > 0;
    if (gaps) {
      values.add(unknown);
    }
    return ", kind: category, values: "
        + JobDraft.words(values)
        + (gaps ? ", gap: " + unknown : "")
        + "}"
        + (column.column().spellings().size() > column.values().size()
            ? "  # spellings that differ in case or spaces are one value"
            : "")
        + (column.column().values().values().stream()
                .anyMatch(count -> count < SiteCheck.LEAST_COUNT)
            ? "  # a value is rare here: may others know of it?"
            : "");
  }

  private UserErrorException refused(String why) {
    return UserErrorException.usage(table.source().path() + " " + why);
  }
}
