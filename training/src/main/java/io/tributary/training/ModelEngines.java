package io.tributary.training;

import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.RecurrentConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.backend.cpu.Processor;
import io.tributary.training.backend.nd4j.Nd4jBackend;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.Precision;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.recurrent.RecurrentEngine;
import io.tributary.training.samediff.SameDiffEngine;
import io.tributary.training.torch.LocalTorch;
import io.tributary.training.torch.TorchEngine;

/** Opens the engine of any model: the default {@link LanguageModelEngine.Factory}. */
public final class ModelEngines {
  private ModelEngines() {}

  /**
   * Opens an engine; it belongs to the calling thread.
   *
   * @param batchSize sequences of every batch
   * @param forTraining whether gradients will be asked for
   */
  public static LanguageModelEngine open(
      TextModelConfig config, int batchSize, boolean forTraining) {
    return open(config, batchSize, forTraining, Precision.FLOAT32);
  }

  static LanguageModelEngine open(
      TextModelConfig config, int batchSize, boolean forTraining, Precision precision) {
    return LocalTorch.computes(config)
        ? new TorchEngine(LocalTorch.runtime(), (TransformerConfig) config, forTraining)
        : dl4j(config, batchSize, forTraining, precision, BackendKind.ofProcess());
  }

  /** What computes a model with a base in commands and simulations: cpu, nd4j or pytorch. */
  public static String localBackend(ModelConfig config) {
    return LocalTorch.computes(config) ? "pytorch" : BackendKind.ofProcess().toString();
  }

  /** The same, with the libraries and the precision of the back end {@code cpu}. */
  public static String describeLocal(TransformerConfig model, Precision precision) {
    String backend = localBackend(model);
    return backend.equals(BackendKind.CPU.toString())
        ? backend + " (" + describeCpu(model, precision) + ")"
        : backend;
  }

  /** How a back end computes here, in a few words. This starts a GPU, or throws. */
  public static String describe(BackendKind backend, Precision precision) {
    return switch (backend) {
      case CPU -> Processor.describe(precision);
      case ND4J ->
          backend.onGpu()
              ? "on the GPU, " + Nd4jBackend.describe(precision)
              : "on the CPU, float32";
    };
  }

  /** How the back end cpu trains this model, in a few words. */
  public static String describeCpu(TransformerConfig model, Precision precision) {
    return Processor.describe(precision, model);
  }

  /**
   * Opens an engine, but never PyTorch.
   *
   * @param backend for a model with a base, as the precision is
   */
  public static LanguageModelEngine dl4j(
      TextModelConfig config,
      int batchSize,
      boolean forTraining,
      Precision precision,
      BackendKind backend) {
    if (config.base() != null) {
      return new FineTuningEngine((TransformerConfig) config, backend, precision);
    }
    return config instanceof RecurrentConfig recurrent
        ? new RecurrentEngine(recurrent, batchSize, forTraining)
        : new SameDiffEngine((TransformerConfig) config, batchSize, forTraining);
  }
}
