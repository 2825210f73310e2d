package io.tributary.client.scoring;

import io.tributary.client.SiteConfig;
import io.tributary.client.config.TrainingChoices;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.files.DataFiles;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.explain.ReceiptAudit;
import io.tributary.client.home.SpendFile;
import io.tributary.common.config.OneLine;
import io.tributary.common.history.Histories;
import io.tributary.common.job.JobSpec;
import io.tributary.common.stated.CachedStarts;
import io.tributary.common.usage.Require;
import io.tributary.training.scoring.ScoredRecords;
import io.tributary.training.scoring.ScoringProgress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Trains a finished job at one site alone, and scores both models on the site's validation set. It
 * opens no connection and keeps no model, so it spends no privacy budget.
 */
public final class SiteComparison {
  private SiteComparison() {}

  /**
   * The initial weights are the directory of the job's {@code model.initial-weights}, if it has
   * those.
   */
  public static ModelComparison of(
      SiteConfig site,
      FinishedJob finished,
      @Nullable Path initialWeights,
      Consumer<String> warnings,
      ScoringProgress progress)
      throws IOException {
    Baseline.requirePossible(finished.job());
    Path start =
        initialWeights != null
            ? initialWeights
            : CachedStarts.find(finished.job(), finished.model().path().resolve("..")).orElse(null);
    Baseline.requireStart(finished.job(), start);
    float[] federated = finished.model().weights(finished.model().description());
    float[] first = Baseline.firstWeights(finished.job(), start);
    progress.at("reading the data", 0, 0);
    SiteData data = read(site, finished, warnings);
    return SiteEngine.with(
        site,
        finished.job().modelConfig(),
        engine -> {
          JobSpec job = TrainingChoices.chosen(site.training(), finished.job());
          SiteSplit split =
              SiteSplit.of(ReceiptAudit.of(site).site(), job, data, () -> secret(site));
          ScoredRecords scored =
              split
                  .validation()
                  .score(engine, federated, progress.of("federated"))
                  .at(Histories.of(finished.model()).threshold());
          Baseline.Result alone =
              Baseline.alone(job, split, finished.rounds())
                  .run(engine, first, List.of(split.validation()), progress.of("alone"));
          return new ModelComparison(
              job,
              scored.records().size(),
              split.validation().unit(),
              ComparedModel.federated(null, scored),
              null,
              new TreeMap<>(
                  Map.of(
                      split.site().value(),
                      ComparedModel.baseline(alone.examples(), alone.on(0, 1), scored))),
              new TreeMap<>(),
              null);
        });
  }

  /** That by which the site draws a private job's validation set. */
  public static byte[] secret(SiteConfig site) {
    return new SpendFile(site.homePath()).read(line -> {}, (run, plan) -> {}, lost -> {});
  }

  /** The job's data set as it is today, with a warning if it has changed. */
  public static SiteData read(SiteConfig site, FinishedJob finished, Consumer<String> warnings)
      throws IOException {
    JobSpec job = finished.job();
    DataSource source =
        Require.stated(
            site.offeredDatasets().sourceFor(job).orElse(null),
            "the site's file no longer names %s, which the job trained on: name it again"
                .formatted(job.dataset() == null ? "data" : "datasets." + job.dataset()));
    SiteData data = SiteData.read(source, site.tokenizerPath());
    for (Path file : filesAndFolders(Path.of(source.path()))) {
      if (Files.getLastModifiedTime(file).toInstant().isAfter(finished.began())) {
        warnings.accept(
            OneLine.of(file.toString())
                + " is newer than the job. Today's data is used, and if that has changed, the federation may have trained on some of today's validation records");
        break;
      }
    }
    return data;
  }

  /** Only its folder shows that a file was removed. */
  private static List<Path> filesAndFolders(Path data) throws IOException {
    try (Stream<Path> all = Files.walk(data.toRealPath())) {
      return Stream.concat(DataFiles.at(data).stream(), all.filter(Files::isDirectory)).toList();
    }
  }
}
