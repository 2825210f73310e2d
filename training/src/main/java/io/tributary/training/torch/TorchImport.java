package io.tributary.training.torch;

import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.Architecture;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.training.pretrained.BaseImport;
import io.tributary.training.pretrained.BaseOutline;
import io.tributary.training.pretrained.BaseSource;
import io.tributary.training.pretrained.checkpoint.Checkpoint;
import io.tributary.training.pretrained.checkpoint.Families;
import io.tributary.training.pretrained.checkpoint.LlamaRelative;
import io.tributary.training.pretrained.checkpoint.TaskHead;
import io.tributary.training.pretrained.checkpoint.VisionKind;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.ImageProcessor;
import io.tributary.training.pretrained.formats.Modality;
import io.tributary.training.pretrained.formats.RefusedKey;
import io.tributary.training.pretrained.formats.SourceFiles;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes a base model of a Hugging Face directory: as {@link BaseImport} does for the native
 * families, and for other families and variants by asking transformers what they consist of.
 */
public final class TorchImport {
  /** A sweep resolves one model many times. */
  private static final Map<List<Object>, Described> DESCRIBED = new ConcurrentHashMap<>();

  private static final int USUAL_PATCH_PIXELS = 16 * 16;

  record Described(
      String type,
      Stack stack,
      int vocabulary,
      int width,
      int layers,
      int heads,
      int inner,
      int positions,
      String output,
      List<Architecture.Tensor> tensors) {}

  private TorchImport() {}

  /**
   * Refuses what {@code config.json} alone shows to be unsupported here, before weights are fetched
   * for it.
   */
  public static void requireSupported(Path directory) {
    HuggingFaceConfig config = HuggingFaceConfig.read(directory.resolve(SourceFiles.CONFIG));
    boolean images = Modality.of(config) == Modality.IMAGES;
    if (images) {
      SourceFiles.requireProcessor(directory);
      var unusedKnown =
          ImageProcessor.read(
              config, HuggingFaceConfig.read(directory.resolve(SourceFiles.PROCESSOR)));
    }
    Object unusedChecked =
        byEither(
            config,
            () -> {
              BaseImport.requireSupported(directory);
              return directory;
            },
            () ->
                ask(
                    directory.toString(),
                    "check",
                    Map.of("config", BaseSource.config(directory), "images", images)));
  }

  /** A variant that neither engine takes is refused by its key, and with the reason of PyTorch. */
  private static <T> T byEither(
      HuggingFaceConfig config, Supplier<T> natively, Supplier<T> byTransformers) {
    if (!Families.isNative(config)) {
      return byTransformers.get();
    }
    try {
      return natively.get();
    } catch (UserErrorException refusal) {
      // transformers computes every variant of these families that the built-in engine refuses.
      boolean keepsEngine =
          refusal.getCause() instanceof RefusedKey
              && (LlamaRelative.of(config).isPresent()
                  || Set.of(Checkpoint.Family.CAMEMBERT, Checkpoint.Family.MODERNBERT)
                      .contains(Families.of(config)));
      if (!keepsEngine && !RefusedKey.needsTransformers(refusal)) {
        throw refusal;
      }
      try {
        return byTransformers.get();
      } catch (UserErrorException e) {
        throw new UserErrorException(
            refusal.kind(), refusal.getMessage() + " in DL4J; " + e.getMessage(), e);
      }
    }
  }

  /**
   * Checks a model, and packs it unless the cache has it.
   *
   * @param wanted the job's classes; null takes the model's own
   * @param kind of the head; null takes the model's own, or for other classes a classifier
   */
  public static BaseImport of(
      Path directory,
      String name,
      @Nullable String revision,
      @Nullable List<String> wanted,
      HeadRules.@Nullable Kind kind) {
    return byEither(
        HuggingFaceConfig.read(directory.resolve(SourceFiles.CONFIG)),
        () -> BaseImport.of(directory, name, revision, wanted, kind),
        () -> byTransformers(directory, name, revision, wanted, kind));
  }

  /** What {@link #of} would give, as far as sizes go. No weight is read, and nothing is packed. */
  public static BaseImport outlined(
      BaseOutline outline,
      String name,
      @Nullable List<String> wanted,
      HeadRules.@Nullable Kind kind) {
    return byEither(
        outline.settings(),
        () -> outline.imported(name, wanted, kind),
        () -> {
          try {
            TaskHead head = outline.head(kind, wanted);
            BaseModel unpacked = outline.unpacked(name);
            Map<String, Object> question =
                Map.of(
                    "config",
                    outline.config(),
                    "head",
                    head.rules().kind().toString(),
                    "images",
                    unpacked.vision() != null);
            Described described =
                DESCRIBED.computeIfAbsent(
                    List.of(question), any -> described(name, ask(name, "outline", question)));
            return new BaseImport(
                model(described, unpacked, head.rules(), BaseOutline.NO_TOKENIZER), head.classes());
          } catch (IllegalArgumentException e) {
            throw UserErrorException.usage(name + ": " + e.getMessage(), e);
          }
        });
  }

  static BaseImport byTransformers(
      Path directory,
      String name,
      @Nullable String revision,
      @Nullable List<String> wanted,
      HeadRules.@Nullable Kind kind) {
    try {
      BaseSource files = BaseSource.in(directory);
      BaseSource.Head head = files.head(kind, wanted);
      BaseModel packed = files.measured(name, revision, head);
      Described described =
          DESCRIBED.computeIfAbsent(
              List.of(packed.digest(), head),
              any ->
                  describe(
                      name,
                      directory,
                      Source.of(files, head.rules(), null, packed.vision()),
                      head));
      TransformerConfig model = model(described, packed, head.rules(), files.tokenizerDigest());
      files.requireVocabulary(described.vocabulary());
      files.keep(model.base());
      return new BaseImport(model, head.classes());
    } catch (IllegalArgumentException e) {
      throw UserErrorException.usage(name + ": " + e.getMessage(), e);
    }
  }

  /** The engine never reads a pickle, so PyTorch's own files are converted for this question. */
  private static Described describe(
      String name, Path directory, Source source, BaseSource.Head head) {
    SourceFiles files = SourceFiles.in(directory);
    if (!files.needsConversion()) {
      return describe(name, source, head);
    }
    try (ScratchDirectory scratch = ScratchDirectory.create("base").unforced()) {
      Path packed = scratch.path().resolve("converted");
      try (OutputStream out = Files.newOutputStream(packed)) {
        files.pack(out);
      }
      List<BaseSource.Shard> shards =
          SourceFiles.packedIn(packed).weights().stream()
              .map(slice -> new BaseSource.Shard(packed.toAbsolutePath().toString(), slice.start()))
              .toList();
      return describe(name, source.with(shards), head);
    } catch (IOException e) {
      throw UserErrorException.failed(
          "%s cannot be converted to safetensors (%s): make room in the temporary directory"
              .formatted(name, OneLine.of(e)),
          e);
    }
  }

  private static Described describe(String name, Source source, BaseSource.Head head) {
    return described(
        name, ask(name, "describe", Map.of("source", source, "keepsHead", head.trained())));
  }

  private static Described described(String name, JsonNode answer) {
    return ConfigReader.readJson(
        answer.path("model").toString().getBytes(StandardCharsets.UTF_8), Described.class, name);
  }

  private static JsonNode ask(String name, String word, Object body) {
    JsonNode answer = LocalTorch.runtime().ask(word, body);
    if (answer.has("refused")) {
      throw UserErrorException.usage(name + ": " + TorchRuntime.reason(answer));
    }
    return answer;
  }

  /**
   * The parts of its blocks keep their defaults, and mean nothing: the sizes serve estimates of
   * memory.
   */
  private static TransformerConfig model(
      Described described, BaseModel packed, HeadRules head, String tokenizer) {
    // For estimates of memory, an image counts as its usual patches.
    int positions =
        packed.vision() != null
            ? 1
                + packed.vision().size().width()
                    * packed.vision().size().height()
                    / USUAL_PATCH_PIXELS
            : Math.min(described.positions(), TransformerConfig.MAX_SIZE);
    BaseModel base =
        Kinds.with(
            packed,
            "architecture",
            new Architecture(
                described.type(),
                positions,
                described.output(),
                Architecture.grouped(described.tensors())));
    return new TransformerConfig(
        packed.vision() != null ? VisionKind.NO_VOCABULARY : described.vocabulary(),
        described.width(),
        described.layers(),
        described.heads(),
        described.inner(),
        positions,
        described.stack(),
        null,
        null,
        null,
        null,
        head,
        null,
        TuningRules.lora(8, 16, TuningRules.BLOCK_LAYERS.toArray(String[]::new)),
        tokenizer,
        base);
  }
}
