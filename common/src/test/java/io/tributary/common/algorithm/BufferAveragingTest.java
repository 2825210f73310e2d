package io.tributary.common.algorithm;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.config.Kinds;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.store.FloatFile;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.common.wire.Digest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class BufferAveragingTest {
  @TempDir Path directory;

  private static Layout layout(Boolean buffer, String... names) {
    return new ExternalConfig(
            "a".repeat(64),
            Stream.of(names)
                .map(name -> new ExternalConfig.Tensor(name, List.of(1), null, null, null, buffer))
                .toList())
        .layout();
  }

  private final ModelAggregator fold =
      new ModelAggregator(
          layout(null, "a", "bn.running_mean", "bn.running_var", "b"),
          MemoryUpdates.FORMAT,
          AggregationRules.UNBOUNDED.rule(),
          new Float32Encoding());

  private Path ones() throws IOException {
    return Files.write(directory.resolve("base"), MemoryUpdates.bytes(1, 1, 1, 1).array());
  }

  private float[] result() throws IOException {
    float[] values = new float[4];
    try (FloatFile file = FloatFile.open(directory.resolve("out"))) {
      file.read(0, values, 0, values.length);
    }
    return values;
  }

  private float[] round(ServerRules server, Algorithm algorithm, int number) throws IOException {
    ByteBuffer one = ByteBuffer.allocate(24).order(ByteOrder.LITTLE_ENDIAN);
    List<FoldInput> inputs = new ArrayList<>();
    for (int site = 1; site <= 2; site++) {
      float delta = -0.25f * site;
      one.clear().put(MemoryUpdates.bytes(delta, delta, delta, delta)).putDouble(site * site);
      inputs.add(
          new FoldInput(
              UpdateSource.file(Files.write(directory.resolve("u" + site), one.array())),
              1,
              Digest.sha256(one.array())));
    }
    Optional<Path> before =
        Optional.of(directory.resolve("state" + (number - 1))).filter(Files::exists);
    fold.fold(
        ones(),
        inputs,
        directory.resolve("out"),
        server.step(
            algorithm,
            new Algorithm.Round(number, 0.1, 0),
            2,
            before,
            directory.resolve("state" + number)));
    return result();
  }

  private static void assertOnlyBuffersAreTheMean(float[] model) {
    assertThat(model).containsExactly(model[3], 0.625f, 0.625f, model[0]);
    assertThat(model[0]).isNotEqualTo(0.625f);
  }

  @ParameterizedTest
  @MethodSource("io.tributary.common.algorithm.ServerRules#names")
  void noOptimizerAndNoRateStepsABuffer(String name) throws IOException {
    ServerRules server =
        new ServerRules(Kinds.make(ServerOptimizer.class, name, Map.of()), 3.0, 0.01, null);
    assertOnlyBuffersAreTheMean(round(server, new FedAvg(), 1));
    assertOnlyBuffersAreTheMean(round(server, new FedAvg(), 2));
  }

  @Test
  void noAlgorithmStretchesItsUpdate() throws IOException {
    for (Algorithm algorithm : List.of(new FedNova(), new FedDyn(null, 2), new QFedAvg(null))) {
      assertOnlyBuffersAreTheMean(round(ServerRules.DEFAULT, algorithm, 1));
    }
  }

  @Test
  void aMaskedSumIsTreatedAlikeAndNoVarianceFallsBelowZero() throws IOException {
    fold.apply(
        ones(),
        (at, length, into) -> Arrays.fill(into, -2),
        directory.resolve("out"),
        new ServerStep(new Sgd(), 2, Optional.empty(), Optional.empty(), new FedAvg(), null));
    assertThat(result()).containsExactly(-3, -1, 1, -3);
  }

  @ParameterizedTest
  @CsvSource({
    "bn/moving_variance:0,,VARIANCE",
    "1_var,,VARIANCE",
    "n_mean n_log10stdev,,BUFFER",
    "w_var w_mean,,PARAMETER",
    "codes,true,BUFFER",
    "running_var,false,PARAMETER"
  })
  void aTensorsNameDecidesUnlessItsJobDoes(String names, Boolean stated, TensorSpec.Role role) {
    assertThat(
            layout(stated, names.split(" ", -1)).trainingOnly(any -> true).tensors().get(0).role())
        .isEqualTo(role);
  }
}
