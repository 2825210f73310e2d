package io.tributary.coordinator.views;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.head.LastLayer;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.TrainingJob;
import io.tributary.common.job.JobClasses;
import io.tributary.common.job.JobSpec;
import io.tributary.common.program.HeadState;
import io.tributary.common.program.Trait;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.job.BestRound;
import io.tributary.coordinator.job.JobNote;
import io.tributary.coordinator.job.RoundPlans;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.ledger.NewestMap;
import io.tributary.coordinator.results.Round;
import io.tributary.coordinator.results.RunResult;
import io.tributary.coordinator.round.Attendance;
import io.tributary.coordinator.store.StoredRemarks;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The notes on a job's model: its classes, whose data it holds, and what it gained on an earlier
 * one. For any thread.
 */
public final class ModelNotes {
  private final Ledger ledger;
  private final StoredRemarks remarks;
  private final JobHistories histories;
  private final Map<List<Object>, Found> known = Collections.synchronizedMap(new NewestMap<>(64));

  /** The notes, and the sites of an ended job that sent something which is not in its model. */
  public record Found(List<JobNote> all, List<String> discarded) {}

  public ModelNotes(Ledger ledger, Path home) {
    this.ledger = ledger;
    this.remarks = new StoredRemarks(home);
    this.histories = new JobHistories(ledger, home);
  }

  /** Asks for the newest records only of a job that goes on. */
  public Found of(JobRow job, Supplier<List<RoundRecord>> recent) {
    Optional<Round> newest =
        job.state().isEnded()
            ? Optional.empty()
            : recent.get().stream()
                .map(record -> new Round(job.spec(), record))
                .filter(round -> round.isEvaluated() && !round.isInitial())
                .reduce((older, newer) -> newer);
    List<Object> key =
        List.of(
            job.runId(),
            job.state(),
            StoredRemarks.changes(),
            newest.map(round -> round.record().untrainedClasses()),
            newest.map(Round::unscoredClasses));
    try {
      return known.computeIfAbsent(key, any -> read(job, newest.map(Round::record)));
    } catch (UserErrorException e) {
      return new Found(
          List.of(JobNote.warning("The model's history is not known: " + e.getMessage())),
          List.of());
    }
  }

  private Found read(JobRow job, Optional<RoundRecord> newest) {
    List<JobNote> notes = new ArrayList<>();
    Consumer<String> warn = text -> notes.add(JobNote.warning(text));
    sentLabels(job).ifPresent(warn);
    mixedSeeds(job).ifPresent(warn);
    HistoryFile file =
        job.state().isEnded() && ModelHistory.trains(job.spec())
            ? histories.current(job).orElse(null)
            : null;
    if (file == null) {
      if (ModelHistory.isKeptFor(job.spec())) {
        histories
            .soFar(
                job,
                job.spec().rounds() == 0
                    ? JobViews.records(ledger, job).stream().findFirst()
                    : newest)
            .warnings()
            .forEach(warn);
      }
      return new Found(notes, List.of());
    }
    comparison(job, file).map(JobNote::result).ifPresent(notes::add);
    file.history().warnings().forEach(warn);
    Set<String> inModel =
        file.history()
            .lastJob()
            .map(TrainingJob::sites)
            .map(TrainingJob.Sites::rounds)
            .map(Map::keySet)
            .orElse(Set.of());
    outsideHead(job, inModel).ifPresent(warn);
    List<String> discarded =
        ledger.contributors(job.runId()).stream()
            .map(SiteName::value)
            .filter(site -> !inModel.contains(site))
            .sorted()
            .toList();
    if (!discarded.isEmpty() && inModel.isEmpty() && keptInitialModel(job)) {
      warn.accept(
          "The job has not changed the model, because no round had a better validation loss than the initial model. Give the sites more records, lower local.learning-rate, or set `keep: last`.");
    } else if (!discarded.isEmpty()) {
      warn.accept(
          "These sites sent sums or updates that were discarded, so they have not trained the model: "
              + Attendance.names(discarded)
              + ".");
    }
    return new Found(notes, discarded);
  }

  /** Names the sites that came in time for a masked job's rounds, but not for its solves. */
  private Optional<String> outsideHead(JobRow job, Set<String> inModel) {
    if (!job.spec().masksUpdates()
        || !job.spec().method().solvesHead()
        || Trait.SINGLE_PASS.holdsFor(job.spec())) {
      return Optional.empty();
    }
    List<Integer> solves =
        JobViews.records(ledger, job).stream()
            .filter(record -> HeadState.Solve.gaveHead(record.headSolve(), record.reason()))
            .map(record -> record.round() == 0 ? 1 : ledger.head(job.runId()).orElseThrow().round())
            .toList();
    SortedSet<String> late = new TreeSet<>(inModel);
    solves.forEach(
        step -> RoundPlans.sitesOf(ledger, job, step).forEach(site -> late.remove(site.value())));
    return solves.isEmpty() || late.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "These sites came after the first masked total, so they trained only the adapters, and the head's fit left them out: %s."
                .formatted(Attendance.names(List.copyOf(late))));
  }

  private boolean keptInitialModel(JobRow job) {
    return new BestRound(job.spec(), JobViews.records(ledger, job))
        .afterStop()
        .filter(kept -> kept.outcome().equals("initial"))
        .isPresent();
  }

  private Optional<String> comparison(JobRow job, HistoryFile file) {
    JobSpec spec = job.spec();
    boolean newHead =
        spec.model().initialWeights() == null && LastLayer.of(spec.modelConfig()).isPresent();
    if (newHead || (file.history().jobs().size() < 2 && !Trait.KEEPS_CLASSES.holdsFor(spec))) {
      return Optional.empty();
    }
    return Optional.ofNullable(file.weights())
        .flatMap(RunResult.of(spec, JobViews.records(ledger, job))::changeUntil);
  }

  private List<String> sitesThatSay(JobRow job, Predicate<StoredRemarks.Remark> said) {
    return remarks.of(job.runId()).entrySet().stream()
        .filter(site -> said.test(site.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }

  private Optional<String> mixedSeeds(JobRow job) {
    return Optional.of(sitesThatSay(job, StoredRemarks.Remark::mixesSeeds))
        .filter(sites -> !sites.isEmpty())
        .map(sites ->
            "The trainer at %s sets a seed, and gets other numbers than that seed gives, so that its noise stays secret. If it keeps test rows back by that seed, they may be trained on. See Seeds in docs/reference/python.md."
                .formatted(Attendance.names(sites)));
  }

  private Optional<String> sentLabels(JobRow job) {
    List<String> senders = sitesThatSay(job, remark -> !remark.labels().isEmpty());
    return senders.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "The job lacks labels that %s sent: %s. A clone adds them to the classes: `tributary job clone %s --name NEW`.%s"
                .formatted(
                    Attendance.names(senders),
                    JobClasses.listed(remarks.labels(job.runId())),
                    job.name(),
                    job.state().isEnded() ? "" : " Stop this job first."));
  }
}
