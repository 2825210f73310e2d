package io.tributary.simulation.experiment;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableExamples;
import io.tributary.client.data.tables.TableReading;
import io.tributary.client.data.texts.TextCorpus;
import io.tributary.client.sources.JobCorpus;
import io.tributary.client.train.data.Datasets;
import io.tributary.client.train.data.ScoringSet;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.model.TableConfig;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.usage.Require;
import io.tributary.simulation.attack.Corpus;
import io.tributary.simulation.attack.Trial;
import io.tributary.simulation.run.Workers;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.jobs.SmallSteps;
import io.tributary.training.table.ScaledRows;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Makes a user's job and table fit for the experiments. */
public final class OwnJobs {
  /** Most records of a table that are held. */
  private static final int MOST_ROWS = 5_000;

  private OwnJobs() {}

  /** Reads a job, and refuses one that cannot be attacked. */
  public static JobSpec read(Path job) {
    // The attacks read updates, and joint steps send none.
    JobSpec own = SmallSteps.of(JobFiles.read(job, () -> Trial.SITES));
    Require.that(!own.hasNoModel(), job + " trains nothing: name a job that trains a model");
    Require.that(
        !(own.modelConfig() instanceof ExternalConfig),
        "the attacks compute with the model, so it must be one of Tributary's: leave model.external out");
    Require.that(
        own.model().initialWeights() == null,
        "the attacked jobs start from new weights: leave model.initial-weights out");
    Require.that(
        own.model().personal() == null,
        "the attacks need the whole model, also with noise: leave model.personal out");
    return Kinds.with(own, "sites", null); // the experiments make up their own sites
  }

  /** The usable rows of a table, as a job reads them; of a large one a sample. */
  public static Corpus.Rows rows(String name, JobSpec job, Table table) {
    TableConfig model = (TableConfig) job.modelConfig();
    TableReading reading =
        new TableReading(table, IntStream.range(0, table.rows()), model).understood();
    int[] usable = reading.usable();
    int[] sample =
        IntStream.of(new CounterRandom(0, "sample").permutation(usable.length))
            .limit(MOST_ROWS)
            .map(i -> usable[i])
            .toArray();
    TableConfig scaled = TableExamples.scaledHere(model, reading, sample);
    ScaledRows read = reading.scaled(sample, scaled.features());
    List<float[]> rows = new ArrayList<>();
    for (int row = 0; row < sample.length; row++) {
      rows.add(new float[model.inputs() + 1]);
      read.source().read(row, rows.get(row));
    }
    return new Corpus.Rows(
        name,
        model.image() != null
            ? job
            : Kinds.with(job, "data", Kinds.with(job.data(), "features", scaled.features())),
        rows);
  }

  /** The usable texts, each once: a copy would be a member and a non-member at the same time. */
  public static Corpus.Texts texts(JobSpec job, DataSource source, Consumer<String> warnings) {
    Require.that(
        !job.finetunesOnImages(),
        "the attacks are not made on pretrained models of images: take a job on texts or a table, or a network from scratch");
    Workers.requireRoom(job, 1);
    SiteTexts data = (SiteTexts) JobCorpus.read(job, source, null, warnings);
    if (job.model().head().languageModel()
        && data.texts().conversations().isEmpty()
        && data.texts().textCount() < Trial.LEAST_RECORDS
        && !new TextCorpus(source).hasColumns()) {
      data = SiteTexts.ofParagraphs(data.texts().bytes());
    }
    var usable = (ScoringSet.OfSequences) Datasets.of(job, data).testSet("--data", warnings);
    Map<String, Integer> distinct = new LinkedHashMap<>();
    for (int text : ScoringSet.flat(usable.records())) {
      distinct.putIfAbsent(data.texts().annotated(text).text(), text);
    }
    if (distinct.size() < usable.records().size()) {
      warnings.accept(
          "--data: %d copies of other texts are left out"
              .formatted(usable.records().size() - distinct.size()));
    }
    return new Corpus.Texts(job.name(), job, usable.byRecord(), List.copyOf(distinct.values()));
  }
}
