package io.tributary.common.stated;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.analysis.FittedModel;
import io.tributary.common.config.Kinds;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.TrainingJob;
import io.tributary.common.job.ComparisonJob;
import io.tributary.common.job.DataRules;
import io.tributary.common.job.JobKeys;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelSpec;
import io.tributary.common.job.ModelToCompare;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.model.Feature;
import io.tributary.common.model.Label;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Describes models for a comparison, and writes the one that follows a job. */
@NullMarked
public final class ModelsToCompare {
  private ModelsToCompare() {}

  /**
   * Describes a model as a job would state it.
   *
   * @param weights the digest of its trained weights; null for a base as it is
   * @param jobs finds the jobs of its history
   */
  public static ModelToCompare of(
      String name,
      ModelSpec model,
      DataRules data,
      @Nullable String weights,
      ModelHistory history,
      Function<TrainingJob, Optional<JobSpec>> jobs) {
    return new ModelToCompare(
        name,
        Kinds.with(model, "initial-weights", weights),
        data,
        null,
        history.threshold().orElse(null),
        history.thinks(),
        history.jobs().stream()
            .map(job ->
                ModelToCompare.Training.of(
                    job.simulated() ? null : job.run(), jobs.apply(job).orElse(null)))
            .toList());
  }

  /**
   * Describes trees or a regression, by a linear model of the same columns. A site checks these
   * against its policy, and finds the usable rows by them. Only trees can answer a row with gaps.
   */
  public static ModelToCompare ofFitted(
      String name,
      AnalysisRules rules,
      FittedModel fitted,
      String digest,
      long bytes,
      ModelToCompare.Training training) {
    List<Feature> features =
        fitted.inputs().stream()
            .map(AnalysisRules.Variable::feature)
            .map(column ->
                rules.trees() == null
                    ? column
                    : Kinds.with(
                        column, "gap", column.categorical() ? column.values().getFirst() : "0"))
            .toList();
    boolean classifies = !fitted.classes().isEmpty();
    return new ModelToCompare(
        name,
        ModelSpec.builder()
            .preset(classifies ? "logistic-regression" : "linear-regression")
            .initialWeights(digest)
            .build(),
        DataRules.builder()
            .features(features)
            .label(
                classifies
                    ? new Label(rules.outcome().name(), fitted.classes(), null, null, null, null)
                    : new Label(rules.outcome().name(), null, null, 0.0, 1.0, null))
            .build(),
        bytes,
        null,
        null,
        List.of(training));
  }

  /** Returns the comparison that follows a job. It asks the same sites, also the absent ones. */
  public static StatedJob after(JobSpec trained, ModelToCompare first, ModelToCompare last) {
    ObjectNode all = JobKeys.of(trained);
    ObjectNode keys = all.deepCopy().retain("dataset", "purpose", "reference", "study");
    keys.put("name", ComparisonJob.nameAfter(trained));
    keys.putArray(ComparisonJob.KEY).add(JobKeys.of(first)).add(JobKeys.of(last));
    if (all.has("sites")) {
      keys.set("sites", all.get("sites"));
    }
    return StatedJob.of(keys, "the comparison after job " + trained.name());
  }
}
