package io.tributary.common.head;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.model.table.LogLink;
import io.tributary.common.privacy.SecretStream;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ClippedSumsTest {
  private static final float[] EXTREMES = {
    0, Float.MIN_VALUE, Float.MAX_VALUE, -Float.MAX_VALUE, Float.NaN, Float.POSITIVE_INFINITY
  };

  private static float[] hostile(Random random, int length) {
    double size = random.nextBoolean() ? 1 : Math.pow(10, random.nextInt(-40, 38));
    float[] values = new float[length];
    for (int i = 0; i < length; i++) {
      values[i] = (float) (size * random.nextGaussian());
    }
    if (random.nextInt(12) == 0) {
      values[random.nextInt(length)] = EXTREMES[random.nextInt(EXTREMES.length)];
    }
    return values;
  }

  private static HeadRecord record(Random random, HeadShape shape) {
    int count = random.nextBoolean() ? 1 : random.nextInt(6);
    return new HeadRecord(
        Stream.generate(() -> hostile(random, shape.width())).limit(count).toList(),
        Stream.generate(() -> hostile(random, shape.outputs())).limit(count).toList(),
        random.nextInt(3),
        hostile(random, 1)[0]);
  }

  @ParameterizedTest
  @EnumSource
  void noRecordMovesTheSumsByMoreThanOneWhateverTheSiteIsSent(NoisyQuery query) {
    double largest = 0;
    for (int seed = 0; seed < 4_000; seed++) {
      Random random = new Random(seed * 7919L);
      HeadShape shape =
          new HeadShape(
              List.of(HeadShape.Loss.values()).get(seed % 3),
              random.nextInt(1, 8),
              random.nextInt(1, 6),
              random.nextBoolean(),
              seed >= 3_000 && seed % 3 == 2
                  ? new LogLink(Math.exp(3 * random.nextGaussian()))
                  : null);
      float[] head = hostile(random, shape.size());
      Standardization sent =
          new Standardization(
              shape,
              hostile(random, shape.width()),
              hostile(random, 1)[0],
              hostile(random, shape.width()),
              hostile(random, 1)[0]);
      ClippedSums with = new ClippedSums(shape, seed % 2 == 0, query, head, sent);
      ClippedSums without = new ClippedSums(shape, seed % 2 == 0, query, head, sent);
      for (int place = 0; place < 3; place++) {
        HeadRecord record = record(random, shape);
        with.add(record);
        without.add(place == 1 ? HeadRecord.EMPTY : record);
      }
      double[] change = with.exact();
      Dense.add(change, -1, without.exact());
      assertThat(Dense.squares(change)).as("seed %s", seed).isBetween(0.0, 1.0);
      largest = Math.max(largest, Dense.squares(change));
    }
    assertThat(largest).as("the bound is used").isGreaterThan(0.98);
  }

  @ParameterizedTest
  @EnumSource
  void everyQueryPutsItsWholeDiscreteNoiseOnEveryValue(NoisyQuery query) {
    HeadShape shape = new HeadShape(HeadShape.Loss.SOFTMAX, 99, 50, true);
    double[] noise =
        new ClippedSums(
                shape,
                false,
                query,
                new float[shape.size()],
                new Standardization(shape, new float[99], 1))
            .withNoise(3, new SecretStream(new byte[32]));
    assertThat(noise).hasSize(5_001);
    assertThat(Math.sqrt(Dense.squares(noise) / noise.length)).isBetween(2.9, 3.15);
    assertThat(Arrays.stream(noise)).allMatch(value -> value * 8192 % 1 == 0);
  }
}
