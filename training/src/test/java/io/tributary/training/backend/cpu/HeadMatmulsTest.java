package io.tributary.training.backend.cpu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.tributary.common.analysis.SumReader;
import io.tributary.common.analysis.SumWriter;
import io.tributary.common.head.HeadShape;
import io.tributary.common.head.HeadSums;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HeadMatmulsTest {
  private final Random random = new Random(99);

  private float[] gaussians(int count, double deviation) {
    float[] values = new float[count];
    for (int i = 0; i < count; i++) {
      values[i] = (float) (deviation * random.nextGaussian());
    }
    return values;
  }

  @ParameterizedTest
  @CsvSource({
    "SOFTMAX, 9, 17, 9000",
    "LOGISTIC, 9, 17, 600",
    "SOFTMAX, 100, 3000, 20",
    "LOGISTIC, 100, 3000, 20"
  })
  void theSumsAreThoseOfSingleRecordsInFloat64(
      HeadShape.Loss loss, int width, int outputs, int records) {
    HeadShape shape = new HeadShape(loss, width, outputs, true);
    float[] head = gaussians(shape.size(), 0.2);
    HeadSums single = new HeadSums(shape, false);
    HeadSums together = new HeadSums(shape, false);
    try (HeadMatmuls matmuls = new HeadMatmuls(shape, head)) {
      for (boolean training : List.of(true, false)) {
        for (int n = 0; n < records; n++) {
          float[] vector = gaussians(width, 1);
          float[] targets = new float[outputs];
          targets[random.nextInt(outputs)] = 1;
          matmuls.add(together, training, vector, targets, 1 + n % 2);
          if (training) {
            single.addTraining(head, vector, targets, 1 + n % 2);
          } else {
            single.addValidation(head, vector, targets, 1 + n % 2);
          }
        }
        matmuls.finish(together, training);
      }
    }

    SumReader expected = new SumReader(single.words());
    SumReader found = new SumReader(together.words());
    for (int count = 0; count < 3; count++) {
      assertThat(found.whole()).isEqualTo(expected.whole());
    }
    for (int real = 0; real < 3; real++) {
      assertThat(found.real()).isCloseTo(expected.real(), withinPercentage(1e-4));
    }
    // A word's unit is about a millionth.
    assertThat(
            LongStream.generate(() -> Math.abs(found.whole() - expected.whole()))
                .limit(HeadSums.wordCount(shape, false) - 3L - 3 * SumWriter.REAL_WORDS)
                .max()
                .orElseThrow())
        .isLessThan(2L * records);
  }
}
