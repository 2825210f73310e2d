package io.tributary.client.draft;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.tables.Table;
import io.tributary.common.analysis.EventCoding;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.Word;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.AnalysisRules.Method;
import io.tributary.common.model.KebabCase;
import io.tributary.common.usage.Require;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Writes a first job for an analysis of a table, with a comment on each guess. */
public final class AnalysisDraft {
  /** So few whole numbers may be the codes of a category. */
  private static final int MOST_CODES = 5;

  // The bounds of a job, which a draft must not exceed.
  private static final int MAX_CLASSES = 100;
  private static final int MAX_COLUMNS = 200;
  private static final int MAX_COLUMNS_OF_TREES = 2_000;

  private final Table table;
  private final AskedAnalysis asked;
  private final DraftColumns columns;
  private final List<ColumnProfile> unused;
  private final List<String> lines = new ArrayList<>();
  private Optional<String> eventValue = Optional.empty();
  private boolean nonNegative;

  public AnalysisDraft(
      Table table,
      String person,
      RareValues rareValues,
      AskedAnalysis asked,
      Consumer<DataProblem> warnings) {
    this.table = table;
    this.asked = asked;
    this.columns = DraftColumns.asTheSiteNames(table, person, rareValues, warnings);
    if (!Boolean.FALSE.equals(table.source().header())
        && table.names().stream()
            .allMatch(name -> Words.isMissing(name) || Numeral.of(name).isNumber())) {
      throw columns.refused(
          "has only numbers in its first row: add a row of names, or name the columns in a site's file (data.header: false, and data.columns) and name it by --config");
    }
    this.unused =
        new ArrayList<>(IntStream.range(0, table.names().size()).mapToObj(columns::at).toList());
  }

  /**
   * The text of a valid job.
   *
   * @param label may be null for Table 1
   * @param name null for one after label and method
   * @param withSites completes the job's text, given the column that seems to name the sites
   */
  public String job(
      String label, String name, BiFunction<String, Optional<ColumnProfile>, String> withSites) {
    Optional<ColumnProfile> siteColumn =
        unused.stream()
            .filter(ColumnRoles.SITE::suits)
            .filter(
                column -> Vocabulary.ofNames(table.names()).indexOf(column.column().name()) >= 0)
            .filter(column -> column.column().complete() && column.values().size() > 1)
            .findFirst();
    if (asked.method() == Method.TABLE_ONE) {
      group();
      listed("columns", chosen(), Map.of());
      if (label != null && unused.stream().anyMatch(same(columns.named(label, "--label")))) {
        entry(take(label, "--label")).forEach(line -> lines.add("  " + line));
      }
    } else {
      Require.that(
          label != null, "--label is missing: name the column of the outcome, or of the event");
      model(take(label, "--label"));
    }
    String head =
        """
        # A draft: read it before it goes anywhere. Every site and the coordinator will see it.
        # Add the values that other sites may have; the first value of a category is its reference
        # level. All keys: docs/reference/analyses.md
        name: %s
        analysis:
          method: %s
          %s
        """
            .formatted(
                Word.yaml(
                    name != null
                        ? name
                        : JobDraft.nameOf(
                            Objects.toString(label, "") + " " + asked.method(), "analysis")),
                asked.method(),
                String.join("\n  ", lines));
    if (asked.method() == Method.TREES) {
      head = DraftTrees.complete(head, nonNegative);
    }
    String job = withSites.apply(head, siteColumn);
    JobSpec unusedValid = JobSpec.fromYaml(job);
    return job;
  }

  private void group() {
    if (asked.group() != null) {
      lines.add("group: " + category(take(asked.group(), "--group")));
    }
  }

  private void trees(ColumnProfile label) {
    if (isBinary(label) || asked.event() != null) {
      event("outcome", label);
    } else if (label.holdsAmounts() || (label.isNumber() && !label.isCategory(MAX_CLASSES))) {
      number("outcome", label);
      nonNegative = new DraftedNumber(label).link().isPresent();
      codes(label).ifPresent(lines::add);
    } else if (label.isCategory(MAX_CLASSES)) {
      lines.add(
          "outcome: {name: %s, values: %s}"
              .formatted(
                  shortForm(label),
                  JobDraft.words(columns.listed(label, ColumnRoles.levels(label)))));
    } else {
      throw columns.refused(
          "has %s different values in %s, but trees predict a number or 2 to %s classes, with five rows a class on average: name another --label"
              .formatted(label.values().size(), label.name(), MAX_CLASSES));
    }
  }

  private void model(ColumnProfile label) {
    List<ColumnProfile> chosen = chosen(); // first, so that no guess takes one of them
    ColumnProfile outcome = label;
    Optional<ColumnProfile> time = Optional.empty();
    if (asked.isSurvival()) {
      FollowUp found = followUp(label);
      outcome = found.event();
      time = Optional.of(found.time());
    } else if (asked.method() == Method.TREES) {
      trees(label);
    } else if (asked.method() == Method.LOGISTIC) {
      event("outcome", label);
    } else {
      number("outcome", label);
    }
    if (asked.method() == Method.POISSON) {
      time = exposure(label);
    }
    if (asked.method() == Method.KAPLAN_MEIER) {
      return;
    }
    if (!chosen.isEmpty()) {
      listed("covariates", chosen, Map.of());
      return;
    }
    List<ColumnProfile> candidates =
        unused.stream().filter(column -> !isUselessConstant(column)).toList();
    Map<Integer, String> later =
        LaterColumns.among(candidates, outcome, time, eventValue, asked.method(), columns.rows());
    List<String> doubtful =
        candidates.stream()
            .filter(column ->
                !later.containsKey(column.index()) && LaterColumns.isNamedAsOutcome(column))
            .filter(column -> UnfitColumns.reason(column).isEmpty())
            .map(column -> OneLine.of(column.name()))
            .toList();
    listed("covariates", chosen, later);
    if (!doubtful.isEmpty()) {
      lines.add(
          JobDraft.WARNING
              + "by name, %s may come after the outcome: take out what is not known when you predict"
                  .formatted(String.join(", ", doubtful)));
    }
    lines.add(
        (later.isEmpty()
                ? JobDraft.ASSUMED
                : JobDraft.WARNING + "the table has later columns. Check that ")
            + "the listed covariates were known at the baseline; take out any that came later, or name the right ones by --covariates");
  }

  private List<ColumnProfile> chosen() {
    return asked.covariates() == null
        ? List.of()
        : asked.covariates().stream().map(each -> take(each, "--covariates")).toList();
  }

  private ColumnProfile take(String name, String option) {
    ColumnProfile column = columns.named(name, option);
    Require.that(
        unused.removeIf(same(column)),
        option
            + " names "
            + column.name()
            + ", which the analysis has already: name each column once");
    return column;
  }

  private static Predicate<ColumnProfile> same(ColumnProfile column) {
    return other -> other.index() == column.index();
  }

  /** The column that an option names, or else the only one that suits the role. */
  private Optional<ColumnProfile> find(
      ColumnRoles role, String stated, String option, Predicate<ColumnProfile> fits) {
    if (stated != null) {
      return Optional.of(take(stated, option));
    }
    List<ColumnProfile> likely = unused.stream().filter(role::suits).filter(fits).toList();
    if (likely.size() != 1) {
      return Optional.empty();
    }
    lines.add(
        JobDraft.ASSUMED
            + "the %s is the column %s; %s names another"
                .formatted(KebabCase.of(role), OneLine.of(likely.get(0).name()), option));
    return Optional.of(take(likely.get(0).name(), option));
  }

  private static boolean isBinary(ColumnProfile column) {
    return column.isCategory() && column.values().size() == 2;
  }

  private static boolean isAmount(ColumnProfile column) {
    return column.isNumber() && column.distinctNumbers() > 2;
  }

  private record FollowUp(ColumnProfile time, ColumnProfile event) {}

  private FollowUp followUp(ColumnProfile label) {
    boolean labelIsTime = asked.time() == null && isAmount(label) && ColumnRoles.TIME.suits(label);
    Supplier<UserErrorException> unclear =
        () ->
            columns.refused(
                "does not tell which columns hold the follow-up: name the time by --time, and the event by --label");
    ColumnProfile time =
        labelIsTime
            ? label
            : find(ColumnRoles.TIME, asked.time(), "--time", AnalysisDraft::isAmount)
                .orElseThrow(unclear);
    number("time", time);
    if (time.amounts().getMin() < -0x1p-26 * time.amounts().getAverage()
        || time.amounts().getMax() <= 0) {
      throw columns.refused(
          "has "
              + Word.of(time.amounts().getMin())
              + " in "
              + time.name()
              + ", but follow-up times run from 0: correct it, or name another --time");
    }
    ColumnProfile event =
        labelIsTime
            ? find(ColumnRoles.EVENT, null, "--label", AnalysisDraft::isBinary).orElseThrow(unclear)
            : label;
    event("event", event);
    if (asked.time() == null && isBinary(event)) {
      Optional<ColumnProfile> rival = LaterColumns.rivalTime(unused, event, time, columns.rows());
      if (rival.isPresent()) {
        throw columns.refused(
            "has the times of two endpoints, %s and %s: name the event by --label, and its time by --time"
                .formatted(time.name(), rival.get().name()));
      }
    }
    group();
    lines.add(
        asked.method() == Method.KAPLAN_MEIER
            ? DraftGrid.line(time)
            : "proportional-hazards-test: true");
    return new FollowUp(time, event);
  }

  private Optional<ColumnProfile> exposure(ColumnProfile counts) {
    if (!counts.isWhole() || counts.amounts().getMin() < 0) {
      throw columns.refused(
          "has fractions or negative numbers in "
              + counts.name()
              + ", but poisson needs counts: name another --label, or take --analysis linear");
    }
    Optional<ColumnProfile> exposure =
        find(
            ColumnRoles.EXPOSURE,
            asked.exposure(),
            "--exposure",
            column -> isAmount(column) && column.amounts().getMin() > 0);
    exposure.ifPresentOrElse(
        column -> number("exposure", column),
        () ->
            lines.add(
                JobDraft.ASSUMED
                    + "all rows have the same time at risk; if not, name its column by --exposure"));
    return exposure;
  }

  private void number(String key, ColumnProfile column) {
    if (!column.isNumber()) {
      throw columns.refused(
          "has no varying numbers in %s, but the %s of %s is a number: name another column, or another --analysis"
              .formatted(column.name(), key, asked.method()));
    }
    lines.add(key + ": " + shortForm(column));
    lines.addAll(columns.doubts(column));
  }

  private void event(String key, ColumnProfile column) {
    if (asked.isSurvival()
        && column.values().equals(List.of("1"))
        && column.column().gaps() == 0
        && (asked.event() == null
            ? EventCoding.of(column.name(), "1") == EventCoding.MARKS_EVENT
            : asked.event().equals("1"))) {
      lines.add(key + ": {name: " + shortForm(column) + ", values: [0, 1]}");
      lines.add(
          JobDraft.WARNING
              + OneLine.of(column.name())
              + " is 1 in every row: check that all had the event, and that other sites write 0 for a censored row");
      return;
    }
    if (!isBinary(column)) {
      throw columns.refused(
          "has %s different values in %s, but the %s of %s has two: name another --label, recode it, or give --missing-values%s"
              .formatted(
                  Math.max(column.distinctNumbers(), column.values().size()),
                  column.name(),
                  key,
                  asked.method(),
                  asked.isSurvival()
                      ? ". Recode a competing event as censored: as a missing value, its patients would be left out"
                      : ""));
    }
    EventChoice choice = EventChoice.of(column, asked);
    lines.add(key + ": " + category(column, choice.levels()));
    eventValue = Optional.of(choice.levels().get(1));
    choice.remark().ifPresent(lines::add);
  }

  /** A name that looks like a number or a truth value needs quotes. */
  private static String shortForm(ColumnProfile column) {
    String name = Word.yaml(column.name());
    return name.matches("(?i)\\d.*|true|false|yes|no|on|off") ? "'" + name + "'" : name;
  }

  private String category(ColumnProfile column) {
    return category(column, ColumnRoles.levels(column));
  }

  private String category(ColumnProfile column, List<String> levels) {
    return "{name: "
        + shortForm(column)
        + ", values: "
        + JobDraft.words(allLevels(column, levels))
        + "}";
  }

  private List<String> allLevels(ColumnProfile column, List<String> levels) {
    if (!column.isCategory()) {
      throw columns.refused(
          "has too many different values in "
              + column.name()
              + " for a category: name another column");
    }
    return columns.listed(column, levels);
  }

  /**
   * The chosen columns, or else all that are left and fit.
   *
   * @param later why a column may lie after the baseline, by its index
   */
  private void listed(String key, List<ColumnProfile> chosen, Map<Integer, String> later) {
    List<String> entries = new ArrayList<>();
    chosen.forEach(column -> entries.addAll(entry(column)));
    if (chosen.isEmpty()) {
      for (ColumnProfile column : unused) {
        entries.addAll(
            ColumnRoles.SITE.suits(column)
                ? List.of(
                    JobDraft.LEFT_OUT
                        + OneLine.of(column.name())
                        + " (it seems to name the sites, as simulate --site-column takes it)")
                : columns.lines(column, () -> unasked(column, later)));
      }
      unused.clear();
    }
    if (entries.stream().allMatch(line -> line.startsWith("#"))) {
      throw columns.refused(
          "has no column that seems fit for analysis."
              + key
              + (later.isEmpty() ? "" : " and known at the baseline")
              + ": name some by --covariates");
    }
    long count = entries.stream().filter(line -> line.startsWith("- ")).count();
    int max = asked.method() == Method.TREES ? MAX_COLUMNS_OF_TREES : MAX_COLUMNS;
    if (count > max) {
      throw columns.refused(
          "has %s columns for analysis.%s, but the method %s takes %s: name fewer by --covariates"
              .formatted(count, key, asked.method(), max));
    }
    lines.add(key + ":");
    entries.forEach(line -> lines.add("  " + line));
  }

  /** The lines of a column that no option names. */
  private List<String> unasked(ColumnProfile column, Map<Integer, String> later) {
    if (isUselessConstant(column)) {
      return List.of(
          JobDraft.LEFT_OUT + OneLine.of(column.name()) + " (" + UnfitColumns.CONSTANT + ")");
    }
    if (hasTooManyLevels(column)) {
      return List.of(
          JobDraft.LEFT_OUT
              + OneLine.of(column.name())
              + " (too many different values for a category: group them, or take --analysis trees)");
    }
    List<String> levels =
        isNumeric(column)
            ? List.of()
            : asked.method() == Method.TREES ? column.keptValues() : column.values();
    List<String> rare = levels.isEmpty() ? levels : column.rare(levels);
    // Only trees can read a value that the job does not list.
    if (!rare.isEmpty() && (asked.method() != Method.TREES || rare.equals(levels))) {
      columns.tellRare(
          column,
          rare,
          "the draft leaves the column out. Merge them by data.columns in the site's file (--config)");
      return List.of(DraftColumns.leftOutAsRare(column));
    }
    return later.containsKey(column.index())
        ? offer(column, later.get(column.index()))
        : entry(column);
  }

  private List<String> offer(ColumnProfile column, String why) {
    return List.of(
        JobDraft.LEFT_OUT
            + "%s (it may lie after the baseline: %s)".formatted(OneLine.of(column.name()), why),
        "# " + entry(column).get(0) + "  # only if it was known at the baseline");
  }

  private List<String> entry(ColumnProfile column) {
    boolean describes = asked.method() == Method.TABLE_ONE;

    List<String> entry = new ArrayList<>(columns.doubts(column));
    entry.add(0, "- " + variable(column));
    String name = OneLine.of(column.name());
    codes(column).ifPresent(entry::add);
    if (!describes
        && asked.method() != Method.TREES
        && 10 * column.column().gaps() > columns.rows()) {
      entry.add(
          JobDraft.WARNING
              + name
              + " is missing in more than a tenth of the rows, and the regression leaves those rows out");
    }
    return entry;
  }

  /** Only a predictor may take rare values as one: a level of a regression must mean something. */
  private boolean hasTooManyLevels(ColumnProfile column) {
    return asked.method() != Method.TREES && !column.holdsAmounts() && !column.isCategory();
  }

  /** Only trees can read the values that other sites have in it. */
  private boolean isUselessConstant(ColumnProfile column) {
    return asked.method() != Method.TREES && column.isConstant();
  }

  private boolean isNumeric(ColumnProfile column) {
    return (column.holdsAmounts() && !(asked.method() == Method.TABLE_ONE && isBinary(column)))
        || (column.isNumber() && hasTooManyLevels(column));
  }

  private String variable(ColumnProfile column) {
    if (isNumeric(column)) {
      return shortForm(column);
    }
    if (asked.method() != Method.TREES) {
      return category(column);
    }
    List<String> kept =
        column.rare(column.keptValues()).equals(column.keptValues())
            ? allLevels(column, ColumnRoles.levels(column))
            : columns.sharedValues(column).stream().sorted(ColumnRoles.EVENT_LAST).toList();
    String other = DraftColumns.spelled("other", kept);
    Set<String> values = new LinkedHashSet<>(kept);
    values.add(other);
    if (values.size() == 1) {
      values.add("unknown"); // a category has two values or more
    }
    return "{name: %s, values: %s, unseen: %s}"
        .formatted(shortForm(column), JobDraft.words(values), Word.yaml(other));
  }

  private Optional<String> codes(ColumnProfile column) {
    return isAmount(column)
            && column.holdsAmounts()
            && column.isWhole()
            && column.distinctNumbers() <= MOST_CODES
            && column.isCategory()
        ? Optional.of(
            JobDraft.ASSUMED
                + OneLine.of(column.name())
                + " is an amount; if it holds codes, "
                + (column.rare(column.values()).isEmpty()
                    ? "write " + category(column)
                    : "list them as its values"))
        : Optional.empty();
  }
}
