package io.tributary.transformer.decode;

import java.util.List;

/**
 * Byte strings that end a text before they come.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.training.decode.StopSequences}.
 */
@Deprecated
public final class StopSequences {
  public static final int MAX_SEQUENCES = io.tributary.training.decode.StopSequences.MAX_SEQUENCES;
  public static final int MAX_BYTES = io.tributary.training.decode.StopSequences.MAX_BYTES;

  final io.tributary.training.decode.StopSequences current;

  public StopSequences(List<byte[]> sequences) {
    current = new io.tributary.training.decode.StopSequences(sequences);
  }

  public static StopSequences none() {
    return new StopSequences(List.of());
  }
}
