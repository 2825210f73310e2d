package io.tributary.client.sources;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.images.ImageCorpus;
import io.tributary.client.data.images.SiteImages;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.data.texts.TextColumns;
import io.tributary.client.data.texts.TextCorpus;
import io.tributary.client.data.texts.TextDataset;
import io.tributary.client.data.texts.TextDatasets;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.JobSpec;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads texts or images that are named by a path, with the labels that a job needs. */
public final class JobCorpus {
  private JobCorpus() {}

  /**
   * Reads all of a file or a directory as one test set.
   *
   * @param tokenizer the file of a model that reads neither bytes nor its base model's tokens
   */
  public static SiteData read(
      JobSpec job, DataSource source, @Nullable Path tokenizer, Consumer<String> warnings) {
    if (job.finetunesOnImages()) {
      return SiteData.ofImages(
          SiteImages.concat(new ImageCorpus(source, job.data()).read(null, warnings).values()));
    }
    TextCorpus corpus = new TextCorpus(source);
    return joined(job, corpus, texts(job, corpus, null), tokenizer, warnings);
  }

  /** A test set, and the subgroup of each of its texts. */
  public record InSubgroups(SiteTexts data, List<String> subgroups) {}

  /** The same for texts with a column of subgroups. Those of one subgroup follow each other. */
  public static InSubgroups read(
      JobSpec job,
      DataSource source,
      String column,
      @Nullable Path tokenizer,
      Consumer<String> warnings) {
    TextCorpus corpus = new TextCorpus(source);
    String label = job.data().label() == null ? TextColumns.LABEL : job.data().label().name();
    SortedMap<String, TextDataset> parts =
        job.model().textConfig().head().languageModel()
            ? corpus.readSubgroups(column, null, List.of())
            : corpus.readSubgroups(column, label, wholeLabels(job));
    List<String> subgroups = new ArrayList<>();
    parts.forEach((name, texts) -> subgroups.addAll(Collections.nCopies(texts.textCount(), name)));
    return new InSubgroups(joined(job, corpus, parts, tokenizer, warnings), subgroups);
  }

  private static SiteTexts joined(
      JobSpec job,
      TextCorpus corpus,
      SortedMap<String, TextDataset> parts,
      @Nullable Path tokenizer,
      Consumer<String> warnings) {
    if (job.model().base() != null
        && job.model().head().pairs() == null
        && !job.model().head().perToken()
        && corpus.looksLikePairs()) {
      warnings.accept(
          "the two text columns of the test data are joined into one text, because the model's job has no data.pairs: true");
    }
    corpus
        .warnings()
        .forEach(warning -> warnings.accept(OneLine.of(warning.toString(), Integer.MAX_VALUE)));
    return SiteTexts.of(TextDatasets.concat(parts.values()), tokenizer);
  }

  /** Reads the texts of each part of a corpus, or of each value of a site column. */
  public static SortedMap<String, TextDataset> texts(
      JobSpec job, TextCorpus corpus, @Nullable String siteColumn) {
    String label = job.data().label() == null ? null : job.data().label().name();
    return job.model().textConfig().head().languageModel()
        ? corpus.read(siteColumn)
        : corpus.readLabelled(siteColumn, label, wholeLabels(job));
  }

  /** Returns what the whole label of a text must be one of; empty if it may be anything. */
  public static List<String> wholeLabels(JobSpec job) {
    return job.readsAnnotations() ? List.of() : job.data().classes();
  }
}
