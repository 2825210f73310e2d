package io.tributary.client.data.tables;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.DataProblem.Severity;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.DateOrder;
import io.tributary.client.data.cells.NumberStyle;
import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.files.DataErrors;
import io.tributary.common.config.ClosestName;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.Word;
import io.tributary.common.model.Feature;
import io.tributary.common.wire.SiteCheck;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Counts what one of a job's columns holds in a site's table, says what is wrong with it, and
 * proposes the entry of {@code data.columns} that would mend it.
 */
public final class ColumnFindings {

  private static final int MAX_NAMED_VALUES = 20;
  private static final int MAX_COUNTED_VALUES = 1_000;

  private final Table table;
  private final ColumnConversion conversion;
  private final Feature feature;
  private final DataSource.Column here;
  private final int column;
  private final boolean isLabel;
  private final boolean dropsRareClasses;
  private final boolean ambiguous;
  private final @Nullable DataProblem mistyping;

  private final Map<Integer, Integer> unknownCells = new LinkedHashMap<>(); // with their first rows
  private final Map<Integer, Long> unknownCounts = new HashMap<>(); // by cell
  private final Map<String, PersonCount> unknownClasses = new HashMap<>(); // by value key
  private final PersonCount withUnknown = new PersonCount(SiteCheck.LEAST_COUNT);
  private final PersonCount withGap = new PersonCount(SiteCheck.LEAST_COUNT);
  private final boolean[] occurs; // each value of a category
  private @Nullable IntFunction<String> texts;
  private @Nullable Boolean otherCoding;
  private long unknown; // also where they count as the value for unseen ones
  private long filled;
  private double sum;
  private long dropped;
  private long numbers;
  private float least = Float.POSITIVE_INFINITY;
  private float most = Float.NEGATIVE_INFINITY;
  private long outside;
  private int firstOutside;
  private float lastOutside;
  private boolean outsideVaries;

  /**
   * Begins with no rows.
   *
   * @param dropsRareClasses whether it has a predictor's classes, so that the rows of a rare one
   *     that the job lacks may be left out
   * @param ambiguous whether two columns of the table have the name
   * @param mistyping what to report if the site's entry for the column has a typing error
   */
  public ColumnFindings(
      Table table,
      ColumnConversion conversion,
      boolean isLabel,
      boolean dropsRareClasses,
      boolean ambiguous,
      @Nullable DataProblem mistyping) {
    this.table = table;
    this.conversion = conversion;
    this.feature = conversion.feature();
    this.here = conversion.here();
    this.column = conversion.column();
    this.isLabel = isLabel;
    this.dropsRareClasses = dropsRareClasses;
    this.ambiguous = ambiguous;
    this.mistyping = mistyping;
    this.occurs = new boolean[feature.categorical() ? feature.values().size() : 0];
  }

  /** What the site calls the column. */
  String name() {
    return here.name();
  }

  public Feature feature() {
    return feature;
  }

  public boolean isMissing() {
    return column < 0;
  }

  /** The number of cells that the job cannot read, or would read wrongly. */
  public long unreadableCells() {
    return isMisread() ? numbers : hasOnlyRareUnknownClasses() ? 0 : unknown - unseenCells();
  }

  /** Whether it has classes that the job lacks, and their few rows are simply left out. */
  public boolean hasOnlyRareUnknownClasses() {
    return !unknownClasses.isEmpty()
        && unknownClasses.size() < MAX_COUNTED_VALUES
        && unknown < numbers
        && unknownClasses.values().stream().noneMatch(PersonCount::isEnough)
        && !hasOtherCoding();
  }

  /**
   * Returns the values that the job could list as well, the commonest first. Each is in a spelling
   * that so many persons have, since a rarer spelling would tell of those who have it.
   *
   * @param rows those that were counted
   * @param cells gives a row's cell in this column
   */
  public List<String> commonUnlisted(IntStream rows, IntUnaryOperator cells, int minPersons) {
    if (unknown == 0 || (feature.unseen() == null && !dropsRareClasses) || hasOtherCoding()) {
      return List.of();
    }
    Map<Integer, String> words = new HashMap<>();
    Map<String, PersonCount> holders = new TreeMap<>();
    rows.forEach(row -> {
      int cell = cells.applyAsInt(row);
      if (ColumnCells.wordOf(cell) >= 0
          && conversion.listedValue(cell) == ColumnConversion.UNKNOWN) {
        String word = words.computeIfAbsent(cell, any -> Words.tidy(conversion.renamed(text(row))));
        holders.computeIfAbsent(word, any -> new PersonCount(minPersons)).add(table.person(row));
      }
    });
    Vocabulary listed = Vocabulary.ofValues(feature.values());
    Map<String, Long> common = new TreeMap<>();
    holders.forEach((word, persons) -> {
      if (persons.isEnough() && Feature.isWord(word) && !listed.contains(word)) {
        common.put(word, (long) persons.rows());
      }
    });
    return Vocabulary.merged(common).entrySet().stream()
        .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
        .map(Map.Entry::getKey)
        .toList();
  }

  /** The number of cells that count as the job's value for unseen ones. */
  public long unseenCells() {
    return feature.unseen() == null || hasOtherCoding() ? 0 : unknown;
  }

  /**
   * The number of missing values that are filled, in a feature that provides for whatever a site
   * may have. Elsewhere the job's author has stated a gap because she knew of them.
   */
  public long filledCells() {
    return feature.knots() != null || feature.unseen() != null ? filled : 0;
  }

  /** Whether so many persons have unknown cells that a coordinator may hear their number. */
  public boolean manyHaveUnknownCells() {
    return withUnknown.isEnough() || isMisread();
  }

  /** Whether a job that is not refused loses the rows of so many persons by this column. */
  public boolean dropsMany() {
    return (dropped > 0 && manyHaveGaps()) || (feature.unseen() == null && withUnknown.isEnough());
  }

  /** Whether so many persons have a missing value that it may be told. */
  public boolean manyHaveGaps() {
    return withGap.isEnough();
  }

  /** Whether the job can read none of its cells. */
  public boolean isUnreadable() {
    return unreadableCells() > 0 && numbers == 0;
  }

  private boolean isMostlyUnknown() {
    return unknown > numbers && 10 * unknown >= numbers + unknown + filled + dropped;
  }

  /**
   * Only after the last row is counted. A private job never asks, since this depends on records.
   */
  private boolean hasOtherCoding() {
    if (otherCoding == null && feature.categorical() && unknown > 0) {
      Map<String, Long> words = new HashMap<>();
      unknownCells.forEach((cell, row) ->
          words.merge(Words.valueKey(text(row)), unknownCounts.getOrDefault(cell, 0L), Long::sum));
      OtherCoding coding = new OtherCoding(feature, occurs, words);
      otherCoding =
          (here.values().isEmpty() && coding.isShifted())
              || (dropsRareClasses && coding.replacesClass())
              || (isMostlyUnknown() && coding.replacesValues());
    }
    return Boolean.TRUE.equals(otherCoding);
  }

  private String text(int row) {
    if (texts == null) {
      texts = table.texts(column);
    }
    return texts.apply(row);
  }

  /** A note on a cell, with the name that its column has at this site. */
  public record CellNote(String column, String text) {}

  /** What whoever reads a prediction should know of a cell that is none of the job's, if it is. */
  public Optional<CellNote> noteOnUnknown(int row, int[] cells, String instead) {
    if (conversion.listedValue(cells[column]) != ColumnConversion.UNKNOWN) {
      return Optional.empty();
    }
    String note =
        "%s is \"%s\", %s: %s"
            .formatted(
                here.name(),
                text(row),
                feature.categorical() ? "which the model does not list" : "which is no number",
                feature.unseen() == null ? instead : "taken as " + feature.unseen());
    return Optional.of(new CellNote(here.name(), note));
  }

  /** Whether enough numbers point to another unit that a coordinator may hear of it. */
  public boolean reportsOtherUnit() {
    return hasOtherUnit() && (isTooSmall() ? numbers : outside) >= SiteCheck.LEAST_COUNT;
  }

  /** Whether this is a numeric feature that the site does not scale itself. */
  public boolean isScaledByJob() {
    return !isLabel && !feature.categorical() && feature.scale() == null && feature.knots() == null;
  }

  /** The distance from the smallest number to the largest, after the job's scaling. */
  public double scaledRange() {
    return (most - least) / feature.spread();
  }

  /** Whether there is something for {@link #proposal} to mend. */
  public boolean needsEntry() {
    return (column < 0 || unknown > unseenCells() || hasOtherUnit())
        && !isMistyped()
        && !isMisread();
  }

  private boolean isMistyped() {
    return mistyping != null && mistyping.severity() == Severity.REFUSED;
  }

  /** Counts what a row has here, and says whether that can be used. */
  public boolean count(int row, int[] cells) {
    if (column < 0) {
      return false;
    }
    float value = conversion.listedValue(cells[column]);
    if (value == ColumnConversion.UNKNOWN) {
      unknown++;
      withUnknown.add(table.person(row));
      if (dropsRareClasses && unknownClasses.size() < MAX_COUNTED_VALUES) {
        unknownClasses
            .computeIfAbsent(
                Words.valueKey(conversion.renamed(text(row))),
                any -> new PersonCount(SiteCheck.LEAST_COUNT))
            .add(table.person(row));
      }
      if (unknownCells.size() < MAX_COUNTED_VALUES || unknownCells.containsKey(cells[column])) {
        unknownCells.putIfAbsent(cells[column], row);
        unknownCounts.merge(cells[column], 1L, Long::sum);
      }
      return feature.unseen() != null;
    }
    if (Float.isNaN(value)) {
      dropped += Float.isNaN(conversion.gap()) ? 1 : 0;
      withGap.add(table.person(row));
      filled += Float.isNaN(conversion.gap()) ? 0 : 1;
      return !Float.isNaN(conversion.gap());
    }
    if (feature.categorical()) {
      occurs[(int) value] = true;
    }
    numbers++;
    sum += value;
    least = Math.min(least, value);
    most = Math.max(most, value);
    if (conversion.suggestsOtherUnit(value)) {
      if (outside++ == 0) {
        firstOutside = row;
      } else {
        outsideVaries |= value != lastOutside;
      }
      lastOutside = value;
    }
    return true;
  }

  private boolean hasOtherUnit() {
    // One number apart from usual ones is a code, such as 999.
    boolean isCode = feature.knots() != null && !outsideVaries && outside < numbers;
    return (2 * outside > numbers && !isCode) || isTooSmall();
  }

  /**
   * Where the knots begin at 0, numbers in a far larger unit are all within them. They stay below a
   * tenth of the gap, which is a typical number.
   */
  private boolean isTooSmall() {
    return feature.knots() != null
        && feature.gap() != null
        && numbers >= SiteCheck.LEAST_COUNT
        && least >= 0
        && most > 0
        && most < Double.parseDouble(feature.gap()) / 10;
  }

  private Optional<DataProblem> doubt() {
    return column < 0 || feature.categorical()
        ? Optional.empty()
        : table
            .decisions()
            .doubt(column, feature.name())
            .filter(doubt -> doubt.severity() == Severity.WARNING);
  }

  /**
   * Whether the job's range speaks against a number format that was doubtful anyway, and for the
   * other one.
   */
  private boolean isMisread() {
    if (numbers == 0 || doubt().isEmpty()) {
      return false;
    }
    if (feature.knots() != null) {
      float mean = (float) (sum / numbers);
      return hasOtherUnit()
          && !conversion.suggestsOtherUnit(mean > feature.middle() ? mean / 1_000 : mean * 1_000);
    }
    boolean tiny =
        feature.scale() == null
            && Math.max(Math.abs(least), Math.abs(most)) < feature.spread() / 100;
    return (hasOtherUnit() && !conversion.isOutside(least / 1_000))
        || ((hasOtherUnit() || tiny) && !conversion.isOutside(least * 1_000));
  }

  /** Names the unseen values that are common enough for a job to list, or to be misspelled. */
  String commonestUnseen() {
    String words =
        unknownCounts.entrySet().stream()
            .filter(cell -> cell.getValue() >= SiteCheck.LEAST_COUNT)
            .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
            .limit(2)
            .map(
                cell -> "\"" + text(Objects.requireNonNull(unknownCells.get(cell.getKey()))) + "\"")
            .collect(Collectors.joining(" and "));
    return words.isEmpty() ? "" : " such as " + words;
  }

  private List<String> unknownWords() {
    Map<String, String> words = new LinkedHashMap<>();
    unknownCells.values().stream()
        .limit(MAX_NAMED_VALUES)
        .map(this::text)
        .forEach(word -> words.putIfAbsent(Words.valueKey(word), word));
    return List.copyOf(words.values());
  }

  /**
   * Adds the findings. For a missing column, it suggests one of the {@code unread} names.
   *
   * @param instead what comes of a feature's cell that the job cannot read; null to refuse it
   */
  public void addProblems(
      List<DataProblem> problems,
      boolean withDropped,
      @Nullable String instead,
      List<String> unread) {
    if (mistyping != null) {
      problems.add(mistyping);
    }
    doubt()
        .map(doubt -> isMisread() ? Kinds.with(doubt, "severity", Severity.REFUSED) : doubt)
        .ifPresent(problems::add);
    if (column < 0 && !isMistyped()) {
      String why =
          ambiguous
              ? "two columns are called " + here.name() + ": rename one"
              : "there is no column %s: %s Say what the job's %s is called here by data.columns in the site's file"
                  .formatted(
                      here.name(),
                      like(here.name(), unread)
                          .map(name -> "did you mean " + name + "?")
                          .orElse(
                              "the columns are "
                                  + DataErrors.shown(table.names())
                                  + " (if that is not the header, set data.header-line)."),
                      feature.name());
      problems.add(new DataProblem(Severity.REFUSED, table.source().path(), null, why));
    }
    if (unseenCells() > 0 && isMostlyUnknown()) {
      problems.add(
          at(
              Severity.WARNING,
              unknownCells.values().iterator().next(),
              "%s is none of the job's values in %s of %s rows, so the model gains little from it there: %slist more values in the job, or map them by data.columns.%s.values in the site's file"
                  .formatted(
                      here.name(),
                      unknown,
                      unknown + numbers,
                      instead == null
                          ? "a new model's plan usually adds this site's common values. If it does not, "
                          : "",
                      feature.name())));
    }
    // A score must be that of all rows, so only training leaves a class out.
    if (instead == null && hasOnlyRareUnknownClasses()) {
      problems.add(
          at(
              Severity.WARNING,
              unknownCells.values().iterator().next(),
              "%s has \"%s\", which is none of the job's classes, so these rows are left out: %s. To keep them, map them by data.columns.%s.values in the site's file"
                  .formatted(
                      here.name(),
                      String.join("\", \"", unknownWords()),
                      unknown,
                      feature.name())));
    } else if (unknown > unseenCells()) {
      boolean skipped = instead != null && !isLabel && !hasOtherCoding();
      List<String> words = unknownWords();
      String remedy =
          feature.categorical()
              ? "none of the job's %s (%s): mend the rows, or map them by data.columns.%s.values in the site's file%s"
                  .formatted(
                      isLabel ? "classes" : "values",
                      DataErrors.shown(feature.values()),
                      feature.name(),
                      isLabel ? ". If they are further classes, add them to the job's" : "")
              : noNumber(words.get(0));
      problems.add(
          at(
              skipped ? Severity.WARNING : Severity.REFUSED,
              unknownCells.values().iterator().next(),
              "%s has \"%s\" (rows: %s), which is %s%s"
                  .formatted(
                      here.name(),
                      String.join("\", \"", words),
                      unknown,
                      remedy,
                      skipped
                          ? ". Until then, such a cell is " + instead
                          : feature.unseen() == null
                              ? ""
                              : ". They seem to be another coding of the job's values; if they are not, map them to "
                                  + feature.unseen())));
    }
    if (feature.knots() != null && hasOtherUnit() && !isMisread()) {
      problems.add(
          new DataProblem(
              Severity.WARNING,
              table.source().path(),
              null,
              "%s runs from %s to %s, but the job's knots are %s: is it in another unit? Then set data.columns.%s.factor in the site's file"
                  .formatted(
                      here.name(),
                      Word.of(least),
                      Word.of(most),
                      feature.knots().stream().map(Word::of).toList(),
                      feature.name())));
    } else if (feature.knots() == null && outside > 0 && !isMisread()) {
      problems.add(
          at(
              Severity.WARNING,
              firstOutside,
              "%s is %s, and %s of its %s numbers are outside of the job's %s: %s"
                  .formatted(
                      here.name(),
                      table.texts(column).apply(firstOutside),
                      outside,
                      numbers,
                      feature.range() == null ? "mean ± 4 deviations" : "range " + feature.range(),
                      hasOtherUnit()
                          ? "is it in another unit? Then set data.columns."
                              + feature.name()
                              + ".factor in the site's file"
                          : "they are used as they are")));
    }
    if (dropped > 0 && withDropped) {
      problems.add(
          new DataProblem(
              Severity.WARNING,
              table.source().path(),
              null,
              "rows with a missing value in %s are left out: %s%s"
                  .formatted(
                      here.name(),
                      dropped,
                      isLabel
                          ? ""
                          : ". To keep them, the job sets the key gap for " + feature.name())));
    }
  }

  /** Why a cell is no number, and what to do. */
  private String noNumber(String word) {
    Numeral numeral = Numeral.of(word);
    String key = "data.columns." + feature.name();
    if (here.dates() != null) {
      return "no date in the order %s with a year of four digits: mend the rows, or change %s.dates"
          .formatted(here.dates(), key);
    }
    if (numeral.isAmbiguous()) {
      return "ambiguous. " + word + " " + NumberStyles.ambiguity(word, feature.name());
    }
    if (Float.isNaN(numeral.in(NumberStyle.POINT)) != Float.isNaN(numeral.in(NumberStyle.COMMA))) {
      return "no number in a column with a %s: mend the decimal and thousands separators, or set %s.decimal-comma"
          .formatted(table.decisions().numberFormat(column), key);
    }
    if (Stream.of(DateOrder.values())
        .anyMatch(order -> !Float.isNaN(DateCells.days(order, word)))) {
      return "a date: to read it as days since 1970-01-01, set %s.dates in the site's file (day-first, month-first or year-first)"
          .formatted(key);
    }
    if (word.matches("[<>\u2264\u2265].*[0-9]")) {
      return "a detection limit: give it a number by %s.values in the site's file".formatted(key);
    }
    return "no number: mend the rows, or list what means a missing value as %s.gaps in the site's file"
            .formatted(key)
        + (unknown == 1 && unknownCells.containsValue(0)
            ? ". A row of units below the header must be removed"
            : "");
  }

  /** Its entry of {@code data.columns} with what would mend it; capitals are to be filled in. */
  public String proposal(List<String> unread) {
    String name = column < 0 ? like(here.name(), unread).orElse("COLUMN") : here.name();
    Map<String, String> values = new TreeMap<>(here.values());
    List<String> gaps = new ArrayList<>(here.gaps());
    for (String word : unknown == unseenCells() ? List.<String>of() : unknownWords()) {
      if (feature.categorical()) {
        values.put(word, like(word, feature.values()).orElse("VALUE"));
      } else if (!word.matches(".*[0-9].*")) {
        gaps.add(word);
      }
    }
    StringJoiner keys =
        new StringJoiner(", ", Word.yaml(feature.name()) + ": {", "}")
            .add("name: " + Word.yaml(name));
    if (hasOtherUnit() || here.factor() != 1) {
      keys.add("factor: " + (hasOtherUnit() ? "FACTOR" : Word.of(here.factor())));
    }
    if (here.decimalComma() != null) {
      keys.add("decimal-comma: " + here.decimalComma());
    }
    if (here.dates() != null) {
      keys.add("dates: " + here.dates());
    }
    if (here.offset() != 0) {
      keys.add("offset: " + Word.of(here.offset()));
    }
    if (!values.isEmpty()) {
      keys.add(
          values.keySet().stream()
              .map(own -> Word.yaml(own) + ": " + Word.yaml(values.get(own)))
              .collect(Collectors.joining(", ", "values: {", "}")));
    }
    if (!gaps.isEmpty()) {
      keys.add("gaps: " + gaps.stream().map(Word::yaml).toList());
    }
    return keys.toString();
  }

  /** A known name with a typing error, or the only one that begins the same. */
  private static Optional<String> like(String word, List<String> known) {
    List<String> begun =
        known.stream()
            .filter(name ->
                !name.isEmpty()
                    && name.regionMatches(true, 0, word, 0, Math.min(name.length(), word.length())))
            .toList();
    if (word.matches("[-0-9.,]*")) {
      return Optional.empty(); // a code that is nearly another one means something else
    }
    return begun.size() == 1
        ? Optional.of(begun.get(0))
        : ClosestName.of(word, known).filter(name -> word.length() > 3);
  }

  private DataProblem at(Severity severity, int row, String message) {
    return new DataProblem(severity, table.file(row).toString(), table.line(row), message);
  }
}
