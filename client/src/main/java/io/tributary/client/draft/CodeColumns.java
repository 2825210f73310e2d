package io.tributary.client.draft;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Tells codes that are written as digits from counts and amounts. The codes 1 to 8 look like a
 * count of 1 to 8, so there the column's name decides.
 */
final class CodeColumns {
  private static final Pattern ENDS_AS_CODE =
      Pattern.compile("(.* )?(id|code|cd|key|zip ?(code)?|post(al)? ?code|plz|fips) ?\\d*");
  private static final Pattern KIND =
      Pattern.compile(
          "(.* )?(type|kind|class|category|group|reason|source|diag(nosis)?|dx|icd|drg|cpt|race|ethnicity|occupation|inst(itution)?|site|cent(er|re)|hospital|clinic|ward|department|branch|store|region|district|county|state|country)[ \\d]*|(type|kind|cause) of .*");
  private static final Pattern AMOUNT =
      Pattern.compile(
          "(n|no|nr|num|number) .*|.* (in|to|at|per|from|since) .*|(.* )?(count|total|sum|amount|age|years?|yr|months?|weeks?|days?|hours?|minutes?|time|duration|size|length|area|weight|dose|price|cost|fee|income|salary|revenue|balance|population|score|rate)( .*)?");
  private static final Pattern ZERO_PADDED = Pattern.compile("0\\d{2,}");

  /** So many peaks are rarely those of an amount, unless they are round or evenly spaced. */
  private static final int MIN_PEAKS = 5;

  /** How many times as frequent as the valleys beside it a peak is. */
  private static final int PEAK_HEIGHT = 5;

  /** People round to multiples of up to a dozen. */
  private static final int MAX_ROUNDING = 12;

  private CodeColumns() {}

  /** Whether the numbers of a column are codes, and recur often enough for a category. */
  static boolean holdsCodes(ColumnProfile column) {
    if (column.distinctNumbers() <= 2) {
      return false;
    }
    boolean codes =
        isNamedSo(column)
            ? column.isWhole() || column.name().matches("(?i).*(diag|dx|icd|code).*")
            : !isNamedAsAmount(column)
                && column.isWhole()
                && (column.mostly(ZERO_PADDED.asMatchPredicate()) || isScattered(column));
    return codes && !column.keptValues().isEmpty();
  }

  static boolean isNamedSo(ColumnProfile column) {
    String name = UnfitColumns.words(column.name());
    return ENDS_AS_CODE.matcher(name).matches()
        || (KIND.matcher(name).matches() && !isNamedAsAmount(column));
  }

  static boolean isNamedAsAmount(ColumnProfile column) {
    return AMOUNT.matcher(UnfitColumns.words(column.name())).matches();
  }

  /**
   * Neighbouring amounts are about equally frequent, apart from round ones. The frequency of a code
   * says nothing of the next one's.
   */
  private static boolean isScattered(ColumnProfile column) {
    double min = column.amounts().getMin();
    double max = column.amounts().getMax();
    if (min < 0 || (max >= 1_000 && max >= 10 * min)) { // long codes have one length
      return false;
    }
    List<Long> peaks = peaks(column);
    if (peaks.size() < MIN_PEAKS || fillsItsRange(column, peaks)) {
      return false;
    }
    // Three quarters of a few codes are often even by chance.
    boolean round =
        peaks.stream().allMatch(peak -> peak % 2 == 0)
            || IntStream.rangeClosed(3, MAX_ROUNDING)
                .anyMatch(step ->
                    4 * peaks.stream().filter(p -> p % step == 0).count() >= 3L * peaks.size());
    long[] distances =
        IntStream.range(1, peaks.size())
            .mapToLong(i -> peaks.get(i) - peaks.get(i - 1))
            .sorted()
            .toArray();
    // An amount that was converted from another unit has steps that differ by 1 at most.
    return !round && distances[distances.length * 3 / 4] > distances[distances.length / 4] + 1;
  }

  /**
   * A count may have heaps, above all at its bounds. But it takes most numbers between these, and
   * most of the rows there lie beside the heaps.
   */
  private static boolean fillsItsRange(ColumnProfile column, List<Long> peaks) {
    double min = column.amounts().getMin();
    double max = column.amounts().getMax();
    Set<Long> heaps = Set.copyOf(peaks);
    return column.distinctNumbers() > Math.max(ColumnProfile.MAX_VALUES, (max - min) / 2)
        && column
                .numbers()
                .filter(number -> number > min && number < max)
                .map(number -> heaps.contains((long) number) ? -1 : 1)
                .sum()
            > 0;
  }

  /** The frequent numbers that deep valleys part from each other, ascending. */
  private static List<Long> peaks(ColumnProfile column) {
    Map<Long, Long> counts = new TreeMap<>();
    column.numbers().forEach(number -> counts.merge((long) number, 1L, Long::sum));
    List.copyOf(counts.keySet()).forEach(number -> counts.putIfAbsent(number + 1, 0L));
    List<Long> peaks = new ArrayList<>();
    long valley = 0;
    long top = 0;
    long topNumber = 0;
    for (Map.Entry<Long, Long> each : counts.entrySet()) {
      long count = each.getValue();
      if (top >= Math.max(ColumnProfile.MIN_KEPT_ROWS, PEAK_HEIGHT * Math.max(valley, count))) {
        peaks.add(topNumber);
        valley = count;
        top = 0;
      } else if (count < valley) {
        valley = count;
        top = 0;
      } else if (count > top) {
        top = count;
        topNumber = each.getKey();
      }
    }
    return peaks;
  }
}
