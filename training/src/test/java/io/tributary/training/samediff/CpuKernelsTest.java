package io.tributary.training.samediff;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.random.CounterRandom;
import io.tributary.training.engine.ComputeThreads;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.nd4j.autodiff.samediff.SDVariable;
import org.nd4j.autodiff.samediff.SameDiff;
import org.nd4j.linalg.api.buffer.DataType;
import org.nd4j.linalg.api.ndarray.INDArray;
import org.nd4j.linalg.factory.Nd4j;

/** Floats take the kernels, doubles take libnd4j's own operations: these are the oracle. */
class CpuKernelsTest {
  private static final long[] SHAPE = {5, 3, 67, 71};

  @AfterEach
  void backToOneThread() {
    ComputeThreads.use(1);
  }

  /** Values, and then the gradient, for inputs from −10 to 10. */
  private static double[] computed(DataType type, UnaryOperator<SDVariable> function) {
    SameDiff graph = SameDiff.create();
    CounterRandom random = new CounterRandom(1, 0);
    int length = 5 * 3 * 67 * 71;
    SDVariable y = function.apply(graph.placeHolder("x", type, SHAPE));
    String gradient =
        ReverseMode.differentiate(
                graph, y.name(), graph.placeHolder("g", type, SHAPE), List.of("x"))
            .get("x");
    INDArray x =
        HostTransfer.create(
            IntStream.range(0, length)
                .mapToDouble(i -> (float) (20 * random.nextDouble() - 10))
                .toArray(),
            type,
            SHAPE);
    INDArray g =
        HostTransfer.create(
            IntStream.range(0, length).mapToDouble(i -> (float) random.nextDouble()).toArray(),
            type,
            SHAPE);
    INDArray values = Nd4j.create(type, SHAPE);
    INDArray slopes = Nd4j.create(type, SHAPE);
    try (GraphPlan plan =
        new GraphPlan(
            graph, Map.of("x", x, "g", g), List.of(Map.of(y.name(), values, gradient, slopes)))) {
      plan.run(0);
    }
    return Stream.of(values, slopes)
        .map(HostTransfer::doubles)
        .flatMapToDouble(Arrays::stream)
        .toArray();
  }

  @Test
  void valuesAndGradientsAreThoseOfTheLibraryWithAnyNumberOfThreads() {
    UnaryOperator<SDVariable> shuffled =
        x -> TrainingOps.reshape(x.permute(2, 0, 1, 3), new long[] {67, 5, 3, 71}, SHAPE);
    for (UnaryOperator<SDVariable> function :
        List.<UnaryOperator<SDVariable>>of(
            TrainingOps::geluErf, FeedForwardLayers::gelu, TrainingOps::softmax, shuffled)) {
      ComputeThreads.use(1);
      double[] one = computed(DataType.FLOAT, function);
      double[] oracle = computed(DataType.DOUBLE, function);
      assertThat(
              IntStream.range(0, one.length)
                  .mapToDouble(i -> Math.abs(one[i] - oracle[i]) / Math.max(1, Math.abs(oracle[i])))
                  .max()
                  .orElseThrow())
          .isLessThan(5e-7);
      ComputeThreads.use(2);
      assertThat(Arrays.mismatch(computed(DataType.FLOAT, function), one)).isEqualTo(-1);
    }
  }
}
