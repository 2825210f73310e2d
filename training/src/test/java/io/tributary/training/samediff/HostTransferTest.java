package io.tributary.training.samediff;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.training.engine.ComputeThreads;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.nd4j.linalg.api.buffer.DataType;
import org.nd4j.linalg.api.ndarray.INDArray;
import org.nd4j.linalg.factory.Nd4j;

class HostTransferTest {
  @Test
  void twoThreadsCopyAStretchAndNothingBesideIt() {
    float[] values = new float[100_003];
    for (int i = 0; i < values.length; i++) {
      values[i] = i + 1;
    }
    float[] stretch = values.clone();
    Arrays.fill(stretch, 0, 5, 0);
    Arrays.fill(stretch, 100_000, stretch.length, 0);
    ComputeThreads.use(2);
    try (INDArray empty = Nd4j.zeros(DataType.FLOAT, values.length);
        INDArray full = Nd4j.createFromArray(values)) {
      HostTransfer.upload(values, empty, 5, 100_000);
      assertThat(empty.toFloatVector()).isEqualTo(stretch);

      float[] read = new float[values.length];
      HostTransfer.download(full, read, 5, 100_000);
      assertThat(read).isEqualTo(stretch);
    } finally {
      ComputeThreads.use(1);
    }
  }
}
