package io.tributary.simulation.run;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.client.predict.AskedModel;
import io.tributary.client.scoring.FinishedJob;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.Origin;
import io.tributary.common.history.TrainingJob;
import io.tributary.common.job.ComparisonJob;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelToCompare;
import io.tributary.common.job.ShownState;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.stated.ModelsToCompare;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.FloatFile;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.usage.Require;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.views.JobReader;
import io.tributary.coordinator.views.JobViews;
import io.tributary.training.jobs.StatedJobs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the names under a job's {@code compare} into whole models, as {@code model.from} is
 * resolved: once, where the job is submitted. Their files go into the user's cache.
 */
public final class ComparisonFile {
  private final Path directory;
  private final @Nullable Supplier<JobReader> coordinator;

  /**
   * Takes where a relative name is looked for before the working directory.
   *
   * @param coordinator has the earlier jobs; null in a simulation
   */
  public ComparisonFile(Path directory, @Nullable Supplier<JobReader> coordinator) {
    this.directory = directory;
    this.coordinator = coordinator;
  }

  /** Reads the file of any job. */
  public static StatedJob read(Path file, @Nullable Supplier<JobReader> coordinator) {
    return StatedJob.comparisonIn(ConfigReader.bytesOf(file), file.toString())
        .map(keys ->
            new ComparisonFile(file.toAbsolutePath().resolveSibling(""), coordinator)
                .resolve(keys, file.toString()))
        .orElseGet(() -> StatedJobs.read(file));
  }

  /** Takes keys whose {@code compare} is a list. */
  public StatedJob resolve(ObjectNode keys, String source) {
    ArrayNode models = (ArrayNode) keys.get(ComparisonJob.KEY);
    Require.range("the number of models to compare", models.size(), 1, ComparisonJob.MAX_MODELS);
    for (int i = 0; i < models.size(); i++) {
      JsonNode entry = models.get(i);
      if (entry.isValueNode() && !entry.isNull()) {
        try {
          models.set(i, JobKeys.of(named(entry.asText())));
        } catch (IOException e) {
          throw UserErrorException.failed(
              "%s cannot be copied into %s (%s): make room there"
                  .formatted(entry.asText(), BaseFiles.cache(), OneLine.of(e)),
              e);
        }
      }
    }
    return StatedJob.of(keys, source);
  }

  private ModelToCompare named(String name) throws IOException {
    Path path =
        Files.isDirectory(directory.resolve(name)) ? directory.resolve(name) : Path.of(name);
    Path model = ModelDirectory.at(path).path();
    // A name without a slash may be a job's. It is not sent to the hub, and a directory of that
    // name, such as one of data, counts only if it holds a model.
    boolean isModel =
        name.contains("/")
            ? Files.isDirectory(path) || AskedModel.isHuggingFace(path)
            : Files.exists(model.resolve(ModelDirectory.DESCRIPTION_FILE))
                || (Files.isDirectory(path) && AskedModel.isHuggingFace(path));
    if (!name.isBlank() && isModel) {
      return inDirectory(name, model, homeAround(model));
    }
    JobReader jobs = coordinator == null ? null : coordinator.get();
    JobView job =
        Optional.ofNullable(jobs)
            .flatMap(all -> all.jobs().stream().filter(each -> each.job().equals(name)).findFirst())
            .orElseThrow(() ->
                UserErrorException.usage(
                    "%s is no model's directory, %sno name on the Hugging Face hub: write OWNER/MODEL, %sor the path of a model"
                        .formatted(
                            OneLine.of(name),
                            jobs == null ? "and " : "no job, and ",
                            jobs == null ? "" : "a job of `tributary job list`, ")));
    Require.that(
        !Objects.requireNonNull(jobs).spec(name).hasNoModel(),
        "job " + name + " has no model: name a job that trains one");
    Require.that(
        JobViews.state(job) == ShownState.COMPLETED,
        "job %s is %s: compare it once it has completed, or name the directory of `tributary job fetch`"
            .formatted(name, JobViews.stateName(job)));
    if (job.modelDirectory() != null
        && new ModelDirectory(Path.of(job.modelDirectory())).describes(job.modelDigest())) {
      return inDirectory(name, Path.of(job.modelDirectory()), Optional.of(jobs));
    }
    try (ScratchDirectory scratch = ScratchDirectory.create("compare").unforced()) {
      Path fetched = scratch.path().resolve("model");
      var unusedView = jobs.fetch(name, fetched, (_, _) -> {});
      return inDirectory(name, fetched, Optional.of(jobs));
    }
  }

  private static Optional<JobReader> homeAround(Path model) {
    Path home = model.toAbsolutePath().resolve("../../..").normalize();
    return Optional.of(home)
        .filter(_ -> Files.exists(CoordinatorHome.ledger(home)))
        .map(AdminClient::orHome);
  }

  /** Finds the jobs of the history of a model that lies in a home, or has its job beside it. */
  public static Function<TrainingJob, Optional<JobSpec>> jobsOf(Path model) {
    return jobsOf(model, homeAround(model));
  }

  private static Function<TrainingJob, Optional<JobSpec>> jobsOf(
      Path model, Optional<JobReader> home) {
    return earlier ->
        home.flatMap(jobs ->
                jobs.jobs().stream()
                    .filter(each -> each.runId().equals(earlier.run()))
                    .findFirst()
                    .map(each -> jobs.spec(each.job())))
            .or(() -> FinishedJob.beside(model).filter(job -> job.name().equals(earlier.name())));
  }

  private ModelToCompare inDirectory(String name, Path path, Optional<JobReader> home)
      throws IOException {
    AskedModel model = AskedModel.toSend(path);
    Require.that(
        model.description().external() == null || model.fitted().isPresent(),
        name + " is an external network, which only its own program can compute");
    String shown = OneLine.of(name, ModelToCompare.MAX_NAME - 3);
    ModelHistory history = model.history().orElseGet(() -> ModelHistory.of(Origin.SUPPLIED));
    if (model.fitted().isPresent()) {
      return fitted(shown, model, history, home);
    }
    Function<TrainingJob, Optional<JobSpec>> ofItsHome = jobsOf(path, home);
    Function<TrainingJob, Optional<JobSpec>> jobs =
        earlier ->
            ofItsHome
                .apply(earlier)
                .or(() ->
                    jobsOf(path, Optional.ofNullable(coordinator).map(Supplier::get))
                        .apply(earlier));
    Optional<JobSpec> own =
        history
            .lastJob()
            .flatMap(jobs)
            .filter(job -> job.modelConfig().equals(model.description().config()));
    Require.that(
        own.filter(job -> job.model().personal() != null).isEmpty(),
        name + " has model.personal, so only each site has a whole model of it");
    JobSpec reading = own.orElseGet(model::readingJob);
    BaseModel base = reading.model().base();
    if (base != null && !BaseFiles.holds(base.in(BaseFiles.cache()), base)) {
      DurableFiles.createOwnerOnlyDirectories(BaseFiles.cache());
      BaseFiles.place(BaseFiles.locate(base), BaseFiles.cache());
    }
    return ModelsToCompare.of(
        shown,
        reading.model(),
        reading.data(),
        AskedModel.isHuggingFace(path) ? null : cached(model.weights().get()),
        history,
        jobs);
  }

  private static ModelToCompare fitted(
      String name, AskedModel model, ModelHistory history, Optional<JobReader> home)
      throws IOException {
    float[] state = model.weights().get();
    // A regression has no history, so any site may have had a part in it.
    String run =
        history.lastJob().filter(job -> !job.simulated()).map(TrainingJob::run).orElse(null);
    Optional<JobSpec> job =
        home.flatMap(jobs ->
            jobs.jobs().stream()
                .filter(each -> model.description().digest().equals(each.modelDigest()))
                .findFirst()
                .map(each -> jobs.spec(each.job())));
    return ModelsToCompare.ofFitted(
        name,
        AnalysisState.of(state).header().plan().rules(),
        model.fitted().orElseThrow(),
        cached(state),
        (long) state.length * Float.BYTES,
        ModelToCompare.Training.of(run, job.orElse(null)));
  }

  private static String cached(float[] weights) throws IOException {
    return BaseFiles.addToCache(out -> FloatFile.write(weights, out));
  }
}
