package io.tributary.coordinator.results;

import io.tributary.common.job.JobClasses;
import io.tributary.common.job.JobSpec;
import io.tributary.common.measures.Measure;
import io.tributary.common.measures.Measured;
import io.tributary.common.measures.Scored;
import io.tributary.common.model.KebabCase;
import io.tributary.common.program.Exchanges;
import io.tributary.common.store.Json;
import io.tributary.coordinator.job.AnswerShares;
import io.tributary.coordinator.job.PrivateResults;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.job.ShownRound;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One attempt at a round, with only the numbers that may be shown.
 *
 * @param seconds null where they were not measured
 */
public record Round(JobSpec job, RoundRecord record, @Nullable Double seconds) {
  public Round(JobSpec job, RoundRecord record) {
    this(job, record, record.seconds());
  }

  public int number() {
    return record.round();
  }

  /** Returns its number, or "start" where round 0 has a solved head after it. */
  public String name() {
    return ShownRound.of(job, record.round(), record.outcome());
  }

  public boolean isInitial() {
    return record.outcome().equals("initial");
  }

  /** Whether it is the head that is solved before round 1. */
  public boolean isSolve() {
    return record.outcome().equals(Exchanges.SOLVED);
  }

  public boolean isCommitted() {
    return record.outcome().equals("committed");
  }

  public boolean isAborted() {
    return record.outcome().equals("aborted");
  }

  public boolean isEvaluated() {
    return record.heldOut() != null;
  }

  /** Returns the sites that have ended in a state, such as dropped. */
  public List<RoundRecord.Site> sitesThatAre(String state) {
    return record.sites().stream().filter(site -> site.state().equals(state)).toList();
  }

  public int updates() {
    return sitesThatAre("folded").size();
  }

  /**
   * Returns the evaluation at all sites together, or on the test set, for people. A private job's
   * last score may be a more exact measurement of its loss, and then stands for it.
   */
  public Scored all() {
    Scored all = recorded();
    Double exacter = all.value(Measure.CAPPED_LOSS);
    if (exacter != null) {
      return all.withLoss(shown(job, exacter));
    }
    return isEvaluated() && PrivateResults.isMostlyNoise(job, record.heldOut())
        ? all.withLoss(null)
        : all;
  }

  /** The same for programs, which also get a loss that is mostly noise. */
  public Scored recorded() {
    RoundRecord.HeldOut held = record.heldOut();
    return held == null
        ? new Scored(null, null, trainingLoss(record.sites()), null, null, Map.of(), null)
        : new Scored(
            held.exampleCount(),
            shown(job, held.loss()),
            trainingLoss(record.sites()),
            held.scores(),
            AnswerShares.uncounted(held).isEmpty() ? held.rightAnswers() : null,
            held.hasMainScores() ? held.pooledMain() : noisy(held.privacy()),
            held.whyNoLoss());
  }

  /**
   * Withholds a loss that would read as a perfect model. Statistics, comparisons and analyses
   * record a 0 in place of a loss, and a site reports 0 if noise takes its loss below that.
   */
  static @Nullable Double shown(JobSpec job, @Nullable Double loss) {
    boolean hasNone = job.hasNoModel() || job.method().isAnalysis();
    return loss == null || hasNone || (Measure.isNoisy(job) && loss == 0) ? null : loss;
  }

  /** Returns the loss as it is stored, which a summary's JSON has even where it is a false 0. */
  public @Nullable Double storedLoss() {
    return isEvaluated() ? record.heldOut().loss() : null;
  }

  private static Map<Measure, Measured> noisy(RoundRecord.@Nullable Privacy found) {
    Map<Measure, Measured> scores = new EnumMap<>(Measure.class);
    if (found != null && found.value() != null) {
      Stream.of(Measure.values())
          .filter(measure -> KebabCase.of(measure).equals(found.metric()))
          .forEach(
              measure -> scores.put(measure, new Measured(found.value(), found.interval(), null)));
      if (found.auc() != null) {
        scores.put(Measure.AUC, new Measured(found.auc(), found.aucInterval(), null));
      }
    }
    return scores;
  }

  /** Whether a private model has a rare class, and too few validation records of it for an AUC. */
  public boolean noiseHidesAuc() {
    RoundRecord.Privacy found = isEvaluated() ? record.heldOut().privacy() : null;
    return found != null && found.aucInterval() != null && found.auc() == null;
  }

  /** Says what a private job's score is, and how to read its losses. */
  public String privateRemark() {
    return PrivateResults.remark(job, Optional.of(record));
  }

  /** Empty unless the evaluation has counted whole answers. */
  public Optional<AnswerShares> answerShares() {
    return AnswerShares.of(record.heldOut());
  }

  /** Returns whose data the scores of an evaluated round cover. */
  public ScoredSites scoredSites(JobView view) {
    return ScoredSites.of(view, record.heldOut());
  }

  /** Whether the sites, and no test set, gave the round a loss. */
  public boolean isScoredBySites() {
    return storedLoss() != null && !reports().isEmpty();
  }

  /** Names the classes that no scored example has. */
  public List<String> unscoredClasses() {
    String none = isEvaluated() ? record.heldOut().unscoredClasses() : null;
    return none == null ? List.of() : new JobClasses(job).named(none);
  }

  /** Whether some site has given only its main score. */
  public boolean hasMainScores() {
    return isEvaluated() && record.heldOut().hasMainScores();
  }

  boolean coversSameAs(Round other) {
    return record.heldOut().coversSameAs(other.record.heldOut());
  }

  /** Returns who gave a loss, and on how many examples. Only equal sets give comparable scores. */
  List<Map.Entry<String, Long>> scorers() {
    return reports().stream()
        .filter(site -> site.loss() != null)
        .map(site -> Map.entry(site.site(), site.exampleCount()))
        .toList();
  }

  /** Says of each site that failed in this attempt or its evaluation what went wrong. */
  Map<String, String> troubles() {
    Map<String, String> troubles = new HashMap<>();
    for (RoundRecord.SiteLoss site : reports()) {
      if (site.loss() == null && site.reason() != null) {
        troubles.put(
            site.site(),
            "%s in the evaluation of round %s: %s"
                .formatted(site.state(), number(), site.reason()));
      }
    }
    for (RoundRecord.Site site : record.sites()) {
      if (site.reason() != null && !site.wasHaltedByOperator()) {
        troubles.put(site.site(), site.state() + " in round " + number() + ": " + site.reason());
      }
    }
    return troubles;
  }

  private List<RoundRecord.SiteLoss> reports() {
    return isEvaluated() ? record.heldOut().sites() : List.of();
  }

  /** Returns the record for programs, with every score by its name. */
  public Map<String, Object> fields() {
    Map<String, Object> fields = Json.fields(record);
    fields.put("metrics", recorded().metrics());
    Map<String, Object> sites = new LinkedHashMap<>();
    recordedBySite().forEach((site, own) -> sites.put(site, own.metrics()));
    fields.put("siteMetrics", sites);
    return fields;
  }

  /** Returns the evaluation at each site that was asked. */
  public Map<String, Scored> bySite() {
    Map<String, Scored> sites = recordedBySite();
    sites.replaceAll((site, own) ->
        own.examples() != null && PrivateResults.isMostlyNoise(job, 1, own.examples())
            ? own.withLoss(null)
            : own);
    return sites;
  }

  private Map<String, Scored> recordedBySite() {
    Map<String, List<RoundRecord.Site>> trained =
        record.sites().stream().collect(Collectors.groupingBy(RoundRecord.Site::site));
    Map<String, Scored> sites = new LinkedHashMap<>();
    for (RoundRecord.SiteLoss site : reports()) {
      sites.put(
          site.site(),
          new Scored(
              site.exampleCount(),
              shown(job, site.loss()),
              trainingLoss(trained.getOrDefault(site.site(), List.of())),
              site.scores(),
              site.rightAnswers(),
              site.main(),
              site.reason()));
    }
    return sites;
  }

  /** Returns the mean over the sites that tell it, by the weights of their updates. */
  private static @Nullable Double trainingLoss(List<RoundRecord.Site> sites) {
    double total = 0;
    double weights = 0;
    for (RoundRecord.Site site : sites) {
      Double loss =
          site.metrics() == null ? null : site.metrics().get(JobSpec.TRAINING_METRICS.get(0));
      if (loss != null && site.weight() != null && Double.isFinite(loss)) {
        total += loss * site.weight();
        weights += site.weight();
      }
    }
    return weights == 0 ? null : total / weights;
  }
}
