package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.model.NewModelDirectory;
import io.tributary.common.store.Json;
import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ExternalExportTest {
  private static final String EXPORT = "model export --model ~model --out ~out --format ";

  private Workspace here;

  @BeforeEach
  void writeModel(@TempDir Path directory) throws IOException {
    here = new Workspace(directory);
    ExternalConfig config =
        new ExternalConfig(
            Sha256.hex(Files.readAllBytes(here.write("mine.py", "import torch"))),
            List.of(
                new ExternalConfig.Tensor("frozen", List.of(1), null, null, false),
                new ExternalConfig.Tensor("conv.weight", List.of(1, 2, 3), null, null, null)));
    String unusedDigest =
        NewModelDirectory.write(
            directory.resolve("model"),
            "job",
            2,
            config,
            new float[] {1, 2, 3, 4, 5, 6, 7},
            Map.of());
  }

  @Test
  void safetensorsHaveTheNamesAndShapesOfTheJobAndItsHistory() throws IOException {
    here.run(0, EXPORT + "safetensors");
    ByteBuffer file =
        ByteBuffer.wrap(Files.readAllBytes(here.directory().resolve("out")))
            .order(ByteOrder.LITTLE_ENDIAN);
    byte[] json = new byte[(int) file.getLong()];
    float[] values = new float[7];
    file.get(json).asFloatBuffer().get(values);
    JsonNode header = Json.MAPPER.readTree(json);

    assertThat(values).containsExactly(1, 2, 3, 4, 5, 6, 7);
    assertThat(header.at("/frozen/data_offsets")).hasToString("[0,4]");
    assertThat(header.at("/conv.weight/data_offsets")).hasToString("[4,28]");
    assertThat(header.at("/conv.weight/shape")).hasToString("[1,2,3]");
    assertThat(header.at("/__metadata__/tributary.history").asText()).contains("\"job\"");
  }

  @Test
  void everyRefusalNamesTheWayOut() throws IOException {
    here.write("other", "{}");
    for (String command :
        List.of(
            "predict --model ~model --data ~other",
            EXPORT + "onnx",
            EXPORT + "dl4j",
            EXPORT + "tributary")) {
      assertThat(here.run(2, command)).contains("--format safetensors", "--format dl4j --network");
    }
    assertThat(here.run(2, EXPORT + "dl4j --network ~mine.py")).contains("--format safetensors");
    assertThat(here.run(2, EXPORT + "dl4j --network ~other")).contains("has SHA-256");
    assertThat(here.run(2, EXPORT + "dl4j --network ~none")).contains("cannot be read");
    assertThat(here.run(2, EXPORT + "dl4j --network ~mine.py --type f16")).contains("--type");
    assertThat(here.run(2, EXPORT + "safetensors --network ~mine.py")).contains("leave it out");
    assertThat(here.directory().resolve("out")).doesNotExist();
  }
}
