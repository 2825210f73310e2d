package io.tributary.training.pretrained;

import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.stated.TextWindows;
import io.tributary.common.store.DurableFiles;
import io.tributary.training.pretrained.checkpoint.Checkpoint;
import io.tributary.training.pretrained.checkpoint.Families;
import io.tributary.training.pretrained.checkpoint.ImportOptions;
import io.tributary.training.pretrained.checkpoint.LlamaKind;
import io.tributary.training.pretrained.checkpoint.TaskHead;
import io.tributary.training.pretrained.checkpoint.VisionKind;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.Malformed;
import io.tributary.training.pretrained.formats.SourceFiles;
import io.tributary.training.pretrained.formats.StatedTokens;
import io.tributary.training.pretrained.formats.TensorFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/**
 * A Hugging Face directory that has become a base model in the {@link BaseFiles#cache}. Neither the
 * maths library nor the native tokenizer is needed for that.
 *
 * @param model with its base, its head and all its positions
 * @param classes of that head; null for a language model and for a number
 */
public record BaseImport(TransformerConfig model, List<String> classes) {
  private static final int PIECE = 1 << 16;

  /** By their sources' fingerprints: a sweep resolves one model many times. */
  private static final Map<String, Integer> TOKENS = new ConcurrentHashMap<>();

  /**
   * Refuses what {@code config.json} alone shows to be unsupported, before weights are fetched for
   * it.
   */
  public static void requireSupported(Path directory) {
    HuggingFaceConfig config = HuggingFaceConfig.read(directory.resolve(SourceFiles.CONFIG));
    if (Families.readsImages(Families.of(config))) {
      try (TensorFile none = new TensorFile(config.path())) {
        var unusedChecked =
            Malformed.checked(
                config.path(),
                () ->
                    new VisionKind(
                            config,
                            HuggingFaceConfig.readIfThere(directory.resolve(SourceFiles.PROCESSOR)),
                            none)
                        .parts(ImportOptions.DEFAULTS));
      }
    } else if (Families.isLikeLlama(Families.of(config))) {
      var unusedChecked =
          Malformed.checked(
              config.path(), () -> new LlamaKind(config).parts(ImportOptions.DEFAULTS));
    }
  }

  /**
   * Checks a model, and packs it unless the cache has it.
   *
   * @param wanted the job's classes. Null takes the model's own; with other names than those, the
   *     head is new
   */
  public static BaseImport of(Path directory, String name, String revision, List<String> wanted) {
    return of(directory, name, revision, wanted, null);
  }

  /**
   * The same with a kind of head; null takes the model's own, or for other classes a classifier.
   */
  public static BaseImport of(
      Path directory, String name, String revision, List<String> wanted, HeadRules.Kind kind) {
    SourceFiles files = SourceFiles.in(directory);
    try (Checkpoint checkpoint = new Checkpoint(files)) {
      TaskHead head = checkpoint.described().heads().chosen(kind, wanted);
      // All that needs no weights is checked first.
      TransformerConfig model =
          checkpoint.described().model(BaseCopies.unpacked(name, revision), head);
      List<Checkpoint.Part> parts = checkpoint.parts(model);
      requireTokens(files, model.vocabularySize(), model.variant().decoder() != null);
      String digest =
          BaseCopies.keep(
              files,
              name,
              () ->
                  parts.stream()
                      .filter(part -> model.isInBase(part.ours()))
                      .forEach(part -> requireFinite(checkpoint, part.theirs())));
      BaseModel base =
          Kinds.with(Kinds.with(model.base(), "digest", digest), "bytes", files.packedBytes());
      return new BaseImport(model.edit().base(base).build(), head.classes());
    } catch (IllegalArgumentException e) {
      throw UserErrorException.usage(name + ": " + e.getMessage(), e);
    }
  }

  /** The same of a base model that is packed already. */
  public static BaseImport of(BaseModel packed, List<String> wanted, HeadRules.Kind kind)
      throws IOException {
    try (Checkpoint checkpoint = Checkpoint.of(packed)) {
      TaskHead head = checkpoint.described().heads().chosen(kind, wanted);
      if (!BaseFiles.holds(packed.in(BaseFiles.cache()), packed)) {
        DurableFiles.createOwnerOnlyDirectories(BaseFiles.cache());
        BaseFiles.place(BaseFiles.locate(packed), BaseFiles.cache());
      }
      return new BaseImport(checkpoint.described().model(packed, head), head.classes());
    } catch (IllegalArgumentException e) {
      throw UserErrorException.usage(packed + ": " + e.getMessage(), e);
    }
  }

  /**
   * Returns the model with the window and the prefix of its training, if it is an export of ours.
   */
  public TransformerConfig withExportedWindow() {
    if (!TextWindows.suit(model)) {
      return model;
    }
    HuggingFaceConfig config =
        SourceFiles.packedIn(BaseFiles.locate(model.base())).json(SourceFiles.CONFIG);
    // The encoder has learned with the prefix, so a new head gets it too.
    if (config.has(TextWindows.PREFIX_EXPORT_KEY) && !model.head().perToken()) {
      return TextWindows.withPrefix(
          TextWindows.with(model, config.size(TextWindows.EXPORT_KEY)),
          config.text(TextWindows.PREFIX_EXPORT_KEY));
    }
    return model.base().classifier() && config.has(TextWindows.EXPORT_KEY)
        ? TextWindows.with(model, config.size(TextWindows.EXPORT_KEY))
        : model;
  }

  /** The size of the tokenizer's vocabulary. */
  static int tokens(SourceFiles files) {
    return files.readsImages()
        ? 0
        : TOKENS.computeIfAbsent(
            files.fingerprint(), any -> StatedTokens.tokenizer(files).vocabularySize());
  }

  static void requireTokens(SourceFiles files, int vocabulary, boolean addedMayLieBeyond) {
    int tokens = tokens(files);
    if (tokens > vocabulary
        && !(addedMayLieBeyond
            && IntStream.range(vocabulary, tokens)
                .allMatch(StatedTokens.tokenizer(files).added()::containsKey))) {
      throw Malformed.unsupported(
          files.path(SourceFiles.TOKENIZER),
          "the tokenizer has %d tokens but the model %d: give the tokenizer that belongs to it"
              .formatted(tokens, vocabulary));
    }
  }

  /** Reading refuses a value that is not finite. */
  private static void requireFinite(Checkpoint checkpoint, String tensor) {
    long size =
        checkpoint.shape(tensor).stream()
            .mapToLong(Integer::longValue)
            .reduce(1, Math::multiplyExact);
    float[] piece = new float[(int) Math.min(PIECE, size)];
    for (long at = 0; at < size; at += PIECE) {
      checkpoint.read(tensor, at, piece, (int) Math.min(PIECE, size - at));
    }
  }
}
