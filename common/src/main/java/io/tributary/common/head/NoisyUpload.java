package io.tributary.common.head;

import io.tributary.common.algorithm.MaskFormat;
import io.tributary.common.analysis.SumFormat;

/** The integers in which a site sends its {@link NoisyHeadSums}, for a sum of so many sites. */
public record NoisyUpload(HeadShape shape, int sites) {
  public MaskFormat masks() {
    return new SumFormat(sites).masks();
  }

  public int count(boolean census) {
    return new SumFormat(sites).values(NoisyHeadSums.wordCount(shape, census));
  }

  public long[] values(NoisyHeadSums sums) {
    return new SumFormat(sites).split(sums.words());
  }

  public NoisyHeadSums read(boolean census, long[] total) {
    return NoisyHeadSums.read(shape, census, new SumFormat(sites).join(total));
  }
}
