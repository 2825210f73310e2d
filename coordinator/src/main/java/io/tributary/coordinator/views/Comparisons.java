package io.tributary.coordinator.views;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.TrainingJob;
import io.tributary.common.job.ComparisonJob;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelSpec;
import io.tributary.common.job.ModelToCompare;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.stated.ModelsToCompare;
import io.tributary.common.stated.StatedJob;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.Ledger;
import io.tributary.coordinator.results.ComparisonResult;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.HomeBases;
import io.tributary.coordinator.store.ImportedModels;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** Reads the results of a home's comparisons, and writes the comparison that follows a job. */
@NullMarked
public record Comparisons(Ledger ledger, Path home) {
  /** Returns the directory of the simulation that follows a simulated job. */
  public static Path simulatedIn(Path home, JobSpec job) {
    return CoordinatorHome.job(home, job.name()).root().resolve("comparison");
  }

  /** Returns a job's own result, or that of the comparison which has followed it. */
  public Optional<ComparisonResult> of(JobRow row, JobView view, List<RoundRecord> records) {
    JobSpec job = row.spec();
    if (job.compare() != null) {
      return ComparisonResult.of(
          job, records, Objects.requireNonNullElse(view.missingSites(), Map.of()));
    } else if (job.compareAfter() == null) {
      return Optional.empty();
    }
    Path simulated = simulatedIn(home, job).resolve("coordinator");
    if (Files.exists(CoordinatorHome.ledger(simulated))) {
      HomeJobs own = new HomeJobs(simulated);
      return own.jobs().stream().findFirst().map(only -> own.job(only.job()).modelComparison());
    }
    // Somebody may have given the name to a job of other models, or of another study.
    return ledger
        .jobNamed(ComparisonJob.nameAfter(job))
        .filter(found ->
            found.spec().compare() != null
                && Objects.equals(job.study(), found.spec().study())
                && found.spec().compare().stream()
                    .anyMatch(model ->
                        Objects.equals(view.modelDigest(), model.model().initialWeights())))
        .flatMap(found ->
            of(
                found,
                new JobViews(ledger, home, JobRow::shownState).of(found),
                JobViews.records(ledger, found)));
  }

  /**
   * Returns the comparison of a completed job's first model with its last, and puts their weights
   * where sites can get them.
   *
   * @param elsewhere finds a job of the model's history that this home does not have
   */
  public StatedJob after(
      JobRow row, JobView trained, Function<TrainingJob, Optional<JobSpec>> elsewhere) {
    JobSpec job = row.spec();
    Function<TrainingJob, Optional<JobSpec>> jobs =
        earlier ->
            Optional.ofNullable(earlier.run())
                .flatMap(ledger::job)
                .map(JobRow::spec)
                .or(() -> elsewhere.apply(earlier));
    JobHistories histories = new JobHistories(ledger, home);
    ModelHistory before = histories.startOf(row);
    Optional<ModelDirectory> start =
        Optional.ofNullable(job.model().initialWeights())
            .map(_ ->
                ImportedModels.of(home)
                    .kept(job)
                    .orElseThrow(() -> UserErrorException.failed("its first model is gone")));
    ModelToCompare first =
        ModelsToCompare.of(
            before
                .lastJob()
                .map(TrainingJob::name)
                .filter(name -> !name.equals(job.name()))
                .orElse("before " + job.name()),
            start.map(model -> ModelSpec.of(model.description().model())).orElse(job.model()),
            job.data(),
            job.model().initialWeights(),
            before,
            jobs);
    ModelToCompare last =
        ModelsToCompare.of(
            job.name(),
            job.model(),
            job.data(),
            trained.modelDigest(),
            histories.at(row, trained.modelDigest()),
            jobs);
    start.ifPresent(model -> share(first, model));
    share(last, new ModelDirectory(Path.of(trained.modelDirectory())));
    return ModelsToCompare.after(job, first, last);
  }

  private void share(ModelToCompare model, ModelDirectory directory) {
    Path target = new HomeBases(home).file(model.weights().orElseThrow());
    try {
      if (Files.notExists(target)) {
        BaseFiles.placeAs(directory.weightsFile(model.model().initialWeights()), target);
      }
      BaseFiles.offer(target);
    } catch (IOException e) {
      throw UserErrorException.failed(
          "%s cannot be written (%s): make room there".formatted(target, OneLine.of(e)), e);
    }
  }
}
