package io.tributary.client.train.data;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The records of one class, as a partition deals them. The order of classes and of their records
 * decides each site's share, so it must stay as it is for stored runs.
 *
 * @param name is asked only of a class that has records
 */
public record LabelClass(Supplier<String> name, List<Integer> records) {
  private static final int QUANTILES = 10;

  /** Groups records by a key, in the order of the keys. */
  public static <K> SortedMap<K, List<Integer>> grouped(IntStream records, IntFunction<K> key) {
    return records
        .boxed()
        .collect(Collectors.groupingBy(key::apply, TreeMap::new, Collectors.toList()));
  }

  /** Makes a class of each label. */
  public static List<LabelClass> ofLabels(IntStream records, IntFunction<String> label) {
    return named(grouped(records, label));
  }

  /** Makes a class of each tenth of the numbers. Tenths with the same range are one class. */
  static List<LabelClass> ofTenths(IntStream records, IntFunction<String> label) {
    Map<String, List<Integer>> byRange = new LinkedHashMap<>();
    for (List<Integer> tenth :
        tenths(grouped(records, record -> TargetReader.numberIn(label.apply(record))).values())) {
      if (!tenth.isEmpty()) {
        byRange
            .computeIfAbsent(
                ends(tenth, label).collect(Collectors.joining(" to ")), any -> new ArrayList<>())
            .addAll(tenth);
      }
    }
    return named(byRange);
  }

  /** Makes a class of each value in a table's column, or exactly ten of a numeric column. */
  public static List<LabelClass> ofColumn(
      IntStream rows, IntFunction<Float> value, boolean numeric, IntFunction<String> label) {
    Collection<List<Integer>> byValue = grouped(rows, value).values();
    Collection<List<Integer>> classes = numeric ? tenths(byValue) : byValue;
    return classes.stream()
        .map(own ->
            new LabelClass(
                () -> ends(own, label).distinct().collect(Collectors.joining(" to ")), own))
        .toList();
  }

  private static List<List<Integer>> tenths(Collection<List<Integer>> byValue) {
    List<Integer> sorted = byValue.stream().flatMap(List::stream).toList();
    int count = sorted.size();
    return IntStream.range(0, QUANTILES)
        .mapToObj(i -> sorted.subList(count * i / QUANTILES, count * (i + 1) / QUANTILES))
        .toList();
  }

  private static Stream<String> ends(List<Integer> records, IntFunction<String> label) {
    return IntStream.of(records.get(0), records.get(records.size() - 1)).mapToObj(label);
  }

  private static List<LabelClass> named(Map<String, List<Integer>> classes) {
    return classes.entrySet().stream()
        .map(each -> new LabelClass(each::getKey, each.getValue()))
        .toList();
  }
}
