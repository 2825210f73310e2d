package io.tributary.transformer.decode;

import io.tributary.common.model.TextModelConfig;

/**
 * The checks that a model can be decoded from, and that its parameters belong to it.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.training.engine.DecodedModel}.
 */
@Deprecated
public final class ModelParameters {
  private ModelParameters() {}

  public static void requireCount(TextModelConfig config, float[] parameters) {
    io.tributary.training.engine.DecodedModel.requireCount(config, parameters);
  }

  public static void requireEncoder(TextModelConfig config) {
    io.tributary.training.engine.DecodedModel.requireEncoder(config);
  }

  public static void requireGenerative(TextModelConfig config) {
    io.tributary.training.engine.DecodedModel.requireGenerative(config);
  }
}
