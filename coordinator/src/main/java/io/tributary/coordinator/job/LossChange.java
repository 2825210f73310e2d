package io.tributary.coordinator.job;

import io.tributary.common.job.JobSpec;
import io.tributary.common.measures.Measure;
import io.tributary.coordinator.job.RoundRecord.HeldOut;
import io.tributary.coordinator.job.RoundRecord.SiteLoss;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Two evaluations, at the sites that scored as many examples in both. A loss counts as higher only
 * if it is so at most of them, so a minority that lies cannot make a model look worse.
 */
@NullMarked
record LossChange(JobSpec job, List<Pair> sites) {
  /** With fewer examples, nothing is clear. */
  static final int MIN_EXAMPLES = 10;

  /** Otherwise one site that lies could be the only one that two cohorts share. */
  private static final int MIN_SHARED_SITES = 3;

  record Pair(SiteLoss earlier, SiteLoss later) {}

  /** How far a loss must rise: to a multiple of the earlier one, and a number of nats beyond. */
  enum Rise {
    CLEAR(1.1, 0.05),
    FAR(1.5, 0.5);

    private final double ratio;
    private final double nats;

    Rise(double ratio, double nats) {
      this.ratio = ratio;
      this.nats = nats;
    }

    /** The last term is three standard errors of losses that vary as much as their mean. */
    double above(double loss, long examples) {
      return nats + loss * (ratio + 3 / Math.sqrt((double) examples));
    }
  }

  /** Empty if the two have too little in common. */
  static Optional<LossChange> of(JobSpec job, HeldOut earlier, HeldOut later) {
    Map<String, SiteLoss> before =
        reports(earlier).stream().collect(Collectors.toMap(SiteLoss::site, site -> site));
    List<SiteLoss> after = reports(later);
    List<Pair> shared =
        after.stream()
            .flatMap(site ->
                Optional.ofNullable(before.get(site.site()))
                    .filter(own -> own.exampleCount().equals(site.exampleCount()))
                    .map(own -> new Pair(own, site))
                    .stream())
            .toList();
    int needed = Math.clamp(Math.min(before.size(), after.size()), 1, MIN_SHARED_SITES);
    return shared.size() < needed ? Optional.empty() : Optional.of(new LossChange(job, shared));
  }

  /** A test set, or a total under masks, stands for one site. */
  static List<SiteLoss> reports(HeldOut scored) {
    if (scored.loss() == null) {
      return List.of();
    }
    List<SiteLoss> own = scored.sites().stream().filter(site -> site.loss() != null).toList();
    List<String> all =
        scored.sites().stream().filter(SiteLoss::counts).map(SiteLoss::site).toList();
    return !own.isEmpty() && own.size() == all.size()
        ? own
        : List.of(
            new SiteLoss(
                all.toString(),
                "reported",
                null,
                scored.loss(),
                scored.exampleCount(),
                scored.scores(),
                scored.rightAnswers()));
  }

  /** Returns four standard deviations of the noise in the difference of two private losses. */
  static double noise(JobSpec job, long sites, long examples) {
    return Measure.isNoisy(job) ? 3 * PrivateResults.marginOfLoss(job, sites, examples) : 0;
  }

  double earlier() {
    return sum(site -> site.earlier.loss() * site.earlier.exampleCount()) / examples();
  }

  double later() {
    return sum(site -> site.later.loss() * site.later.exampleCount()) / examples();
  }

  private long examples() {
    return sites.stream().mapToLong(site -> site.later.exampleCount()).sum();
  }

  private double sum(ToDoubleFunction<Pair> value) {
    return sites.stream().mapToDouble(value).sum();
  }

  boolean fell() {
    return later() < earlier() && later() < earlier() - noise(job, sites.size(), examples());
  }

  boolean rose(Rise rise) {
    long all = examples();
    return all >= MIN_EXAMPLES
        && 2 * sum(site -> site.later.loss() > rise.above(site.earlier.loss(), all) ? 1 : 0)
            > sites.size()
        && later() > earlier() + noise(job, sites.size(), all);
  }

  /**
   * Returns the gain in right answers, in binomial standard deviations. It is NaN without counts,
   * and if the later model has no right answer.
   */
  double answerGain() {
    return sites.stream().anyMatch(site -> right(site.later) > 0) ? answerChange() : Double.NaN;
  }

  /**
   * Too high a rate can cost every right answer while the loss still falls. Class weights give up
   * accuracy on purpose.
   */
  boolean lostAnswers() {
    return job.local().classWeights() == null && answerChange() < -3;
  }

  private double answerChange() {
    LossChange counted =
        new LossChange(
            job,
            sites.stream().filter(site -> right(site.earlier) + right(site.later) >= 0).toList());
    double before = counted.sum(site -> right(site.earlier));
    double after = counted.sum(site -> right(site.later));
    double all = counted.sum(site -> answers(site.later));
    double share = (before + after) / (2 * all);
    return (after - before) / Math.sqrt(1 + all * share * (1 - share));
  }

  /** NaN if the site has not counted. */
  private static double right(SiteLoss site) {
    Double accuracy = site.value(Measure.ACCURACY);
    return site.rightAnswers() != null
        ? site.rightAnswers().right()
        : accuracy == null ? Double.NaN : accuracy * site.exampleCount();
  }

  private static double answers(SiteLoss site) {
    return site.rightAnswers() != null ? site.rightAnswers().total() : site.exampleCount();
  }
}
