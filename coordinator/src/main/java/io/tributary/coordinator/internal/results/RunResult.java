package io.tributary.coordinator.internal.results;

import io.tributary.common.job.JobSpec;
import io.tributary.common.job.internal.Measure;
import io.tributary.common.job.internal.Scored;
import io.tributary.common.job.internal.ShownState;
import io.tributary.coordinator.JobDetails;
import io.tributary.coordinator.JobView;
import io.tributary.coordinator.internal.views.JobViews;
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
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * What a job has achieved so far.
 *
 * @param rounds oldest first; those of a running job may be only the newest
 * @param kept the round of the job's model, unless that has not been evaluated
 */
public record RunResult(JobSpec job, List<Round> rounds, Optional<Round> kept) {
  /** Takes the newest model as the job's. */
  public static RunResult of(JobSpec job, List<RoundRecord> records) {
    List<Round> rounds = records.stream().map(record -> new Round(job, record)).toList();
    return new RunResult(job, rounds, newest(rounds, Round::isEvaluated));
  }

  public static RunResult of(JobSpec job, JobView view, List<RoundRecord> records) {
    RunResult all = of(job, records);
    return keepsBest(job, JobViews.state(view)) ? all.keeping(view.modelDigest()) : all;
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
    return IntStream.rangeClosed(1, rounds.size())
        .mapToObj(back -> rounds.get(rounds.size() - back))
        .filter(wanted)
        .findFirst();
  }

  /** Returns the kept round if it has such scores, and else the newest that has. */
  public Optional<Round> with(Predicate<Scored> wanted) {
    Predicate<Round> fits = round -> round.isEvaluated() && wanted.test(round.all());
    return kept.filter(fits).or(() -> newest(rounds, fits));
  }

  /** Returns the round of the model before training, unless that is the job's only one. */
  public Optional<Round> before() {
    return rounds.stream()
        .findFirst()
        .filter(first -> first.isInitial() && first.isEvaluated() && job.rounds() > 0);
  }

  /** Returns the scores of the job's model at all sites. */
  public Scored after() {
    return kept.map(Round::all).orElse(Scored.NOTHING);
  }

  public List<RoundRecord> records() {
    return rounds.stream().map(Round::record).toList();
  }

  /** Whether the job has a model that rounds score. */
  public boolean hasScores() {
    return job.analysis() == null && !job.asksStatistics();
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
    for (Round round : rounds) {
      RoundRecord record = round.record();
      for (RoundRecord.SiteLoss site :
          round.isEvaluated() ? record.heldOut().sites() : List.<RoundRecord.SiteLoss>of()) {
        if (site.loss() == null && site.reason() != null) {
          troubles.put(
              site.site(),
              "%s in the evaluation of round %s: %s"
                  .formatted(site.state(), round.number(), site.reason()));
        }
      }
      for (RoundRecord.Site site : record.sites()) {
        // A stored record tells a pause from a failure only by its words.
        if (site.reason() != null && !site.reason().endsWith("by its operator")) {
          troubles.put(
              site.site(), site.state() + " in round " + round.number() + ": " + site.reason());
        }
      }
    }
    return troubles;
  }
}
