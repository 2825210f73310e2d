package io.tributary.training.peft;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.store.Json;
import io.tributary.training.pretrained.ClassNames;
import io.tributary.training.pretrained.checkpoint.StatedClasses;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.ImageProcessor;
import io.tributary.training.pretrained.formats.Malformed;
import io.tributary.training.pretrained.formats.SafetensorsFile;
import io.tributary.training.pretrained.formats.SourceFiles;
import io.tributary.training.pretrained.formats.TensorFile;
import io.tributary.training.pretrained.formats.WeightFormat;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes a whole Hugging Face model of a PEFT adapter and its base. */
public final class AdapterMerge {
  /** In our own exports: the configuration of the adapted model, with the names of its classes. */
  static final String OWN_CONFIG = "base_config.json";

  private static final Logger LOG = LoggerFactory.getLogger(AdapterMerge.class);

  private AdapterMerge() {}

  /** Whether a base model was made here. */
  public static boolean made(BaseModel base) {
    return SourceFiles.packedIn(BaseFiles.locate(base)).has(SourceFiles.MERGED_ADAPTER);
  }

  /**
   * Writes the merged model into a directory, in float32.
   *
   * @param classes the job's; they name the outputs of a classifier whose files do not
   */
  public static void write(
      AdapterConfig adapter, SourceFiles base, @Nullable List<String> classes, Path out)
      throws IOException {
    HuggingFaceConfig ofBase = base.json(SourceFiles.CONFIG);
    if (ofBase.has("quantization_config")) {
      throw adapter.refusedBase("that model is quantized: name its original there");
    }
    ObjectNode config =
        Stream.of(OWN_CONFIG, SourceFiles.CONFIG)
            .map(adapter::path)
            .filter(Files::exists)
            .findFirst()
            .map(HuggingFaceConfig::read)
            .orElse(ofBase)
            .keys();
    config.put("dtype", "float32").put("torch_dtype", "float32").remove("quantization_config");
    Files.createDirectories(out);
    try (TensorFile changes = WeightFormat.open(adapter.weights());
        TensorFile stored = base.tensors()) {
      SortedMap<String, LazyTensor> tensors =
          new MergedTensors(adapter, changes, stored, config, base.readsImages()).all();
      BaseModel.objectionToSize(
              adapter.base() + ", merged into float32,",
              tensors.values().stream().mapToLong(LazyTensor::bytes).sum())
          .ifPresent(why -> {
            throw UserErrorException.usage(why);
          });
      if (base.readsImages() ? tensors.containsKey("classifier.weight") : adapter.classifies()) {
        describeHead(adapter, tensors, classes, config, base.readsImages());
      }
      try (OutputStream file =
          new BufferedOutputStream(
              Files.newOutputStream(out.resolve(SourceFiles.MERGED_ADAPTER)), 1 << 18)) {
        LazyTensor.write(tensors, file);
      }
      writeIndex(tensors.keySet(), out);
    }
    for (Map.Entry<String, byte[]> file : smallFiles(adapter, base).entrySet()) {
      Files.createDirectories(out.resolve(file.getKey()).getParent());
      Files.write(out.resolve(file.getKey()), file.getValue());
    }
    Files.writeString(out.resolve(SourceFiles.CONFIG), config.toString());
  }

  /** Lets a rewritten copy of a merged model still tell that it was {@link #made} here. */
  public static void markAsMade(Path directory) throws IOException {
    try (TensorFile file =
        SafetensorsFile.open(
            Files.move(
                directory.resolve("model.safetensors"),
                directory.resolve(SourceFiles.MERGED_ADAPTER)))) {
      writeIndex(file.tensors().keySet(), directory);
    }
  }

  private static void writeIndex(Set<String> tensors, Path directory) throws IOException {
    ObjectNode index = Json.MAPPER.createObjectNode();
    ObjectNode places = index.putObject("weight_map");
    tensors.stream().sorted().forEach(name -> places.put(name, SourceFiles.MERGED_ADAPTER));
    Files.writeString(directory.resolve("model.safetensors.index.json"), index.toString());
  }

  /**
   * The adapter's tokenizer and chat template take the place of the base's. So does an image
   * processor that its job has changed.
   */
  private static Map<String, byte[]> smallFiles(AdapterConfig adapter, SourceFiles base)
      throws IOException {
    SourceFiles own = SourceFiles.withoutWeights(adapter.path(""));
    Map<String, byte[]> files = base.smallContents();
    if (own.json(SourceFiles.TOKENIZER_CONFIG).has("chat_template")) {
      files.remove("chat_template.jinja");
    }
    if (own.has("vocab.txt") || own.has("vocab.json")) {
      files.remove(SourceFiles.TOKENIZER);
    }
    files.putAll(own.smallContents());
    Path processor = adapter.path(SourceFiles.PROCESSOR);
    if (base.readsImages()
        && Files.exists(processor)
        && ImageProcessor.isRestated(HuggingFaceConfig.read(processor))) {
      files.put(SourceFiles.PROCESSOR, Files.readAllBytes(processor));
    }
    return files;
  }

  private static void describeHead(
      AdapterConfig adapter,
      Map<String, LazyTensor> tensors,
      @Nullable List<String> classes,
      ObjectNode config,
      boolean images) {
    int outputs =
        Stream.of("classifier.weight", "classifier.out_proj.weight", "score.weight")
            .map(tensors::get)
            .filter(Objects::nonNull)
            .findFirst()
            .orElseThrow(() ->
                Malformed.unsupported(
                    adapter.weights(),
                    "task_type is "
                        + adapter.task()
                        + " but there is no tensor classifier.weight or score.weight: "
                        + AdapterConfig.ADVICE))
            .rows();
    String ending =
        images
            ? "ForImageClassification"
            : adapter.task().equals("SEQ_CLS")
                ? "ForSequenceClassification"
                : "ForTokenClassification";
    String stated = config.path("architectures").path(0).asText();
    config
        .putArray("architectures")
        .add(stated.replaceFirst("(For[A-Z]\\w*|LMHeadModel|Model)$", "") + ending);
    JsonNode names = config.path("id2label");
    if (stated.endsWith(ending)
        && names.size() == outputs
        && !names.path("0").asText().equals(StatedClasses.placeholder(0))) {
      return;
    }
    boolean named = classes != null && classes.size() == outputs;
    if (named) {
      LOG.warn(
          "the adapter does not name its classes, so its outputs are taken as {}, in this order",
          OneLine.of(String.valueOf(classes)));
    }
    config
        .remove(List.of("num_labels", "_num_labels"))
        .setAll(ClassNames.keys(named ? classes : null, outputs));
  }
}
