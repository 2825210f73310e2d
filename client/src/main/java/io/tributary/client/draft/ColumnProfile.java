package io.tributary.client.draft;

import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.tables.Table;
import io.tributary.common.config.Word;
import io.tributary.common.model.Feature;
import java.util.Arrays;
import java.util.Comparator;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** What one column of a table holds, as far as the draft of a job needs it. */
public final class ColumnProfile {
  /** Most values of a category that keeps all of them. */
  static final int MAX_VALUES = 50;

  /** Whoever reads one of these knows the other. */
  private static final List<Vocabulary> YES_OR_NO =
      Stream.of(List.of("0", "1"), List.of("no", "yes"), List.of("n", "y"))
          .map(Vocabulary::ofValues)
          .toList();

  /** A column of so few values also keeps those below {@link #MIN_KEPT_ROWS}. */
  private static final int FEW_VALUES = 10;

  private static final int MAX_KEPT_VALUES = 200;

  /** A rarer value teaches a model little. */
  static final int MIN_KEPT_ROWS = 20;

  /** Least rows for each value of a category, in the mean. */
  private static final int ROWS_A_VALUE = 5;

  /** A number with a subdivision, such as 3a, 1b2, 4ER+ or 3+. */
  private static final Pattern CODE =
      Pattern.compile("\\d{1,3}([ ._-]?\\p{L}[\\p{L}\\d+-]{0,5}|\\+{1,3})");

  /** A code such as V58 or E849.1, which no slip of the hand makes of an amount. */
  private static final Pattern LETTER_FIRST = Pattern.compile("\\p{Lu}{1,2}\\d+(\\.\\d+)?");

  /** More different numbers are amounts, whatever stands between them. */
  private static final int MAX_CODE_NUMBERS = 20;

  /** Fewer cells with a subdivision are taken for typing errors. */
  private static final int MIN_CODE_CELLS = 3;

  private static final double MIN_CODE_SHARE = 0.005;

  private final Table table;
  private final Persons persons;
  private final int rows;
  private final int index;
  private final String jobName; // null unless the site's file has an entry for the column
  private final SiteWording wording; // likewise
  private final double[] sorted;
  private final List<Double> codes;
  private final DoubleSummaryStatistics amounts; // the numbers without those codes
  private final boolean ascends;
  private final int distinct;
  private final boolean isNumber;
  private List<String> values;
  private List<String> keptValues;
  private Boolean holdsAmounts;

  /** Looks at the numbers in the first {@code rows} rows. */
  ColumnProfile(Table table, Persons persons, int index, int rows, String jobName) {
    this.persons = persons;
    this.rows = rows;
    this.table = table;
    this.jobName = jobName;
    this.wording = jobName == null ? null : new SiteWording(table, index, jobName);
    this.index = index;
    double[] numbers =
        IntStream.range(0, column().numbers().getCount() == 0 ? 0 : rows)
            .mapToDouble(this::number)
            .filter(Double::isFinite)
            .toArray();
    ascends = IntStream.range(1, numbers.length).allMatch(i -> numbers[i - 1] < numbers[i]);
    Arrays.sort(numbers);
    sorted = numbers;
    double[] different =
        IntStream.range(0, numbers.length)
            .filter(i -> i == 0 || numbers[i - 1] < numbers[i])
            .mapToDouble(i -> numbers[i])
            .toArray();
    distinct = different.length;
    codes = MissingCodes.among(numbers, different);
    amounts =
        DoubleStream.of(numbers).filter(number -> !codes.contains(number)).summaryStatistics();
    isNumber = sorted.length > words() && distinct > 1 && !holdsCodes() && !hasLetteredCodes();
  }

  private boolean hasLetteredCodes() {
    long coded =
        words() == 0
            ? 0
            : spellings().entrySet().stream()
                .filter(value -> LETTER_FIRST.matcher(value.getKey()).matches())
                .mapToLong(Map.Entry::getValue)
                .sum();
    return coded >= MIN_CODE_CELLS && 2 * coded > words();
  }

  /** Whether it is a category such as 1, 2, 3a, 3b. Unlike typing errors, its letters repeat. */
  private boolean holdsCodes() {
    if (words() == 0 || distinct > MAX_CODE_NUMBERS || !isWhole() || !isCategory()) {
      return false;
    }
    LongSummaryStatistics coded =
        Vocabulary.merged(spellings()).entrySet().stream()
            .filter(value -> CODE.matcher(value.getKey()).matches())
            .filter(value -> !Numeral.of(value.getKey()).isNumber())
            .mapToLong(Map.Entry::getValue)
            .summaryStatistics();
    return coded.getSum() >= Math.max(MIN_CODE_CELLS, MIN_CODE_SHARE * sorted.length)
        && coded.getSum() >= 2 * coded.getCount()
        && 2 * coded.getSum() > words();
  }

  private double number(int row) {
    return wording == null ? table.number(row, index) : wording.number(row);
  }

  public Table.Column column() {
    return table.columns().get(index);
  }

  int index() {
    return index;
  }

  String name() {
    return jobName != null ? jobName : Words.tidy(column().name());
  }

  /** Its numbers, ascending. */
  DoubleStream numbers() {
    return DoubleStream.of(sorted);
  }

  /** Of its numbers without the {@link #missingCodes}. */
  DoubleSummaryStatistics amounts() {
    return amounts;
  }

  List<Double> missingCodes() {
    return codes;
  }

  int distinctNumbers() {
    return distinct;
  }

  /** Whether each number is larger than the one above it. */
  boolean ascends() {
    return ascends;
  }

  boolean isWhole() {
    return numbers().allMatch(number -> number == Math.rint(number));
  }

  /** Cells that are neither numbers nor missing. */
  long words() {
    return wording != null
        ? wording.words()
        : table.rows() - column().gaps() - column().numbers().getCount();
  }

  boolean isNumber() {
    return isNumber;
  }

  /** Whether all cells that are not missing have one value. */
  boolean isConstant() {
    return !isNumber && column().complete() && values().size() == 1;
  }

  /** Whether it has only 0 and 1, or 1 and 2. As a category, it shows a site's other coding. */
  boolean isFlag() {
    return isNumber
        && distinct == 2
        && words() == 0
        && (sorted[0] == 0 || sorted[0] == 1)
        && sorted[sorted.length - 1] == sorted[0] + 1
        && isCategory();
  }

  /** Whether it has numbers, and they are counts or amounts and no codes. */
  boolean holdsAmounts() {
    if (holdsAmounts == null) {
      holdsAmounts = isNumber && !CodeColumns.holdsCodes(this);
    }
    return holdsAmounts;
  }

  /**
   * The values that a predictor tells apart, while it takes the rest as one; none if too few cells
   * recur for a category. A draft lists them without the {@link #rare} ones.
   */
  List<String> keptValues() {
    if (keptValues == null) {
      List<Map.Entry<String, Long>> frequent =
          Vocabulary.merged(spellings()).entrySet().stream()
              .filter(value -> value.getValue() >= MIN_KEPT_ROWS && Feature.isWord(value.getKey()))
              .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
              .toList();
      double share =
          frequent.size() < 2
              ? 0
              : frequent.stream().mapToDouble(Map.Entry::getValue).sum()
                  / (table.rows() - column().gaps());
      if (isCategory() && (values().size() <= FEW_VALUES || share < 0.9 || !column().complete())) {
        keptValues = values();
      } else {
        Map<String, Long> kept = new LinkedHashMap<>();
        frequent.stream()
            .limit(share < 0.25 ? 0 : MAX_KEPT_VALUES)
            .forEach(value -> kept.put(value.getKey(), value.getValue()));
        keptValues = JobDraft.values(kept);
      }
    }
    return keptValues;
  }

  /** The values of a category, or the classes of a label. */
  public List<String> values() {
    if (values == null && wording != null) {
      values = JobDraft.values(wording.spellings());
    } else if (values == null) {
      values =
          (!column().complete() || sorted.length < column().numbers().getCount())
                  && words() == 0
                  && distinct <= MAX_VALUES
              ? numbers().distinct().mapToObj(Word::of).distinct().sorted().toList()
              : JobDraft.values(column().spellings());
    }
    return values;
  }

  /** How often each spelling of the values occurs. */
  Map<String, Long> spellings() {
    return wording != null ? wording.spellings() : column().spellings();
  }

  /** Whether it makes a category with all of its values. */
  boolean isCategory() {
    return isCategory(MAX_VALUES);
  }

  boolean isCategory(int maxValues) {
    return (column().complete() || (words() == 0 && distinct <= MAX_VALUES))
        && values().size() <= Math.min(maxValues, (table.rows() - column().gaps()) / ROWS_A_VALUE)
        && values().stream().allMatch(Feature::isWord);
  }

  /** Whether most of the cells whose spellings were kept pass a test. */
  boolean mostly(Predicate<String> test) {
    return column().spellings().entrySet().stream()
            .mapToLong(each -> test.test(each.getKey()) ? each.getValue() : -each.getValue())
            .sum()
        > 0;
  }

  /** Some rows' numbers, or their places among the values; NaN where there is none. */
  double[] sample(int[] rows, boolean asNumbers) {
    if (asNumbers) {
      return IntStream.of(rows)
          .mapToDouble(this::number)
          .map(number -> codes.contains(number) ? Double.NaN : number)
          .toArray();
    }
    Vocabulary known =
        Vocabulary.ofValues(isCategory(Feature.MAX_VALUES) ? values() : keptValues());
    return IntStream.of(rows)
        .mapToObj(cells())
        .mapToInt(known::indexOf)
        .mapToDouble(at -> at < 0 ? Double.NaN : at)
        .toArray();
  }

  private IntFunction<String> cells() {
    return wording == null ? table.texts(index) : wording::word;
  }

  /** Each row's number; NaN where it has none, or a code for a missing one. */
  double[] amountsByRow() {
    return sample(IntStream.range(0, rows).toArray(), true);
  }

  Persons persons() {
    return persons;
  }

  /** Those of some values that only a few persons have. */
  List<String> rare(List<String> some) {
    return YES_OR_NO.stream().anyMatch(pair -> values().stream().allMatch(pair::contains))
        ? List.of()
        : persons.rare(some, cells());
  }

  /** Whether more than a few persons have a missing value. */
  boolean manyHaveGaps() {
    Set<String> markers = Set.copyOf(column().missingValues());
    IntFunction<String> texts = table.texts(index);
    return !markers.isEmpty() && persons.areMany(row -> markers.contains(texts.apply(row)));
  }

  /** Whether more than a few persons have a cell that is neither a number nor missing. */
  boolean manyHaveWords() {
    Set<String> markers = Set.copyOf(column().missingValues());
    IntFunction<String> texts = table.texts(index);
    return words() >= persons.min()
        && persons.areMany(row -> Double.isNaN(number(row)) && !markers.contains(texts.apply(row)));
  }
}
