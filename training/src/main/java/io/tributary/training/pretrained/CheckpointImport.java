package io.tributary.training.pretrained;

import io.tributary.common.config.Checks;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.Histories;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.NewModelDirectory;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.common.stated.TextWindows;
import io.tributary.common.store.NewTarget;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.pretrained.checkpoint.Checkpoint;
import io.tributary.training.pretrained.checkpoint.Families;
import io.tributary.training.pretrained.checkpoint.ImportChoices;
import io.tributary.training.pretrained.checkpoint.ImportOptions;
import io.tributary.training.pretrained.checkpoint.StatedClasses;
import io.tributary.training.pretrained.checkpoint.TaskHead;
import io.tributary.training.pretrained.formats.LetterCase;
import io.tributary.training.pretrained.formats.SourceFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Imports a Hugging Face directory whole: as a model directory with a base model and nothing
 * trained yet. Unlike the flat vector of a {@link PretrainedImport}, that holds every family and
 * head.
 *
 * @param name how the user has called it
 * @param revision the hub's commit, or null
 */
public record CheckpointImport(Path from, String name, String revision) {
  private static final String RUN = "imported from ";

  /** In a flat import, with the digest of its weights: the same checkpoint, whole. */
  private static final String SOURCE = "source-";

  /** Whether a flat vector cannot hold the blocks, or the head that is asked for. */
  public boolean isNeededFor(ImportOptions options) {
    if (!Files.exists(from.resolve(SourceFiles.CONFIG))) {
      return false;
    }
    try (Checkpoint checkpoint = open()) {
      HeadRules.Kind head = options.head();
      if (!checkpoint.described().isPlain()
          || Families.readsImages(checkpoint.family())
          || options.pooling() == HeadRules.Pooling.FAMILY) {
        return true;
      } else if (head == null
          && revision == null
          && Files.exists(from.resolve(SourceFiles.TOKENIZER))) {
        return false; // jobs of both releases name this import's digest; keepIn saves a trained
        // head
      } else if (head == null || head == HeadRules.Kind.CLASSIFICATION) {
        return options.classes() == null
            && options.pooling() == null
            && checkpoint.described().heads().trained().isPresent();
      }
      return !head.languageModel();
    }
  }

  /**
   * Makes the model directory, whole or not at all.
   *
   * @return the tensors of a head that was made from the seed
   */
  public List<String> write(Path out, ImportOptions options) throws IOException {
    NewTarget.requireFreeDirectory(out);
    try {
      BaseImport base = base(options);
      LetterCase.warn(name, from);
      TransformerConfig model =
          windowed(base.withExportedWindow(), options)
              .edit()
              .contextLength(
                  VisionRules.of(base.model()).isPresent() && options.contextLength() == null
                      ? base.model().contextLength()
                      : ImportChoices.contextOf(options, base.model().contextLength()))
              .build();
      Optional<ModelHistory> history = Histories.ofExport(from);
      String digest =
          NewModelDirectory.write(
              out,
              RUN + name,
              0,
              model,
              InitialWeights.create(model.layout(), options.seed()),
              Map.of(),
              base.classes());
      keep(history, digest, out);
      return model.layout().tensors().stream()
          .map(TensorSpec::name)
          .filter(tensor -> !model.isInBase(tensor) && !tensor.contains(".lora."))
          .toList();
    } catch (IllegalArgumentException e) {
      throw UserErrorException.usage(name + ": " + e.getMessage(), e);
    }
  }

  private static TransformerConfig windowed(TransformerConfig model, ImportOptions options) {
    return TextWindows.suit(model) && model.head().window() == null
        ? TextWindows.with(
            model,
            TextWindows.usual(
                model.head(), false, ImportChoices.contextOf(options, model.contextLength())))
        : model;
  }

  /** Writes the flat import of this checkpoint, and returns its digest. */
  public String writeFlat(Path out, PretrainedModel flat) throws IOException {
    LetterCase.warn(name, from);
    Optional<ModelHistory> history = Histories.ofExport(from);
    String digest = flat.write(out);
    keep(history, digest, out);
    return digest;
  }

  private static void keep(Optional<ModelHistory> history, String digest, Path out)
      throws IOException {
    if (history.isPresent()) {
      new HistoryFile(digest, history.get()).writeInto(out);
    }
  }

  private BaseImport base(ImportOptions options) {
    if (options.pooling() != null && options.pooling() != HeadRules.Pooling.FAMILY) {
      throw new IllegalArgumentException(
          "--pooling is "
              + options.pooling()
              + " but this model pools as its family does: leave it out");
    }
    try (Checkpoint checkpoint = open()) {
      Optional<TaskHead> own = checkpoint.described().heads().trained();
      HeadRules.Kind usual =
          Families.readsImages(checkpoint.family())
              ? HeadRules.Kind.CLASSIFICATION
              : Families.isEncoder(checkpoint.family())
                  ? HeadRules.Kind.MASKED_LM
                  : HeadRules.Kind.CAUSAL_LM;
      HeadRules.Kind kind =
          options.head() != null ? options.head() : own.map(TaskHead::kind).orElse(usual);
      return BaseImport.of(from, name, revision, newClasses(kind, options.classes(), own), kind);
    }
  }

  /** Null where the head has no classes, or the checkpoint's own. */
  private static List<String> newClasses(
      HeadRules.Kind kind, Integer count, Optional<TaskHead> own) {
    if (kind.languageModel() || kind == HeadRules.Kind.REGRESSION) {
      Checks.absent("--classes", count, "a --head with classes");
      return null;
    } else if (own.filter(head -> head.kind() == kind && (count == null || count == head.logits()))
        .isPresent()) {
      return null;
    }
    Checks.required("--classes", count, "a new head " + kind);
    Checks.range("--classes", count, 2, HeadRules.MAX_CLASSES);
    return IntStream.range(0, count).mapToObj(StatedClasses::placeholder).toList();
  }

  /**
   * Keeps the checkpoint inside its flat import, if that lacks tensors, positions, token types or
   * files of it.
   */
  public void keepIn(ModelDirectory imported, PretrainedModel flat) throws IOException {
    if (Files.isDirectory(from) && flat.config().head().languageModel() && hasMoreThan(flat)) {
      write(
          imported.path().resolve(SOURCE + imported.description().digest()),
          ImportOptions.DEFAULTS);
    }
  }

  private boolean hasMoreThan(PretrainedModel flat) {
    int width = flat.config().width();
    try (Checkpoint checkpoint = open()) {
      return !flat.leftOut().isEmpty()
          || checkpoint.positions() > flat.config().contextLength()
          || !Arrays.equals(checkpoint.secondType(width), new float[width])
          || Files.exists(from.resolve("modules.json"));
    }
  }

  /** The whole checkpoint that a model was imported from, as long as nothing has been trained. */
  public static Optional<ModelDirectory> sourceOf(ModelDirectory model) {
    ModelDescription description = model.description();
    if (description.config().base() != null) {
      return Optional.of(model)
          .filter(any -> description.round() == 0 && description.run().startsWith(RUN));
    }
    return Optional.of(model.path().resolve(SOURCE + description.digest()))
        .filter(Files::isDirectory)
        .map(ModelDirectory::new);
  }

  private Checkpoint open() {
    return new Checkpoint(SourceFiles.in(from));
  }
}
