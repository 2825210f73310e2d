package io.tributary.coordinator.admin;

import io.tributary.common.access.Visitor;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.Histories;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.TrainingJob;
import io.tributary.common.job.ComparisonJob;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseModel;
import io.tributary.common.stated.CachedStarts;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.store.ImportedModels;
import io.tributary.coordinator.store.StoredHistories;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Which of a home's models a limited person may start a job from. A job names them by their digest,
 * which is no secret, and whoever starts from a model can then fetch it.
 *
 * <p>What a job has trained is its study's, also as an export that has come back with its history.
 * What no job has trained, such as a model of the hub, is shared. A model that one of the person's
 * jobs already starts from was given to them.
 */
@NullMarked
final class StudyModels {
  private final Ledger ledger;
  private final Path home;
  private final List<JobRow> own;
  private final List<JobRow> others;

  StudyModels(Ledger ledger, Path home, Visitor visitor) {
    this.ledger = ledger;
    this.home = home;
    Map<Boolean, List<JobRow>> seen =
        ledger.jobs().stream()
            .collect(Collectors.partitioningBy(job -> visitor.sees(job.spec().study())));
    this.own = seen.getOrDefault(true, List.of());
    this.others = seen.getOrDefault(false, List.of());
  }

  void requireOwnStart(JobSpec job) {
    if (job.compare() != null) {
      ComparisonJob.readings(job).forEach(this::requireOwnStart);
    }
    BaseModel base = job.model().base();
    if (base != null && (isForeign(base) || isComparedForOthers(base.digest()))) {
      throw foreign("the base model");
    }
    String weights = job.model().initialWeights();
    if (weights != null && (hasForeignWeights(job) || isComparedForOthers(weights))) {
      throw foreign("model.initial-weights");
    }
  }

  /** A base has one history for all studies, and that says whose it is. */
  void requireHarmless(HistoryFile sent) {
    String digest = sent.weights();
    if (digest == null || !digest.matches(StoredHistories.DIGEST)) {
      return; // it will not be kept
    }
    boolean rewrites =
        sent.history().lastJob().isPresent()
            && others.stream().anyMatch(hasBase(digest))
            && !historyOfBase(digest).equals(Optional.of(sent.history()));
    if (rewrites || isForeignBase(digest, historyOfBase(digest))) {
      throw foreign("the base model");
    }
  }

  /** A job also finds the bases in the cache of the coordinator's user. */
  private boolean isForeign(BaseModel base) {
    return isForeignBase(base.digest(), historyOfBase(base.digest()))
        || isForeignBase(base.digest(), Histories.ofBase(base).map(HistoryFile::history));
  }

  private boolean isForeignBase(String digest, Optional<ModelHistory> history) {
    return own.stream().noneMatch(hasBase(digest)) && isTrainedForOthers(history, hasBase(digest));
  }

  /** The weights of a comparison lie among the bases, so a job could name them as its base. */
  private boolean isComparedForOthers(String digest) {
    Predicate<JobRow> comparesIt =
        job ->
            job.spec().compare() != null
                && job.spec().compare().stream()
                    .anyMatch(model -> digest.equals(model.model().initialWeights()));
    return others.stream().anyMatch(comparesIt)
        && own.stream().noneMatch(comparesIt.or(startsFrom(digest)).or(published(digest)));
  }

  private static Predicate<JobRow> startsFrom(String digest) {
    return job -> digest.equals(job.spec().model().initialWeights());
  }

  private Predicate<JobRow> published(String digest) {
    return job ->
        ledger.models(job.runId()).stream().anyMatch(model -> model.digest().equals(digest));
  }

  private Optional<ModelHistory> historyOfBase(String digest) {
    return new StoredHistories(home).ofBase(digest);
  }

  private static Predicate<JobRow> hasBase(String digest) {
    return job -> job.spec().files().stream().anyMatch(file -> file.digest().equals(digest));
  }

  private boolean hasForeignWeights(JobSpec job) {
    String digest = job.model().initialWeights();
    Predicate<JobRow> startsFromIt = startsFrom(digest);
    Predicate<JobRow> publishedIt = published(digest);
    return own.stream().noneMatch(startsFromIt.or(publishedIt))
        && (others.stream().anyMatch(startsFromIt.negate().and(publishedIt))
            || isTrainedForOthers(
                ImportedModels.of(home)
                    .kept(job)
                    .or(() -> CachedStarts.find(job))
                    .map(Histories::of),
                startsFromIt));
  }

  /** By a job outside the person's studies, or elsewhere and then brought here for such a job. */
  private boolean isTrainedForOthers(Optional<ModelHistory> history, Predicate<JobRow> usesIt) {
    Optional<TrainingJob> last = history.flatMap(ModelHistory::lastJob);
    Predicate<JobRow> trainedIt =
        job -> last.map(TrainingJob::run).equals(Optional.of(job.runId()));
    return last.isPresent()
        && own.stream().noneMatch(trainedIt)
        && others.stream().anyMatch(trainedIt.or(usesIt));
  }

  private static UserErrorException foreign(String what) {
    return UserErrorException.refused(
        what
            + " belongs to a job outside your studies: start from another model, or ask an operator without a limit to submit the job");
  }
}
