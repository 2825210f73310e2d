package io.tributary.simulation.virtual;

import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.data.texts.TextDataset;
import io.tributary.client.data.texts.TextDatasets;
import io.tributary.client.train.data.Dataset;
import io.tributary.client.train.data.LabelClass;
import io.tributary.common.job.JobSpec;
import io.tributary.common.tls.SiteName;
import io.tributary.common.usage.Require;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Texts that are dealt whole and with their labels, like the rows of a table. For a partition, the
 * class of a text without a label is its part.
 *
 * @param parts the texts of each file, folder or value of a site column: the sites of {@code
 *     by-file}
 */
public record TextRecords(
    SortedMap<String, TextDataset> parts, boolean dealsByTargets, LastDeal last)
    implements SimulatedRecords {

  public TextRecords(SortedMap<String, TextDataset> parts, boolean dealsByTargets) {
    this(parts, dealsByTargets, new LastDeal());
  }

  @Override
  public TextRecords forRun(JobSpec job, Partition partition, Path out, Consumer<String> warnings)
      throws IOException {
    return new TextRecords(parts, needsTargets(job, partition, out, warnings));
  }

  @Override
  public JobSpec fitContext(JobSpec job, int workers, Path out) throws IOException {
    return FittedContext.of(job, this, workers, out);
  }

  @Override
  public SiteData all() {
    return SiteTexts.of(TextDatasets.concat(parts.values()));
  }

  @Override
  public SortedMap<String, List<Integer>> naturalSites(JobSpec job) {
    return SimulatedRecords.numbered(parts, TextDataset::textCount);
  }

  @Override
  public SortedMap<SiteName, Site> deal(JobSpec job, Partition partition, int sites, int threads) {
    return last.of(job, partition, sites, () -> dealAnew(job, partition, sites, threads));
  }

  private SortedMap<SiteName, Site> dealAnew(
      JobSpec job, Partition partition, int sites, int threads) {
    if (!(partition instanceof Partition.ByFile)) {
      return SimulatedRecords.super.deal(job, partition, sites, threads);
    }
    // A part keeps its empty texts, which a private job counts as records.
    SortedMap<SiteName, Site> dealt = new TreeMap<>();
    named(parts, sites)
        .forEach((name, own) -> dealt.put(name, Site.keeping(own.textCount(), SiteTexts.of(own))));
    return dealt;
  }

  @Override
  public List<LabelClass> classes(JobSpec job, Dataset all, IntStream records) {
    if (dealsByTargets) {
      return SimulatedRecords.super.classes(job, all, records);
    }
    List<String> partOf = new ArrayList<>();
    parts.forEach((name, own) -> partOf.addAll(Collections.nCopies(own.textCount(), name)));
    return LabelClass.ofLabels(
        records, text -> Objects.requireNonNullElse(all.label(text), partOf.get(text)));
  }

  @Override
  public void requireDealable(Partition partition, int sites, int classes, int groups) {
    Require.that(
        !(partition instanceof Partition.Noise),
        "--partition %s adds noise to numbers, and texts have none: choose another one"
            .formatted(partition));
    Require.that(
        sites <= groups,
        "--sites is %d but there are only %d texts or persons: lower --sites or give more by --data"
            .formatted(sites, groups));
    Require.that(
        classes > 1 || !partition.skewsClasses(),
        "--partition %s deals by class, but these texts are all of one: name a column of classes by --label, give texts without classes as several files, or choose iid or quantity:A"
            .formatted(partition));
  }

  @Override
  public Parcel pack(List<SourceText> files) throws IOException {
    files.addAll(serialized());
    Parcel.Form form = dealsByTargets ? Parcel.Form.TEXTS_BY_TARGETS : Parcel.Form.TEXTS;
    return new Parcel(form, "", null, null);
  }

  private List<SourceText> serialized() throws IOException {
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

  /** Whether all its texts are conversations. */
  public boolean areConversations() {
    return parts.values().stream().allMatch(part -> part.conversations().isPresent());
  }

  @Override
  public String digest() throws IOException {
    return SourceText.ofDigests(
            parts.entrySet().stream()
                .map(part -> part.getValue().store().digest() + " " + part.getKey()))
        .hex();
  }
}
