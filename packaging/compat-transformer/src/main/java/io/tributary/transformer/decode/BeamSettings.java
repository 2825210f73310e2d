package io.tributary.transformer.decode;

/**
 * Beam search: the {@code width} likeliest texts so far are continued side by side.
 *
 * @deprecated Kept for release b11c14c. Use {@link
 *     io.tributary.training.decode.TokenChoice.BeamSettings}.
 */
@Deprecated
public record BeamSettings(int width, double lengthPenalty, double repetitionPenalty)
    implements TokenChoice {
  public static final int MAX_WIDTH =
      io.tributary.training.decode.TokenChoice.BeamSettings.MAX_WIDTH;

  public BeamSettings {
    var unusedButChecked =
        new io.tributary.training.decode.TokenChoice.BeamSettings(
            width, lengthPenalty, repetitionPenalty);
  }

  io.tributary.training.decode.TokenChoice.BeamSettings current() {
    return new io.tributary.training.decode.TokenChoice.BeamSettings(
        width, lengthPenalty, repetitionPenalty);
  }
}
