package io.tributary.training.backend;

import io.tributary.common.model.BaseVariant.Decoder;
import io.tributary.common.model.BaseVariant.ModernBert;
import io.tributary.common.model.TransformerConfig;
import java.util.Optional;

/** What a model's family changes in attention, in the same terms for encoders and decoders. */
public record AttentionOptions(TransformerConfig config) {
  /** The factor of the scores. */
  public double scale() {
    return decoder().map(Decoder::attentionScale).orElse(1 / Math.sqrt(config.headWidth()));
  }

  /** The greatest distance at which a local layer sees a token. */
  public Optional<Integer> localRadius() {
    return decoder()
        .map(Decoder::window)
        .map(window -> window - 1)
        .or(() -> modernBert().map(ModernBert::localRadius));
  }

  /** Empty where local layers rotate as the others do. */
  public Optional<Double> localRotaryBase() {
    return decoder()
        .map(Decoder::localRotaryBase)
        .or(() -> modernBert().map(ModernBert::localRotaryBase));
  }

  public boolean rotates(int layer) {
    return config.rotaryWidth() > 0
        && decoder().map(Decoder::unrotatedEvery).filter(n -> (layer + 1) % n == 0).isEmpty();
  }

  private Optional<Decoder> decoder() {
    return Optional.ofNullable(config.variant().decoder());
  }

  private Optional<ModernBert> modernBert() {
    return Optional.ofNullable(config.variant().modernBert());
  }
}
