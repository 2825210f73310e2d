package io.tributary.simulation.virtual;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.data.Dataset;
import io.tributary.client.train.data.Datasets;
import io.tributary.client.train.data.LabelClass;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.tls.SiteName;
import io.tributary.common.usage.Require;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Data that is dealt record by record, in the same way for every kind. An implementation says how
 * its records lie in files, and which partitions it refuses.
 */
@NullMarked
public interface SimulatedRecords extends SimulatedData {
  /** Returns the records of all sites together. */
  SiteData all();

  /** Returns the records of each file, folder or value of a site column, for {@code by-file}. */
  SortedMap<String, List<Integer>> naturalSites(JobSpec job);

  /** Refuses a partition that cannot deal so many classes and groups of records. */
  default void requireDealable(Partition partition, int sites, int classes, int groups) {}

  /** Sorts some of all records into the classes of a partition. */
  default List<LabelClass> classes(JobSpec job, Dataset all, IntStream records) {
    return dealsByTargets() ? all.classesOfTargets(records) : all.classes(records, warning -> {});
  }

  /**
   * Whether the run in {@code out} must deal by targets. Earlier releases made a class of each
   * label as it is written. That stays where it gives the same classes, and in a run that they
   * began.
   */
  default boolean needsTargets(
      JobSpec job, Partition partition, Path out, Consumer<String> warnings) throws IOException {
    if (!partition.skewsClasses()
        || !EnumSet.of(Objective.CLASSIFICATION, Objective.MULTI_LABEL, Objective.REGRESSION)
            .contains(job.objective())) {
      return false;
    }
    Dataset all = Datasets.of(job, all());
    if (members(classes(job, all, IntStream.range(0, all.count())))
        .equals(members(all.classesOfTargets(IntStream.range(0, all.count()))))) {
      return dealsByTargets();
    }
    boolean earlier = OutDirectory.hasFirstFormat(out, job, digest());
    if (earlier) {
      warnings.accept(
          "the run in %s keeps its sites, which an earlier release dealt by other classes, so their labels may hardly differ: with another --out, %s deals by %s"
              .formatted(
                  out,
                  partition,
                  job.objective() == Objective.REGRESSION
                      ? "the tenths of the label"
                      : "the job's classes"));
    }
    return !earlier;
  }

  private static Set<List<Integer>> members(List<LabelClass> classes) {
    return classes.stream().map(LabelClass::records).collect(Collectors.toSet());
  }

  @Override
  default SortedMap<SiteName, Site> deal(JobSpec job, Partition partition, int sites, int threads) {
    Dataset all = Datasets.of(job, all());
    SortedMap<SiteName, Site> dealt = new TreeMap<>();
    shares(job, all, partition, sites)
        .forEach((name, own) -> dealt.put(name, Site.keeping(own.length, all.select(own))));
    return dealt;
  }

  @Override
  default Deal.Counts count(JobSpec job, Partition partition, int sites) {
    Dataset all = Datasets.of(job, all());
    Deal.Counts counts = new Deal.Counts(new ArrayList<>(), new ArrayList<>(), new HashMap<>());
    int[] classOf = new int[all.count()];
    Arrays.fill(classOf, -1); // a record that the job cannot use
    for (LabelClass each : classes(job, all, IntStream.range(0, all.count()))) {
      if (!each.records().isEmpty()) {
        each.records().forEach(record -> classOf[record] = counts.classes().size());
        counts.classes().add(each.name().get());
        counts.sizes().add(each.records().size());
      }
    }
    for (var site : shares(job, all, partition, sites).entrySet()) {
      Map<Integer, Integer> own = new HashMap<>();
      IntStream.of(site.getValue()).forEach(record -> own.merge(classOf[record], 1, Integer::sum));
      own.remove(-1);
      counts.sites().put(site.getKey(), own);
    }
    return counts;
  }

  @Override
  default List<DataProblem> warnings(SimulationOptions options) {
    return DataWarnings.ofSites(options, List.of());
  }

  @Override
  default Optional<String> overlap(JobSpec job, SiteData test) {
    return TestOverlap.of(Datasets.of(job, test), Datasets.of(job, all()));
  }

  /**
   * Returns each site's records, ascending. A person goes by the class of the first record that has
   * one.
   */
  default SortedMap<SiteName, int[]> shares(
      JobSpec job, Dataset all, Partition partition, int sites) {
    SortedMap<SiteName, int[]> shares = new TreeMap<>();
    if (partition instanceof Partition.ByFile) {
      named(naturalSites(job), sites)
          .forEach((name, own) -> shares.put(name, own.stream().mapToInt(i -> i).toArray()));
      return shares;
    }
    List<int[]> groups = all.groups();
    BitSet usable = new BitSet();
    if (groups.size() < all.count()) {
      classes(job, all, IntStream.range(0, all.count()))
          .forEach(each -> each.records().forEach(usable::set));
    }
    SortedMap<Integer, int[]> byFirst = new TreeMap<>();
    for (int[] group : groups) {
      byFirst.put(IntStream.of(group).filter(usable::get).findFirst().orElse(group[0]), group);
    }
    List<List<Integer>> classes =
        classes(job, all, byFirst.keySet().stream().mapToInt(first -> first)).stream()
            .map(LabelClass::records)
            .toList();
    requireDealable(partition, sites, classes.size(), groups.size());
    for (List<Integer> own : partition.dealRecords(classes, sites, job.seed())) {
      shares.put(
          Partition.siteName(shares.size(), sites),
          own.stream().flatMapToInt(first -> IntStream.of(byFirst.get(first))).sorted().toArray());
    }
    return shares;
  }

  /** Makes a site of each part. */
  default <T> SortedMap<SiteName, T> named(SortedMap<String, T> parts, int sites) {
    Require.that(
        sites == parts.size(),
        "--sites is %d but the %s have %d sites: leave it out"
            .formatted(sites, unit(), parts.size()));
    Set<String> taken = new HashSet<>();
    SortedMap<SiteName, T> named = new TreeMap<>();
    parts.forEach((name, part) -> named.put(FileSites.unique(name, taken), part));
    return named;
  }

  /** Numbers the records through all parts. */
  static <T> SortedMap<String, List<Integer>> numbered(
      SortedMap<String, T> parts, ToIntFunction<T> count) {
    SortedMap<String, List<Integer>> numbered = new TreeMap<>();
    int first = 0;
    for (Map.Entry<String, T> part : parts.entrySet()) {
      int end = first + count.applyAsInt(part.getValue());
      numbered.put(part.getKey(), IntStream.range(first, end).boxed().toList());
      first = end;
    }
    return numbered;
  }
}
