package io.tributary.transformer.decode;

import io.tributary.common.model.TextModelConfig;

/**
 * A model as it is decoded from: adapters added into the matrices that they adapt, and no token
 * dropped by a full expert, because what a text becomes must not depend on what else is in a batch.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.training.engine.DecodedModel}.
 */
@Deprecated
public final class DecodedModel {
  private final io.tributary.training.engine.DecodedModel current;

  private DecodedModel(io.tributary.training.engine.DecodedModel current) {
    this.current = current;
  }

  public static DecodedModel of(TextModelConfig config, float[] parameters) {
    return new DecodedModel(io.tributary.training.engine.DecodedModel.of(config, parameters));
  }

  public TextModelConfig config() {
    return current.config();
  }

  public float[] parameters() {
    return current.parameters();
  }
}
