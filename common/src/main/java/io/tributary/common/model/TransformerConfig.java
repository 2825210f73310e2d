package io.tributary.common.model;

import io.tributary.common.config.Checks;
import io.tributary.common.tensor.Layout;
import java.util.regex.Pattern;

/**
 * A transformer: its sizes, and a choice for each part of its blocks.
 *
 * <p>Left to its defaults it is GPT-2's decoder (Radford et al., "Language models are unsupervised
 * multitask learners", 2019): learned positions, multi-head attention, LayerNorm before each
 * sublayer, GELU, biases, and a head tied to the token embedding. {@link TransformerLayout} says
 * which tensors follow from the choices. Combinations that make no sense are refused here, so that
 * a configuration that exists can be trained.
 *
 * @param vocabularySize V, number of token ids; 256 for bytes
 * @param width d, size of a token's vector
 * @param layers number of blocks; of each stack, if there are two
 * @param heads H, attention heads; divides {@code width}
 * @param feedForwardWidth f, inner size of the feed-forward, or of each expert
 * @param contextLength T, most tokens the model sees at once; of source and text each
 * @param stack default decoder
 * @param position how a token knows where it stands
 * @param attention who sees whom, and by which heads
 * @param norm how activations keep their scale
 * @param feedForward what each position does by itself
 * @param head what the last layer answers
 * @param biases whether linear layers of attention and feed-forward have biases; default true
 * @param tuning what training may change
 * @param tokenizer {@link TextModelConfig#BYTES} (default), or {@code sha256:} and a file's digest
 * @param base the frozen pretrained model; with one, {@link #layout} holds only what is trained
 */
public record TransformerConfig(
    int vocabularySize,
    int width,
    int layers,
    int heads,
    int feedForwardWidth,
    int contextLength,
    Stack stack,
    PositionRules position,
    AttentionRules attention,
    NormRules norm,
    FeedForwardRules feedForward,
    HeadRules head,
    Boolean biases,
    TuningRules tuning,
    String tokenizer,
    BaseModel base)
    implements TextModelConfig {

  /** Most values one of the sizes may have: keeps products within an int and errors early. */
  public static final int MAX_SIZE = 1 << 20;

  /** Most blocks: a layout has a dozen tensors for each, built before anything else is checked. */
  public static final int MAX_LAYERS = 1024;

  private static final Pattern TOKENIZER = Pattern.compile("bytes|sha256:[0-9a-f]{64}");

  /** GPT-2's decoder in these sizes. */
  public TransformerConfig(
      int vocabularySize,
      int width,
      int layers,
      int heads,
      int feedForwardWidth,
      int contextLength) {
    this(
        vocabularySize,
        width,
        layers,
        heads,
        feedForwardWidth,
        contextLength,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null,
        null);
  }

  /** Fills defaults and checks every size, and that the parts fit together. */
  public TransformerConfig(
      int vocabularySize,
      int width,
      int layers,
      int heads,
      int feedForwardWidth,
      int contextLength,
      Stack stack,
      PositionRules position,
      AttentionRules attention,
      NormRules norm,
      FeedForwardRules feedForward,
      HeadRules head,
      Boolean biases,
      TuningRules tuning,
      String tokenizer,
      BaseModel base) {
    this.base = base;
    this.vocabularySize = vocabularySize;
    this.width = width;
    this.layers = layers;
    this.heads = heads;
    this.feedForwardWidth = feedForwardWidth;
    this.contextLength = contextLength;
    this.stack = stack == null ? Stack.DECODER : stack;
    this.position = position == null ? PositionRules.LEARNED : position;
    this.attention = attention == null ? AttentionRules.MULTI_HEAD : attention;
    this.norm = norm == null ? NormRules.LAYER_NORM : norm;
    this.feedForward = feedForward == null ? FeedForwardRules.GELU : feedForward;
    this.head = head == null ? HeadRules.CAUSAL_LM : head;
    this.biases = biases == null || biases;
    this.tuning = tuning == null ? TuningRules.FULL : tuning;
    this.tokenizer = tokenizer == null ? BYTES : tokenizer;
    // Not a compact constructor, because this looks at the whole.
    requireFit();
  }

  /** Checks every size, and that the parts fit together: each refusal says why. */
  private void requireFit() {
    if (!head.languageModel() && head.classes() == null) {
      throw new IllegalArgumentException(
          "model.head.classes is missing: head.kind classification needs it, or the job's"
              + " data.label.classes");
    }
    Checks.range("model.vocabulary-size", vocabularySize, 2, MAX_SIZE);
    Checks.range("model.width", width, 1, MAX_SIZE);
    Checks.range("model.layers", layers, 1, MAX_LAYERS);
    Checks.range("model.heads", heads, 1, MAX_SIZE);
    Checks.range("model.feed-forward-width", feedForwardWidth, 1, MAX_SIZE);
    Checks.range("model.context-length", contextLength, 1, MAX_SIZE);
    if (variant().headWidth() == null && Architecture.of(this).isEmpty()) {
      requireMultiple("model.width", width, "model.heads", heads);
    }
    Checks.range("the width of all heads", (long) heads * headWidth(), 1, MAX_SIZE);
    requireTokenizer(tokenizer);
    if (base == null && feedForward.kind() == FeedForwardRules.Kind.GEGLU) {
      throw new IllegalArgumentException(
          "model.feed-forward.kind is geglu, which only a model of model.from has: choose swiglu");
    }
    requireAttention();
    requirePosition();
    requireHead();
    requireTuning();
    requireTrainedTokens();
    requireVision();
    TransformerLayout.require(this);
  }

  static void requireTokenizer(String tokenizer) {
    if (!TOKENIZER.matcher(tokenizer).matches()) {
      throw new IllegalArgumentException(
          "model.tokenizer is "
              + tokenizer
              + ": it must be bytes, or sha256: and the 64 lower-case hexadecimal digits of a"
              + " tokenizer.json");
    }
  }

  private void requireAttention() {
    if (attention.kind() == AttentionRules.Kind.GROUPED_QUERY) {
      requireMultiple(
          "model.heads", heads, "model.attention.key-value-heads", attention.keyValueHeads());
    }
    boolean latentRotary =
        attention.kind() == AttentionRules.Kind.LATENT
            && position.kind() == PositionRules.Kind.ROTARY;
    if (latentRotary && attention.latentRotaryWidth() == null) {
      throw new IllegalArgumentException(
          "model.attention.latent-rotary-width is missing: latent attention with rotary positions"
              + " needs a part of each head that carries them");
    }
    if (!latentRotary && attention.latentRotaryWidth() != null) {
      throw new IllegalArgumentException(
          ("model.attention.latent-rotary-width is %s but model.position.kind is %s: leave it out,"
                  + " or choose rotary")
              .formatted(attention.latentRotaryWidth(), position.kind()));
    }
    if (attention.tileLength() != null && position.kind() == PositionRules.Kind.RELATIVE) {
      throw new IllegalArgumentException(
          "model.attention.tile-length is "
              + attention.tileLength()
              + " but model.position.kind is relative: a learned bias needs all scores at once;"
              + " leave tile-length out, or choose rotary");
    }
  }

  private void requirePosition() {
    boolean pairs = position.kind() == PositionRules.Kind.SINUSOIDAL;
    if (pairs && width % 2 != 0) {
      throw new IllegalArgumentException(
          "model.width is " + width + ": sinusoidal positions come in pairs, make it even");
    }
    if (rotaryWidth() % 2 != 0) {
      throw new IllegalArgumentException(
          "model.width ÷ model.heads is "
              + headWidth()
              + ": rotary positions turn pairs, make it even");
    }
  }

  private void requireHead() {
    boolean fits =
        switch (stack) {
          case DECODER -> head.kind() != HeadRules.Kind.MASKED_LM;
          case ENCODER -> head.kind() != HeadRules.Kind.CAUSAL_LM;
          case ENCODER_DECODER -> head.kind() == HeadRules.Kind.CAUSAL_LM;
        };
    if (!fits) {
      throw new IllegalArgumentException(
          ("model.head.kind is %s but model.stack is %s: causal-lm goes with decoder and"
                  + " encoder-decoder, masked-lm with encoder, classification with encoder and"
                  + " decoder")
              .formatted(head.kind(), stack));
    }
    if (base == null) {
      head.requireFitWithoutBase();
    } else if (head.poolsDirectly() && stack != Stack.ENCODER) {
      throw new IllegalArgumentException(
          "model.head.pooling is %s but %s is no encoder, and classifies by its last token: leave it out"
              .formatted(head.pooling(), base));
    } else if (head.prior() != null
        && (base.classifier() || (stack != Stack.ENCODER && !head.perToken()))) {
      throw new IllegalArgumentException(
          "model.head.prior sets the bias of a new head, but that of %s %s: leave it out"
              .formatted(base, base.classifier() ? "is trained already" : "has no bias"));
    }
    if (head.pooling() == HeadRules.Pooling.FIRST && stack == Stack.DECODER) {
      throw new IllegalArgumentException(
          "model.head.pooling is first but model.stack is decoder, whose first position sees"
              + " nothing but itself: choose mean");
    }
    if (predictedTokens() > 1 && (stack != Stack.DECODER || predictedTokens() > contextLength)) {
      throw new IllegalArgumentException(
          ("model.head.predicted-tokens is %s but must be 1 with stack encoder-decoder and at most"
                  + " model.context-length (%s) with decoder")
              .formatted(predictedTokens(), contextLength));
    }
  }

  private void requireVision() {
    if (VisionRules.of(this).isEmpty()) {
      return;
    }
    if (head.perToken() || stack != Stack.ENCODER) {
      throw new IllegalArgumentException(
          "%s reads images, and has no head %s: choose the objective classification, multi-label or regression"
              .formatted(base, head.kind()));
    }
    Checks.absent("data.pairs", head.pairs(), "models of texts");
    Checks.absent("model.head.window", head.window(), "models of texts");
    Checks.absent(
        "model.tuning.tokens",
        tuning.tokens() == null || tuning.tokens().isEmpty() ? null : tuning.tokens(),
        "models of texts");
    Checks.absent(
        "model.head.pooling", head.poolsDirectly() ? head.pooling() : null, "models of texts");
    Patches.of(base)
        .ifPresent(patches ->
            Checks.range(
                "model.context-length of " + base,
                contextLength,
                patches.tokens(),
                patches.tokens()));
  }

  /** A job would train only the head, which has no tensor of its own. */
  public static final class TiedHeadException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    private TiedHeadException() {
      super(
          "model.tuning.kind is head-only but the head is the token embedding: set"
              + " model.head.tied to false, or choose another kind of fine-tuning");
    }
  }

  private void requireTuning() {
    if (base == null) {
      Checks.absent("model.tuning.quantization", tuning.quantization(), "model.from");
    }
    if (tuning.kind() == TuningRules.Kind.HEAD_ONLY && head.languageModel() && head.tied()) {
      throw new TiedHeadException();
    }
    if (tuning.kind() == TuningRules.Kind.BIAS_ONLY && !biases && !variant().inputBias()) {
      throw new IllegalArgumentException(
          "model.tuning.kind is bias-only but model.biases is false: choose lora");
    }
  }

  private void requireTrainedTokens() {
    if (tuning.tokens() == null) {
      return;
    }
    if (base == null || stack != Stack.DECODER || !head.languageModel()) {
      throw new IllegalArgumentException(
          "model.tuning.tokens is set, but it needs model.from with a decoder that writes text: leave it out");
    }
    if (tuning.targets().contains(ModelTensors.HEAD)) {
      throw new IllegalArgumentException(
          "model.tuning.tokens does not go with head in model.tuning.targets, since PEFT cannot load both: leave one out");
    }
    tuning
        .tokens()
        .forEach(id -> Checks.range("an id in model.tuning.tokens", id, 0, vocabularySize - 1));
  }

  private static void requireMultiple(String what, int value, String of, int part) {
    if (value % part != 0) {
      throw new IllegalArgumentException(
          "%s is %s but %s is %s: %s must be a multiple of %s"
              .formatted(
                  what,
                  value,
                  of,
                  part,
                  what.substring(what.indexOf('.') + 1),
                  of.substring(of.lastIndexOf('.') + 1)));
    }
  }

  /**
   * A transformer by name.
   *
   * @throws IllegalArgumentException naming the known presets, if there is none of that name
   */
  public static TransformerConfig preset(String name) {
    if (ModelPresets.config(name) instanceof TransformerConfig transformer) {
      return transformer;
    }
    throw new IllegalArgumentException("model.preset is " + name + ", which is not a transformer");
  }

  /** A builder that starts with all of this. */
  public TransformerBuilder edit() {
    return new TransformerBuilder(this);
  }

  /** The same model for another vocabulary. */
  public TransformerConfig withVocabularySize(int size) {
    return edit().vocabularySize(size).build();
  }

  /** s, size of one attention head. */
  public int headWidth() {
    return variant().headWidth() == null ? width / heads : variant().headWidth();
  }

  /** H·s, the width of all queries; d unless the heads have a width of their own. */
  public int attentionWidth() {
    return heads * headWidth();
  }

  /** What is special in the base model's family; never null. */
  public BaseVariant variant() {
    return base == null || base.variant() == null ? BaseVariant.PLAIN : base.variant();
  }

  /** Number of heads that have keys and values of their own. */
  public int keyValueHeads() {
    return switch (attention.kind()) {
      case MULTI_HEAD, LATENT -> heads;
      case MULTI_QUERY -> 1;
      case GROUPED_QUERY -> attention.keyValueHeads();
    };
  }

  /** Columns of a head that positions turn: its whole width, or the latent kind's shared part. */
  public int rotaryWidth() {
    if (position.kind() != PositionRules.Kind.ROTARY) {
      return 0;
    }
    return attention.kind() == AttentionRules.Kind.LATENT
        ? attention.latentRotaryWidth()
        : headWidth();
  }

  /** Whether later positions are hidden in the stack that answers. */
  public boolean causal() {
    return stack != Stack.ENCODER;
  }

  @Override
  public Layout layout() {
    return base == null ? wholeLayout() : TransformerLayout.trainedOf(this);
  }

  /** All tensors that the model computes with, also the frozen ones of its base. */
  public Layout wholeLayout() {
    return TransformerLayout.of(this);
  }

  /**
   * Whether the base has a tensor. If that is trained too, {@link #layout} holds what is added to
   * it, which starts at zero: so nobody needs the base to make or aggregate a model.
   */
  public boolean isInBase(String tensor) {
    if (base != null && base.architecture() != null) {
      return base.architecture().holds(tensor);
    }
    return base != null
        && !tensor.contains(".lora.")
        && (base.classifier() || !tensor.startsWith(ModelTensors.CLASSIFIER))
        && (base.pooler() || !tensor.startsWith(ModelTensors.POOLER));
  }

  @Override
  public long widestActivation() {
    long inner = (long) feedForwardWidth * (feedForward.gated() ? 2 : 1);
    if (feedForward.kind() == FeedForwardRules.Kind.EXPERTS) {
      inner *= feedForward.topK();
    }
    long outputs =
        head.languageModel() ? (long) vocabularySize * Math.max(1, predictedTokens()) : 1;
    return Math.max(outputs, Math.max(3L * width, inner));
  }

  @Override
  public long attentionScores() {
    long keys =
        attention.tileLength() == null
            ? contextLength
            : Math.min(contextLength, attention.tileLength());
    return (long) heads * contextLength * keys;
  }

  /** How many next tokens each position predicts; 0 without a causal head. */
  public int predictedTokens() {
    return head.predictedTokens() == null ? 0 : head.predictedTokens();
  }
}
