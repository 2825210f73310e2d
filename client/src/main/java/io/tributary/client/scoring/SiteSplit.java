package io.tributary.client.scoring;

import io.tributary.client.data.Records;
import io.tributary.client.data.SiteData;
import io.tributary.client.train.ModelTrainer;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.tls.SiteName;
import io.tributary.training.TrainingEngine;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.RecordExamples;
import io.tributary.training.table.ScaledRows;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A site's training and validation records, exactly as a job has divided them. */
public final class SiteSplit {
  final SiteName site;
  final TrainingSet training;
  final ScoringSet validation;

  /** How this site trains in one round. */
  final LocalTraining local;

  private SiteSplit(
      SiteName site, TrainingSet training, ScoringSet validation, LocalTraining local) {
    this.site = site;
    this.training = training;
    this.validation = validation;
    this.local = local;
  }

  /** The secret is the site's, by which a private job draws its validation records. */
  public static SiteSplit of(SiteName site, JobSpec job, SiteData data, Supplier<byte[]> secret) {
    try (ModelTrainer trainer = new ModelTrainer(null, data)) {
      return job.protectsRecords()
          ? bySecret(site, job, data, trainer.records(job).records().split(secret.get(), job))
          : bySeed(site, job, data, trainer);
    } catch (TaskRefusedException e) {
      throw UserErrorException.refused(
          "the data of " + site + " cannot serve the job: " + e.getMessage(), e);
    }
  }

  private static SiteSplit bySeed(SiteName site, JobSpec job, SiteData data, ModelTrainer trainer) {
    int steps = Math.toIntExact(trainer.plan(job).steps());
    LocalTraining local =
        job.local().steps() == null
            ? job.local()
            : job.local().withSiteSteps(null).withSteps(steps);
    if (job.modelConfig() instanceof TableConfig table) {
      return new SiteSplit(
          site,
          new TrainingSet.OfRows(trainer.trainingRows(job, table)),
          ScoringSet.OfRows.all(table, trainer.heldOutRows(job)),
          local);
    }
    ExampleSource examples = trainer.examples(job);
    return new SiteSplit(
        site,
        new TrainingSet.OfTexts(examples),
        ScoringSet.OfTexts.of(
            job.model().textConfig(), examples.heldOut(), TestSets.isPlainText(job, data)),
        local);
  }

  private static SiteSplit bySecret(
      SiteName site, JobSpec job, SiteData data, Records.Split split) {
    LocalTraining local = // a private step draws each record at most once
        Kinds.with(
            job.local(),
            "batch-size",
            Math.max(1, Math.min(job.local().batchSize(), split.training().length)));
    if (job.modelConfig() instanceof TableConfig table) {
      SiteData.TableRecords read = data.tableRecords(table);
      IntPredicate usable = data.usable(read);
      ScaledRows rows = data.noisy(read.rows(), job);
      return new SiteSplit(
          site,
          new TrainingSet.OfRows(
              new ScoringSet.OfRows(table, rows, usable(split.training(), usable)).chosen()),
          new ScoringSet.OfRows(table, rows, usable(split.heldOut(), usable)),
          local);
    }
    TextModelConfig model = job.model().textConfig();
    RecordExamples texts = TestSets.byRecord(job, data);
    return new SiteSplit(
        site,
        new TrainingSet.OfTexts(
            new TrainingSet.Chosen(
                model, texts, ScoringSet.flat(usable(split.training(), texts::isUsable)))),
        new ScoringSet.OfTexts(model, texts, usable(split.heldOut(), texts::isUsable), false),
        local);
  }

  private static List<int[]> usable(int[][] records, IntPredicate usable) {
    List<int[]> kept =
        Stream.of(records)
            .map(record -> IntStream.of(record).filter(usable).toArray())
            .filter(record -> record.length > 0)
            .toList();
    if (kept.isEmpty()) {
      throw new TaskRefusedException("its training set or its validation set has no usable record");
    }
    return kept;
  }

  public SiteName site() {
    return site;
  }

  public ScoringSet validation() {
    return validation;
  }

  public long examplesPerRound() {
    return TrainingEngine.examplesRead(training.count(), local);
  }
}
