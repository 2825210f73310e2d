package io.tributary.transformer.decode;

/**
 * How texts are generated and when they end: at the end-of-text token, before a stop sequence, or
 * at the maximum length.
 *
 * @deprecated Kept for release b11c14c. Use {@link
 *     io.tributary.training.decode.GenerationSettings}.
 */
@Deprecated
public record GenerationSettings(
    TokenChoice choice, int maxTokens, int maxBytes, StopSequences stops) {
  public static final int MAX_LENGTH = io.tributary.training.decode.GenerationSettings.MAX_LENGTH;

  public GenerationSettings {
    var unusedButChecked =
        new io.tributary.training.decode.GenerationSettings(
            current(choice), maxTokens, maxBytes, stops.current);
  }

  public static GenerationSettings of(TokenChoice choice, int maxTokens) {
    return new GenerationSettings(
        choice,
        maxTokens,
        io.tributary.training.decode.GenerationSettings.of(current(choice), maxTokens).maxBytes(),
        StopSequences.none());
  }

  io.tributary.training.decode.GenerationSettings current() {
    return new io.tributary.training.decode.GenerationSettings(
        current(choice), maxTokens, maxBytes, stops.current);
  }

  private static io.tributary.training.decode.TokenChoice current(TokenChoice choice) {
    return choice instanceof BeamSettings beams
        ? beams.current()
        : ((SamplingSettings) choice).current();
  }
}
