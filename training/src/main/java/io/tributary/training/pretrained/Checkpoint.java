package io.tributary.training.pretrained;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.tokens.TokenizerFile;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * An open Hugging Face model, in a directory or as a base model's file. Its tensors are read piece
 * by piece, as they are stored. For one thread.
 */
public final class Checkpoint implements AutoCloseable {
  /** The families, with the names that transformers gives their parts. */
  public enum Family {
    BERT("bert.", "classifier", "BertForSequenceClassification", "BertForMaskedLM"),
    GPT2("transformer.", "score", "GPT2ForSequenceClassification", "GPT2LMHeadModel"),
    LLAMA("model.", "score", "LlamaForSequenceClassification", "LlamaForCausalLM");

    private final String prefix;
    private final String classifier;
    private final String classifierClass;
    private final String languageModelClass;

    Family(String prefix, String classifier, String classifierClass, String languageModelClass) {
      this.prefix = prefix;
      this.classifier = classifier;
      this.classifierClass = classifierClass;
      this.languageModelClass = languageModelClass;
    }

    /** The class of transformers with this head. */
    public String architecture(HeadRules head) {
      return head.languageModel() ? languageModelClass : classifierClass;
    }

    /** The name of a checkpoint's tensor in that class. */
    public String inClass(String tensor) {
      String name = tensor.replaceFirst("\\.gamma$", ".weight").replaceFirst("\\.beta$", ".bias");
      return Stream.of(prefix, classifier + ".", "lm_head.").anyMatch(name::startsWith)
          ? name
          : prefix + name;
    }
  }

  /** How a tensor of the checkpoint lies in ours. */
  public enum Form {
    /** As some of its columns; a vector is one row. */
    PLAIN,
    /** The same, but stored (out, in). */
    TRANSPOSED,
    /** Its first row is added to every row of ours. */
    ADDED_ROW
  }

  /** One tensor of the checkpoint, and the columns of ours that it fills. */
  public record Part(String theirs, String ours, int firstColumn, int columns, Form form) {}

  private final SourceFiles files;
  private final HuggingFaceConfig config;
  private final Family family;
  private final TensorFile tensors;
  private final PretrainedImport.Kind kind;

  Checkpoint(SourceFiles files) {
    this.files = files;
    this.config = files.json(SourceFiles.CONFIG);
    this.family = family(config);
    this.tensors = files.tensors();
    try {
      this.kind = PretrainedImport.kind(config, tensors);
    } catch (RuntimeException e) {
      tensors.close();
      throw e;
    }
  }

  /** Opens a base model that {@link BaseFiles} finds. */
  public static Checkpoint of(BaseModel base) {
    return new Checkpoint(SourceFiles.packedIn(BaseFiles.locate(base)));
  }

  static Family family(HuggingFaceConfig config) {
    return config.choice(
        "model_type", "", Map.of("bert", Family.BERT, "gpt2", Family.GPT2, "llama", Family.LLAMA));
  }

  /** Its family. */
  public Family family() {
    return family;
  }

  /** Most tokens that it reads at once. */
  public int positions() {
    return Math.min(
        TransformerConfig.MAX_SIZE,
        config.size(family == Family.GPT2 ? "n_positions" : "max_position_embeddings"));
  }

  /**
   * The model with all its positions: a classifier of so many classes, or with null a language
   * model.
   */
  TransformerConfig model(BaseModel base, Integer classes) {
    TransformerConfig plain =
        PretrainedImport.configuration(
            config.path(),
            kind,
            TokenizerFile.digest(files.read(SourceFiles.TOKENIZER)),
            new ImportOptions(null, null, null, positions(), false, 0));
    if (classes == null && family == Family.BERT) {
      throw UserErrorException.usage(
          base
              + " is an encoder, which is fine-tuned as a classifier: state data.classes, or let `tributary job new` draft the job from labelled texts");
    }
    return plain
        .edit()
        .base(base)
        .head(
            classes == null
                ? plain.head()
                : HeadRules.classification(classes, HeadRules.Pooling.FAMILY))
        .build();
  }

  /** The same for a job's model, which may differ from it in tuning and a shorter context only. */
  public TransformerConfig whole(TransformerConfig tuned) {
    TransformerConfig whole = model(tuned.base(), tuned.head().classes());
    if (tuned.contextLength() > whole.contextLength()
        || !tuned
            .edit()
            .contextLength(whole.contextLength())
            .tuning(whole.tuning())
            .build()
            .equals(whole)) {
      throw UserErrorException.usage(
          "the sizes or parts under model are not those of the base model %s, which has %d positions: let model.from fill them in"
              .formatted(tuned.base(), whole.contextLength()));
    }
    return whole;
  }

  /**
   * The classes of its trained head; none unless {@code architectures} says that it picks one class
   * for a text.
   */
  List<String> classes() {
    List<Long> shape = tensors.shape(family.classifier + ".weight").orElse(List.of());
    if (shape.size() != 2
        || shape.get(0) < 2
        || shape.get(0) > HeadRules.MAX_CLASSES
        || !config.keys().path("architectures").path(0).asText().equals(family.classifierClass)
        || !List.of("", "single_label_classification")
            .contains(config.has("problem_type") ? config.text("problem_type") : "")) {
      return List.of();
    }
    return ClassNames.of(config, Math.toIntExact(shape.get(0)));
  }

  boolean hasPooler() {
    return tensors.shape(pooler() + ".weight").isPresent();
  }

  private String pooler() {
    return (tensors.shape("pooler.dense.weight").isPresent() ? "" : family.prefix) + "pooler.dense";
  }

  /**
   * All tensors of a {@link #whole} model, also those of a new head. The shapes of the others are
   * checked.
   */
  public List<Part> parts(TransformerConfig whole) {
    PartList list = new PartList(whole, tensors);
    kind.fill(list, whole);
    list.linearIfThere(pooler(), ModelTensors.POOLER);
    list.linearIfThere(family.classifier, ModelTensors.CLASSIFIER);
    return list.parts();
  }

  /** The shape of a tensor as it is stored. */
  public List<Integer> shape(String tensor) {
    return tensors.shape(tensor).orElseThrow().stream().map(Math::toIntExact).toList();
  }

  /** Reads so many values of a tensor as float32, from its value {@code first} on. */
  public void read(String tensor, long first, float[] into, int count) {
    tensors.readValues(tensor, first, into, count);
  }

  /** Configuration, tokenizer and chat template by their file names, as they came. */
  public SortedMap<String, byte[]> smallFiles() {
    SortedMap<String, byte[]> all = new TreeMap<>();
    files.small().forEach(name -> all.put(name, files.read(name)));
    return all;
  }

  /** Its tokenizer's file, with the special tokens that the model states. */
  public TokenizerFile tokenizer() {
    return StatedTokens.tokenizer(files);
  }

  @Override
  public void close() {
    tensors.close();
  }
}
