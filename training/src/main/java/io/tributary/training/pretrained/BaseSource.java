package io.tributary.training.pretrained;

import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.VisionRules;
import io.tributary.training.pretrained.checkpoint.TaskHead;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.ImageProcessor;
import io.tributary.training.pretrained.formats.Malformed;
import io.tributary.training.pretrained.formats.SourceFiles;
import io.tributary.training.pretrained.formats.StatedTokens;
import io.tributary.training.tokens.TokenizerFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/**
 * The files of a checkpoint of any architecture, for the engine that leaves their meaning to
 * transformers.
 */
public final class BaseSource {
  private final SourceFiles files;

  /** Where a safetensors file begins, which may be inside a base model's file. */
  public record Shard(String file, long start) {}

  /**
   * The head for a job.
   *
   * @param classes null for a language model and for a number
   * @param trained whether it is the checkpoint's own classifier
   */
  public record Head(HeadRules rules, List<String> classes, boolean trained) {}

  private BaseSource(SourceFiles files) {
    this.files = files;
    files.tensors().close(); // checks every header
  }

  /** Those of a Hugging Face directory. */
  public static BaseSource in(Path directory) {
    return new BaseSource(SourceFiles.in(directory));
  }

  /** Those of a base model that {@link BaseFiles} finds. */
  public static BaseSource of(BaseModel base) {
    return new BaseSource(SourceFiles.packedIn(BaseFiles.locate(base)));
  }

  /** The {@code config.json} of a directory that may have nothing else yet. */
  public static String config(Path directory) {
    return HuggingFaceConfig.read(directory.resolve(SourceFiles.CONFIG)).keys().toString();
  }

  /** Its {@code config.json}. */
  public String config() {
    return files.json(SourceFiles.CONFIG).keys().toString();
  }

  /** Its weights. Those of a directory may be PyTorch's files, and no safetensors yet. */
  public List<Shard> shards() {
    return files.weights().stream()
        .map(slice -> new Shard(slice.file().toAbsolutePath().toString(), slice.start()))
        .toList();
  }

  /** Configuration, tokenizer and chat template by their file names, as they came. */
  public SortedMap<String, byte[]> smallFiles() {
    return files.smallContents();
  }

  /** Its tokenizer's file, with the special tokens that the model states. */
  public TokenizerFile tokenizer() {
    return StatedTokens.tokenizer(files);
  }

  /** How a job names its tokenizer. */
  public String tokenizerDigest() {
    return files.tokenizerDigest();
  }

  /** The head for a job's kind and classes; either may be null. */
  public Head head(HeadRules.Kind kind, List<String> wanted) {
    HuggingFaceConfig config = files.json(SourceFiles.CONFIG);
    TaskHead head = TaskHead.forJob(config, kind, wanted);
    return new Head(
        head.rules(), head.classes(), TaskHead.stated(config).equals(Optional.of(head)));
  }

  /** The base model that these files pack into. */
  public BaseModel measured(String name, String revision, Head head) {
    var unusedChecked =
        BaseImport.tokens(files); // a bad tokenizer is refused before the weights are read
    long bytes = files.packedBytes();
    VisionRules vision =
        files.readsImages()
            ? ImageProcessor.read(files.json(SourceFiles.CONFIG), files.json(SourceFiles.PROCESSOR))
            : null;
    return new BaseModel(
        name,
        revision,
        BaseCopies.digest(files),
        bytes,
        false,
        head.trained(),
        null,
        null,
        null,
        null,
        vision);
  }

  /**
   * Refuses the tokenizer of a larger model. Added tokens may lie beyond, as Gemma 3's for images
   * does.
   */
  public void requireVocabulary(int size) {
    BaseImport.requireTokens(files, size, /* addedMayLieBeyond= */ true);
  }

  /** Packs them, unless the cache has that base model. */
  public void keep(BaseModel base) {
    if (!BaseCopies.keep(files, base.name(), () -> {}).equals(base.digest())) {
      throw Malformed.file(files.path(""), "it was changed while it was read");
    }
  }
}
