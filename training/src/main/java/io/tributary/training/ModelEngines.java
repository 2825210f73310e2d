package io.tributary.training;

import io.tributary.common.model.RecurrentConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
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
    return LocalTorch.computes(config)
        ? new TorchEngine(LocalTorch.runtime(), (TransformerConfig) config, forTraining)
        : dl4j(config, batchSize, forTraining);
  }

  /** The same, but never PyTorch. */
  public static LanguageModelEngine dl4j(
      TextModelConfig config, int batchSize, boolean forTraining) {
    if (config.base() != null) {
      return new FineTuningEngine((TransformerConfig) config);
    }
    return config instanceof RecurrentConfig recurrent
        ? new RecurrentEngine(recurrent, batchSize, forTraining)
        : new SameDiffEngine((TransformerConfig) config, batchSize, forTraining);
  }

  /**
   * Opens as {@link #open} does, with a choice of precision where we compute a model with a base.
   */
  static LanguageModelEngine.Factory with(Precision precision) {
    return (config, batchSize, forTraining) ->
        config.base() == null || LocalTorch.computes(config)
            ? open(config, batchSize, forTraining)
            : new FineTuningEngine((TransformerConfig) config, precision);
  }
}
