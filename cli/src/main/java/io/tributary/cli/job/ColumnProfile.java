package io.tributary.cli.job;

import io.tributary.client.data.Table;
import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.common.config.Word;
import io.tributary.common.model.Feature;
import java.util.Arrays;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/** What one column of a table holds, as far as the draft of a job needs it. */
final class ColumnProfile {
  /** A column with more different words is taken for free text. */
  static final int MAX_VALUES = 50;

  /** Least rows for each value of a category, in the mean. */
  private static final int ROWS_A_VALUE = 5;

  private final Table table;
  private final int index;
  private final String jobName; // null unless the site's file has an entry for the column
  private final SiteWording wording; // likewise
  private final double[] sorted;
  private final List<Double> codes;
  private final DoubleSummaryStatistics amounts; // the numbers without those codes
  private final boolean ascends;
  private final int distinct;
  private List<String> values;

  /** Looks at the numbers in the first {@code rows} rows. */
  ColumnProfile(Table table, int index, int rows, String jobName) {
    this.table = table;
    this.jobName = jobName;
    this.wording = jobName == null ? null : new SiteWording(table, index, jobName);
    this.index = index;
    double[] numbers =
        IntStream.range(0, column().numbers().getCount() == 0 ? 0 : rows)
            .mapToDouble(row -> wording == null ? table.number(row, index) : wording.number(row))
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
    return sorted.length > words() && distinct > 1;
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
          .mapToDouble(row -> table.number(row, index))
          .map(number -> codes.contains(number) ? Double.NaN : number)
          .toArray();
    }
    Vocabulary known = Vocabulary.ofValues(values());
    return IntStream.of(rows)
        .mapToObj(table.texts(index))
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
