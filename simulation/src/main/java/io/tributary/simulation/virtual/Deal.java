package io.tributary.simulation.virtual;

import io.tributary.client.train.internal.data.Dataset;
import io.tributary.client.train.internal.data.Datasets;
import io.tributary.client.train.internal.data.LabelClass;
import io.tributary.common.job.JobSpec;
import io.tributary.common.page.Sheet;
import io.tributary.common.tls.SiteName;
import java.util.ArrayList;
import java.util.Arrays;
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

  /** Deals as the simulation of these options does. */
  public static Deal of(SimulationOptions options) {
    JobSpec job = options.job();
    SortedMap<String, List<Integer>> sites = new TreeMap<>();
    Columns columns;
    if (options.data() instanceof SimulatedRecords records) {
      Dataset all = Datasets.of(job, records.all());
      List<LabelClass> classes =
          records.classes(job, all, IntStream.range(0, all.count())).stream()
              .filter(each -> !each.records().isEmpty())
              .toList();
      columns =
          new Columns(
              classes.stream().map(each -> each.name().get()).toList(),
              classes.stream().map(each -> each.records().size()).toList(),
              options.sites());
      sites.putAll(
          columns.count(
              classes,
              all.count(),
              records.shares(job, all, options.partition(), options.sites())));
    } else {
      List<SourceText> texts = ((SimulatedData.Texts) options.data()).texts();
      columns =
          new Columns(
              texts.stream().map(SourceText::name).toList(),
              texts.stream().map(text -> text.bytes().length).toList(),
              options.sites());
      options
          .partition()
          .deal(texts, options.sites(), job.seed())
          .forEach(
              (SiteName site, SiteText own) -> {
                int[] counts = new int[columns.names.size()];
                own.slices().forEach(slice -> counts[columns.of[slice.source()]] += slice.size());
                sites.put(site.value(), IntStream.of(counts).boxed().toList());
              });
    }
    return new Deal(options.partition().toString(), options.data().unit(), columns.names, sites);
  }

  /** Which column a class is counted in. */
  private static final class Columns {
    private final List<String> names = new ArrayList<>();
    private final int[] of;

    Columns(List<String> classes, List<Integer> sizes, int sites) {
      int most = Math.min(MOST_CLASSES, MOST_CELLS / sites);
      of = new int[classes.size()];
      Arrays.fill(of, most);
      IntStream.range(0, of.length)
          .boxed()
          .sorted(Comparator.comparing(c -> -sizes.get(c)))
          .limit(most)
          .sorted()
          .forEachOrdered(
              c -> {
                of[c] = names.size();
                names.add(classes.get(c));
              });
      if (of.length > most) {
        names.add("(" + (of.length - most) + " others)");
      }
    }

    /** How many of its rows each site has in each column. */
    Map<String, List<Integer>> count(
        List<LabelClass> classes, int rows, Map<SiteName, int[]> shares) {
      Map<String, List<Integer>> sites = new TreeMap<>();
      int[] classOf = new int[rows];
      Arrays.fill(classOf, -1); // a row that the job cannot use
      for (int c = 0; c < classes.size(); c++) {
        for (int row : classes.get(c).records()) {
          classOf[row] = c;
        }
      }
      shares.forEach(
          (site, own) -> {
            int[] counts = new int[names.size()];
            IntStream.of(own)
                .filter(row -> classOf[row] >= 0)
                .forEach(row -> counts[of[classOf[row]]]++);
            sites.put(site.value(), IntStream.of(counts).boxed().toList());
          });
      return sites;
    }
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
                .map(
                    site ->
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
