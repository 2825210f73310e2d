package io.tributary.cli.job;

import io.tributary.client.data.Table;
import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.common.config.Word;
import io.tributary.common.model.Feature;
import java.util.Arrays;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/** What one column of a table holds, as far as the draft of a job needs it. */
final class ColumnProfile {
  /** A column with more different words is taken for free text. */
  static final int MAX_VALUES = 50;

  /** Least rows for each value of a category, in the mean. */
  private static final int ROWS_A_VALUE = 5;

  /** A number with a subdivision, such as 3a, 1b2, 4ER+ or 3+. */
  private static final Pattern CODE =
      Pattern.compile("\\d{1,3}([ ._-]?\\p{L}[\\p{L}\\d+-]{0,5}|\\+{1,3})");

  /** More different numbers are amounts, whatever stands between them. */
  private static final int MAX_CODE_NUMBERS = 20;

  /** Fewer cells with a subdivision are taken for typing errors. */
  private static final int MIN_CODE_CELLS = 3;

  private static final double MIN_CODE_SHARE = 0.005;

  private final Table table;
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

  /** Looks at the numbers in the first {@code rows} rows. */
  ColumnProfile(Table table, int index, int rows, String jobName) {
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
    isNumber = sorted.length > words() && distinct > 1 && !holdsCodes();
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

  Table.Column column() {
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

  /** The values of a category, or the classes of a label. */
  List<String> values() {
    if (values == null && wording != null) {
      values = JobDraft.values(wording.spellings());
    } else if (values == null) {
      values =
          (!column().complete() || sorted.length < column().numbers().getCount())
                  && words() == 0
                  && distinct <= MAX_VALUES
              ? numbers().distinct().mapToObj(Word::of).sorted().toList()
              : JobDraft.values(column().spellings());
    }
    return values;
  }

  /** How often each spelling of the values occurs. */
  Map<String, Long> spellings() {
    return wording != null ? wording.spellings() : column().spellings();
  }

  boolean isCategory() {
    return (column().complete() || (words() == 0 && distinct <= MAX_VALUES))
        && values().size() <= Math.min(MAX_VALUES, (table.rows() - column().gaps()) / ROWS_A_VALUE)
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
    Vocabulary known = Vocabulary.ofValues(values());
    return IntStream.of(rows)
        .mapToObj(wording == null ? table.texts(index) : wording::word)
        .mapToInt(known::indexOf)
        .mapToDouble(at -> at < 0 ? Double.NaN : at)
        .toArray();
  }

  /** The largest 1 or 5 times a power of ten of which the numbers span two. */
  private double step() {
    double half = (amounts.getMax() - amounts.getMin()) / 2;
    double power = Math.pow(10, Math.floor(Math.log10(half)));
    return 5 * power <= half ? 5 * power : power;
  }

  String range() {
    double step = step();
    return "range: [%s, %s]"
        .formatted(
            Word.of(Math.floor(amounts.getMin() / step) * step),
            Word.of(Math.ceil(amounts.getMax() / step) * step));
  }

  String roundMean() {
    double fine = step() / 10;
    return Word.of(Math.rint(amounts.getAverage() / fine) * fine);
  }
}
