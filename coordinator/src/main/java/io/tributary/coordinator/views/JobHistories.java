package io.tributary.coordinator.views;

import io.tributary.common.config.Kinds;
import io.tributary.common.history.DpSgd;
import io.tributary.common.history.Histories;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.Origin;
import io.tributary.common.history.PlanNote;
import io.tributary.common.history.TrainingJob;
import io.tributary.common.job.Scores;
import io.tributary.common.model.BaseModel;
import io.tributary.coordinator.job.BestRound;
import io.tributary.coordinator.job.JobRounds;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.results.CardScores;
import io.tributary.coordinator.results.Round;
import io.tributary.coordinator.store.ImportedModels;
import io.tributary.coordinator.store.StoredHistories;
import io.tributary.coordinator.store.StoredPlans;
import io.tributary.coordinator.store.StoredRemarks;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Puts the history of a job's model together, from the ledger and the home. For any thread. */
public final class JobHistories {
  private final Ledger ledger;
  private final Path home;
  private final StoredHistories stored;

  public JobHistories(Ledger ledger, Path home) {
    this.ledger = ledger;
    this.home = home;
    this.stored = new StoredHistories(home);
  }

  /** Returns the history of the model that a job gives now; empty if it gives a result instead. */
  public Optional<HistoryFile> current(JobRow job) {
    if (!ModelHistory.isKeptFor(job.spec())) {
      return Optional.empty();
    }
    String digest =
        new JobViews(ledger, home, JobRow::shownState).keptDigest(job, ledger.head(job.runId()));
    return Optional.of(new HistoryFile(digest, at(job, digest)));
  }

  /** The same as JSON keys. */
  public Map<String, Object> fields(JobRow job) {
    return current(job).map(HistoryFile::fields).orElse(Map.of());
  }

  /** Returns the history of one of a job's checkpoints; the digest is null before its first. */
  public ModelHistory at(JobRow job, @Nullable String digest) {
    return ModelHistory.trains(job.spec())
        ? startOf(job).then(withWithdrawals(workUntil(job, digest)))
        : startOf(job);
  }

  /** The same from the settings alone. It reads no records, so a live page can ask often. */
  public ModelHistory planned(JobRow job) {
    return ModelHistory.trains(job.spec()) ? startOf(job).then(settings(job)) : startOf(job);
  }

  /** Writes down what a new job starts from, since those files may be deleted later. */
  public void keepStart(JobRow job) {
    Optional<BaseModel> base = Optional.ofNullable(job.spec().model().base());
    base.filter(each -> stored.ofBase(each).flatMap(ModelHistory::lastJob).isEmpty())
        .flatMap(Histories::ofBase)
        .ifPresent(stored::keepOfBase);
    if (job.spec().model().initialWeights() != null || base.flatMap(stored::ofBase).isPresent()) {
      stored.keepStart(job.runId(), traceStart(job, recorded -> true));
    }
  }

  /** Returns the history of a job's first weights. */
  public ModelHistory startOf(JobRow job) {
    return stored
        .startOf(job.runId())
        // A later submitter may have had the same base as an export without its history.
        .orElseGet(() -> traceStart(job, recorded -> !recorded.showsNoTraining()))
        .withEachJob(this::withLateNews)
        .withEachJob(this::withWithdrawals);
  }

  /**
   * The home knows better than a copy of the history, which may be older or lack the sites' names.
   */
  private TrainingJob withWithdrawals(TrainingJob job) {
    SortedMap<String, StoredRemarks.Remark> remarks = new StoredRemarks(home).of(job.run());
    Map<String, Integer> inModel = job.sites() == null ? null : job.sites().rounds();
    List<TrainingJob.Withdrawal> all = new ArrayList<>();
    remarks.forEach((site, remark) -> {
      if (remark.withdrawn() != null && (inModel == null || inModel.containsKey(site))) {
        all.add(new TrainingJob.Withdrawal(site, remark.withdrawn()));
      }
    });
    return remarks.isEmpty() ? job : Kinds.with(job, "withdrawals", all);
  }

  /** Returns what the newest record of a job tells, without reading the others. */
  ModelHistory soFar(JobRow job, Optional<RoundRecord> newest) {
    return startOf(job).then(withWithdrawals(withClasses(job, newest)));
  }

  private TrainingJob withClasses(JobRow job, Optional<RoundRecord> record) {
    return Kinds.with(
        settings(job), "classes", ModelClasses.of(job.spec(), home, startOf(job), record));
  }

  /** A site that comes back after a restore may show more lost rounds than were planned with. */
  private TrainingJob withLateNews(TrainingJob job) {
    return job.interruption()
        .flatMap(known ->
            stored
                .releasedRounds(job.run())
                .map(rounds -> job.with(new DpSgd.Interruption(rounds, known.successor()))))
        .orElse(job);
  }

  private ModelHistory traceStart(JobRow job, Predicate<ModelHistory> holdsForBase) {
    BaseModel base = job.spec().model().base();
    ModelHistory below =
        base == null
            ? ModelHistory.of(Origin.SCRATCH)
            : stored
                .ofBase(base)
                .filter(holdsForBase)
                .orElseGet(() -> ModelHistory.of(Origin.ofUnrecorded(base)));
    String initial = job.spec().model().initialWeights();
    if (initial == null) {
      return below;
    }
    return trainerOf(initial, job)
        .map(earlier -> at(earlier, initial))
        .or(() -> ImportedModels.of(home).kept(job.spec()).map(Histories::of))
        .orElseGet(() -> ModelHistory.of(Origin.UNKNOWN))
        .over(below);
  }

  /**
   * The ledger also knows deleted jobs, and those of releases that wrote no history. Equal jobs of
   * two studies give equal weights, so a job of the same study comes first, and else the newest.
   */
  private Optional<JobRow> trainerOf(String digest, JobRow later) {
    Predicate<JobRow> ofItsStudy = job -> Objects.equals(job.spec().study(), later.spec().study());
    return ledger.jobs().stream()
        .takeWhile(job -> !job.runId().equals(later.runId()))
        .filter(job ->
            ledger.models(job.runId(), 1).stream().anyMatch(model -> model.digest().equals(digest)))
        .reduce(
            (older, newer) -> ofItsStudy.test(older) && !ofItsStudy.test(newer) ? older : newer);
  }

  private TrainingJob settings(JobRow job) {
    return TrainingJob.of(job.spec(), job.runId(), isSimulated(home));
  }

  public static boolean isSimulated(Path home) {
    return home.endsWith("coordinator") && Files.exists(home.resolveSibling("simulation.json"));
  }

  private TrainingJob workUntil(JobRow job, @Nullable String digest) {
    List<RoundRecord> records = JobViews.records(ledger, job);
    Optional<RoundRecord> own =
        records.stream()
            .filter(record -> digest != null && digest.equals(record.modelDigest()))
            .reduce((older, newer) -> newer);
    int rounds = own.map(RoundRecord::round).orElseGet(() -> JobRounds.done(ledger, job));
    SortedMap<String, Integer> sites =
        ModelSites.of(
            ledger,
            job,
            digest,
            own.map(kept -> records.subList(0, records.indexOf(kept) + 1)).orElse(records),
            rounds);
    List<PlanNote> plan =
        new StoredPlans(home)
            .notes(job).stream().flatMap(note -> note.after(sites.keySet()).stream()).toList();
    Optional<Round> round = own.map(record -> new Round(job.spec(), record));
    BestRound best = new BestRound(job.spec(), records);
    Optional<RoundRecord.Conclusion> conclusion =
        best.conclusion()
            .filter(any -> best.hasChosen(job.shownState()))
            .filter(any -> best.kept(true).orElseThrow().modelDigest().equals(digest));
    return CardScores.withReports(
            Kinds.with(withClasses(job, own), "plan", plan), records, own, sites.keySet())
        .withThreshold(
            round
                .map(kept -> kept.recorded().scores())
                .map(Scores::threshold)
                .orElse(settings(job).threshold()))
        .at(
            rounds,
            new TrainingJob.Sites(
                sites.size(), Collections.frequency(sites.values(), rounds), sites),
            round
                .flatMap(kept -> CardScores.of(kept, JobViews.keepsBest(job), conclusion))
                .orElse(null));
  }
}
