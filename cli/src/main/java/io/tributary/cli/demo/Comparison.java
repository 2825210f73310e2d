package io.tributary.cli.demo;

import io.tributary.cli.progress.Counted;
import io.tributary.client.SiteConfig;
import io.tributary.client.data.site.SiteData;
import io.tributary.client.scoring.Baseline;
import io.tributary.client.scoring.SiteSplit;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.data.Datasets;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Scores;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.round.HeldOutLoss;
import io.tributary.simulation.FederationHome;
import io.tributary.training.TrainingEngine;
import io.tributary.training.scoring.ScoringProgress;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Evaluates models on the sites' held-out examples, and trains what the federation is compared
 * with. Only a demo can: it owns all the data. The same data, splits and trainer as at the sites.
 */
final class Comparison implements AutoCloseable {
  private final JobSpec job;
  private final Map<String, SiteData> data = new LinkedHashMap<>();
  private final TrainingEngine engine;
  private final Counted shown;

  /**
   * Reads the sites' data.
   *
   * @param threads that may encode texts at the same time
   * @param shown is told how far it is
   */
  Comparison(JobSpec job, FederationHome home, int threads, Counted shown) {
    this.shown = shown;
    this.job = job;
    this.engine = new TrainingEngine(1, threads);
    for (String site : home.sites()) {
      SiteConfig config = SiteConfig.read(home.siteConfig(site));
      SiteData read = SiteData.read(config.data(), config.tokenizerPath());
      data.put(site, read);
      var unusedButInTheSitesLog = Datasets.of(job, read).findings();
    }
  }

  /** A model's scores on the held-out examples of all sites together. */
  Scores union(float[] weights) {
    return scores("all sites", data.values(), weights);
  }

  /** A model's scores on a site's own held-out examples. */
  Scores own(String site, float[] weights) {
    return scores(site, List.of(data.get(site)), weights);
  }

  /** The loss on all sites' held-out examples. */
  double unionLoss(float[] weights) {
    List<HeldOutLoss> losses =
        data.keySet().stream()
            .map(site -> evaluated(site, List.of(data.get(site)), weights))
            .map(each -> new HeldOutLoss(each.lossTotal(), each.exampleCount()))
            .toList();
    return HeldOutLoss.union(losses).loss();
  }

  private LocalEvaluation evaluated(String shownAs, Collection<SiteData> sites, float[] weights) {
    return new ModelTrainer(engine, sites.toArray(SiteData[]::new))
        .evaluate(
            new EvaluationTask(job, 0, weights),
            shown.task("evaluating at " + shownAs + ": example"));
  }

  private Scores scores(String shownAs, Collection<SiteData> sites, float[] weights) {
    LocalEvaluation evaluation = evaluated(shownAs, sites, weights);
    return evaluation.answers().scores(job.data(), evaluation.exampleCount());
  }

  /**
   * Trains a site alone, round after round with the rates and batches of the federation's, and no
   * site to average with.
   */
  float[] alone(String site, float[] initial) {
    return trained(Baseline.alone(job, split(site), job.rounds()), site + " alone", initial);
  }

  /** The same for so many rounds, of which it keeps the best by the site's own held-out loss. */
  float[] stoppedEarly(String site, float[] initial, int rounds) {
    JobSpec keepingBest = Kinds.with(job, "keep", JobSpec.Keep.BEST);
    return trained(Baseline.alone(keepingBest, split(site), rounds), site + " alone", initial);
  }

  /** Trains on all sites' data as if it was one's, with as many steps as all sites together. */
  float[] pooled(float[] initial) {
    long examples = (long) job.local().steps() * job.local().batchSize() * data.size();
    List<SiteSplit> all = data.keySet().stream().map(this::split).toList();
    return trained(
        Baseline.pooled(job, all, Collections.nCopies(job.rounds(), examples)),
        "all in one place",
        initial);
  }

  private float[] trained(Baseline baseline, String shownAs, float[] initial) {
    ScoringProgress progress = shown::at;
    return baseline.train(engine, initial, progress.of(shownAs));
  }

  private SiteSplit split(String site) {
    return SiteSplit.bySeed(new SiteName(site), job, Datasets.of(job, data.get(site)));
  }

  @Override
  public void close() {
    engine.close();
  }
}
