package io.tributary.training.pretrained;

import io.tributary.common.config.Kinds;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.BaseVariant;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TransformerBuilder;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.training.tokens.TokenizerFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An open Hugging Face model, in a directory or as a base model's file. Its tensors are read piece
 * by piece, as they are stored. For one thread.
 */
public final class Checkpoint implements AutoCloseable {
  /** The families, with the names that transformers gives their parts. */
  public enum Family {
    BERT("bert.", "Bert"),
    GPT2("transformer.", "GPT2"),
    LLAMA("model.", "Llama"),
    QWEN2("model.", "Qwen2"),
    QWEN3("model.", "Qwen3"),
    DISTILBERT("distilbert.", "DistilBert"),
    ROBERTA("roberta.", "Roberta"),
    XLM_ROBERTA("roberta.", "XLMRoberta");

    private static final Pattern OF_A_HEAD =
        Pattern.compile("classifier|pre_classifier|score|lm_head|cls\\.|vocab_");

    private final String prefix;
    private final String className;

    Family(String prefix, String className) {
      this.prefix = prefix;
      this.className = className;
    }

    /** Its {@code model_type}. */
    public String modelType() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    boolean encoder() {
      return this != GPT2 && !likeLlama();
    }

    boolean likeLlama() {
      return this == LLAMA || this == QWEN2 || this == QWEN3;
    }

    /** The class of transformers with this head. */
    public String architecture(HeadRules head) {
      return className
          + switch (head.kind()) {
            case CAUSAL_LM -> this == GPT2 ? "LMHeadModel" : "ForCausalLM";
            case MASKED_LM -> "ForMaskedLM";
            case TOKEN_CLASSIFICATION -> "ForTokenClassification";
            case CLASSIFICATION, MULTI_LABEL, REGRESSION -> "ForSequenceClassification";
          };
    }

    /** The class of tokenizer that transformers takes where the files state none. */
    public String tokenizerClass() {
      return (this == QWEN3 ? QWEN2 : this).className + "Tokenizer";
    }

    /** The name of a checkpoint's tensor in that class. */
    public String inClass(String tensor) {
      String name = tensor.replaceFirst("\\.gamma$", ".weight").replaceFirst("\\.beta$", ".bias");
      return name.startsWith(prefix) || OF_A_HEAD.matcher(name).lookingAt() ? name : prefix + name;
    }

    /** Where the backbone's names begin; a model that was saved without a head has no prefix. */
    String prefixIn(TensorFile file) {
      return file.tensors().keySet().stream().anyMatch(name -> name.startsWith(prefix))
          ? prefix
          : "";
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

  private static final Map<String, Family> FAMILIES =
      Stream.of(Family.values()).collect(Collectors.toMap(Family::modelType, family -> family));

  /** Until a job chooses. Not full: the weights of a large model fit no flat vector. */
  private static final TuningRules UNTUNED = TuningRules.lora(8, 16, "attention.input");

  private final SourceFiles files;
  private final HuggingFaceConfig config;
  private final Family family;
  private final TensorFile tensors;
  private final PretrainedImport.Kind kind;
  private final StoredHeads heads;

  Checkpoint(SourceFiles files) {
    this(files, files.json(SourceFiles.CONFIG));
  }

  /** Without files it has only sizes, for a {@link BaseOutline}. */
  private Checkpoint(SourceFiles files, HuggingFaceConfig config) {
    this.files = files;
    this.config = config;
    this.family = family(config);
    this.tensors = files == null ? new TensorFile(config.path()) : files.tensors();
    this.heads = new StoredHeads(config, tensors, family);
    try {
      this.kind = PretrainedImport.kind(config, tensors);
    } catch (RuntimeException e) {
      tensors.close();
      throw e;
    }
  }

  static Checkpoint withoutTensors(HuggingFaceConfig config) {
    return new Checkpoint(null, config);
  }

  /** Opens a base model that {@link BaseFiles} finds. */
  public static Checkpoint of(BaseModel base) {
    return new Checkpoint(SourceFiles.packedIn(BaseFiles.locate(base)));
  }

  /** Whether the {@code config.json} of a directory names one of the families. */
  public static boolean isNative(Path directory) {
    return isNative(HuggingFaceConfig.read(directory.resolve(SourceFiles.CONFIG)));
  }

  static boolean isNative(HuggingFaceConfig config) {
    return FAMILIES.containsKey(config.text("model_type"));
  }

  static Family family(HuggingFaceConfig config) {
    return config.choice("model_type", "", FAMILIES);
  }

  StoredHeads heads() {
    return heads;
  }

  /** Whether a model without a base can have its blocks. */
  boolean isPlain() {
    return kind.variant().equals(BaseVariant.PLAIN);
  }

  /** Its family. */
  public Family family() {
    return family;
  }

  /** Most tokens that it reads at once. */
  public int positions() {
    return Math.min(
        TransformerConfig.MAX_SIZE,
        config.size(family == Family.GPT2 ? "n_positions" : "max_position_embeddings")
            - kind.variant().firstPosition());
  }

  /** The model with a head and all its positions, over the file that {@code packed} names. */
  TransformerConfig model(BaseModel packed, TaskHead head) {
    BaseModel base = Kinds.with(packed, "variant", isPlain() ? null : kind.variant());
    base = Kinds.with(base, "pooler", heads.hasPooler());
    base = Kinds.with(base, "classifier", heads.holds(head));
    TransformerConfig model = model(base, head.kind(), head.logits());
    UnknownKeys.refuse(config);
    return model;
  }

  private TransformerConfig model(BaseModel base, HeadRules.Kind head, Integer logits) {
    if (head.languageModel() && family.encoder() != (head == HeadRules.Kind.MASKED_LM)) {
      throw UserErrorException.usage(
          "%s is %s, which has no head %s: choose another model"
              .formatted(base, family.encoder() ? "an encoder" : "a decoder", head));
    }
    return PretrainedImport.checked(
        config.path(),
        () -> {
          TransformerBuilder model =
              kind.parts(new ImportOptions(null, null, null, positions(), false, 0));
          if (head != HeadRules.Kind.CAUSAL_LM) {
            model.head(head.languageModel() ? heads.masked() : HeadRules.ofFamily(head, logits));
          }
          return model
              .base(base)
              .tuning(UNTUNED)
              .tokenizer(
                  files == null
                      ? BaseOutline.NO_TOKENIZER
                      : TokenizerFile.digest(files.read(SourceFiles.TOKENIZER)))
              .build();
        });
  }

  /** The same for a job's model, which may differ from it in tuning and a shorter context only. */
  public TransformerConfig whole(TransformerConfig tuned) {
    TransformerConfig whole = model(tuned.base(), tuned.head().kind(), tuned.head().classes());
    if (!tuned.variant().equals(kind.variant())
        || tuned.contextLength() > whole.contextLength()
        || !tuned
            .edit()
            .contextLength(whole.contextLength())
            .tuning(whole.tuning())
            .head(tuned.head().layer())
            .build()
            .equals(whole)) {
      throw UserErrorException.usage(
          "the sizes or parts under model are not those of the base model %s, which has %d positions: let model.from fill them in"
              .formatted(tuned.base(), whole.contextLength()));
    }
    return whole;
  }

  /**
   * All tensors of a {@link #whole} model, also those of a new head. The shapes of the others are
   * checked.
   */
  public List<Part> parts(TransformerConfig whole) {
    return list(whole).parts();
  }

  /** Its tensors that a {@link #whole} model does not compute with, such as another head's. */
  public List<String> unused(TransformerConfig whole) {
    return list(whole).unused();
  }

  private PartList list(TransformerConfig whole) {
    PartList list = new PartList(whole, tensors);
    kind.fill(list, whole);
    heads.describe(whole, list);
    return list;
  }

  /** What BERT adds to the second text of a pair, beyond what it adds to the first; else zeros. */
  public float[] secondType(int width) {
    String types = family.prefixIn(tensors) + "embeddings.token_type_embeddings.weight";
    float[] rows = new float[2 * width];
    if (family == Family.BERT && shape(types).get(0) > 1) {
      read(types, 0, rows, rows.length);
    }
    float[] difference = new float[width];
    for (int i = 0; i < width; i++) {
      difference[i] = rows[width + i] - rows[i];
    }
    return difference;
  }

  /** The shape of a tensor as it is stored. */
  public List<Integer> shape(String tensor) {
    return tensors.shape(tensor).orElseThrow().stream().map(Math::toIntExact).toList();
  }

  /** Whether a tensor is stored as bfloat16. */
  public boolean isBfloat16(String tensor) {
    return tensors.tensors().get(tensor).type() == TensorFile.StoredTensor.NumberType.BFLOAT16;
  }

  /** Reads so many values of a tensor as float32, from its value {@code first} on. */
  public void read(String tensor, long first, float[] into, int count) {
    tensors.readValues(tensor, first, into, count);
  }

  /** Configuration, tokenizer and chat template by their file names, as they came. */
  public SortedMap<String, byte[]> smallFiles() {
    return files.smallContents();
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
