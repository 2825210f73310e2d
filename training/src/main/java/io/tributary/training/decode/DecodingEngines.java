package io.tributary.training.decode;

import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.training.ModelEngines;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.engine.DecodingEngine;
import io.tributary.training.finetune.FineTunedDecoder;
import io.tributary.training.kernels.Simd;
import io.tributary.training.samediff.SameDiffDecoder;
import io.tributary.training.torch.LocalTorch;
import io.tributary.training.torch.TorchDecoder;

/** The engines that texts are continued with. */
public final class DecodingEngines {
  /** A {@link DecodingLoop} gives the texts that draw their tokens a better batch than these. */
  record Cached(boolean int8) implements DecodingEngine.Factory {
    @Override
    public DecodingEngine open(TextModelConfig config, float[] parameters, int sequences) {
      if (!(config instanceof TransformerConfig transformer)) {
        return uncached().open(config, parameters, sequences);
      }
      return config.base() == null
          ? new SameDiffDecoder(transformer, parameters, sequences)
          : withBase(transformer, parameters, sequences, true);
    }
  }

  private DecodingEngines() {}

  /**
   * Keeps keys and values of past positions, where the model has such; other models are computed
   * anew at every step.
   */
  public static DecodingEngine.Factory cached() {
    return new Cached(false);
  }

  /** The same, but a {@link DecodingLoop} draws tokens with the base's matrices in int8. */
  public static DecodingEngine.Factory inInt8() {
    return new Cached(true);
  }

  /** Whether {@link #inInt8} changes anything for this model, in this process. */
  public static boolean canRound(ModelConfig config) {
    return config instanceof TransformerConfig tuned
        && tuned.base() != null
        && tuned.head().languageModel()
        && tuned.tuning().kind() != TuningRules.Kind.FULL
        && !LocalTorch.computes(tuned)
        && BackendKind.ofProcess() == BackendKind.CPU
        && Simd.available();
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
