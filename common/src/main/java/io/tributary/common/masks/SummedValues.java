package io.tributary.common.masks;

import io.tributary.common.algorithm.FoldInput;
import io.tributary.common.algorithm.MaskFormat;
import java.util.List;

/**
 * The whole numbers that each site uploads in a round of a masked job or of an analysis: their
 * format, and how many.
 */
public record SummedValues(MaskFormat format, int count) {

  /** Their length on the wire. */
  public long bytes() {
    return (long) count * MaskFormat.VALUE_BYTES;
  }

  /** Their sum over these uploads; the masks are null where there are none. */
  public MaskedSum sum(MaskedRound masks, List<FoldInput> uploads) {
    return new MaskedSum(masks, format, count, uploads);
  }
}
