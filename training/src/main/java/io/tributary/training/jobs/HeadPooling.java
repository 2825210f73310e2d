package io.tributary.training.jobs;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.Histories;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.HeadRules.Pooling;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.common.stated.Pretrained;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.training.export.PooledExports;
import io.tributary.training.peft.AdapterMerge;
import io.tributary.training.pretrained.BaseImport;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.SourceFiles;
import io.tributary.training.torch.TorchImport;
import java.io.IOException;
import java.util.Comparator;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Reads from an encoder's checkpoint how it was trained to pool its tokens. */
@NullMarked
final class HeadPooling {
  private static final String SETTINGS = "1_Pooling/config.json";
  private static final Map<String, Pooling> MODES =
      Map.of(
          "mean",
          Pooling.MEAN,
          "cls",
          Pooling.FIRST,
          "pooling_mode_mean_tokens",
          Pooling.MEAN,
          "pooling_mode_mean_sqrt_len_tokens",
          Pooling.MEAN,
          "pooling_mode_cls_token",
          Pooling.FIRST);

  private HeadPooling() {}

  /** Returns what an import tells of its head. Its tokens are not read. */
  static Pretrained of(BaseImport imported) {
    boolean encoder =
        imported.model().stack() == Stack.ENCODER && VisionRules.of(imported.model()).isEmpty();
    BaseImport base = encoder ? restored(imported) : imported;
    TransformerConfig model = base.withExportedWindow();
    boolean pools = encoder && !model.head().perToken();
    return new Pretrained(
        model,
        base.classes(),
        pools ? asTrained(model.base()) : null,
        pools && embedsSentences(model.base()),
        Pretrained.Tokens.NONE);
  }

  private static boolean embedsSentences(BaseModel base) {
    return !base.classifier() && SourceFiles.packedIn(BaseFiles.locate(base)).has(SETTINGS);
  }

  private static Pooling asTrained(BaseModel base) {
    SourceFiles files = SourceFiles.packedIn(BaseFiles.locate(base));
    HuggingFaceConfig config = files.json(SourceFiles.CONFIG);
    if (config.has(PooledExports.RESTORED)) {
      return config.choice(
          PooledExports.RESTORED, "mean", Map.of("mean", Pooling.MEAN, "first", Pooling.FIRST));
    } else if (base.classifier()
        || !files.has(SETTINGS)
        || !PooledExports.exist(config.text("model_type"))) {
      return Pooling.FAMILY;
    }
    // sentence-transformers writes a flag for each mode, or the mode's name.
    HuggingFaceConfig settings = files.json(SETTINGS);
    return MODES.entrySet().stream()
        .filter(mode ->
            settings.keys().path(mode.getKey()).asBoolean()
                || settings.keys().path("pooling_mode").asText().equals(mode.getKey()))
        .map(Map.Entry::getValue)
        .min(Comparator.naturalOrder())
        .orElse(Pooling.MEAN);
  }

  private static BaseImport restored(BaseImport imported) {
    BaseModel base = imported.model().base();
    SourceFiles files = SourceFiles.packedIn(BaseFiles.locate(base));
    if (!PooledExports.isMarked(files.json(SourceFiles.CONFIG))) {
      return imported;
    }
    try (ScratchDirectory scratch = ScratchDirectory.create("base").unforced()) {
      if (!PooledExports.restore(files, imported.model(), scratch.path())) {
        return imported;
      }
      if (AdapterMerge.made(base)) {
        AdapterMerge.markAsMade(scratch.path());
      }
      BaseImport plain =
          TorchImport.of(
              scratch.path(),
              base.name(),
              base.revision(),
              imported.classes(),
              imported.model().head().kind());
      // A history is filed under its base's digest, which has just changed.
      Histories.ofBase(base)
          .ifPresent(known -> Histories.keepForBase(plain.model().base(), known.history()));
      return plain;
    } catch (IOException e) {
      throw UserErrorException.failed(
          "%s cannot be made a base model (%s): make room in the temporary directory"
              .formatted(base, OneLine.of(e)),
          e);
    }
  }
}
