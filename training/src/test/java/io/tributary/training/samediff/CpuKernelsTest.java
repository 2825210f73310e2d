package io.tributary.training.samediff;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tributary.common.model.NormRules;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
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
    UnaryOperator<SDVariable> attention =
        x -> {
          SameDiff graph = x.getSameDiff();
          SDVariable scores = graph.mmul(x.mul(0.02), x.add(1.0).mul(0.01), false, true, false);
          return graph.mmul(TrainingOps.softmax(scores), x.mul(0.05), false, false, false);
        };
    for (UnaryOperator<SDVariable> function :
        List.<UnaryOperator<SDVariable>>of(
            TrainingOps::geluErf,
            FeedForwardLayers::gelu,
            TrainingOps::softmax,
            shuffled,
            attention)) {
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

  @ParameterizedTest
  @EnumSource
  void aNormAndItsGradientAreThoseOfTheDefinitionWithAnyNumberOfThreads(NormRules.Kind kind) {
    NormRules rules = new NormRules(kind, null, 0.1); // an epsilon that shows
    UnaryOperator<SDVariable> norm = x -> new CpuKernels.Norm(rules, x).outputVariable();
    double[] one = computed(DataType.FLOAT, norm);
    double[] inputs = computed(DataType.FLOAT, x -> x.mul(1.0)); // x, and then g
    int half = one.length / 2;
    int width = (int) SHAPE[3];
    for (int at = 0; at < half; at += 67 * width) {
      double[] x = Arrays.copyOfRange(inputs, at, at + width);
      double[] g = Arrays.copyOfRange(inputs, half + at, half + at + width);
      for (int i = 0; i < width; i++) {
        assertThat(one[at + i]).isCloseTo(normed(x, rules)[i], within(5e-7));
        double slope = 0;
        for (double step : new double[] {1e-4, -1e-4}) {
          double[] moved = x.clone();
          moved[i] += step;
          double[] y = normed(moved, rules);
          slope += IntStream.range(0, width).mapToDouble(k -> g[k] * y[k]).sum() / step / 2;
        }
        assertThat(one[half + at + i]).isCloseTo(slope, within(1e-7));
      }
    }
    ComputeThreads.use(2);
    assertThat(Arrays.mismatch(computed(DataType.FLOAT, norm), one)).isEqualTo(-1);
  }

  private static double[] normed(double[] x, NormRules rules) {
    double mean = rules.kind() == NormRules.Kind.LAYER_NORM ? Arrays.stream(x).sum() / x.length : 0;
    double square = Arrays.stream(x).map(v -> (v - mean) * (v - mean)).sum() / x.length;
    return Arrays.stream(x).map(v -> (v - mean) / Math.sqrt(square + rules.epsilon())).toArray();
  }
}
