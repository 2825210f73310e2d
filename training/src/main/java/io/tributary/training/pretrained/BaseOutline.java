package io.tributary.training.pretrained;

import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.pretrained.checkpoint.CheckpointModel;
import io.tributary.training.pretrained.checkpoint.Families;
import io.tributary.training.pretrained.checkpoint.TaskHead;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.ImageProcessor;
import io.tributary.training.pretrained.formats.Modality;
import io.tributary.training.pretrained.formats.SourceFiles;
import io.tributary.training.pretrained.formats.StoredTypes;
import io.tributary.training.pretrained.formats.TensorFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * A model of which no weight has been read: its {@code config.json}, and the headers of its weights
 * if those are at hand. It tells how large the model is. What it describes has no file and no
 * digest, and cannot be loaded.
 */
public final class BaseOutline {

  /** Stands for the digest of the tokenizer. */
  public static final String NO_TOKENIZER = "sha256:" + BaseCopies.NO_DIGEST;

  private final HuggingFaceConfig config;
  private final HuggingFaceConfig processor;
  private final Optional<StoredTypes> inHeaders;

  private BaseOutline(
      HuggingFaceConfig config, HuggingFaceConfig processor, Optional<StoredTypes> inHeaders) {
    this.processor = processor;
    this.config = config;
    this.inHeaders = inHeaders;
  }

  /** That of a Hugging Face directory, which needs nothing but {@code config.json}. */
  public static BaseOutline in(Path directory) {
    HuggingFaceConfig config = HuggingFaceConfig.read(directory.resolve(SourceFiles.CONFIG));
    var unusedReadable = Modality.of(config);
    HuggingFaceConfig processor =
        HuggingFaceConfig.readIfThere(directory.resolve(SourceFiles.PROCESSOR));
    try {
      return new BaseOutline(
          config, processor, Optional.of(StoredTypes.in(SourceFiles.ofAnySize(directory))));
    } catch (UserErrorException noWeights) {
      return new BaseOutline(config, processor, Optional.empty());
    }
  }

  /** That of a base model, if its file is here. */
  public static Optional<BaseOutline> of(BaseModel base) {
    return BaseFiles.findUnverified(base)
        .map(SourceFiles::packedIn)
        .map(files ->
            new BaseOutline(
                files.json(SourceFiles.CONFIG),
                files.json(SourceFiles.PROCESSOR),
                Optional.of(StoredTypes.in(files))));
  }

  /** Its {@code config.json}. */
  public String config() {
    return config.keys().toString();
  }

  /** Returns a base model that has only a name, and how it reads images if it does. */
  public BaseModel unpacked(String name) {
    return Kinds.with(
        BaseCopies.unpacked(name, null),
        "vision",
        Modality.of(config) == Modality.IMAGES ? ImageProcessor.read(config, processor) : null);
  }

  /** Whether it names one of the native families. */
  public boolean isNative() {
    return Families.isNative(config);
  }

  public HuggingFaceConfig settings() {
    return config;
  }

  /** What the headers of its weights say; empty without them. */
  public Optional<StoredTypes> inHeaders() {
    return inHeaders;
  }

  /** The head for a job's kind and classes; either may be null. */
  public TaskHead head(HeadRules.Kind kind, List<String> wanted) {
    return TaskHead.forJob(config, kind, wanted);
  }

  /** What {@link BaseImport#of} would make of a native family, as far as sizes go. */
  public BaseImport imported(String name, List<String> wanted, HeadRules.Kind kind) {
    try (TensorFile none = new TensorFile(config.path())) {
      CheckpointModel checkpoint = new CheckpointModel(config, processor, none, () -> NO_TOKENIZER);
      TaskHead head =
          TaskHead.chosen(
              kind,
              wanted,
              TaskHead.stated(config),
              Families.isEncoder(checkpoint.family()),
              /* matchesByName= */ true);
      return new BaseImport(
          checkpoint.model(BaseCopies.unpacked(name, null), head), head.classes());
    } catch (IllegalArgumentException e) {
      throw UserErrorException.usage(name + ": " + e.getMessage(), e);
    }
  }

  /** The types of a model's weights. Without headers, {@code config.json} is believed. */
  public StoredTypes types(TransformerConfig model) {
    long values = StoredTypes.valuesInBase(model);
    String stated = config.text(config.has("dtype") ? "dtype" : "torch_dtype");
    return inHeaders
        .map(counted -> counted.scaledTo(values))
        .orElseGet(() ->
            switch (stated) {
              case "bfloat16" -> new StoredTypes(0, 0, values);
              case "float16" -> new StoredTypes(0, values, 0);
              default -> new StoredTypes(values, 0, 0);
            });
  }
}
