package io.tributary.training.export;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.model.ExternalConfig;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.store.Sha256;
import io.tributary.training.TrainingProgress;
import io.tributary.training.network.ExampleSplit;
import io.tributary.training.network.NetworkExamples;
import io.tributary.training.network.NetworkKind;
import io.tributary.training.network.NetworkProgram;
import io.tributary.training.network.NetworkTask;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.deeplearning4j.nn.conf.NeuralNetConfiguration;
import org.deeplearning4j.nn.conf.inputs.InputType;
import org.deeplearning4j.nn.conf.layers.BatchNormalization;
import org.deeplearning4j.nn.conf.layers.ConvolutionLayer;
import org.deeplearning4j.nn.conf.layers.OutputLayer;
import org.deeplearning4j.nn.multilayer.MultiLayerNetwork;
import org.deeplearning4j.util.ModelSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.nd4j.linalg.api.buffer.DataType;
import org.nd4j.linalg.api.ndarray.INDArray;
import org.nd4j.linalg.dataset.DataSet;
import org.nd4j.linalg.factory.Nd4j;
import org.nd4j.linalg.learning.config.Sgd;

@Tag("slow")
class NetworkFileTest {
  private static final int ROWS = 12;
  private static final int STEPS = 5;
  private static final double RATE = 0.1;

  @TempDir Path directory;

  /** DL4J stores convolutions by rows, and dense layers by columns. */
  private static MultiLayerNetwork network() {
    MultiLayerNetwork network =
        new MultiLayerNetwork(
            new NeuralNetConfiguration.Builder()
                .seed(1)
                .updater(new Sgd(RATE))
                .list()
                .layer(new ConvolutionLayer.Builder(2, 3).nOut(3).build())
                .layer(new BatchNormalization.Builder().build())
                .layer(new OutputLayer.Builder().nOut(2).build())
                .setInputType(InputType.convolutional(4, 4, 2))
                .build());
    network.init();
    return network;
  }

  @ParameterizedTest
  @EnumSource(names = {"MULTI_LAYER_NETWORK", "COMPUTATION_GRAPH"})
  void theZipOfATrainedNetworkAnswersAsIfDl4jAloneHadTrainedIt(NetworkKind kind)
      throws IOException {
    MultiLayerNetwork alone = network();
    boolean graph = kind == NetworkKind.COMPUTATION_GRAPH;
    Path json =
        Files.writeString(
            directory.resolve("net.json"),
            graph
                ? alone.toComputationGraph().getConfiguration().toJson()
                : alone.getLayerWiseConfigurations().toJson());
    // A job may list the tensors in another order than DL4J.
    Map<String, INDArray> tensors = new TreeMap<>(alone.paramTable()).descendingMap();
    ExternalConfig config =
        new ExternalConfig(
            Sha256.hex(Files.readAllBytes(json)),
            tensors.entrySet().stream()
                .map(each -> tensor(each.getKey(), each.getValue()))
                .toList());
    float[] start = Nd4j.toFlattened('c', tensors.values()).toFloatVector();
    INDArray images =
        Nd4j.createFromArray(new Random(1).doubles(ROWS * 2 * 4 * 4).toArray())
            .castTo(DataType.FLOAT)
            .reshape(ROWS, 2, 4, 4);
    DataSet data = new DataSet(images, Nd4j.tile(Nd4j.eye(2).castTo(DataType.FLOAT), ROWS / 2, 1));

    float[] trained =
        new NetworkTask(
                new NetworkProgram(kind, () -> Files.readAllBytes(json)),
                config.layout(),
                NetworkExamples.ofDataSets(List.of(data)::iterator))
            .train(
                start,
                new ExampleSplit(IntStream.range(0, ROWS).toArray(), new int[0]),
                ROWS,
                STEPS,
                RATE,
                1,
                TrainingProgress.NONE,
                () -> {})
            .parameters();
    Path zip = directory.resolve("net.zip");
    ModelExport.planDl4j(ModelDescription.of("job", 1, "0".repeat(64), config), json)
        .write(trained, zip);
    for (int step = 0; step < STEPS; step++) {
      alone.fit(data);
    }

    INDArray answers =
        graph
            ? ModelSerializer.restoreComputationGraph(zip.toFile()).outputSingle(images)
            : ModelSerializer.restoreMultiLayerNetwork(zip.toFile()).output(images);
    assertThat(answers.distance1(alone.output(images))).isLessThan(1e-4);
    alone.getParam("1_mean").assign(0);
    assertThat(answers.distance1(alone.output(images)))
        .as("without the running mean")
        .isGreaterThan(1e-2);
  }

  private static ExternalConfig.Tensor tensor(String name, INDArray values) {
    return new ExternalConfig.Tensor(
        name, Arrays.stream(values.shape()).mapToObj(Math::toIntExact).toList(), null, null, null);
  }
}
