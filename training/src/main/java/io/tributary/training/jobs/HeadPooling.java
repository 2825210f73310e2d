package io.tributary.training.jobs;

import io.tributary.common.base.NewDefault;
import io.tributary.common.base.UnresolvedJob;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.Architecture;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.HeadRules.Pooling;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.training.export.internal.tensors.PooledExports;
import io.tributary.training.peft.AdapterMerge;
import io.tributary.training.pretrained.BaseImport;
import io.tributary.training.pretrained.internal.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.internal.formats.SourceFiles;
import io.tributary.training.torch.TorchImport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses what the classifier of a pretrained encoder reads: as the job says, or as the checkpoint
 * was trained.
 */
@NullMarked
final class HeadPooling {
  private static final Logger LOG = LoggerFactory.getLogger(HeadPooling.class);
  private static final Set<String> WARNED = ConcurrentHashMap.newKeySet();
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

  static BaseImport forJob(BaseImport imported, UnresolvedJob job) {
    boolean asReleased =
        job.pooling() == null
            && (job.startsFromWeights() || !job.takes(NewDefault.SENTENCE_POOLING))
            && !imported.model().base().classifier();
    return chosen(imported, asReleased ? Pooling.FAMILY : job.pooling());
  }

  /** The model with its pooling. A trained head is replaced if the job states another one. */
  static BaseImport chosen(BaseImport imported, @Nullable Pooling stated) {
    if (imported.model().stack() != Stack.ENCODER || VisionRules.of(imported.model()).isPresent()) {
      return imported;
    }
    BaseImport base = restored(imported);
    TransformerConfig model = base.model();
    if (model.head().perToken()) {
      return base;
    }
    Pooling trained = asTrained(model.base());
    Pooling pooling = stated == null ? trained : stated;
    boolean keepsHead = model.base().classifier() && pooling == trained;
    if (model.base().classifier() && !keepsHead) {
      warnOnce(
          "model.head.pooling is %s, but the trained head of %s reads %s, so a new head starts from chance: leave the key out to keep the trained one"
              .formatted(pooling, model.base(), trained));
    } else if (stated == null && pooling == Pooling.FAMILY && embedsSentences(model.base())) {
      warnOnce(
          "%s was trained to embed sentences, but this architecture's new head reads only the first token: model.head.pooling: mean may learn better, though it cannot be exported"
              .formatted(model.base()));
    }
    BaseModel under = Kinds.with(model.base(), "classifier", keepsHead);
    if (under.architecture() != null) {
      under = Kinds.with(under, "architecture", withHead(under.architecture(), pooling, keepsHead));
    }
    return new BaseImport(
        model.edit().base(under).head(Kinds.with(model.head(), "pooling", pooling)).build(),
        base.classes());
  }

  /** One command reads its job several times. */
  private static void warnOnce(String warning) {
    if (WARNED.add(warning)) {
      LOG.warn("{}", warning);
    }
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
        .filter(
            mode ->
                settings.keys().path(mode.getKey()).asBoolean()
                    || settings.keys().path("pooling_mode").asText().equals(mode.getKey()))
        .map(Map.Entry::getValue)
        .min(Comparator.naturalOrder())
        .orElse(Pooling.MEAN);
  }

  /** Of transformers' head, direct pooling uses only the last layer. */
  private static Architecture withHead(Architecture all, Pooling pooling, boolean keepsHead) {
    List<Architecture.Tensor> used = new ArrayList<>();
    for (Architecture.Tensor tensor : all.tensors()) {
      if (tensor.name().startsWith(all.output() + ".")) {
        used.add(keepsHead ? tensor : Kinds.with(tensor, "role", Architecture.Role.NEW));
      } else if (pooling == Pooling.FAMILY
          || (tensor.role() != Architecture.Role.NEW
              && tensor.role() != Architecture.Role.CLASSIFIER)) {
        used.add(tensor);
      }
    }
    return new Architecture(all.type(), all.positions(), all.output(), used);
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
      return TorchImport.of(
          scratch.path(),
          base.name(),
          base.revision(),
          imported.classes(),
          imported.model().head().kind());
    } catch (IOException e) {
      throw UserErrorException.failed(
          "%s cannot be made a base model (%s): make room in the temporary directory"
              .formatted(base, OneLine.of(e)),
          e);
    }
  }
}
