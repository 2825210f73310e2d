package io.tributary.coordinator.job;

import static java.util.function.Predicate.not;

import io.tributary.common.job.JobSpec;
import io.tributary.common.job.PrivateScore;
import io.tributary.common.job.Scores;
import io.tributary.common.measures.Measure;
import io.tributary.common.model.KebabCase;
import io.tributary.common.privacy.Accountant;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.scores.Interval;
import io.tributary.coordinator.round.HeldOutLoss;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Adds up what the sites of a private job report beside their losses, and says it in words. */
@NullMarked
public final class PrivateResults {
  private static final double Z = 1.959963984540054;
  private static final MathContext UPWARDS = new MathContext(4, RoundingMode.CEILING);

  /** In nats. */
  private static final double MAX_SHOWN_MARGIN = 1;

  private PrivateResults() {}

  /** Without a quorum of reports, there is no score. */
  static RoundRecord.@Nullable Privacy of(
      JobSpec job, List<HeldOutLoss> reports, boolean hasQuorum) {
    if (reports.isEmpty() || reports.stream().anyMatch(report -> report.privacy() == null)) {
      return null;
    }
    boolean persons = reports.stream().allMatch(report -> report.privacy().persons());
    List<HeldOutLoss> scored =
        reports.stream().filter(report -> report.privacy().scoreNoise() > 0).toList();
    if (scored.isEmpty() || !hasQuorum) {
      return new RoundRecord.Privacy(persons, null, null, null, costs(reports), null, null);
    }
    double records = scored.stream().mapToDouble(report -> (double) report.exampleCount()).sum();
    double share =
        Math.max(
            0,
            Math.min(
                1,
                scored.stream().mapToDouble(report -> report.privacy().scoreTotal()).sum()
                    / records));
    Interval shares =
        interval(
            share,
            records,
            scored.stream()
                .mapToDouble(report -> Math.pow(report.privacy().scoreNoise(), 2))
                .sum());
    PrivateScore score = PrivateScore.of(job);
    Auc auc = auc(scored.stream().map(HeldOutLoss::privacy).toList());
    return new RoundRecord.Privacy(
        persons,
        KebabCase.of(score),
        score.value(job, share),
        new Interval(score.value(job, shares.lower()), score.value(job, shares.upper())),
        costs(reports),
        auc.value(),
        auc.interval());
  }

  record Auc(@Nullable Double value, @Nullable Interval interval) {}

  /**
   * The pairs add up to at most the records of the rarer class, and an AUC varies no more than a
   * share of those.
   */
  static Auc auc(List<HeldOutLoss.Privacy> reports) {
    if (reports.stream().anyMatch(report -> report.rankedPairs().size() != 2)) {
      return new Auc(null, null);
    }
    double right = reports.stream().mapToDouble(report -> report.rankedPairs().get(0)).sum();
    double all = right + reports.stream().mapToDouble(report -> report.rankedPairs().get(1)).sum();
    double variance =
        reports.stream().mapToDouble(report -> Math.pow(report.scoreNoise() / 2, 2)).sum();
    if (all <= Z * Math.sqrt(2 * variance)) {
      return new Auc(null, new Interval(0, 1));
    }
    double auc = Math.max(0, Math.min(1, right / all));
    return new Auc(auc, interval(auc, all, variance * (auc * auc + (1 - auc) * (1 - auc))));
  }

  /**
   * Wilson's interval with the noise's variance added. No score from 0 to 1 varies more than a coin
   * with its mean.
   */
  static Interval interval(double share, double records, double noiseVariance) {
    double added = Z * Z / records;
    double half =
        Z
            * Math.sqrt(
                (share * (1 - share) + added / 4 + (1 + added) * noiseVariance / records)
                    / records);
    return new Interval(
        Math.max(0, (share + added / 2 - half) / (1 + added)),
        Math.min(1, (share + added / 2 + half) / (1 + added)));
  }

  private static @Nullable List<Double> costs(List<HeldOutLoss> reports) {
    int orders = Accountant.ORDERS.size();
    return reports.stream().anyMatch(report -> report.privacy().renyiCosts().size() != orders)
        ? null
        : IntStream.range(0, orders)
            .mapToDouble(i ->
                reports.stream()
                    .mapToDouble(report -> report.privacy().renyiCosts().get(i))
                    .max()
                    .orElseThrow())
            .mapToObj(cost -> BigDecimal.valueOf(cost).round(UPWARDS).doubleValue())
            .toList();
  }

  /** Returns the part of a record that has a noisy score. */
  private static Optional<RoundRecord.Privacy> scoreIn(Optional<RoundRecord> record) {
    return record
        .map(RoundRecord::heldOut)
        .map(RoundRecord.HeldOut::privacy)
        .filter(found -> found.value() != null);
  }

  /** Gives the score of a job's newest record if it has one, and says how to read its losses. */
  public static String remark(JobSpec job, Optional<RoundRecord> newest) {
    return Stream.concat(score(job, newest).stream(), caveats(job, newest).stream())
        .collect(Collectors.joining(" "));
  }

  /**
   * The same as typed notes. The loss's margin is a result: without it, a noisy loss can read as if
   * training had done harm.
   */
  public static List<JobNote> notes(JobSpec job, Optional<RoundRecord> newest) {
    List<String> results =
        Stream.concat(score(job, newest).stream(), margin(job, newest).stream()).toList();
    List<String> notes = caveats(job, newest).stream().filter(not(results::contains)).toList();
    return Stream.concat(
            results.stream().map(JobNote::result), Stream.of(JobNote.plan(String.join(" ", notes))))
        .toList();
  }

  private static Optional<String> score(JobSpec job, Optional<RoundRecord> newest) {
    return scoreIn(newest)
        .map(found ->
            found.aucInterval() != null
                ? ranking(found)
                : (saysLittle(job, found)
                        ? "The noise hides the %s: %s on the validation records says next to nothing. A larger data.held-out-share narrows the interval."
                        : "On the validation records, the %s is %s. The interval includes the noise.")
                    .formatted(
                        PrivateScore.of(job).title(job),
                        Scores.shown(found.value(), found.interval())));
  }

  private static boolean saysLittle(JobSpec job, RoundRecord.Privacy found) {
    return PrivateScore.isLanguage(job)
        && (found.value() <= 0
            || found.interval().upper() - found.interval().lower() > 2 * MAX_SHOWN_MARGIN);
  }

  private static String ranking(RoundRecord.Privacy found) {
    return (found.auc() == null
            ? "The noise hides the AUC, because few validation records have the rare class: raise data.held-out-share."
            : "On the validation records, the AUC within sites is %s. The interval includes the noise."
                .formatted(Scores.shown(found.auc(), found.aucInterval())))
        + " The accuracy of %s says little, since a model that never answers the rare class is mostly right too."
            .formatted(Scores.shown(found.value(), found.interval()));
  }

  /** Says how to read the score and the losses, a sentence or two for each point. */
  public static List<String> caveats(JobSpec job, Optional<RoundRecord> newest) {
    List<String> caveats = new ArrayList<>();
    if (scoreIn(newest).filter(found -> found.aucInterval() == null).isPresent()
        && PrivateScore.of(job) == PrivateScore.ACCURACY) {
      caveats.add(
          "If one answer is far more frequent than the others, a useless model is often right too.");
    }
    caveats.add(
        String.format(
            Locale.ROOT,
            "The loss is capped at %.2f for each record, so it can look better than a plain job's.",
            PrivateScore.maxLoss(job)));
    caveats.add(margin(job, newest).orElse("It has noise, most of all at small sites."));
    if (newest.map(RoundRecord::heldOut).filter(scored -> isMostlyNoise(job, scored)).isPresent()) {
      caveats.add("The losses of single rounds are mostly noise, so only CSV and JSON have them.");
    }
    caveats.add("For exact scores, run `tributary evaluate` on data of your own.");
    return caveats;
  }

  /** Where the score is a loss too, its interval says this. */
  private static Optional<String> margin(JobSpec job, Optional<RoundRecord> newest) {
    return newest
        .map(RoundRecord::heldOut)
        .filter(scored -> scored.privacy() != null)
        .filter(scored ->
            scored.privacy().value() == null || PrivateScore.of(job) != PrivateScore.CAPPED_LOSS)
        .map(scored ->
            String.format(
                Locale.ROOT,
                "Noise gives each loss a 95%% margin of about %.3f. A higher data.held-out-share narrows it.",
                marginOfLoss(job, reporting(scored), scored.exampleCount())));
  }

  /** Whether the noise of a round's loss could pass for all that a job learns. */
  public static boolean isMostlyNoise(JobSpec job, RoundRecord.HeldOut scored) {
    return isMostlyNoise(job, reporting(scored), scored.exampleCount());
  }

  public static boolean isMostlyNoise(JobSpec job, long sites, long records) {
    return Measure.isNoisy(job) && marginOfLoss(job, sites, records) > MAX_SHOWN_MARGIN;
  }

  private static long reporting(RoundRecord.HeldOut scored) {
    return scored.sites().stream().filter(site -> site.loss() != null).count();
  }

  /** A site's budget may make it add somewhat more than the job needs. */
  static double marginOfLoss(JobSpec job, long sites, long records) {
    double sigma =
        Accountant.leastNoise(
                job.privacy().epsilon(),
                job.privacy().delta(),
                1,
                2L * RoundProgram.of(job).maxEvaluations())
            .orElse(Accountant.MAX_NOISE);
    return Z * sigma * PrivateScore.maxLoss(job) * Math.sqrt((double) sites) / (double) records;
  }
}
