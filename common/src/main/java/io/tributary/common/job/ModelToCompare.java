package io.tributary.common.job;

import com.fasterxml.jackson.annotation.JsonCreator;
import io.tributary.common.config.Checks;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.model.BaseModel;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One model of a comparison, to which a name under {@code compare} is resolved.
 *
 * @param name what the result calls it
 * @param model with the digest of its trained weights as {@code initial-weights}, if it has any
 * @param data how it reads records
 * @param fittedBytes only for trees and regressions: the length of the analysis's state, which
 *     stands for the weights. {@code model} and {@code data} then only name the columns
 * @param threshold above which a model of several labels answers one
 * @param thinks true if it writes a think block before an answer
 * @param trainedBy the jobs of its history, oldest first
 */
@NullMarked
public record ModelToCompare(
    String name,
    ModelSpec model,
    DataRules data,
    @Nullable Long fittedBytes,
    @Nullable Double threshold,
    @Nullable Boolean thinks,
    List<Training> trainedBy) {
  public static final int MAX_NAME = 100;

  /**
   * What a site needs to tell which of its records a job has trained on.
   *
   * @param run null for a simulation, which may have read any site's records
   * @param dataset empty for the default one; null if the job is not known
   * @param seed null if the job's validation set cannot be drawn again, as are then the keys after
   *     it
   */
  public record Training(
      @Nullable String run,
      @Nullable String dataset,
      @Nullable Long seed,
      @Nullable Double heldOutShare,
      @Nullable Boolean fixedSplit) {
    public Training {
      if (seed != null) {
        Checks.required("compare.trained-by.held-out-share", heldOutShare, "a seed");
      }
    }

    /** Whether it may have read the data set that another job reads. */
    public boolean mayShareDataWith(JobSpec job) {
      return dataset == null || dataset.equals(Objects.toString(job.dataset(), ""));
    }

    public boolean splitsAs(Training other) {
      return Objects.equals(seed, other.seed) && Objects.equals(heldOutShare, other.heldOutShare);
    }

    /** A private job splits by the site's secret, and an analysis has no such split. */
    public static Training of(@Nullable String run, @Nullable JobSpec job) {
      String dataset = job == null ? null : Objects.toString(job.dataset(), "");
      return job == null
              || job.protectsRecords()
              || job.method().isAnalysis()
              || job.data().heldOutShare() == 0
          ? new Training(run, dataset, null, null, null)
          : new Training(
              run,
              dataset,
              job.seed(),
              job.data().heldOutShare(),
              FixedSplit.holdsFor(job) ? true : null);
    }
  }

  @JsonCreator(mode = JsonCreator.Mode.PROPERTIES)
  public ModelToCompare {
    Checks.required("compare.name", name);
    Checks.range("the length of compare.name", name.length(), 1, MAX_NAME);
    name = OneLine.of(name);
    Checks.required("compare.model", model);
    Checks.required("compare.data", data);
    if (fittedBytes != null) {
      Checks.required("compare.model.initial-weights", model.initialWeights(), "fitted-bytes");
    }
    if (threshold != null) {
      Checks.range("compare.threshold", threshold, 1e-6, 1 - 1e-6);
    }
    thinks = Boolean.TRUE.equals(thinks) ? true : null;
    trainedBy = trainedBy == null ? List.of() : List.copyOf(trainedBy);
  }

  /** Only a program that can open models resolves the short form. */
  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  @SuppressWarnings("DoNotCallSuggester") // Jackson calls it
  static ModelToCompare named(String name) {
    throw new IllegalArgumentException(
        "compare has the name %s, which only `tributary job submit`, `job check` and `simulate` look up: use one of these, or name the submitted job"
            .formatted(OneLine.of(name)));
  }

  /** Returns a job that reads all of a site's records as this model does. */
  public JobSpec reading(String jobName, @Nullable String dataset) {
    return job(jobName, dataset, new Training(null, null, 0L, 1.0, null));
  }

  /** The same with the validation set of a training whose seed is known. */
  public JobSpec job(String jobName, @Nullable String dataset, Training split) {
    boolean fixed = Boolean.TRUE.equals(split.fixedSplit());
    return JobSpec.builder()
        .name(jobName)
        .dataset(dataset)
        .rounds(0)
        .seed(split.seed())
        .model(model)
        .data(Kinds.with(data, "held-out-share", split.heldOutShare()))
        .round(RoundRules.builder().cohort(fixed ? PrivacyRules.FEWEST_MEMBERS : 1).build())
        .privacy(
            fixed
                ? Kinds.create(PrivacyRules.class, Map.of("masked", true, "fixed-split", true))
                : null)
        .build();
  }

  /**
   * Returns the file of its trained weights. That travels as a base model does, so a site gets it
   * once, and checks it against the digest.
   */
  public Optional<BaseModel> weights() {
    return Optional.ofNullable(model.initialWeights())
        .map(digest ->
            new BaseModel(
                name,
                null,
                digest,
                fittedBytes != null
                    ? fittedBytes
                    : (long) reading("compare", null).modelConfig().layout().parameterCount()
                        * Float.BYTES,
                false,
                false));
  }
}
