package io.tributary.training.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.deeplearning4j.nn.conf.MultiLayerConfiguration;
import org.deeplearning4j.nn.multilayer.MultiLayerNetwork;
import org.deeplearning4j.util.ModelSerializer;
import org.junit.jupiter.api.Test;
import org.nd4j.autodiff.samediff.SameDiff;
import org.nd4j.linalg.api.ndarray.INDArray;
import org.nd4j.linalg.factory.Nd4j;

/** ND4J on the current libraries. Its own shaded jars wrote the files, and computed the outputs. */
class Nd4jLibrariesTest {
  private static final Path FILES = Path.of("src/test/resources/dl4j");

  private static INDArray input() {
    return Nd4j.createFromArray(new float[][] {{1, -2, 3}});
  }

  private static void assertOutput(INDArray output, String file) throws IOException {
    assertThat(output.getDouble(0))
        .isCloseTo(Double.parseDouble(Files.readString(FILES.resolve(file))), within(1e-6));
  }

  @Test
  void noOriginalJarIsOnTheClassPath() {
    for (String name :
        List.of("jackson/databind/ObjectMapper", "guava/base/Optional", "protobuf/Message")) {
      assertThat(getClass().getClassLoader().resources("org/nd4j/shade/" + name + ".class"))
          .singleElement()
          .asString()
          .contains("nd4j-libraries");
    }
  }

  /** A job carries the digest of that JSON. */
  @Test
  void networksOpenAndAreWrittenAsBefore() throws IOException {
    MultiLayerNetwork layers =
        ModelSerializer.restoreMultiLayerNetwork(FILES.resolve("layers.zip").toFile());
    assertOutput(layers.output(input()), "layers.txt");
    String json = Files.readString(FILES.resolve("layers.json"));
    assertThat(MultiLayerConfiguration.fromJson(json).toJson()).isEqualToNormalizingNewlines(json);
    assertThat(
            MultiLayerConfiguration.fromYaml(Files.readString(FILES.resolve("layers.yaml")))
                .toJson())
        .isEqualToNormalizingNewlines(json);
    assertOutput(
        ModelSerializer.restoreComputationGraph(FILES.resolve("graph.zip").toFile())
            .outputSingle(input()),
        "layers.txt");
  }

  @Test
  void aSameDiffGraphOpensWithItsTrainingSettings() throws IOException {
    SameDiff graph = SameDiff.load(FILES.resolve("samediff.fb").toFile(), true);
    assertOutput(graph.outputSingle(Map.of("x", input()), "y"), "samediff.txt");
    assertThat(graph.getTrainingConfig().getUpdater().getLearningRate(0, 0)).isEqualTo(0.02);
  }
}
