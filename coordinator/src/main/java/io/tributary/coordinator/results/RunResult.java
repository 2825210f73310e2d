package io.tributary.coordinator.results;

import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ShownState;
import io.tributary.common.job.Statistics;
import io.tributary.common.measures.Measure;
import io.tributary.common.measures.Scored;
import io.tributary.coordinator.job.BestRound;
import io.tributary.coordinator.job.JobNote;
import io.tributary.coordinator.job.RoundRecord;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What a job has achieved so far.
 *
 * @param rounds oldest first; those of a running job may be only the newest
 * @param kept the round of the job's model, unless that has not been evaluated
 */
public record RunResult(JobSpec job, List<Round> rounds, Optional<Round> kept) {
  /** The statistics of so many sites, and the text that also says who has not answered. */
  public record Answered(Statistics figures, int sites, String text) {}

  /** A loss on the data of some of the sites that were asked. */
  public record LiveLoss(double value, long sites, int asked) {}

  /** Takes the newest model as the job's. */
  public static RunResult of(JobSpec job, List<RoundRecord> records) {
    List<Round> rounds = records.stream().map(record -> new Round(job, record)).toList();
    return new RunResult(job, rounds, newest(rounds, Round::isEvaluated));
  }

  public static RunResult of(JobSpec job, JobView view, List<RoundRecord> records) {
    RunResult all = of(job, records);
    ShownState state = ShownState.of(view.state());
    return keepsBest(job, state) || (state.isEnded() && all.conclusion().isPresent())
        ? all.keeping(view.modelDigest())
        : all;
  }

  public static RunResult of(JobSpec job, JobDetails details) {
    return of(job, details.job(), details.status().history());
  }

  /** Whether a job in this state gives its best model in place of its newest. */
  public static boolean keepsBest(JobSpec job, ShownState state) {
    return job.keep() == JobSpec.Keep.BEST
        && (state == ShownState.COMPLETED || state == ShownState.STOPPED);
  }

  public RunResult keeping(@Nullable String modelDigest) {
    return new RunResult(
        job,
        rounds,
        newest(
            rounds,
            round ->
                round.isEvaluated() && Objects.equals(round.record().modelDigest(), modelDigest)));
  }

  private static Optional<Round> newest(List<Round> rounds, Predicate<Round> wanted) {
    return rounds.reversed().stream().filter(wanted).findFirst();
  }

  /** Returns the kept round if it has such scores, and else the newest that has. */
  public Optional<Round> with(Predicate<Scored> wanted) {
    Predicate<Round> fits = round -> round.isEvaluated() && wanted.test(round.all());
    return kept.filter(fits).or(() -> newest(rounds, fits));
  }

  /** Returns the round of the model before training, unless that is the job's only one. */
  public Optional<Round> initial() {
    return rounds.stream()
        .findFirst()
        .filter(first -> first.isInitial() && first.isEvaluated() && job.rounds() > 0);
  }

  /** The same, unless other sites or records have scored it than the job's model. */
  public Optional<Round> before() {
    return initial().filter(first -> kept.map(first::coversSameAs).orElse(true));
  }

  /** Returns the scores of the job's model at all sites. */
  public Scored after() {
    return kept.map(Round::all).orElse(Scored.NOTHING);
  }

  /** Says whether the job has helped, once its last round is recorded. */
  public Optional<RoundRecord.Conclusion> conclusion() {
    return rounds.reversed().stream().findFirst().map(last -> last.record().conclusion());
  }

  public List<RoundRecord> records() {
    return rounds.stream().map(Round::record).toList();
  }

  /** Whether the job has a model that rounds score. */
  public boolean hasScores() {
    return !job.method().isAnalysis() && !job.hasNoModel();
  }

  /** Returns the score by which the model is judged. */
  public Measure main() {
    if (kept.filter(Round::noiseHidesAuc).isPresent()) {
      return Measure.LOSS; // beside a rare class, the accuracy would flatter the model
    }
    return kept.stream()
        .flatMap(round -> round.bySite().values().stream())
        .map(site -> site.main(job))
        .filter(Measure.counted(job)::contains)
        .min(Comparator.naturalOrder())
        .orElseGet(() -> after().main(job));
  }

  /** Returns what people should know of the scores, beyond their numbers. */
  public List<JobNote> notes(boolean completed) {
    return new BestRound(job, records()).notes(completed);
  }

  /** Returns the newest trouble of each site. */
  public Map<String, String> troubles() {
    Map<String, String> troubles = new HashMap<>();
    rounds.forEach(round -> troubles.putAll(round.troubles()));
    return troubles;
  }

  /** Returns what the sites answered to a job that asks for statistics. */
  public Optional<Answered> statistics() {
    return rounds.stream()
        .map(round -> round.record().heldOut())
        .filter(found -> found != null && found.statistics() != null)
        .findFirst()
        .map(found ->
            new Answered(
                found.statistics(),
                (int) found.sites().stream().filter(site -> site.loss() != null).count(),
                found.statisticsText()));
  }

  /** Compares one of the job's models with the model that the job continues. */
  public Optional<String> changeUntil(String modelDigest) {
    return newest(
            rounds.stream().skip(1).toList(),
            round -> round.isEvaluated() && round.record().modelDigest().equals(modelDigest))
        .flatMap(later ->
            ContinuedScores.sentence(
                job, rounds.getFirst().record().heldOut(), later.record().heldOut()));
  }

  /** Whether these records' losses have noise, so that {@link #liveLoss} needs their job. */
  public static boolean arePrivate(List<RoundRecord> records) {
    return records.stream()
        .map(RoundRecord::heldOut)
        .anyMatch(found -> found != null && found.privacy() != null);
  }

  /** Returns a round's loss for one who follows a job, and has fetched it only if it is private. */
  public static Optional<LiveLoss> liveLoss(RoundRecord record, @Nullable JobSpec privateJob) {
    RoundRecord.HeldOut found = record.heldOut();
    if (found == null || found.statistics() != null) {
      return Optional.empty();
    }
    long counted = found.sites().stream().filter(RoundRecord.SiteLoss::counts).count();
    return Optional.ofNullable(
            privateJob == null ? found.loss() : new Round(privateJob, record).all().loss())
        .filter(loss -> loss != 0) // which may be noise that was cut off
        .map(loss -> new LiveLoss(loss, counted, found.sites().size()));
  }

  /** Returns a round's loss for monitoring. Only a 0 can be false, so only then is the job read. */
  public static @Nullable Double gaugedLoss(RoundRecord record, Supplier<JobSpec> job) {
    Double loss = record.heldOut() == null ? null : record.heldOut().loss();
    return loss == null || loss != 0 ? loss : Round.shown(job.get(), loss);
  }
}
