package io.tributary.client.draft;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.tables.Table;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.Word;
import io.tributary.common.job.Objective;
import io.tributary.common.model.Feature;
import io.tributary.common.model.Label;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/**
 * Chooses the label's kind and the features of a table, with a comment on each column that is left
 * out or needs a look.
 */
final class TableDraft {
  /** A label of so few whole numbers is taken for classes, unless it ends as a count does. */
  private static final int MAX_CODES = 10;

  /** So many rows may have a count's largest value in a small table, or a fiftieth of all. */
  private static final int FEW_ROWS = 5;

  /** Of a job's bytes; the rest is for its other keys, and for the description of its model. */
  private static final int FEATURE_BYTES = ConfigReader.MAX_CONFIG_BYTES - (16 << 10);

  /** Most that JSON adds to a line, beside two bytes for each item. */
  private static final int BYTES_A_LINE = 20;

  private final Table table;
  private final DraftColumns columns;
  private final ColumnProfile label;
  private final boolean logTails;
  private final Objective objective; // null unless it is stated

  /**
   * Looks at the label.
   *
   * @throws UserErrorException if it makes no job
   */
  TableDraft(
      Table table,
      String person,
      RareValues rare,
      String labelName,
      Objective objective,
      Consumer<DataProblem> warnings) {
    this.table = table;
    this.objective = objective;
    columns = new DraftColumns(table, person, rare, warnings);
    label = columns.named(labelName, "--label");
    if (!Feature.isWord(label.name())) {
      throw columns.refused(
          "has a label whose name is not 1 to %s printable characters: rename the column"
              .formatted(Feature.MAX_CHARACTERS));
    }
    if (predictsNumber() && !label.isNumber()) {
      throw columns.refused(
          "has no varying numbers in %s, but --objective is regression: name another --label"
              .formatted(label.name()));
    }
    if (!predictsNumber() && (label.values().size() < 2 || !label.isCategory(Feature.MAX_VALUES))) {
      throw columns.refused(
          "has %s different values in %s, but a label is a number or has 2 to %s classes, with five rows a class on average: name another --label"
              .formatted(label.values().size(), label.name(), Feature.MAX_VALUES));
    }
    logTails = predictsNumber() && link().equals(Optional.of(Label.Link.LOG));
  }

  ColumnProfile label() {
    return label;
  }

  List<String> classes() {
    return columns.listed(label, label.values());
  }

  boolean predictsNumber() {
    return objective != null
        ? objective == Objective.REGRESSION
        : label.isNumber()
            && (label.distinctNumbers() > MAX_CODES || !label.isWhole() || isSmallCount())
            && (label.holdsAmounts() || !label.isCategory(Feature.MAX_VALUES));
  }

  /**
   * Whether a few whole numbers grow rarer towards the largest, until hardly a row has it. Other
   * sites are then likely to have larger ones, for which a classifier would have no class.
   */
  private boolean isSmallCount() {
    if (!mayBeSmallCount()) {
      return false;
    }
    List<Long> rows =
        List.copyOf(
            label
                .numbers()
                .boxed()
                .collect(
                    Collectors.groupingBy(number -> number, TreeMap::new, Collectors.counting()))
                .values());
    long most = Collections.max(rows);
    long top = rows.get(rows.size() - 1);
    return 4 * top < most
        && top <= Math.max(FEW_ROWS, columns.rows() / 50)
        && IntStream.range(rows.indexOf(most) + 1, rows.size())
            .allMatch(i -> rows.get(i) <= Math.max(FEW_ROWS, rows.get(i - 1)));
  }

  private boolean mayBeSmallCount() {
    int values = label.distinctNumbers();
    return label.isNumber()
        && values >= 3
        && values <= MAX_CODES
        && label.isWhole()
        && label.amounts().getMin() >= 0
        && label.amounts().getMax() - label.amounts().getMin() < 2 * values;
  }

  /** Returns the keys of a label that is a number. */
  String scaling() {
    DraftedNumber number = new DraftedNumber(label);
    return number.range() + number.label(link());
  }

  /** A small count looks symmetric once the numbers of its few highest persons are hidden. */
  private Optional<Label.Link> link() {
    return new DraftedNumber(label).link().map(kind -> mayBeSmallCount() ? Label.Link.LOG : kind);
  }

  boolean repeatsPersons() {
    return columns.repeatsPersons();
  }

  /** The lines of {@code data.features}, as many as a job has room for. */
  List<String> features() {
    LabelLeakage leakage = new LabelLeakage(label, predictsNumber(), columns.rows());
    List<String> lines = new ArrayList<>();
    long bytes =
        predictsNumber()
            ? 0
            : JobDraft.words(label.values()).getBytes(StandardCharsets.UTF_8).length;
    for (int at = 0; at < table.names().size(); at++) {
      ColumnProfile column = columns.at(at);
      List<String> own =
          at == label.index() ? List.of() : columns.lines(column, () -> lines(column, leakage));
      for (String line : own) {
        bytes +=
            line.getBytes(StandardCharsets.UTF_8).length
                + BYTES_A_LINE
                + 2L * line.split(",", -1).length;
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
      throw columns.refused("has no column of numbers or categories beside the label");
    }
    columns.missingCodes(label).ifPresent(lines::add);
    if (!predictsNumber()) {
      if (objective == null && mayBeSmallCount() && label.holdsAmounts()) {
        lines.add(
            JobDraft.ASSUMED
                + label.name()
                + " holds classes; if it is a count, draft again with --objective regression");
      }
    } else {
      if (objective == null && isSmallCount()) {
        lines.add(
            JobDraft.ASSUMED
                + label.name()
                + " is a count, so the model predicts a number; --objective classification makes classes of it");
      }
      link().map(this::explained).ifPresent(lines::add);
    }
    return lines;
  }

  private String explained(Label.Link link) {
    if (DoubleStream.of(label.amountsByRow()).anyMatch(number -> number < 0)) {
      columns.tell(
          label.name()
              + " is negative for only a few persons, so the model will never predict below zero: if that is wrong, take out the label's link");
    }
    return "# The label's link keeps predictions from being negative"
        + (link == Label.Link.LOG ? ", and makes the columns' effects multiply." : ".");
  }

  private List<String> lines(ColumnProfile column, LabelLeakage leakage) {
    boolean isAmount = column.holdsAmounts() && !column.isFlag();
    List<String> shared = isAmount ? List.of() : columns.sharedValues(column);
    if (!isAmount && shared.isEmpty()) {
      return List.of(DraftColumns.leftOutAsRare(column));
    }
    List<String> lines = new ArrayList<>();
    lines.add(
        "- {name: "
            + Word.yaml(column.name())
            + (isAmount ? number(column) : category(column, shared)));
    lines.addAll(columns.doubts(column));
    if (leakage.isIn(column)) {
      lines.add(
          JobDraft.WARNING
              + "%s gives the label away (leakage): it predicts %s almost perfectly. Take it out unless it is known beforehand"
                  .formatted(column.name(), label.name()));
    }
    return Collections.unmodifiableList(lines);
  }

  private String number(ColumnProfile column) {
    DraftedNumber drafted = new DraftedNumber(column);
    if (drafted.isConstant()) {
      columns.tell(
          column.name()
              + " varies in only a few persons, so its knots are made up: set some that fit all sites");
    }
    return ", " + drafted.feature(table.names().size()) + (logTails ? ", tails: log}" : "}");
  }

  /** Other sites will have values that this table lacks, and missing ones where it has none. */
  private static String category(ColumnProfile column, List<String> kept) {
    String other = DraftColumns.spelled("other", kept);
    // Beside a single value, "other" is the finding, and a missing value must not pass for it.
    String gap =
        column.manyHaveGaps() || kept.size() == 1 ? DraftColumns.spelled("unknown", kept) : other;
    Set<String> values = new LinkedHashSet<>(kept);
    values.add(gap);
    values.add(other);
    return ", values: %s, gap: %s, unseen: %s}"
        .formatted(JobDraft.words(values), Word.yaml(gap), Word.yaml(other));
  }
}
