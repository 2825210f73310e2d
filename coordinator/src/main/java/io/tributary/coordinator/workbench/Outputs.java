package io.tributary.coordinator.workbench;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ShownState;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a job offers as it stands. A running job replaces its checkpoint in every round, so it
 * offers none.
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
record Outputs(List<Offer> downloads, @Nullable Trial trial, @Nullable String note) {

  private static final List<Offer> REPORTS =
      List.of(
          new Offer(
              Product.REPORT,
              "Report",
              "One HTML file with plots, tables and the job. It names the sites.",
              null),
          new Offer(
              Product.TABLES, "Tables", "The report with its tables as CSV and Markdown.", null));

  /** The format is that of {@code model export}, if that writes it. */
  record Offer(Product id, String label, String about, @Nullable String format) {}

  static Outputs of(Federation.Job job, boolean readsTexts) {
    JobSpec spec = job.spec();
    if (!job.state().isAtRest() || (job.round() == 0 && job.state() != ShownState.COMPLETED)) {
      return new Outputs(List.of(), null, null);
    }
    if (job.models() == null || spec.hasNoModel()) {
      return new Outputs(REPORTS, null, null);
    }
    if (spec.method().isAnalysis()) {
      boolean trees = spec.analysis().trees() != null;
      return AnalysisState.in(new ModelDirectory(Path.of(job.models())))
          .flatMap(AnalysisState::model)
          .map(model ->
              withModel(
                  trees ? List.of(model("xgboost", "The trees, for XGBoost.")) : List.of(),
                  Trial.of(model)))
          .orElse(new Outputs(REPORTS, null, "This analysis has no model to download or try."));
    }
    if (spec.model().personal() != null
        || (spec.modelConfig() instanceof TableConfig table
            && table.features().stream().anyMatch(feature -> feature.scale() != null))) {
      return new Outputs(
          REPORTS,
          null,
          "Each site keeps a part of this model for itself, so only the sites have a whole one.");
    }
    return withModel(exports(spec.modelConfig()), Trial.of(spec.modelConfig(), readsTexts));
  }

  private static Outputs withModel(List<Offer> exports, Trial trial) {
    List<Offer> all = new ArrayList<>(exports);
    all.add(
        new Offer(
            Product.CHECKPOINT,
            "Checkpoint",
            "The model in Tributary’s own format. Unzip it for predict or serve.",
            null));
    all.addAll(REPORTS);
    return new Outputs(all, trial, null);
  }

  private static List<Offer> exports(ModelConfig config) {
    if (config instanceof TableConfig) {
      return List.of(model("onnx", "An ONNX file."));
    }
    if (!(config instanceof TransformerConfig transformer)) {
      return List.of();
    }
    Offer whole = model("safetensors", "The whole model, for Hugging Face transformers.");
    return config.base() != null && transformer.tuning().kind() == TuningRules.Kind.LORA
        ? List.of(
            whole,
            new Offer(Product.ADAPTER, "Adapter", "The LoRA adapter alone, for PEFT.", "peft"))
        : List.of(whole);
  }

  private static Offer model(String format, String about) {
    return new Offer(Product.MODEL, "Model", about, format);
  }
}
