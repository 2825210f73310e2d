package io.tributary.transformer.decode;

/**
 * How the next token is drawn: repetition penalty, temperature, top-k and top-p, in this order.
 *
 * @deprecated Kept for release b11c14c. Use {@link
 *     io.tributary.training.decode.TokenChoice.SamplingSettings}.
 */
@Deprecated
public record SamplingSettings(
    double temperature, int topK, double topP, double repetitionPenalty, long seed)
    implements TokenChoice {
  public SamplingSettings {
    var unusedButChecked =
        new io.tributary.training.decode.TokenChoice.SamplingSettings(
            temperature, topK, topP, repetitionPenalty, seed);
  }

  public static SamplingSettings greedy() {
    return of(0, Integer.MAX_VALUE, 0);
  }

  public static SamplingSettings of(double temperature, int topK, long seed) {
    return new SamplingSettings(temperature, topK, 1, 1, seed);
  }

  io.tributary.training.decode.TokenChoice.SamplingSettings current() {
    return new io.tributary.training.decode.TokenChoice.SamplingSettings(
        temperature, topK, topP, repetitionPenalty, seed);
  }
}
