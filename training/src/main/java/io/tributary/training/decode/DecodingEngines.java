package io.tributary.training.decode;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.ModelEngines;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.finetune.FineTunedDecoder;
import io.tributary.training.samediff.SameDiffDecoder;
import io.tributary.training.torch.LocalTorch;
import io.tributary.training.torch.TorchDecoder;

/** The engines that texts are continued with. */
public final class DecodingEngines {
  private static final DecodingEngine.Factory CACHED =
      (config, parameters, sequences) ->
          config instanceof TransformerConfig transformer
              ? (config.base() == null
                  ? new SameDiffDecoder(transformer, parameters, sequences)
                  : withBase(transformer, parameters, sequences, true))
              : uncached().open(config, parameters, sequences);

  private DecodingEngines() {}

  /**
   * Keeps keys and values of past positions, where the model has such; other models are computed
   * anew at every step.
   */
  public static DecodingEngine.Factory cached() {
    return CACHED;
  }

  /** Every step computes the whole context anew. */
  public static DecodingEngine.Factory uncached() {
    return (config, parameters, sequences) ->
        config.base() == null
            ? new UncachedDecoder(config, parameters, sequences, ModelEngines::open)
            : withBase((TransformerConfig) config, parameters, sequences, false);
  }

  private static DecodingEngine withBase(
      TransformerConfig config, float[] parameters, int sequences, boolean cached) {
    return LocalTorch.computes(config)
        ? new TorchDecoder(LocalTorch.runtime(), config, parameters, sequences, cached)
        : new FineTunedDecoder(config, parameters, sequences, cached);
  }
}
