package io.tributary.common.analysis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigDecimal;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

class SumFormatTest {
  @Property(seed = "1", tries = 40)
  void sumsAreThoseOfDecimalArithmeticAndEveryLimbFitsAMask(
      @ForAll long seed, @ForAll @IntRange(min = 1, max = SumFormat.MAX_SITES) int sites) {
    SplittableRandom random = new SplittableRandom(seed);
    SumFormat format = new SumFormat(sites);
    long[] total = new long[format.values(2 + SumWriter.REAL_WORDS)];
    long most = 1L << SumWriter.WORD_BITS;
    BigDecimal expected = BigDecimal.ZERO;
    for (int site = 0; site < sites; site++) {
      double value = Math.scalb(random.nextDouble() - 0.5, random.nextInt(-110, 140));
      expected = expected.add(new BigDecimal(value));
      SumWriter sums = new SumWriter(2 + SumWriter.REAL_WORDS);
      sums.wholes(new long[] {most, -most});
      sums.real(value);
      long[] limbs = format.split(sums.words());
      assertThat(LongStream.of(limbs).map(Math::abs).max().orElseThrow())
          .isLessThanOrEqualTo(1L << format.masks().scaleBits());
      Arrays.setAll(total, i -> total[i] + limbs[i]);
    }
    SumReader read = new SumReader(format.join(total));
    assertThat(read.wholes(2)).containsExactly(most * sites, -most * sites);
    assertThat(read.exact()).isEqualByComparingTo(expected);
  }

  @Test
  void aSumBeyondTheBoundIsRefusedAndNeverClipped() {
    for (double value : new double[] {1e43, Double.NaN, Double.NEGATIVE_INFINITY}) {
      assertThatThrownBy(() -> new SumWriter(SumWriter.REAL_WORDS).real(value))
          .isInstanceOf(SumsRefusedException.class);
    }
  }
}
