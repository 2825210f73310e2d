package io.tributary.client.agent;

import io.tributary.client.SiteConfig;
import io.tributary.client.home.RunPrecisions;
import io.tributary.client.home.SiteHome;
import io.tributary.client.process.PretrainedEngines;
import io.tributary.client.process.TorchTrainer;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.TrainingEngine;
import io.tributary.training.decode.DecodingEngines;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.engine.Precision;
import io.tributary.training.finetune.MemoryNeed;
import io.tributary.training.jobs.JobOutline;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The engines that all data sets of a site share. */
final class SiteEngines {
  /** The directory in a home through which a site exchanges files with other processes. */
  static final String EXCHANGE = "trainers";

  private final TrainingEngine engine;
  private final boolean ownsEngine; // unless other sites share it
  private @Nullable Precision statedPrecision;
  private @Nullable TorchTrainer torch;
  private @Nullable PretrainedEngines pretrained;

  SiteEngines(TrainingEngine engine, boolean ownsEngine) {
    this.engine = engine;
    this.ownsEngine = ownsEngine;
  }

  /** Decides whether the site computes with PyTorch, which may start a process to ask it. */
  void choose(SiteConfig config) {
    if (config.offeredDatasets().byName().values().stream()
            .anyMatch(entry -> entry.source() != null)
        && TorchTrainer.choose(
                config.engine(),
                new ModelTrainer(engine),
                engine.threads(),
                config.homePath().resolve(EXCHANGE))
            instanceof TorchTrainer chosen) {
      torch = chosen;
    }
    statedPrecision = config.training().precisionOrAuto();
    pretrained =
        new PretrainedEngines(
            config.engine(),
            torch,
            engine.threads(),
            statedPrecision,
            config.training().backendOrDefault());
    engine.computeWith(pretrained);
  }

  /** A trainer without data; null unless the site computes with PyTorch. */
  @Nullable TorchTrainer torch() {
    return torch;
  }

  void requireAble(JobSpec job) {
    if (pretrained != null) {
      pretrained.requireAble(job.modelConfig());
    }
  }

  DecodingEngine.Factory decoders(ModelConfig model) {
    return pretrained == null ? DecodingEngines.cached() : pretrained.decoders(model);
  }

  MemoryNeed need(TransformerConfig model) {
    return pretrained == null ? JobOutline.of(model).toTrain() : pretrained.need(model);
  }

  /** See {@link SiteTrainers#precisionKeeper}. */
  Consumer<TaskOrder> precisionKeeper(Path home) {
    if (pretrained == null) {
      return _ -> {};
    }
    RunPrecisions precisions = RunPrecisions.open(SiteHome.at(home), statedPrecision);
    return order -> {
      if (order.terms().job().model().base() != null) {
        Precision kept = precisions.of(order.id().runId());
        engine.computeWith(
            (model, size, trains) -> pretrained.open(model, size, trains, kept), kept);
      }
    };
  }

  void close() {
    if (torch != null) {
      torch.close();
    }
    if (ownsEngine) {
      engine.close();
    }
    if (pretrained != null) {
      pretrained.close();
    }
  }
}
