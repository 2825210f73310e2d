package io.tributary.training.export;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.common.stated.TextWindows;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Json;
import io.tributary.training.chat.ChatExport;
import io.tributary.training.pretrained.BaseSource;
import io.tributary.training.pretrained.formats.ImageProcessor;
import io.tributary.training.pretrained.formats.SafetensorsFile;
import io.tributary.training.pretrained.formats.TensorFile;
import io.tributary.training.torch.TorchExport;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** A {@link TunedDirectory} of an architecture that only transformers knows, and so writes. */
final class ArchitectureDirectory {
  private ArchitectureDirectory() {}

  static void write(TunedDirectory plan, float[] weights, Path directory) throws IOException {
    TransformerConfig config = plan.config();
    Optional<PoolingLayer> pooling =
        PoolingLayer.of(config, config.base().architecture().type(), plan.type());
    BaseSource base = BaseSource.of(config.base());
    Map<String, byte[]> files = base.smallFiles();
    ChatExport.restate(config, plan.habits(), files);
    ImageProcessor.restate(config.base().vision(), files);
    ObjectNode padding = Json.MAPPER.createObjectNode();
    JsonNode source = Json.MAPPER.readTree(files.remove("config.json"));
    if (!config.head().languageModel()) {
      files.remove("generation_config.json");
      if (config.causal()) {
        TunedDirectory.namePadding(base.tokenizer(), padding, files);
      }
    }
    String tokenizer =
        new TorchExport(
                plan.asAdapter(),
                plan.type() != WeightType.F32,
                plan.classes(),
                padding.isEmpty() ? null : padding.get("pad_token_id").asInt())
            .write(config, weights, directory);
    if (plan.type() == WeightType.F16 && !plan.asAdapter()) {
      change(directory.resolve("config.json"), model -> plan.nameArithmetic(source, model));
    }
    if (TextWindows.suit(config)) {
      change(
          directory.resolve(plan.asAdapter() ? "base_config.json" : "config.json"),
          plan::addOwnKeys);
    }
    if (pooling.isPresent()) {
      add(pooling.get(), plan, directory);
    }
    if (plan.asAdapter()) {
      TunedDirectory.keepOnlyForAdapter(files);
      if (VisionRules.of(config).isEmpty()) {
        TunedDirectory.nameTokenizer(config, tokenizer, files);
      }
    }
    try (Stream<Path> written = Files.list(directory)) {
      for (Path file : written.toList()) {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
          channel.force(true);
        }
      }
    }
    SmallFiles.write(files, directory);
  }

  /** transformers has written the plain classifier. */
  private static void add(PoolingLayer pooling, TunedDirectory plan, Path directory)
      throws IOException {
    Path weights =
        directory.resolve(plan.asAdapter() ? "adapter_model.safetensors" : "model.safetensors");
    Path plain = Files.move(weights, directory.resolve("plain.safetensors"));
    try (TensorFile file = SafetensorsFile.open(plain)) {
      List<ExportTensor> tensors =
          pooling.addedTo(PooledExports.tensors(file), plan.asAdapter() ? TunedTensors.PEFT : "");
      DurableFiles.write(weights, out -> SafetensorsOutput.write(out, tensors, plan.type()));
    }
    Files.delete(plain);
    change(
        directory.resolve(plan.asAdapter() ? "base_config.json" : "config.json"),
        pooling::describe);
    if (plan.asAdapter()) {
      change(directory.resolve("adapter_config.json"), pooling::describeAdapter);
    }
  }

  private static void change(Path json, Consumer<ObjectNode> change) throws IOException {
    ObjectNode keys = Json.MAPPER.readValue(json.toFile(), ObjectNode.class);
    change.accept(keys);
    Files.writeString(json, keys.toPrettyString());
  }
}
