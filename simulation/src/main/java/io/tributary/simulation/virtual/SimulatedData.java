package io.tributary.simulation.virtual;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.tls.SiteName;
import io.tributary.training.TrainingEngine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** What a simulation deals to its sites: texts, images, or the rows of a table. */
public interface SimulatedData {
  /**
   * One site's share.
   *
   * @param size in {@link #unit}s
   * @param trainer on it, with a worker's engine; to plan, it needs none
   * @param data null where the trainer is not Tributary's own
   */
  record Site(int size, Function<TrainingEngine, LocalTrainer> trainer, Supplier<SiteData> data) {
    /** Without a policy, its sums may have small cells. */
    static Site of(int size, Supplier<SiteData> data) {
      return of(size, data, 1);
    }

    static Site of(int size, Supplier<SiteData> data, int leastCell) {
      return new Site(
          size, engine -> new ModelTrainer(engine, data.get()).withLeastCell(leastCell), data);
    }

    /** All tasks get the same data, which keeps its tokens and its split. */
    static Site keeping(int size, SiteData data) {
      return of(size, () -> data);
    }
  }

  /**
   * Gives everything to exactly one site, by these arguments alone.
   *
   * @throws UserErrorException if there is too little for so many
   */
  SortedMap<SiteName, Site> deal(JobSpec job, Partition partition, int sites, int threads);

  /** Returns the data as the run in this directory deals it. */
  default SimulatedData forRun(JobSpec job, Partition partition, Path out, Consumer<String> warn)
      throws IOException {
    return this;
  }

  /** Returns the job with a context that is long enough for the records. */
  default JobSpec fitContext(JobSpec job, int workers, Path out) throws IOException {
    return job;
  }

  /** Counts by class what {@link #deal} gives to each site. */
  default Deal.Counts count(JobSpec job, Partition partition, int sites) {
    throw new IllegalStateException("only the sites know their classes");
  }

  /** Lists what {@code client data} would warn of at the sites. */
  default List<DataProblem> warnings(SimulationOptions options) {
    return List.of();
  }

  /** Says how much of a test set the sites have too. */
  default Optional<String> overlap(JobSpec job, SiteData test) {
    throw new IllegalStateException("only the sites know their records");
  }

  default Optional<String> objectionToCluster() {
    return Optional.empty();
  }

  /** Adds the files that a cluster's nodes need, and returns what reads them there. */
  default Parcel pack(List<SourceText> files) throws IOException {
    throw new IllegalStateException("only the sites have their data");
  }

  /** Sends what is too large for {@link #pack}, by way of a directory that outlasts the run. */
  default void share(Cluster cluster, Path scratch) throws IOException {}

  /** What sizes count, for people. */
  String unit();

  /** Whether it is dealt by what the job learns from its labels, which format 1 of a run lacks. */
  default boolean dealsByTargets() {
    return false;
  }

  /** Equal in two simulations that read the same. */
  String digest() throws IOException;

  /**
   * Sites that have their data already. Whoever takes such a simulation up again gives the same.
   */
  record Given(SortedMap<SiteName, Site> sites) implements SimulatedData {
    @Override
    public SortedMap<SiteName, Site> deal(
        JobSpec job, Partition partition, int count, int threads) {
      return sites;
    }

    @Override
    public String unit() {
      return "records";
    }

    @Override
    public String digest() {
      return "given";
    }
  }

  /** Texts, dealt by paragraphs or whole. */
  record Texts(List<SourceText> texts, LastDeal last) implements SimulatedData {
    public Texts(List<SourceText> texts) {
      this(texts, new LastDeal());
    }

    /** Checks their size. */
    public Texts {
      texts = SourceText.checked(texts, Runtime.getRuntime().maxMemory());
    }

    @Override
    public SortedMap<SiteName, Site> deal(
        JobSpec job, Partition partition, int sites, int threads) {
      return last.of(
          job,
          partition,
          sites,
          () -> {
            SortedMap<SiteName, Site> dealt = new TreeMap<>();
            partition
                .deal(texts, sites, job.seed())
                .forEach((name, text) -> dealt.put(name, site(job, text)));
            return dealt;
          });
    }

    /** Bytes are put together for each task; tokens cost too much for that, and are kept. */
    private static Site site(JobSpec job, SiteText text) {
      Supplier<SiteData> data =
          () ->
              job.protectsRecords()
                  ? SiteTexts.ofParagraphs(text.bytes())
                  : SiteTexts.ofText(text.bytes());
      if (job.modelConfig() instanceof TextModelConfig model
          && !model.tokenizer().equals(TextModelConfig.BYTES)) {
        return Site.keeping(text.size(), data.get());
      }
      return Site.of(text.size(), data);
    }

    @Override
    public Deal.Counts count(JobSpec job, Partition partition, int sites) {
      Map<SiteName, Map<Integer, Integer>> bytes = new HashMap<>();
      for (var site : partition.deal(texts, sites, job.seed()).entrySet()) {
        Map<Integer, Integer> own = new HashMap<>();
        site.getValue()
            .slices()
            .forEach(each -> own.merge(each.source(), each.size(), Integer::sum));
        bytes.put(site.getKey(), own);
      }
      return new Deal.Counts(
          texts.stream().map(SourceText::name).toList(),
          texts.stream().map(text -> text.bytes().length).toList(),
          bytes);
    }

    @Override
    public List<DataProblem> warnings(SimulationOptions options) {
      return options.job().protectsRecords() ? DataWarnings.ofSites(options, List.of()) : List.of();
    }

    @Override
    public Optional<String> overlap(JobSpec job, SiteData test) {
      return TestOverlap.ofRunningText(((SiteTexts) test).texts().bytes(), texts);
    }

    @Override
    public Parcel pack(List<SourceText> files) {
      files.addAll(texts);
      return new Parcel(Parcel.Form.RUNNING_TEXT, "", null, null);
    }

    @Override
    public String unit() {
      return "bytes of text";
    }

    @Override
    public String digest() {
      return SourceText.digest(texts).hex();
    }
  }
}
