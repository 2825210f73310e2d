package io.tributary.training.decode;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.ModelEngines;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.finetune.FineTunedDecoder;
import io.tributary.training.samediff.SameDiffDecoder;

/** The engines that texts are continued with. */
public final class DecodingEngines {
  private DecodingEngines() {}

  /**
   * Keeps keys and values of past positions, where the model has such; other models are computed
   * anew at every step.
   */
  public static DecodingEngine.Factory cached() {
    return (config, parameters, sequences) ->
        config instanceof TransformerConfig transformer
            ? (config.base() == null
                ? new SameDiffDecoder(transformer, parameters, sequences)
                : new FineTunedDecoder(transformer, parameters, sequences, true))
            : uncached().open(config, parameters, sequences);
  }

  /** Every step computes the whole context anew. */
  public static DecodingEngine.Factory uncached() {
    return (config, parameters, sequences) ->
        config.base() == null
            ? new UncachedDecoder(config, parameters, sequences, ModelEngines::open)
            : new FineTunedDecoder((TransformerConfig) config, parameters, sequences, false);
  }
}
