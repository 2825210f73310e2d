package io.tributary.training.pretrained;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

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
  private static final Map<String, Packed> PACKED = new ConcurrentHashMap<>();

  record Packed(String digest, long bytes, int tokens) {}

  /**
   * Refuses what {@code config.json} alone shows to be unsupported, before weights are fetched for
   * it.
   */
  public static void requireSupported(Path directory) {
    HuggingFaceConfig config = HuggingFaceConfig.read(directory.resolve(SourceFiles.CONFIG));
    if (Checkpoint.family(config).likeLlama()) {
      var unusedChecked =
          PretrainedImport.checked(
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
      TaskHead head = checkpoint.heads().chosen(kind, wanted);
      Packed packed = packed(files);
      TransformerConfig model =
          checkpoint.model(
              new BaseModel(name, revision, packed.digest(), packed.bytes(), false, false), head);
      BaseModel base = model.base();
      List<Checkpoint.Part> parts = checkpoint.parts(model);
      requireTokens(files, packed.tokens(), model.vocabularySize());
      if (!BaseFiles.holds(base.in(BaseFiles.cache()), base)) {
        parts.stream()
            .filter(part -> model.isInBase(part.ours()))
            .forEach(part -> requireFinite(checkpoint, part.theirs()));
        keep(files, base);
      }
      return new BaseImport(model, head.classes());
    } catch (IllegalArgumentException e) {
      throw UserErrorException.usage(name + ": " + e.getMessage(), e);
    }
  }

  /** The same of a base model that is packed already. */
  public static BaseImport of(BaseModel packed, List<String> wanted, HeadRules.Kind kind)
      throws IOException {
    try (Checkpoint checkpoint = Checkpoint.of(packed)) {
      TaskHead head = checkpoint.heads().chosen(kind, wanted);
      if (!BaseFiles.holds(packed.in(BaseFiles.cache()), packed)) {
        DurableFiles.createOwnerOnlyDirectories(BaseFiles.cache());
        BaseFiles.place(BaseFiles.locate(packed), BaseFiles.cache());
      }
      return new BaseImport(checkpoint.model(packed, head), head.classes());
    } catch (IllegalArgumentException e) {
      throw UserErrorException.usage(packed + ": " + e.getMessage(), e);
    }
  }

  static Packed packed(SourceFiles files) {
    return PACKED.computeIfAbsent(files.fingerprint(), any -> measure(files));
  }

  static void requireTokens(SourceFiles files, int tokens, int vocabulary) {
    if (tokens > vocabulary) {
      throw Malformed.unsupported(
          files.path(SourceFiles.TOKENIZER),
          "the tokenizer has %d tokens but the model %d: give the tokenizer that belongs to it"
              .formatted(tokens, vocabulary));
    }
  }

  private static Packed measure(SourceFiles files) {
    int tokens = StatedTokens.tokenizer(files).vocabularySize();
    MessageDigest sha256 = Sha256.begin();
    try {
      long bytes = files.pack(new DigestOutputStream(OutputStream.nullOutputStream(), sha256));
      return new Packed(Sha256.hex(sha256), bytes, tokens);
    } catch (IOException e) {
      throw Malformed.file(files.path(""), "cannot be read (" + OneLine.of(e) + ")", e);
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

  static void keep(SourceFiles files, BaseModel base) {
    try {
      DurableFiles.createOwnerOnlyDirectories(BaseFiles.cache());
      DurableFiles.write(base.in(BaseFiles.cache()), files::pack);
    } catch (IOException e) {
      throw UserErrorException.failed(
          "the base model %s needs %d bytes in %s, which cannot be written (%s): make room, or name another directory by TRIBUTARY_CACHE"
              .formatted(base, base.bytes(), BaseFiles.cache(), OneLine.of(e)),
          e);
    }
  }
}
