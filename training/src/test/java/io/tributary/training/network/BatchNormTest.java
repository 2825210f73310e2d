package io.tributary.training.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.model.ExternalConfig;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.TrainingProgress;
import java.nio.charset.StandardCharsets;
import java.util.stream.IntStream;
import org.deeplearning4j.nn.conf.NeuralNetConfiguration;
import org.deeplearning4j.nn.conf.layers.BatchNormalization;
import org.deeplearning4j.nn.conf.layers.OutputLayer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class BatchNormTest {
  @Test
  void itsStatisticsAreBuffersAndALastBatchOfOneRowTrains() {
    BatchNormalization norm = new BatchNormalization.Builder().nIn(3).nOut(3).build();

    String json =
        new NeuralNetConfiguration.Builder()
            .graphBuilder()
            .addInputs("in")
            .addLayer("norm", norm, "in")
            .addLayer("out", new OutputLayer.Builder().nIn(3).nOut(2).build(), "norm")
            .setOutputs("out")
            .build()
            .toJson();
    NetworkProgram program =
        new NetworkProgram(
            NetworkKind.COMPUTATION_GRAPH, () -> json.getBytes(StandardCharsets.UTF_8));
    Layout layout =
        new ExternalConfig(
                "a".repeat(64),
                program.tensors(1).stream()
                    .map(t ->
                        new ExternalConfig.Tensor(
                            t.name(), t.shape(), ExternalConfig.Start.ONES, null, null))
                    .toList())
            .layout();
    assertThat(layout.tensors())
        .filteredOn(t -> t.role() != TensorSpec.Role.PARAMETER)
        .extracting(TensorSpec::name)
        .containsExactly("norm_mean", "norm_log10stdev");

    NetworkTask task = new NetworkTask(program, layout, SmallNetworks.examples());
    ExampleSplit split =
        new ExampleSplit(IntStream.range(0, 33).toArray(), IntStream.range(33, 60).toArray());
    float[] start = InitialWeights.create(layout, 1);
    float[] end =
        task.train(start, split, 16, 30, 0.1, 1, TrainingProgress.NONE, () -> {}).parameters();
    assertThat(task.evaluate(end, split, done -> {}, () -> {}))
        .isLessThan(task.evaluate(start, split, done -> {}, () -> {}));
  }
}
