package io.tributary.common.head;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

class RecordVectorTest {
  @Property(seed = "1")
  void skippingZerosChangesNoBit(
      @ForAll @IntRange(min = 1, max = 200) int width,
      @ForAll @IntRange(min = 1, max = 12) int oneIn) {
    Random random = new Random(width);
    float[] vector = new float[width];
    float[] direction = new float[width];
    for (int i = 0; i < width; i++) {
      vector[i] = random.nextInt(oneIn) == 0 ? (float) random.nextGaussian() : 0;
      direction[i] = (float) random.nextGaussian();
    }
    double[] head = random.doubles(2L * (width + 1)).toArray();
    double[] expected = random.doubles(width + 1).toArray();
    double[] sum = expected.clone();
    Dense.add(expected, 0.3, Dense.extended(vector));

    RecordVector record = RecordVector.of(vector);
    record.addTo(sum, 0.3);

    assertThat(sum).isEqualTo(expected);
    assertThat(record.dot(direction)).isEqualTo(Dense.dot(direction, vector));
    assertThat(record.dot(head, width + 1))
        .isEqualTo(Dense.dot(head, width + 1, Dense.extended(vector)));
  }
}
