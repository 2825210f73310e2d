package io.tributary.simulation.virtual;

import io.tributary.common.page.Sheet;
import io.tributary.common.tls.SiteName;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * How much of each class each site gets, before anything is trained. Names are keys of JSON output.
 *
 * @param classes of very many the largest, and then all others as one
 * @param sites each one's rows or bytes, in the order of the classes
 */
public record Deal(
    String partition, String unit, List<String> classes, SortedMap<String, List<Integer>> sites) {
  private static final int MOST_CLASSES = 100;
  private static final int MOST_CELLS = 1_000_000;

  /** All classes with their sizes, and how much each site has of a class, by its index. */
  public record Counts(
      List<String> classes, List<Integer> sizes, Map<SiteName, Map<Integer, Integer>> sites) {}

  /** Deals as the simulation of these options does. */
  public static Deal of(SimulationOptions options) {
    Counts all = options.data().count(options.job(), options.partition(), options.sites());
    int most = Math.min(MOST_CLASSES, MOST_CELLS / options.sites());
    List<Integer> largest =
        IntStream.range(0, all.classes().size())
            .boxed()
            .sorted(Comparator.comparingInt(c -> -all.sizes().get(c)))
            .limit(most)
            .sorted()
            .toList();
    List<String> names = new ArrayList<>(largest.stream().map(all.classes()::get).toList());
    if (all.classes().size() > most) {
      names.add("(" + (all.classes().size() - most) + " others)");
    }
    SortedMap<String, List<Integer>> sites = new TreeMap<>();
    for (var site : all.sites().entrySet()) {
      int[] row = new int[names.size()];
      site.getValue().forEach((c, n) -> row[largest.contains(c) ? largest.indexOf(c) : most] += n);
      sites.put(site.getKey().value(), IntStream.of(row).boxed().toList());
    }
    return new Deal(options.partition().toString(), options.data().unit(), names, sites);
  }

  /** The deal in one line. */
  public String sentence() {
    var sizes =
        sites.values().stream()
            .mapToInt(own -> own.stream().mapToInt(n -> n).sum())
            .summaryStatistics();
    var kinds =
        sites.values().stream()
            .mapToLong(own -> own.stream().filter(n -> n > 0).count())
            .summaryStatistics();
    return "%s: %s sites, each with %s %s and %s of the %s classes."
        .formatted(
            partition,
            sites.size(),
            range(sizes.getMin(), sizes.getMax()),
            unit,
            range(kinds.getMin(), kinds.getMax()),
            classes.size());
  }

  private static String range(long least, long most) {
    return least == most ? Long.toString(least) : least + " to " + most;
  }

  /** The picture, and the whole table. */
  public Sheet sheet(String job) {
    Sheet.Table table =
        new Sheet.Table(
            "Sites",
            Stream.concat(Stream.of("site"), classes.stream()).toList(),
            sites.entrySet().stream()
                .map(site ->
                    Stream.<Object>concat(Stream.of(site.getKey()), site.getValue().stream())
                        .toList())
                .toList());
    return new Sheet(
        List.of(
            new Sheet.Head(job, Sheet.Cell.of(sentence()), List.of(), Sheet.facts()),
            new Sheet.Bars("Each site's " + unit + " by class", table),
            table));
  }
}
