package io.tributary.common.model;

import io.tributary.common.config.Checks;
import java.util.List;
import java.util.TreeSet;

/**
 * Which tensors training may change; only these cost gradient time and travel in updates.
 *
 * @param kind default full
 * @param rank lora: r, columns of the first and rows of the second small matrix
 * @param alpha lora: the product of the two is scaled by alpha ÷ rank; default 2 · rank
 * @param targets lora: names of linear layers as in {@code attention.input}; default that one
 * @param freezeEmbeddings full: whether token and position embeddings stay; default false
 * @param freezeA lora: true keeps the first matrix at its random start (FFA-LoRA: Sun et al.,
 *     2024), so that the mean of the sites' adapters is exact; null otherwise
 * @param quantization lora with a base model: how its frozen linear layers are held; null for as
 *     they are stored
 * @param tokens lora with a base model that writes text: ids of the tokens whose rows of the
 *     embedding and of the head are trained too; null for none
 */
public record TuningRules(
    Kind kind,
    Integer rank,
    Double alpha,
    List<String> targets,
    Boolean freezeEmbeddings,
    Boolean freezeA,
    Quantization quantization,
    List<Integer> tokens) {

  /** Everything is trained. */
  public static final TuningRules FULL = builder().build();

  /** Linear layers that can have an adapter; which of them a model has depends on its parts. */
  public static final List<String> LINEAR_LAYERS =
      List.of(
          "attention.input",
          "attention.query",
          "attention.latent",
          "attention.latent-up",
          "attention.output",
          "cross.query",
          "cross.input",
          "cross.output",
          "feedforward.input",
          "feedforward.output",
          "feedforward.router",
          "head");

  /** The linear layers of a plain block: what {@code model.from} adapts by default. */
  public static final List<String> BLOCK_LAYERS =
      List.of("attention.input", "attention.output", "feedforward.input", "feedforward.output");

  private static final int MAX_RANK = 4096;
  private static final int MAX_TOKENS = 256;

  /** What is trained. */
  public enum Kind {
    /** All tensors. */
    FULL,
    /** The head alone: a classifier, or a language model's head that is not tied. */
    HEAD_ONLY,
    /** All biases, and a classifier's head (Ben Zaken et al., BitFit, 2022). */
    BIAS_ONLY,
    /** Low-rank adapters, and a classifier's head (Hu et al., LoRA, 2021). */
    LORA;

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /** How the frozen linear layers of a base model are rounded. */
  public enum Quantization {
    /** 4-bit NormalFloat with double quantization (Dettmers et al., QLoRA, 2023). */
    NF4;

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /** Fills defaults and checks that every value belongs to the kind. */
  public TuningRules {
    kind = kind == null ? Kind.FULL : kind;
    tokens = tokens == null || tokens.isEmpty() ? null : List.copyOf(new TreeSet<>(tokens));
    Checks.range(
        "the number of model.tuning.tokens", tokens == null ? 0 : tokens.size(), 0, MAX_TOKENS);
    if (kind == Kind.LORA) {
      Checks.required("model.tuning.rank", rank, "tuning.kind lora");
      Checks.range("model.tuning.rank", rank, 1, MAX_RANK);
      alpha = alpha == null ? 2.0 * rank : alpha;
      Checks.range("model.tuning.alpha", alpha, 1e-6, 1e6);
      targets = targets == null ? List.of("attention.input") : List.copyOf(targets);
      if (targets.isEmpty() || targets.stream().distinct().count() < targets.size()) {
        throw new IllegalArgumentException(
            "model.tuning.targets is " + targets + ": name at least one layer, and each once");
      }
      for (String target : targets) {
        if (!LINEAR_LAYERS.contains(target)) {
          throw new IllegalArgumentException(
              "model.tuning.targets has %s: linear layers are %s"
                  .formatted(target, String.join(", ", LINEAR_LAYERS)));
        }
      }
    } else {
      Checks.absent("model.tuning.rank", rank, "tuning.kind lora");
      Checks.absent("model.tuning.alpha", alpha, "tuning.kind lora");
      Checks.absent("model.tuning.targets", targets, "tuning.kind lora");
      Checks.absent("model.tuning.freeze-a", freezeA, "tuning.kind lora");
      Checks.absent("model.tuning.quantization", quantization, "tuning.kind lora");
      Checks.absent("model.tuning.tokens", tokens, "tuning.kind lora");
    }
    freezeA = Boolean.TRUE.equals(freezeA) ? freezeA : null; // one job, one digest

    if (kind == Kind.FULL) {
      freezeEmbeddings = freezeEmbeddings != null && freezeEmbeddings;
    } else {
      Checks.absent("model.tuning.freeze-embeddings", freezeEmbeddings, "tuning.kind full");
    }
  }

  /** Whether a model's job asks for a quantized base, which only the PyTorch engine computes. */
  public static boolean quantizesBase(ModelConfig model) {
    return model instanceof TransformerConfig transformer
        && transformer.tuning().quantization() != null;
  }

  /** Whether the first matrix of each adapter stays as it starts. */
  public boolean freezesA() {
    return freezeA != null;
  }

  /** The same adapters with A frozen. */
  public TuningRules withFrozenA() {
    return new TuningRules(
        kind, rank, alpha, targets, freezeEmbeddings, true, quantization, tokens);
  }

  /** Adapters on these layers. */
  public static TuningRules lora(int rank, double alpha, String... targets) {
    return TuningRules.builder()
        .kind(Kind.LORA)
        .rank(rank)
        .alpha(alpha)
        .targets(List.of(targets))
        .build();
  }

  /** This kind; not lora. */
  public static TuningRules of(Kind kind) {
    return builder().kind(kind).build();
  }

  /** Everything but the embeddings. */
  public static TuningRules frozenEmbeddings() {
    return builder().kind(Kind.FULL).freezeEmbeddings(true).build();
  }

  /** Returns a builder, whose callers need no change when this record gets another component. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Sets the components of {@link TuningRules} by name. A key that is not set gets the default that
   * it has in a file.
   */
  public static final class Builder {
    private Kind kind;
    private Integer rank;
    private Double alpha;
    private List<String> targets;
    private Boolean freezeEmbeddings;
    private Boolean freezeA;
    private Quantization quantization;
    private List<Integer> tokens;

    private Builder() {}

    public Builder kind(Kind kind) {
      this.kind = kind;
      return this;
    }

    public Builder rank(Integer rank) {
      this.rank = rank;
      return this;
    }

    public Builder alpha(Double alpha) {
      this.alpha = alpha;
      return this;
    }

    public Builder targets(List<String> targets) {
      this.targets = targets;
      return this;
    }

    public Builder freezeEmbeddings(Boolean freezeEmbeddings) {
      this.freezeEmbeddings = freezeEmbeddings;
      return this;
    }

    public Builder freezeA(Boolean freezeA) {
      this.freezeA = freezeA;
      return this;
    }

    public Builder quantization(Quantization quantization) {
      this.quantization = quantization;
      return this;
    }

    public Builder tokens(List<Integer> tokens) {
      this.tokens = tokens;
      return this;
    }

    /** Makes the record, with the checks of its constructor. */
    public TuningRules build() {
      return new TuningRules(
          kind, rank, alpha, targets, freezeEmbeddings, freezeA, quantization, tokens);
    }
  }
}
