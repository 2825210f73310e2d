package io.tributary.coordinator.page;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.history.TrainingJob;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelSpec;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.page.Sheet;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.views.JobHistories;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * The section of a job's page and report that says which model it trains, and how private that is.
 */
public final class ModelFacts {
  private ModelFacts() {}

  /** Returns no section for a job without a model. */
  public static List<Sheet.Section> of(JobHistories histories, JobRow row) {
    if (!ModelHistory.isKeptFor(row.spec())) {
      return List.of();
    }
    ModelHistory history;
    try {
      history = histories.planned(row);
    } catch (UserErrorException e) {
      return List.of(new Sheet.Prose("Model", Sheet.Look.BAD, List.of(OneLine.of(e))));
    }
    String earlier =
        history.jobs().stream()
            .filter(job -> !row.runId().equals(job.run()))
            .map(TrainingJob::text)
            .collect(Collectors.joining(". Then "));
    return List.of(
        new Sheet.Facts(
            "Model",
            Sheet.facts(
                "model", name(row.spec()),
                "base", history.origin().text(),
                "continues", earlier.isEmpty() ? null : earlier,
                "privacy of the model", history.privacy().statement())));
  }

  private static String name(JobSpec job) {
    ModelSpec model = job.model();
    if (job.method().isAnalysis()) {
      return "boosted trees";
    } else if (model.base() != null) {
      return model.base().name()
          + " (tuning: "
          + ((TransformerConfig) job.modelConfig()).tuning().kind()
          + ")";
    } else if (model.preset() != null) {
      return model.preset();
    }
    return String.format(
        Locale.ROOT,
        "%s with %,d parameters",
        model.external() != null
            ? "the network of the sites' own trainer"
            : job.modelConfig() instanceof TransformerConfig ? "a transformer" : "a network",
        job.modelConfig().layout().parameterCount());
  }
}
