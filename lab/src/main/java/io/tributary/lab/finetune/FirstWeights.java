package io.tributary.lab.finetune;

import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.TuningRules;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.WeightType;
import java.io.IOException;
import java.nio.file.Path;

/** The adapters and the head that both sides start from, so that their losses can be compared. */
final class FirstWeights {
  private FirstWeights() {}

  static float[] of(JobSpec job) {
    return InitialWeights.create(job.modelConfig().layout(), job.seed());
  }

  /** Writes them into a new directory, for the peer. */
  static void export(JobSpec job, Path directory) throws IOException {
    ModelExport.Format format =
        job.model().tuning().kind() == TuningRules.Kind.LORA
            ? ModelExport.Format.PEFT
            : ModelExport.Format.SAFETENSORS;
    ModelExport.plan(job.name(), job.modelConfig(), format, WeightType.F32, directory)
        .write(of(job), directory);
  }
}
