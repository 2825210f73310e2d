package io.tributary.training.export;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.ExternalConfig;
import io.tributary.common.store.Json;
import io.tributary.common.store.Sha256;
import io.tributary.common.usage.Require;
import io.tributary.training.natives.PlatformSupport;
import io.tributary.training.network.NetworkKind;
import io.tributary.training.network.NetworkProgram;
import io.tributary.training.network.NetworkTask;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/**
 * DL4J's JSON of an external network. Only the file that the job names is taken, because another
 * one with the same tensors may compute something else.
 */
@NullMarked
final class NetworkFile {
  private static final int MAX_BYTES = 64 << 20;

  private final ExternalConfig config;
  private final Path file;
  private final NetworkProgram program;

  NetworkFile(ExternalConfig config, Path file) {
    this.config = config;
    this.file = file;
    byte[] json = read(file);
    Require.that(
        Sha256.hex(json).equals(config.program()),
        "%s has SHA-256 %s but the model's program is %s: name the file that the sites trained with"
            .formatted(file, Sha256.hex(json), config.program()));
    this.program =
        new NetworkProgram(kindOf(file, new String(json, StandardCharsets.UTF_8)), () -> json);
  }

  private static byte[] read(Path file) {
    try {
      return BoundedFile.read(file, MAX_BYTES);
    } catch (IOException e) {
      throw UserErrorException.usage(
          "the network %s cannot be read (%s): name DL4J's JSON that the sites trained with"
              .formatted(file, OneLine.of(e)),
          e);
    }
  }

  private static NetworkKind kindOf(Path file, String json) {
    String refusal =
        file
            + " is not the JSON of a MultiLayerNetwork or a ComputationGraph: export the tensors by --format safetensors, without --network";
    try {
      JsonNode keys = Json.MAPPER.readTree(json);
      Require.that(keys.has("confs") || keys.has("vertices"), refusal);
      return keys.has("confs") ? NetworkKind.MULTI_LAYER_NETWORK : NetworkKind.COMPUTATION_GRAPH;
    } catch (IOException e) {
      throw UserErrorException.usage(refusal, e);
    }
  }

  void writeZip(float[] weights, OutputStream out) throws IOException {
    PlatformSupport.missingMaths()
        .ifPresent(why -> {
          throw UserErrorException.failed(why);
        });
    try {
      NetworkTask.writeZip(program, config.layout(), weights, out);
    } catch (IllegalArgumentException e) {
      throw UserErrorException.usage(
          "%s cannot take the weights (%s): use --format safetensors. If it has layers of your own, call ModelExport.planDl4j in a program that has their classes"
              .formatted(file, e.getMessage()),
          e);
    }
  }
}
