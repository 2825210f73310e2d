package io.tributary.simulation.run;

import io.tributary.common.config.ConfigReader;
import io.tributary.common.job.ComparisonJob;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.finetune.MemoryNeed;
import io.tributary.training.jobs.JobOutline;
import io.tributary.training.pretrained.formats.StoredTypes;
import io.tributary.training.torch.LocalTorch;
import java.nio.file.Path;
import java.util.Optional;

/** How many sites of a simulation train at a time. */
public final class Workers {
  private Workers() {}

  /** As many as there are cores for, with so many threads each, and memory. */
  public static int standard(JobSpec job, int threads) {
    if (job.compare() != null) {
      return ComparisonJob.readings(job).stream()
          .mapToInt(each -> standard(each, threads))
          .min()
          .orElseThrow();
    } else if (LocalTorch.computes(job.modelConfig())) {
      return 1; // each would have a process, with a copy of the model
    }
    int cores = Math.max(1, Runtime.getRuntime().availableProcessors() / Math.max(1, threads));
    return need(job).map(need -> Math.min(cores, need.enginesThatFit())).orElse(cores);
  }

  /** Refuses, with need and limit, a number that this process has no memory for. */
  public static void requireRoom(JobSpec job, int workers) {
    need(job).ifPresent(need -> need.require(workers));
  }

  /** The same of a job's file, before the weights of its model are downloaded or read. */
  static void requireRoom(Path job, int workers) {
    JobOutline.beforeReading(
            ConfigReader.bytesOf(job), job.toAbsolutePath().getParent(), job.toString())
        .ifPresent(outline -> outline.toTrain().require(workers));
  }

  /** Whether they compute activations again, because they would not all fit. */
  public static boolean recompute(JobSpec job) {
    return job.modelConfig() instanceof TransformerConfig model
        && need(job).filter(need -> need.recomputes(model, StoredTypes.of(model))).isPresent();
  }

  /** It is known beforehand only of a model with a base. */
  private static Optional<MemoryNeed> need(JobSpec job) {
    return job.model().base() == null
        ? Optional.empty()
        : Optional.of(JobOutline.of((TransformerConfig) job.modelConfig()).toTrain());
  }
}
