package io.tributary.training.pretrained.checkpoint;

import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.SourceFiles;
import io.tributary.training.pretrained.formats.StatedTokens;
import io.tributary.training.pretrained.formats.TensorFile;
import io.tributary.training.tokens.TokenizerFile;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.regex.Pattern;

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
    XLM_ROBERTA("roberta.", "XLMRoberta"),
    VIT("vit.", "ViT"),
    DINOV2("dinov2.", "Dinov2"),
    CAMEMBERT("roberta.", "Camembert"),
    MODERNBERT("model.", "ModernBert");

    private static final Pattern OF_A_HEAD =
        Pattern.compile("classifier|pre_classifier|score|lm_head|cls\\.|vocab_|head\\.|decoder\\.");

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

    /** The class of transformers with this head. */
    public String architecture(HeadRules head) {
      return className
          + switch (head.kind()) {
            case CAUSAL_LM -> this == GPT2 ? "LMHeadModel" : "ForCausalLM";
            case MASKED_LM -> "ForMaskedLM";
            case TOKEN_CLASSIFICATION -> "ForTokenClassification";
            case CLASSIFICATION, MULTI_LABEL, REGRESSION ->
                Families.readsImages(this) ? "ForImageClassification" : "ForSequenceClassification";
          };
    }

    /** The class of tokenizer that transformers takes where the files state none. */
    public String tokenizerClass() {
      return this == MODERNBERT
          ? "PreTrainedTokenizerFast"
          : (this == QWEN3 ? QWEN2 : this).className + "Tokenizer";
    }

    /** The name of a checkpoint's tensor in that class. */
    public String inClass(String tensor) {
      String name = tensor.replaceFirst("\\.gamma$", ".weight").replaceFirst("\\.beta$", ".bias");
      return name.startsWith(prefix) || OF_A_HEAD.matcher(name).lookingAt() ? name : prefix + name;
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
  private final Family family;
  private final TensorFile tensors;
  private final CheckpointModel described;

  public Checkpoint(SourceFiles files) {
    HuggingFaceConfig config = files.json(SourceFiles.CONFIG);
    this.files = files;
    this.family = Families.of(config);
    this.tensors = files.tensors();
    try {
      this.described =
          new CheckpointModel(
              config, files.json(SourceFiles.PROCESSOR), tensors, files::tokenizerDigest);
    } catch (RuntimeException e) {
      tensors.close();
      throw e;
    }
  }

  public CheckpointModel described() {
    return described;
  }

  /** Opens a base model that {@link BaseFiles} finds. */
  public static Checkpoint of(BaseModel base) {
    return new Checkpoint(SourceFiles.packedIn(BaseFiles.locate(base)));
  }

  /** Its family. That of Gemma 3, Mistral, SmolLM3 and Granite is Llama. */
  public Family family() {
    return family;
  }

  /** Most tokens that it reads at once. */
  public int positions() {
    return described.positions();
  }

  /**
   * The model with all its positions. A job's model may differ from it in tuning and a shorter
   * context only.
   */
  public TransformerConfig whole(TransformerConfig tuned) {
    return described.whole(tuned);
  }

  /**
   * All tensors of a {@link #whole} model, also those of a new head. The shapes of the others are
   * checked.
   */
  public List<Part> parts(TransformerConfig whole) {
    return described.list(whole).parts();
  }

  /** Its tensors that a {@link #whole} model does not compute with, such as another head's. */
  public List<String> unused(TransformerConfig whole) {
    return described.list(whole).unused();
  }

  /** What BERT adds to the second text of a pair, beyond what it adds to the first; else zeros. */
  public float[] secondType(int width) {
    String types = Families.prefixIn(family, tensors) + "embeddings.token_type_embeddings.weight";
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
