package io.tributary.simulation.run;

import static io.tributary.common.config.UserErrorException.usage;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.TextCorpus;
import io.tributary.client.targets.Misfits;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.model.TextModelConfig;
import io.tributary.simulation.virtual.TextRecords;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What a scenario says about the texts of a simulation; null where it says nothing.
 *
 * @param data null for the plays
 * @param source how that is read
 * @param namesColumns whether {@code --text} or {@code --label} is stated
 */
record TextRequest(
    @Nullable Path data,
    Supplier<DataSource> source,
    boolean namesColumns,
    @Nullable Integer sites,
    @Nullable String siteColumn,
    @Nullable String partition) {
  /** The number of sites, found without the job, whose cohort may follow from it. */
  int siteCount() {
    if (sites != null) {
      return sites;
    }
    requireNaturalSites();
    TextCorpus corpus = new TextCorpus(source.get());
    return siteColumn == null ? corpus.parts().size() : corpus.read(siteColumn).size();
  }

  /**
   * Reads the texts that are dealt whole.
   *
   * @return empty for running text, which is dealt by paragraphs
   */
  Optional<TextRecords> read(JobSpec job, Consumer<String> warnings) {
    boolean classifies = job.objective() == Objective.CLASSIFICATION || job.readsAnnotations();
    if (data == null && (classifies || namesColumns || siteColumn != null)) {
      throw usage(
          "--data is missing: the built-in plays have neither labels nor columns, so name a file or a directory of texts");
    }
    if (sites == null) {
      requireNaturalSites();
    } else if (!classifies && !namesColumns && siteColumn == null && isRunningText(job, warnings)) {
      return Optional.empty();
    }
    TextCorpus corpus = new TextCorpus(source.get());
    if (!classifies) {
      TextRecords texts = new TextRecords(corpus.read(siteColumn));
      DataWarnings.ofFiles(corpus.warnings(), warnings);
      return Optional.of(texts);
    }
    List<String> classes = job.readsAnnotations() ? List.of() : job.data().classes();
    String label = job.data().label() == null ? null : job.data().label().name();
    TextRecords texts = new TextRecords(corpus.readLabelled(siteColumn, label, classes));
    DataWarnings.ofFiles(corpus.warnings(), warnings);
    if (job.readsAnnotations()) {
      texts
          .parts()
          .forEach(
              (site, own) ->
                  Misfits.of(job, own)
                      .explanation()
                      .ifPresent(
                          why -> {
                            throw usage(OneLine.of(site) + ": " + why);
                          }));
    }
    if (job.model().base() != null
        && job.model().head().pairs() == null
        && corpus.looksLikePairs()) {
      warnings.accept(
          "the two text columns are joined into one text: to read them as a pair, the job must state data.pairs: true");
    }
    if (sites == null && corpus.isByLabel(classes)) {
      throw usage(
          "--sites is missing: the folders of "
              + data
              + " are labels and not sites, so say how many sites share their texts");
    }
    return Optional.of(texts);
  }

  /** A model of bytes can learn any file as it stands, also one with columns. */
  private boolean isRunningText(JobSpec job, Consumer<String> warnings) {
    if (data == null) {
      return true;
    }
    if (new TextCorpus(source.get()).holdsConversations()) {
      return false;
    }
    if (!job.model().textConfig().tokenizer().equals(TextModelConfig.BYTES)) {
      return !new TextCorpus(source.get()).hasColumns();
    }
    if (new TextCorpus(DataSource.of(data.toAbsolutePath().toString())).hasColumns()) {
      warnings.accept(
          data
              + " is read as plain text, with all its columns and their names: --text COLUMN reads only the texts");
    }
    return true;
  }

  private void requireNaturalSites() {
    if (data != null && siteColumn != null) {
      return;
    }
    if (data == null || Files.isRegularFile(data)) {
      throw usage(
          "--sites is missing: say how many, name a --site-column, or give --data a directory with a file or a folder for each site");
    }
    if (partition != null && !partition.strip().equalsIgnoreCase("by-file")) {
      throw usage(
          "--sites is missing: say how many for --partition %s, or leave that out, and each file or folder of %s is a site"
              .formatted(partition, data));
    }
  }
}
