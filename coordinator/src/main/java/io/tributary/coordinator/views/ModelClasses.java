package io.tributary.coordinator.views;

import io.tributary.common.head.ClassMatch;
import io.tributary.common.history.ClassCoverage;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.TrainingJob;
import io.tributary.common.job.JobClasses;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.program.Trait;
import io.tributary.coordinator.job.RoundRecord;
import io.tributary.coordinator.results.Round;
import io.tributary.coordinator.store.ImportedModels;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Works out which classes a job's model has learned, from a record and from the model that it
 * continues.
 */
final class ModelClasses {
  private ModelClasses() {}

  /** Returns null if there is nothing to say. */
  static @Nullable ClassCoverage of(
      JobSpec job, Path home, ModelHistory start, Optional<RoundRecord> record) {
    JobClasses classes = new JobClasses(job);
    if (classes.names().isEmpty()) {
      return null;
    }
    List<String> earlier = earlierClasses(job, home, classes);
    Optional<ClassCoverage> before =
        start.lastJob().map(TrainingJob::classes).filter(any -> !earlier.isEmpty());
    boolean unchanged = record.filter(kept -> kept.outcome().equals("initial")).isPresent();
    boolean solvedAnew =
        Trait.COUNTS_CLASSES.holdsFor(job) && !Trait.KEEPS_CLASSES.holdsFor(job) && !unchanged;
    List<String> known =
        solvedAnew
            ? List.of()
            : ClassMatch.beside(earlier, before.map(ClassCoverage::untrained).orElse(List.of()));
    List<String> absent =
        unchanged && !earlier.isEmpty()
            ? ClassMatch.beside(classes.names(), known)
            : record.map(RoundRecord::untrainedClasses).map(classes::named).orElse(List.of());
    List<String> untrained = ClassMatch.beside(absent, known);
    ClassCoverage coverage =
        new ClassCoverage(
            classes.names().size(),
            untrained,
            ClassMatch.beside(absent, untrained),
            ClassMatch.beside(earlier, classes.names()),
            record.map(kept -> new Round(job, kept).unscoredClasses()).orElse(List.of()),
            job.protectsRecords()
                || (!untrained.isEmpty() && before.filter(ClassCoverage::noisy).isPresent()),
            !Trait.KEEPS_CLASSES.holdsFor(job),
            job.privacy() == null || unchanged ? null : job.privacy().leastCell());
    return coverage.sentences().isEmpty() ? null : coverage;
  }

  private static List<String> earlierClasses(JobSpec job, Path home, JobClasses classes) {
    if (job.model().initialWeights() == null) {
      return job.model().base() != null && job.model().base().classifier()
          ? classes.names()
          : List.of();
    }
    ModelDescription start =
        ImportedModels.of(home).kept(job).map(ModelDirectory::description).orElse(null);
    if (start != null && start.classes() != null) {
      return classes.namesOf(start.classes());
    }
    return start != null
            && start.config() instanceof TextModelConfig text
            && text.head().languageModel()
        ? List.of()
        : classes.names();
  }
}
