package io.tributary.coordinator.job;

import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Method;
import io.tributary.common.job.Scores;
import io.tributary.common.job.ShownState;
import io.tributary.common.measures.Measure;
import io.tributary.common.measures.Measured;
import io.tributary.common.program.Exchanges;
import io.tributary.common.program.HeadState;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.Trait;
import io.tributary.common.stated.BalancedRounds;
import io.tributary.coordinator.round.HeldOutLoss;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Which round of a job has the best model, and which one's is the finished model. Both follow from
 * the job's records alone, so a restart comes to the same.
 *
 * <p>Two rounds are compared on the sites that reported as many examples in both: a round is not
 * better because a difficult site was away, or had other data. Random first weights are never the
 * best.
 */
public final class BestRound {

  /** Begins each line of a remark that is a warning. */
  public static final String WARNING = "warning: ";

  /** Begins each line of a remark that asks for no action, and that a report has too. */
  public static final String NOTE = "note: ";

  private final JobSpec job;
  private final Convergence convergence;
  private final Divergence divergence;
  private final Set<String> inHead = new HashSet<>(); // the sites of all solves
  private RoundRecord scored; // the newest that the convergence knows
  private RoundRecord first;
  private RoundRecord best;
  private RoundRecord latest;

  /** Begins with these records, oldest first. */
  public BestRound(JobSpec job, List<RoundRecord> records) {
    this.job = job;
    this.convergence = new Convergence(job);
    this.divergence = new Divergence(job);
    records.forEach(this::add);
  }

  /** Takes the next record. */
  public void add(RoundRecord record) {
    if (record.heldOut() != null) {
      first = first == null ? record : first;
      latest = record;
      if (record.heldOut().loss() != null) {
        convergence.add(
            record.round(),
            record.heldOut().loss(),
            scored == null || !areComparable(record, scored)
                ? 0
                : loss(record, scored) - loss(scored, record));
        scored = record;
      }
      boolean trained =
          record.round() > 0
              || record.outcome().equals(Exchanges.SOLVED)
              || job.model().initialWeights() != null
              || (job.model().base() != null
                  && (job.model().textConfig().head().languageModel()
                      || job.model().base().classifier()));
      // An added class may have no validation record to show its gain.
      boolean knowsMore = addSitesOfSolve(record) || isFirstContinuedHead(record);
      if (trained
          && record.heldOut().loss() != null
          && (best == null
              || wasChosen(record)
              || (!wasChosen(best)
                  && (knowsMore || isBetter(record) || keepsSolvedHead(record))))) {
        best = record;
      }
    }
    divergence.add(record, record.equals(best));
  }

  /** Takes a new record. Returns it with the job's conclusion if no round follows it. */
  RoundRecord addAndConclude(RoundRecord record) {
    add(record);
    if (record.round() == 0
        || !record.equals(latest)
        || (record.round() < job.rounds() && whyEnough() == null)) {
      return record;
    }
    RoundRecord concluded =
        Kinds.with(
            record,
            "conclusion",
            divergence.conclude(record, kept(true).orElseThrow()).orElse(null));
    replace(record, concluded);
    return concluded;
  }

  Divergence divergence() {
    return divergence;
  }

  /** Returns the conclusion of a job whose last round is recorded. */
  public Optional<RoundRecord.Conclusion> conclusion() {
    return Optional.ofNullable(latest).map(RoundRecord::conclusion);
  }

  /** Returns the models that the job may still keep or go back to. */
  public Set<String> neededDigests() {
    return Stream.concat(kept(true).stream(), divergence.good().stream())
        .map(RoundRecord::modelDigest)
        .collect(Collectors.toSet());
  }

  /**
   * Returns the initial model's loss at the sites that scored a later one. It is null if one of
   * them has not scored the initial model.
   */
  public Double initialLossBeside(RoundRecord later) {
    return initialLossBeside(later.heldOut());
  }

  Double initialLossBeside(RoundRecord.HeldOut later) {
    if (first == null
        || later == null
        || later.loss() == null
        || first.heldOut().coversSameAs(later)) {
      return first == null ? null : first.heldOut().loss();
    }
    return LossChange.of(job, first.heldOut(), later)
        .filter(change -> change.sites().size() == LossChange.reports(later).size())
        .map(LossChange::earlier)
        .orElse(null);
  }

  /** Takes a record anew, with its masked total or its conclusion. */
  void replace(RoundRecord kept, RoundRecord summed) {
    divergence.replace(kept, summed);
    best = kept.equals(best) ? summed : best;
    latest = kept.equals(latest) ? summed : latest;
    scored = kept.equals(scored) ? summed : scored;
  }

  /** Such a record was chosen before its last evaluation, which other sites may have answered. */
  private boolean wasChosen(RoundRecord record) {
    return job.keep() == JobSpec.Keep.BEST
        && record.heldOut().hasMainScores()
        && record.heldOut().scores() != null;
  }

  private boolean isBetter(RoundRecord record) {
    if (first.format() != null && !areComparable(best, record)) {
      return true; // a stored job's best round must not change, so only in the newer format
    }
    return (BalancedRounds.wereIn(job) ? SiteBySite.of(best, record) : Optional.<SiteBySite>empty())
        .map(SiteBySite::favoursLater)
        .orElseGet(() -> loss(record, best) < loss(best, record));
  }

  private boolean isFirstContinuedHead(RoundRecord record) {
    return Trait.KEEPS_CLASSES.holdsFor(job)
        && best != null
        && best.outcome().equals("initial")
        && HeadState.Solve.gaveHead(record.headSolve(), record.reason());
  }

  /** Returns whether a solve had a new site. The shared sites cannot show what its classes gain. */
  private boolean addSitesOfSolve(RoundRecord record) {
    if (!Trait.COUNTS_CLASSES.holdsFor(job)
        || (job.masksUpdates() && Trait.LOCAL_STEPS.holdsFor(job))
        || inHead.size() >= RoundProgram.of(job).maxSites()
        || record.outcome().equals("initial")
        || !HeadState.Solve.gaveHead(record.headSolve(), record.reason())) {
      return false;
    }
    // The last round's record lists who trained, so those who evaluated stand for its solve.
    Stream<String> sites =
        record.round() > 0 && Trait.LOCAL_STEPS.holdsFor(job)
            ? reports(record).map(RoundRecord.SiteLoss::site)
            : record.sites().stream()
                .filter(site -> site.state().equals("folded"))
                .map(RoundRecord.Site::site);
    boolean isFirst = inHead.isEmpty();
    return inHead.addAll(sites.toList()) && !(isFirst && job.masksUpdates());
  }

  /** A round that leaves the best model as it is has not fallen behind. */
  private boolean keepsSolvedHead(RoundRecord record) {
    return Trait.SINGLE_PASS.holdsFor(job) && record.modelDigest().equals(best.modelDigest());
  }

  private static boolean areComparable(RoundRecord one, RoundRecord other) {
    return one.heldOut().coversSameAs(other.heldOut()) || SiteBySite.of(one, other).isPresent();
  }

  private double loss(RoundRecord of, RoundRecord beside) {
    Map<String, Long> others =
        reports(beside)
            .collect(
                Collectors.toMap(RoundRecord.SiteLoss::site, RoundRecord.SiteLoss::exampleCount));
    List<RoundRecord.SiteLoss> shared =
        reports(of).filter(site -> site.exampleCount().equals(others.get(site.site()))).toList();
    List<HeldOutLoss> compared =
        (shared.isEmpty() ? reports(of) : shared.stream())
            .map(site -> new HeldOutLoss(site.loss() * site.exampleCount(), site.exampleCount()))
            .toList();
    return compared.isEmpty() ? of.heldOut().loss() : HeldOutLoss.together(compared, job).loss();
  }

  private static Stream<RoundRecord.SiteLoss> reports(RoundRecord record) {
    return record.heldOut().sites().stream().filter(site -> site.loss() != null);
  }

  /** The record of the model that a completed job keeps; of any other job, of its newest. */
  public Optional<RoundRecord> kept(boolean completed) {
    if (completed && replacesLast()) {
      return divergence.good();
    }
    return Optional.ofNullable(
        completed && job.keep() == JobSpec.Keep.BEST && best != null ? best : latest);
  }

  private boolean replacesLast() {
    return conclusion().map(RoundRecord.Conclusion::keptRound).isPresent();
  }

  /** Whether a job in this state has come to its end, and chosen its model. */
  public boolean hasChosen(ShownState state) {
    return state == ShownState.COMPLETED
        || (state == ShownState.FAILED
            && conclusion().filter(RoundRecord.Conclusion::fails).isPresent());
  }

  /**
   * The record of the model that a stopped job keeps in place of its newest, if any. Round 0 is the
   * best only once a later round was evaluated.
   */
  public Optional<RoundRecord> afterStop() {
    return Optional.ofNullable(best)
        .filter(any -> job.keep() == JobSpec.Keep.BEST && scored.round() > 0);
  }

  /** The record of the model that a job in this state gives. */
  public Optional<RoundRecord> keptIn(ShownState state) {
    return afterStop().filter(any -> state == ShownState.STOPPED).or(() -> kept(hasChosen(state)));
  }

  /** Why no further round is needed; null if one is. */
  String whyEnough() {
    if (best == null) {
      return null;
    }
    Double target = job.evaluate() == null ? null : job.evaluate().targetAccuracy();
    Scores scores = latest.heldOut().scores();
    Measured accuracy =
        scores == null
            ? latest.heldOut().pooledMain().get(Measure.ACCURACY)
            : Measured.of(scores.accuracy(), null);
    if (target != null && accuracy != null && accuracy.value() >= target) {
      return "evaluate.target-accuracy: " + target + " is reached";
    }
    int since = Math.max(best.round(), divergence.retreat().round());
    return job.stopAfter() != null && latest.round() - since >= job.stopAfter()
        ? "stop-after: no better validation loss for "
            + job.stopAfter()
            + (job.stopAfter() == 1 ? " round" : " rounds")
        : null;
  }

  /**
   * The warning that a completed job has not converged. There is none where noise hides the losses,
   * for a language model, which is seldom meant to, or for a job that has met its own stopping
   * rule.
   */
  public Optional<String> notConverged() {
    boolean noisy = job.protectsRecords() && !job.evaluatesOnTest();
    boolean judged =
        !Scores.heads(job.objective()).isEmpty()
            || (scored != null && scored.heldOut().scores() != null && !job.countsRightTokens());
    return noisy || !judged || Trait.CONVERGES.holdsFor(job) || whyEnough() != null
        ? Optional.empty()
        : convergence.warning();
  }

  /** The {@link #notes} as a summary's JSON has them, a line for each; null if there are none. */
  public String remark(boolean completed) {
    return JobNote.appended(null, notes(completed));
  }

  /** What people should know of a completed job's scores. */
  public List<JobNote> notes(boolean completed) {
    if (completed && job.protectsRecords() && !job.evaluatesOnTest()) {
      return PrivateResults.notes(job, Optional.ofNullable(latest));
    }
    if (latest != null && latest.heldOut().statistics() != null) {
      return List.of(JobNote.result(latest.heldOut().statisticsText()));
    }
    if (!completed || best == null) {
      return List.of();
    }
    List<JobNote> notes = new ArrayList<>();
    kept(true)
        .flatMap(record -> AnswerShares.of(record.heldOut()))
        .ifPresent(shares -> {
          notes.addAll(shares.notes());
          adviceOn(shares).map(JobNote::result).ifPresent(notes::add);
        });
    if (best.round() != latest.round() && !replacesLast()) {
      notes.add(JobNote.result(earlierBest()));
    }
    notConverged().map(JobNote::warning).ifPresent(notes::add);
    return Collections.unmodifiableList(notes);
  }

  private Optional<String> adviceOn(AnswerShares shares) {
    if (shares.warnings().isEmpty() || job.rounds() == 0 || job.model().base() == null) {
      return Optional.empty();
    } else if (job.method() == Method.BALANCED_ROUNDS) {
      return Optional.of(
          "To give a small site more steps, raise schedule.min-steps from %d."
              .formatted(job.schedule().minSteps()));
    }
    return Optional.of(
            "This job has no balanced rounds, which help a small site: see `schedule` in docs/reference/jobs.md.")
        .filter(any -> !BalancedRounds.wereIn(job));
  }

  /** Says that a model is the best checkpoint, if it is, and how it was chosen. */
  public List<JobNote> notesOn(String digest) {
    if (best == null || job.rounds() == 0 || !best.modelDigest().equals(digest)) {
      return List.of();
    }
    String kept =
        "The job kept its best checkpoint: "
            + (best.round() > 0
                ? "round " + best.round()
                : best.outcome().equals(Exchanges.SOLVED)
                    ? "the fitted head, before round 1"
                    : "the initial model")
            + (best.round() < latest.round() ? ". Later rounds are not in the model." : ".")
            + (BalancedRounds.wereIn(job)
                ? " In balanced rounds each site counts alike, and with exact answers a later round wins unless clearly fewer are right."
                : "");
    return List.of(JobNote.result(kept));
  }

  private String earlierBest() {
    boolean same = latest.heldOut().loss() != null && latest.heldOut().coversSameAs(best.heldOut());
    String losses =
        String.format(
                Locale.ROOT,
                BalancedRounds.wereIn(job)
                    ? "Round %d did best with each site counted alike, at a validation loss of %.4f"
                    : "Round %d had the best validation loss, %.4f",
                best.round(),
                best.heldOut().loss())
            + (!same
                ? ""
                : String.format(
                    Locale.ROOT, "; round %d had %.4f", latest.round(), latest.heldOut().loss()));
    boolean looksWorse =
        !BalancedRounds.wereIn(job) && same && latest.heldOut().loss() < best.heldOut().loss();
    return losses
        + (looksWorse ? " (rounds are compared within the job's bounds)" : "")
        + (job.keep() == JobSpec.Keep.BEST
            ? ". The job kept the best model."
            : job.local() != null && job.local().classWeights() != null
                ? ". That loss ignores the class weights, so the job kept the last model."
                : job.method() == Method.BALANCED_ROUNDS
                    ? ". The job kept the last model, which usually generates better answers."
                    : ". The job kept the last model; with `keep: best` it keeps the best.");
  }
}
