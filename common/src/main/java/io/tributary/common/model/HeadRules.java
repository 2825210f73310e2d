package io.tributary.common.model;

import io.tributary.common.config.Checks;
import io.tributary.common.tensor.Initializer;
import java.util.List;

/**
 * What the last layer answers.
 *
 * @param kind default causal-lm
 * @param tied language models: whether the head is the token embedding, transposed; default true
 * @param pooling classification: which vector stands for the sequence; default mean
 * @param classes the logits of a head that is no language model's; in a job they follow from the
 *     names of the classes
 * @param predictedTokens causal-lm: how many next tokens each position predicts, each further one
 *     by a block of its own (Gloeckle et al., "Better and faster large language models via
 *     multi-token prediction", 2024); default 1
 * @param pairs true if it reads two texts at once; from a job's {@code data.pairs}
 * @param mean regression: the label that a logit of 0 stands for; from a job's {@code data.label}
 * @param deviation regression: how much of the label one unit of the logit stands for
 * @param prior the share of each class that a new head answers before any training; null for equal
 *     ones
 * @param window a text with more tokens than this, or than the context, is read in several windows.
 *     With null, a classifier cuts it off
 * @param prefix a text that a classifier reads in each window, after the opening special token
 */
public record HeadRules(
    Kind kind,
    Boolean tied,
    Pooling pooling,
    Integer classes,
    Integer predictedTokens,
    Boolean pairs,
    Double mean,
    Double deviation,
    List<Double> prior,
    Integer window,
    String prefix) {
  /** The next token, by the token embedding. */
  public static final HeadRules CAUSAL_LM = builder().build();

  /** Most classes. */
  public static final int MAX_CLASSES = 10_000;

  private static final int MAX_PREDICTED_TOKENS = 8;
  private static final int MAX_PREFIX_CHARS = 500;

  /** What is answered. */
  public enum Kind {
    /** The next token at each position. */
    CAUSAL_LM,
    /** The token behind each mask (Devlin et al., 2019). */
    MASKED_LM,
    /** The class of the sequence. */
    CLASSIFICATION,
    /** A tag for each word, such as those that mark entities. */
    TOKEN_CLASSIFICATION,
    /** For each class, whether the sequence has it. */
    MULTI_LABEL,
    /** One number for the sequence. */
    REGRESSION;

    /** Whether it answers with tokens. */
    public boolean languageModel() {
      return this == CAUSAL_LM || this == MASKED_LM;
    }

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /** Which vector stands for a sequence. */
  public enum Pooling {
    /** The mean of all present positions. Over a base model it is layer-normalized. */
    MEAN,
    /** The first position's: BERT's [CLS]. */
    FIRST,
    /**
     * As transformers does for the base model's family: BERT's first position through its pooler, a
     * decoder's last position.
     */
    FAMILY;

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /** Fills defaults and checks that every value belongs to the kind. */
  public HeadRules {
    kind = kind == null ? Kind.CAUSAL_LM : kind;
    if (!kind.languageModel()) {
      Checks.absent("model.head.tied", tied, "head.kind causal-lm and masked-lm");
      if (kind != Kind.CLASSIFICATION
          && (pooling == null
              || (kind == Kind.TOKEN_CLASSIFICATION && pooling != Pooling.FAMILY))) {
        throw needsBase(kind);
      }
      pooling = pooling == null ? Pooling.MEAN : pooling;
      if (kind == Kind.REGRESSION) {
        classes = classes == null ? 1 : classes;
        Checks.range("model.head.classes", classes, 1, 1);
      } else if (classes != null) {
        Checks.range("model.head.classes", classes, 2, MAX_CLASSES);
      }
    } else {
      tied = tied == null || tied;
      Checks.absent("model.head.pooling", pooling, "head.kind classification");
      Checks.absent("model.head.classes", classes, "head.kind classification");
    }
    if (kind == Kind.CAUSAL_LM) {
      predictedTokens = predictedTokens == null ? 1 : predictedTokens;
      Checks.range("model.head.predicted-tokens", predictedTokens, 1, MAX_PREDICTED_TOKENS);
    } else {
      Checks.absent("model.head.predicted-tokens", predictedTokens, "head.kind causal-lm");
    }
    prior = prior == null || prior.isEmpty() ? null : checkedPrior(prior, kind, classes);
    pairs = Boolean.TRUE.equals(pairs) ? true : null;
    if (pooling == null || kind == Kind.TOKEN_CLASSIFICATION) {
      Checks.absent(
          "data.pairs", pairs, "classification, multi-label and regression with model.from");
    }
    if (pairs != null) {
      Checks.absent("model.head.window", window, "models of single texts");
    } else if (window != null) {
      Checks.range("model.head.window", window, 1, TransformerConfig.MAX_SIZE);
    }
    prefix = prefix == null || prefix.isBlank() ? null : prefix;
    if (kind.languageModel() || kind == Kind.TOKEN_CLASSIFICATION || pairs != null) {
      Checks.absent(
          "model.head.prefix",
          prefix,
          "classification, multi-label and regression of single texts");
    } else if (prefix != null) {
      Checks.range("the length of model.head.prefix", prefix.length(), 1, MAX_PREFIX_CHARS);
      if (window == null) {
        throw new IllegalArgumentException(
            "model.head.prefix needs a pretrained model of texts with a model.head.window: set one, or prefix: \"\" for no prefix");
      }
    }
    if (kind != Kind.REGRESSION) {
      Checks.absent(
          "the scaling of data.label", mean != null ? mean : deviation, "objective: regression");
    } else if (mean != null || deviation != null) {
      Feature unusedChecked = new Label("label", null, null, mean, deviation, null).column();
    }
  }

  private static List<Double> checkedPrior(List<Double> shares, Kind kind, Integer classes) {
    if (kind != Kind.CLASSIFICATION && kind != Kind.TOKEN_CLASSIFICATION) {
      Checks.absent("model.head.prior", shares, "classification and token-classification");
    }
    if (classes != null && shares.size() != classes) {
      throw new IllegalArgumentException(
          "model.head.prior has %d shares but there are %d classes: set one for each, in their order"
              .formatted(shares.size(), classes));
    }
    for (Double share : shares) {
      Checks.required("a share in model.head.prior", share);
      Checks.range("a share in model.head.prior", share, 1e-6, 1);
    }
    return List.copyOf(shares);
  }

  /** The first bias of a new head. */
  Initializer firstBias() {
    return prior == null
        ? new Initializer.Zeros()
        : new Initializer.Values(prior.stream().map(StrictMath::log).toList());
  }

  /** A language model's. */
  public static HeadRules languageModel(Kind kind, boolean tied) {
    return builder().kind(kind).tied(tied).build();
  }

  /** A classifier's. */
  public static HeadRules classification(int classes, Pooling pooling) {
    return HeadRules.builder().kind(Kind.CLASSIFICATION).pooling(pooling).classes(classes).build();
  }

  /** Predicts several next tokens, by the token embedding. */
  public static HeadRules predicting(int tokens) {
    return HeadRules.builder().kind(Kind.CAUSAL_LM).tied(true).predictedTokens(tokens).build();
  }

  /** Whether it answers with tokens. */
  public boolean languageModel() {
    return kind.languageModel();
  }

  /** The head that transformers puts on a base model's family, with so many logits. */
  public static HeadRules ofFamily(Kind kind, int outputs) {
    return HeadRules.builder().kind(kind).pooling(Pooling.FAMILY).classes(outputs).build();
  }

  /** Whether it answers at each position, and not once for a sequence. */
  public boolean perToken() {
    return languageModel() || kind == Kind.TOKEN_CLASSIFICATION;
  }

  /** Whether it is one linear layer on the mean or on the first position, without a pooler. */
  public boolean poolsDirectly() {
    return pooling == Pooling.MEAN || pooling == Pooling.FIRST;
  }

  /** Refuses what only the engines of pretrained models compute. */
  void requireFitWithoutBase() {
    if (pooling == Pooling.FAMILY) {
      throw new IllegalArgumentException(
          "model.head.pooling is family but must be mean or first without model.from: leave it out");
    }
    Checks.absent("model.head.prior", prior, "jobs with model.from");
    Checks.absent("model.head.window", window, "jobs with model.from");
    Checks.absent(
        "data.pairs", pairs, "classification, multi-label and regression with model.from");
    if (needsAnnotations()) {
      throw needsBase(kind);
    }
  }

  private static IllegalArgumentException needsBase(Kind kind) {
    return new IllegalArgumentException(
        "model.head.kind is %s, which needs a pretrained model: set model.from and objective: %s"
            .formatted(kind, kind));
  }

  /** Whether a target is one real number for each logit, and not the index of a logit. */
  public boolean realTargets() {
    return kind == Kind.MULTI_LABEL || kind == Kind.REGRESSION;
  }

  /** Whether its data is more than single texts with at most one class each. */
  public boolean needsAnnotations() {
    return pairs != null || realTargets() || kind == Kind.TOKEN_CLASSIFICATION;
  }

  /** {@link #mean}, or 0. */
  public double centre() {
    return mean == null ? 0 : mean;
  }

  /** {@link #deviation}, or 1. */
  public double spread() {
    return deviation == null ? 1 : deviation;
  }

  /** The layer alone, as a checkpoint describes it: without what a job adds. */
  public HeadRules layer() {
    return HeadRules.builder()
        .kind(kind)
        .tied(tied)
        .pooling(pooling)
        .classes(classes)
        .predictedTokens(predictedTokens)
        .build();
  }

  /** Returns a builder, whose callers need no change when this record gets another component. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Sets the components of {@link HeadRules} by name. A key that is not set gets the default that
   * it has in a file.
   */
  public static final class Builder {
    private Kind kind;
    private Boolean tied;
    private Pooling pooling;
    private Integer classes;
    private Integer predictedTokens;
    private Boolean pairs;
    private Double mean;
    private Double deviation;
    private List<Double> prior;
    private Integer window;
    private String prefix;

    private Builder() {}

    public Builder kind(Kind kind) {
      this.kind = kind;
      return this;
    }

    public Builder tied(Boolean tied) {
      this.tied = tied;
      return this;
    }

    public Builder pooling(Pooling pooling) {
      this.pooling = pooling;
      return this;
    }

    public Builder classes(Integer classes) {
      this.classes = classes;
      return this;
    }

    public Builder predictedTokens(Integer predictedTokens) {
      this.predictedTokens = predictedTokens;
      return this;
    }

    public Builder pairs(Boolean pairs) {
      this.pairs = pairs;
      return this;
    }

    public Builder mean(Double mean) {
      this.mean = mean;
      return this;
    }

    public Builder deviation(Double deviation) {
      this.deviation = deviation;
      return this;
    }

    public Builder prior(List<Double> prior) {
      this.prior = prior;
      return this;
    }

    public Builder window(Integer window) {
      this.window = window;
      return this;
    }

    public Builder prefix(String prefix) {
      this.prefix = prefix;
      return this;
    }

    /** Makes the record, with the checks of its constructor. */
    public HeadRules build() {
      return new HeadRules(
          kind,
          tied,
          pooling,
          classes,
          predictedTokens,
          pairs,
          mean,
          deviation,
          prior,
          window,
          prefix);
    }
  }
}
