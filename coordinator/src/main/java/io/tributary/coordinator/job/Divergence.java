package io.tributary.coordinator.job;

import io.tributary.common.history.Verdict;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.measures.Measure;
import io.tributary.common.program.Retreat;
import io.tributary.common.program.Trait;
import io.tributary.coordinator.job.LossChange.Rise;
import io.tributary.coordinator.job.RoundRecord.HeldOut;
import io.tributary.coordinator.job.RoundRecord.SiteLoss;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a round is taken back, and at the end whether the job has helped. Both follow
 * from the records and the reported losses alone, so a restart decides the same. See
 * docs/design/divergence.md.
 *
 * <p>Training and validation losses come in turn. A job has diverged if two in a row are far above
 * the best model's, and have lost half of its gain, at most sites. Overfitting and unlike sites
 * raise only the validation loss, and an unlucky batch only the training loss.
 */
@NullMarked
final class Divergence {
  private final JobSpec job;
  private @Nullable RoundRecord initial; // null too in a job that began without these rules
  private Map<String, Double> initialLosses = Map.of();
  private @Nullable RoundRecord good;
  private final Map<String, Double> goodLosses =
      new HashMap<>(); // each site's newest of a good model
  private Retreat retreat = Retreat.NONE;
  private int highInARow;

  Divergence(JobSpec job) {
    this.job = job;
  }

  /** Takes the next record. */
  void add(RoundRecord record, boolean isBest) {
    HeldOut scored = record.heldOut();
    if (record.format() != null) {
      initial = record;
      initialLosses = losses(scored);
    }
    if (initial == null || record.modelDigest() == null) {
      return;
    }
    if (record.takenBack() != null) {
      retreat = new Retreat(retreat.count() + 1, record.round());
      highInARow = 0;
    } else {
      highInARow = afterTraining(record.trainingLosses());
    }
    if (scored != null && scored.loss() != null) {
      highInARow = isHigh(scored) ? highInARow + 1 : 0;
    }
    // Sites keep their own tensors only of the newest round, so those can only begin anew.
    boolean improves =
        isBest
            && !job.hasOwnModels()
            && !mostExceed(losses(scored), levels(initialLosses))
            && change(initial, record).filter(LossChange::lostAnswers).isEmpty();
    if (good == null
        || isSummed(record)
        || (!isSummed(good) && (record.round() == 0 || improves))) {
      good = record;
      goodLosses.putAll(losses(scored));
    }
  }

  /** Only the model that a job has kept is evaluated again for a masked total. */
  private static boolean isSummed(RoundRecord record) {
    return record.heldOut() != null
        && record.heldOut().hasMainScores()
        && record.heldOut().scores() != null;
  }

  void replace(RoundRecord old, RoundRecord now) {
    good = old.equals(good) ? now : good;
  }

  /** Returns the record of the best model that is no worse than the initial one. */
  Optional<RoundRecord> good() {
    return Optional.ofNullable(good);
  }

  Retreat retreat() {
    return retreat;
  }

  /** Says whether the next round is taken back, given its sites' training losses. */
  Optional<RoundRecord.TakenBack> decide(Supplier<Map<String, Double>> trainingLosses) {
    return good()
        .filter(any -> highInARow > 0 && retreat.count() < Retreat.MAX_COUNT)
        .filter(any -> Trait.LOCAL_STEPS.holdsFor(job) || job.method() == Method.JOINT_STEPS)
        .filter(any -> afterTraining(trainingLosses.get()) >= 2)
        .map(to ->
            new RoundRecord.TakenBack(
                to.round(),
                to.modelDigest(),
                new Retreat(retreat.count() + 1, Integer.MAX_VALUE).divisor()));
  }

  /** A high training loss is no evidence if it has few examples, or may have another scale. */
  private int afterTraining(Map<String, Double> losses) {
    if (losses.isEmpty()) {
      return highInARow;
    }
    long each = (long) job.local().batchSize() * Objects.requireNonNullElse(job.local().steps(), 1);
    if (!areHigh(losses, each)) {
      return 0;
    }
    boolean comparable = job.local().classWeights() == null;
    return highInARow + (comparable && each * losses.size() >= LossChange.MIN_EXAMPLES ? 1 : 0);
  }

  private boolean isHigh(HeldOut scored) {
    HeldOut first = Objects.requireNonNull(initial).heldOut();
    long examples = Math.min(scored.exampleCount(), first.exampleCount());
    Map<String, Double> losses = losses(scored);
    return examples >= LossChange.MIN_EXAMPLES
        && areHigh(losses, examples)
        // The best of several noisy losses is too low to go by.
        && (!Measure.isNoisy(job)
            || scored.loss() > first.loss() + LossChange.noise(job, losses.size(), examples));
  }

  /**
   * Whether most losses are far above the good model's, and nearer to the initial one's. A base
   * that does not know the answers' form starts so high that a ruined model may stay below it.
   */
  private boolean areHigh(Map<String, Double> losses, long examples) {
    ToDoubleFunction<String> first = levels(initialLosses);
    ToDoubleFunction<String> best = levels(goodLosses);
    return mostExceed(
        losses,
        site ->
            Math.max(
                (first.applyAsDouble(site) + best.applyAsDouble(site)) / 2,
                Rise.FAR.above(best.applyAsDouble(site), examples)));
  }

  private static boolean mostExceed(Map<String, Double> losses, ToDoubleFunction<String> bound) {
    return 2
            * losses.entrySet().stream()
                .filter(site -> site.getValue() > bound.applyAsDouble(site.getKey()))
                .count()
        > losses.size();
  }

  /**
   * Returns the loss to which a site is held. That is the highest if it has none, and the median if
   * its few validation records were easy.
   */
  private static ToDoubleFunction<String> levels(Map<String, Double> known) {
    List<Double> all = known.values().stream().sorted().toList();
    return site ->
        all.isEmpty()
            ? Double.POSITIVE_INFINITY
            : Math.max(all.get((all.size() - 1) / 2), known.getOrDefault(site, all.getLast()));
  }

  private static Map<String, Double> losses(HeldOut scored) {
    return LossChange.reports(scored).stream()
        .collect(Collectors.toMap(SiteLoss::site, SiteLoss::loss));
  }

  /**
   * Judges a job after its last round. Empty for one that trains no model.
   *
   * @param kept what the job's {@code keep} chooses
   */
  Optional<RoundRecord.Conclusion> conclude(RoundRecord last, RoundRecord kept) {
    if (initial == null || good == null || job.method().isAnalysis() || job.hasNoModel()) {
      return Optional.empty();
    }
    Optional<LossChange> ofLast = change(initial, last);
    // A private model's stated epsilon covers only the rounds up to its own.
    boolean replaces =
        !job.protectsRecords()
            && !job.hasOwnModels()
            && !good.modelDigest().equals(kept.modelDigest())
            && (change(initial, kept).filter(this::isWorse).isPresent()
                || change(good, kept)
                    .filter(change -> change.rose(Rise.FAR) && !(change.answerGain() > -2))
                    .isPresent());
    RoundRecord given = replaces ? good : kept;
    Optional<LossChange> ofGiven = change(initial, given);
    boolean harmed =
        ofLast.filter(this::isWorse).isPresent()
            || ofGiven.filter(this::isWorse).isPresent()
            || (retreat.count() > 0 && given.modelDigest().equals(initial.modelDigest()));
    Verdict verdict =
        ofGiven
                .filter(change -> change.fell() ? !change.lostAnswers() : change.answerGain() > 2)
                .isPresent()
            ? Verdict.BETTER
            : harmed ? Verdict.WORSE : ofGiven.isPresent() ? Verdict.UNCLEAR : Verdict.UNKNOWN;
    return Optional.of(
        new RoundRecord.Conclusion(
            verdict,
            ofLast.map(LossChange::earlier).orElse(null),
            ofLast.map(LossChange::later).orElse(null),
            replaces ? given.round() : null));
  }

  private Optional<LossChange> change(RoundRecord earlier, RoundRecord later) {
    return LossChange.of(job, earlier.heldOut(), later.heldOut());
  }

  /**
   * A model that grows sure of its errors has a higher loss, although more of its answers are
   * right. Class weights raise the loss on purpose.
   */
  private boolean isWorse(LossChange change) {
    if (change.lostAnswers()) {
      return true;
    }
    return change.rose(Rise.FAR)
        ? !(change.answerGain() > 2)
        : change.rose(Rise.CLEAR)
            && !(change.answerGain() > 0)
            && job.local().classWeights() == null;
  }
}
