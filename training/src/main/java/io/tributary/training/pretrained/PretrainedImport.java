package io.tributary.training.pretrained;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.BaseVariant;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.training.pretrained.checkpoint.CheckpointModel;
import io.tributary.training.pretrained.checkpoint.ImportOptions;
import io.tributary.training.pretrained.checkpoint.ModelKind;
import io.tributary.training.pretrained.checkpoint.StatedClasses;
import io.tributary.training.pretrained.checkpoint.UnknownKeys;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.Malformed;
import io.tributary.training.pretrained.formats.SourceFiles;
import io.tributary.training.pretrained.formats.TensorFile;
import io.tributary.training.tokens.ByteVocabulary;
import io.tributary.training.tokens.HuggingFaceTextTokenizer;
import io.tributary.training.tokens.TextTokenizer;
import io.tributary.training.tokens.TokenizerFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Brings pretrained models in: a Hugging Face directory of the BERT, GPT-2 or Llama kinds.
 *
 * <p>Files of strangers are read within bounds, and a model comes in whole or is refused by the
 * first of its parts that we do not have: an import that quietly computed something else would be
 * noticed months later, if ever.
 */
public final class PretrainedImport {
  private static final String WEIGHTS = "model.safetensors";

  private PretrainedImport() {}

  /**
   * Reads a model.
   *
   * @param from a directory
   * @throws UserErrorException naming what is missing, malformed or not supported
   */
  public static PretrainedModel read(Path from, ImportOptions options) {
    String name = from.getFileName() == null ? "" : from.getFileName().toString();
    if (Files.isDirectory(from)) {
      return directory(from, name, options);
    }
    throw new UserErrorException(
        UserErrorException.Kind.USAGE,
        from
            + (Files.exists(from) ? " is nothing that can be imported" : " does not exist")
            + ": give a directory with config.json, "
            + WEIGHTS
            + " and tokenizer.json");
  }

  private static PretrainedModel directory(Path from, String name, ImportOptions options) {
    HuggingFaceConfig config = HuggingFaceConfig.read(from.resolve("config.json"));
    SourceFiles files = SourceFiles.in(from);
    try (TensorFile file = files.tensors()) {
      ModelKind kind = CheckpointModel.kind(config, file);
      if (!kind.variant().equals(BaseVariant.PLAIN)) {
        throw config.refused(
            kind.variant().headWidth() == null || kind.variant().decoder() != null
                ? "model_type"
                : "head_dim",
            "only a base model has this checkpoint's blocks: use model.from, or `tributary model import`");
      }
      Optional<ClassifierFiles> classifier =
          options.head() == null ? ClassifierFiles.in(from) : Optional.empty();
      PretrainedModel model =
          assemble(
              config.path(),
              file,
              kind,
              from.resolve(PretrainedModel.TOKENIZER_FILE),
              files.read(SourceFiles.TOKENIZER),
              name,
              classifier.map(found -> found.in(options)).orElse(options),
              classifier);
      UnknownKeys.refuse(config);
      HeadRules head = model.config().head();
      boolean generates =
          head.kind() == HeadRules.Kind.CAUSAL_LM
              && !model.config().tokenizer().equals(TextModelConfig.BYTES);
      return model.with(
          classifier.isPresent() ? StatedClasses.stated(config, head.classes()).orElse(null) : null,
          generates ? TokenizerSettings.keptOf(files) : Map.of());
    }
  }

  private static PretrainedModel assemble(
      Path described,
      TensorFile file,
      ModelKind kind,
      Path tokenizerFile,
      byte[] tokenizerContent,
      String name,
      ImportOptions options,
      Optional<ClassifierFiles> classifier) {
    String digest;
    int tokens;
    try (TextTokenizer tokenizer =
        HuggingFaceTextTokenizer.open(
            tokenizerFile, TokenizerFile.of(tokenizerFile, tokenizerContent), List.of())) {
      digest = tokenizer.digest();
      tokens = tokenizer.vocabularySize();
    }
    // What an export of a model of bytes has beside it; back here it is the built-in one again.
    boolean builtIn = digest.equals(ByteVocabulary.digest());
    TransformerConfig config =
        configuration(described, kind, builtIn ? TextModelConfig.BYTES : digest, options);
    if (tokens > config.vocabularySize()) {
      throw Malformed.unsupported(
          tokenizerFile,
          "the tokenizer has "
              + tokens
              + " tokens but the model "
              + config.vocabularySize()
              + ": give the tokenizer that belongs to it");
    }
    WeightAssembly.rehearse(kind, file, config);
    WeightAssembly assembly = WeightAssembly.of(kind, file, config);
    classifier.ifPresent(found -> found.fill(assembly, config));
    List<String> fresh = assembly.finish(options.seed(), fresh(config));
    return new PretrainedModel(
        name,
        config,
        assembly.weights(),
        builtIn ? Map.of() : Map.of(PretrainedModel.TOKENIZER_FILE, tokenizerContent),
        null,
        fresh,
        assembly.unused());
  }

  /** A classifier is new in every fine-tuning; all else must come from the file. */
  private static Set<String> fresh(TransformerConfig config) {
    return config.head().kind() == HeadRules.Kind.CLASSIFICATION
        ? Set.of(
            ModelTensors.weight(ModelTensors.CLASSIFIER),
            ModelTensors.bias(ModelTensors.CLASSIFIER))
        : Set.of();
  }

  private static TransformerConfig configuration(
      Path described, ModelKind kind, String digest, ImportOptions options) {
    TuningRules tuning =
        options.freezeEmbeddings() ? TuningRules.frozenEmbeddings() : TuningRules.FULL;
    return Malformed.checked(
        described, () -> kind.parts(options).tuning(tuning).tokenizer(digest).build());
  }
}
