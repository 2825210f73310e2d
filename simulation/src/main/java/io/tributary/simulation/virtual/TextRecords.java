package io.tributary.simulation.virtual;

import static io.tributary.common.config.UserErrorException.usage;

import io.tributary.client.data.SiteData;
import io.tributary.client.data.TextDataset;
import io.tributary.client.data.TextDatasets;
import io.tributary.common.job.JobSpec;
import io.tributary.common.tls.SiteName;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Texts that are dealt whole and with their labels, like the rows of a table. For a partition, the
 * class of a text without a label is its part.
 *
 * @param parts the texts of each file, folder or value of a site column: the sites of {@code
 *     by-file}
 */
public record TextRecords(SortedMap<String, TextDataset> parts) implements SimulatedData {
  @Override
  public SortedMap<SiteName, Site> deal(JobSpec job, Partition partition, int sites, int threads) {
    SortedMap<SiteName, Site> dealt = new TreeMap<>();
    if (partition instanceof Partition.ByFile) {
      naturalSites(sites).forEach((name, texts) -> dealt.put(name, site(texts)));
    } else {
      TextDataset all = TextDatasets.concat(parts.values());
      shares(partition, sites, job.seed())
          .forEach((name, own) -> dealt.put(name, site(TextDatasets.select(all, own))));
    }
    return dealt;
  }

  private static Site site(TextDataset texts) {
    SiteData data = SiteData.of(texts); // one for all tasks: it keeps its tokens
    return Site.of(texts.textCount(), () -> data);
  }

  /** In the order of the parts. */
  private Map<SiteName, TextDataset> naturalSites(int sites) {
    if (sites != parts.size()) {
      throw usage(
          "--sites is %d but the texts have %d sites: leave it out".formatted(sites, parts.size()));
    }
    Set<String> taken = new HashSet<>();
    Map<SiteName, TextDataset> named = new LinkedHashMap<>();
    parts.forEach((name, texts) -> named.put(FileSites.unique(name, taken), texts));
    return named;
  }

  /** The texts of each class, numbered through all parts. */
  SortedMap<String, List<Integer>> classes() {
    SortedMap<String, List<Integer>> classes = new TreeMap<>();
    int next = 0;
    for (Map.Entry<String, TextDataset> part : parts.entrySet()) {
      for (int text = 0; text < part.getValue().textCount(); text++) {
        String name = Objects.requireNonNullElse(part.getValue().label(text), part.getKey());
        classes.computeIfAbsent(name, absent -> new ArrayList<>()).add(next++);
      }
    }
    return classes;
  }

  /** Each site's texts by those numbers, ascending. */
  SortedMap<SiteName, int[]> shares(Partition partition, int sites, long seed) {
    if (partition instanceof Partition.ByFile) {
      SortedMap<SiteName, int[]> shares = new TreeMap<>();
      int first = 0;
      for (Map.Entry<SiteName, TextDataset> site : naturalSites(sites).entrySet()) {
        int end = first + site.getValue().textCount();
        shares.put(site.getKey(), IntStream.range(first, end).toArray());
        first = end;
      }
      return shares;
    }
    if (partition instanceof Partition.Noise) {
      throw usage(
          "--partition "
              + partition
              + " adds noise to numbers, and texts have none: choose another one");
    }
    if (sites > count()) {
      throw usage(
          "--sites is %d but there are only %d texts: lower --sites or give more by --data"
              .formatted(sites, count()));
    }
    List<List<Integer>> classes = List.copyOf(classes().values());
    if (classes.size() == 1
        && !(partition instanceof Partition.Iid || partition instanceof Partition.Quantity)) {
      throw usage(
          "--partition "
              + partition
              + " deals by class, but these texts are all of one: name a column of classes by --label, or choose iid or quantity:A");
    }
    return RowShares.deal(classes, partition, sites, seed);
  }

  int count() {
    return parts.values().stream().mapToInt(TextDataset::textCount).sum();
  }

  /** The parts as bytes, for the nodes of a cluster. */
  List<SourceText> serialized() throws IOException {
    List<SourceText> all = new ArrayList<>();
    for (Map.Entry<String, TextDataset> part : parts.entrySet()) {
      all.add(new SourceText(part.getKey(), TextDatasets.serialize(part.getValue())));
    }
    return all;
  }

  @Override
  public String unit() {
    return "texts";
  }

  @Override
  public String digest() throws IOException {
    return SourceText.digest(serialized()).hex();
  }
}
