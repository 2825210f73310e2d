package io.tributary.client.scoring;

import io.tributary.client.data.Records;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.data.Dataset;
import io.tributary.client.train.data.Datasets;
import io.tributary.client.train.data.ScoringSet;
import io.tributary.client.train.data.Split;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.program.JointSteps;
import io.tributary.common.tls.SiteName;
import io.tributary.training.TrainingEngine;
import io.tributary.training.jobs.SmallSteps;
import java.util.function.Supplier;

/** A site's training and validation records, exactly as a job has divided them. */
public final class SiteSplit {
  final SiteName site;
  final Split training;
  final ScoringSet validation;

  /** How this site trains in one round. */
  final LocalTraining local;

  private SiteSplit(SiteName site, Split training, ScoringSet validation, LocalTraining local) {
    this.site = site;
    this.training = training;
    this.validation = validation;
    this.local = local;
  }

  /** The secret is the site's, by which a private job draws its validation records. */
  public static SiteSplit of(SiteName site, JobSpec job, SiteData data, Supplier<byte[]> secret) {
    try (ModelTrainer trainer = new ModelTrainer(null, data)) {
      Dataset dataset = Datasets.atSite(job, data);
      return job.protectsRecords()
          ? bySecret(site, job, dataset, trainer.records(job).records().split(secret.get(), job))
          : bySeed(site, job, dataset);
    } catch (TaskRefusedException e) {
      throw UserErrorException.refused(
          "the data of " + site + " cannot serve the job: " + e.getMessage(), e);
    }
  }

  /** Splits as a job without DP-SGD does. */
  public static SiteSplit bySeed(SiteName site, JobSpec job, Dataset dataset) {
    Split split = dataset.split();
    int steps = Math.toIntExact(split.plan(job).steps());
    LocalTraining local =
        job.local().steps() == null
            ? job.local()
            : job.local().withSiteSteps(null).withSteps(steps);
    return new SiteSplit(site, split.readyFor(job.local()), dataset.validationSet(), local);
  }

  private static SiteSplit bySecret(
      SiteName site, JobSpec job, Dataset dataset, Records.Split split) {
    LocalTraining local = // a private step draws each record at most once
        Kinds.with(
            job.local(),
            "batch-size",
            Math.max(1, Math.min(job.local().batchSize(), split.training().length)));
    if (job.method() == Method.JOINT_STEPS) {
      int records = split.training().length;
      local = SmallSteps.of(job).local();
      local =
          local.withSteps(
              (int)
                  Math.max(
                      1,
                      Math.round(
                          records * JointSteps.drawnRate(job, records) / local.batchSize())));
    }
    return new SiteSplit(
        site, dataset.usable(split.training()).toTrainOn(), dataset.usable(split.heldOut()), local);
  }

  public SiteName site() {
    return site;
  }

  public ScoringSet validation() {
    return validation;
  }

  public int trainingCount() {
    return training.trainingCount();
  }

  public long examplesPerRound() {
    return TrainingEngine.examplesRead(training.trainingCount(), local);
  }
}
