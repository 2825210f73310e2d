package io.tributary.transformer.decode;

import io.tributary.common.model.TextModelConfig;
import io.tributary.training.engine.LanguageModelEngine;

/**
 * Decoding that keeps nothing but the tokens: every step runs the whole context through the
 * training engine's forward pass.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.training.decode.UncachedDecoder}.
 */
@Deprecated
public final class UncachedDecoder extends ForwardedEngine {
  public UncachedDecoder(
      TextModelConfig config,
      float[] parameters,
      int sequences,
      LanguageModelEngine.Factory engines) {
    super(
        new io.tributary.training.decode.UncachedDecoder(config, parameters, sequences, engines),
        config,
        sequences);
  }
}
