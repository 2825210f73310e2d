package io.tributary.common.head;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.privacy.NoisySum;
import io.tributary.common.privacy.SecretStream;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class NoisyUploadTest {
  private static final HeadShape SHAPE = new HeadShape(HeadShape.Loss.SOFTMAX, 20, 3, true);
  private static final int LENGTH = ClippedSums.length(SHAPE);

  private static long[] opened(NoisyUpload upload, NoisyQuery query, List<double[]> sites) {
    long[] total = new long[upload.count(query == NoisyQuery.CENSUS)];
    for (double[] noisy : sites) {
      long[] sent =
          upload.values(
              NoisyHeadSums.of(
                  SHAPE,
                  query,
                  Arrays.copyOf(noisy, 2 * LENGTH),
                  70,
                  3,
                  new double[] {1, 1, 1, 1}));
      assertThat(sent).hasSameSizeAs(total);
      Arrays.setAll(total, i -> total[i] + sent[i]);
    }
    return total;
  }

  @ParameterizedTest
  @EnumSource(names = {"CENSUS", "GRADIENT"})
  void whatOpensOfWholeValuesFollowsFromTheirTotalAlone(NoisyQuery query) {
    Random random = new Random(1);
    SecretStream noise = new SecretStream(new byte[32]);
    for (int trial = 0; trial < 200; trial++) {
      NoisyUpload upload = new NoisyUpload(SHAPE, random.nextInt(3, 1_001), NoisyUpload.Form.WHOLE);
      int bound = upload.maxRecords();
      List<double[]> two =
          Stream.generate(() ->
                  NoisySum.withNoise(random.doubles(LENGTH, -bound, bound).toArray(), 3, noise))
              .limit(2)
              .toList();
      double[] total = two.get(0).clone();
      Dense.add(total, 1, two.get(1));
      long[] opened = opened(upload, query, two);

      assertThat(opened).isEqualTo(opened(upload, query, List.of(total, new double[LENGTH])));
      assertThat(upload.read(query == NoisyQuery.CENSUS, opened).values).isEqualTo(total);
      assertThat(upload.read(query == NoisyQuery.CENSUS, opened).records()).isEqualTo(140);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 16, 200, 1_000})
  void theLargestSumsOfAllSitesFillAtMostHalfOfAMaskedInteger(int sites) {
    NoisyUpload upload = new NoisyUpload(SHAPE, sites, NoisyUpload.Form.WHOLE);
    double[] largest = new double[LENGTH];
    Arrays.fill(largest, upload.maxRecords());
    long[] opened = opened(upload, NoisyQuery.GRADIENT, Collections.nCopies(sites, largest));
    assertThat(opened[opened.length - 1] << upload.masks().gapBits()).isBetween(1L << 47, 1L << 48);
  }
}
