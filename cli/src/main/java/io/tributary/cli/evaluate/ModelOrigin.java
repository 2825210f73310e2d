package io.tributary.cli.evaluate;

import io.tributary.cli.model.ModelHome;
import io.tributary.client.predict.AskedModel;
import io.tributary.client.scoring.Baseline;
import io.tributary.client.scoring.FinishedJob;
import io.tributary.common.config.OneLine;
import io.tributary.common.history.Histories;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.stated.CachedStarts;
import io.tributary.common.usage.Require;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The job that made a model, where its home still tells it, and the weights that it started from.
 */
public final class ModelOrigin {
  private final AskedModel model;
  private final ModelConfig config;

  private final Optional<JobSpec> job;
  private final @Nullable Path initial;

  /** The initial weights are those that the user names, if any. */
  public ModelOrigin(AskedModel model, @Nullable Path initialWeights) throws IOException {
    this.model = model;
    this.config = model.description().config();

    Optional<JobSpec> inLedger = ModelHome.job(model);
    Require.that(
        inLedger.map(known -> known.model().personal()).isEmpty(),
        "the job has model.personal, and the coordinator's model has these tensors untrained: take the model under finished/ in a site's state directory");
    this.job = inLedger.or(() -> FinishedJob.beside(model.path()));
    this.initial = initialWeights == null ? imported() : initialWeights;
    if (initialWeights != null) {
      job.ifPresent(known -> Baseline.requireStart(known, initialWeights));
    }
  }

  private Optional<String> initialDigest() {
    return job.map(known -> known.model().initialWeights());
  }

  private @Nullable Path imported() throws IOException {
    Path imported = ModelHome.of(model).resolve("imported");
    return job.isEmpty()
        ? null
        : CachedStarts.find(
                job.get(), Files.isDirectory(imported) ? imported : model.path().resolve(".."))
            .orElse(null);
  }

  /** Null if the job started from a model that is not at hand. */
  public float @Nullable [] firstWeights() throws IOException {
    return initial == null && initialDigest().isPresent()
        ? null
        : job.isPresent()
            ? Baseline.firstWeights(job.get(), initial)
            : Baseline.firstWeights(model.description(), initial);
  }

  /** The fitted threshold of the model that training started from. */
  Optional<Double> firstThreshold() {
    if (initial == null || Objective.of(config) != Objective.MULTI_LABEL) {
      return Optional.empty();
    }
    ModelHistory history = Histories.of(model.path(), model.description());
    return new ModelHistory(
            history.origin(), history.jobs().subList(0, Math.max(0, history.jobs().size() - 1)))
        .threshold();
  }

  /** An export or an import has nothing that tells what it was before training. */
  boolean isItsOwnBase() throws IOException {
    return config.base() != null
        && initial == null
        && Arrays.equals(firstWeights(), model.weights().get());
  }

  /** Whether the first weights have an untrained head, or are all untrained. */
  boolean baseOnlyGuesses() {
    return initial == null
        && (config.base() == null
            || !(model.description().textConfig().head().languageModel()
                || config.base().classifier()));
  }

  /** What the first weights are, in words. */
  String base() {
    if (initial != null) {
      return "the model that training started from";
    }
    if (config.base() == null) {
      return "the same network with untrained weights";
    }
    return !baseOnlyGuesses()
        ? OneLine.of(config.base().name()) + ", as it was before this job"
        : "the pretrained model with an untrained head, so it only guesses";
  }

  /** A job that reads texts as the model's own did. */
  public JobSpec textJob() {
    return job.orElseGet(model::readingJob);
  }
}
