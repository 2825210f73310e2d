package io.tributary.common.model;

import io.tributary.common.config.Kinds;
import java.util.Map;

/** Changes some parts of a {@link TransformerConfig}; what fits is checked when it is built. */
public final class TransformerBuilder {
  private final Map<String, Object> parts;

  TransformerBuilder(TransformerConfig from) {
    parts = Kinds.parameters(from);
  }

  /** V. */
  public TransformerBuilder vocabularySize(int value) {
    return with("vocabulary-size", value);
  }

  /** d. */
  public TransformerBuilder width(int value) {
    return with("width", value);
  }

  /** Number of blocks. */
  public TransformerBuilder layers(int value) {
    return with("layers", value);
  }

  /** H. */
  public TransformerBuilder heads(int value) {
    return with("heads", value);
  }

  /** f. */
  public TransformerBuilder feedForwardWidth(int value) {
    return with("feed-forward-width", value);
  }

  /** T. */
  public TransformerBuilder contextLength(int value) {
    return with("context-length", value);
  }

  /** Which stacks. */
  public TransformerBuilder stack(Stack value) {
    return with("stack", value);
  }

  /** How a token knows where it stands. */
  public TransformerBuilder position(PositionRules value) {
    return with("position", value);
  }

  /** Positions of a kind that needs no number. */
  public TransformerBuilder position(PositionRules.Kind kind) {
    return position(PositionRules.of(kind));
  }

  /** Who sees whom. */
  public TransformerBuilder attention(AttentionRules value) {
    return with("attention", value);
  }

  /** How activations keep their scale. */
  public TransformerBuilder norm(NormRules value) {
    return with("norm", value);
  }

  /** Norms with the usual epsilon. */
  public TransformerBuilder norm(NormRules.Kind kind, NormRules.Place place) {
    return norm(new NormRules(kind, place, null));
  }

  /** What each position does by itself. */
  public TransformerBuilder feedForward(FeedForwardRules value) {
    return with("feed-forward", value);
  }

  /** What the last layer answers. */
  public TransformerBuilder head(HeadRules value) {
    return with("head", value);
  }

  /** Whether linear layers have biases. */
  public TransformerBuilder biases(boolean value) {
    return with("biases", value);
  }

  /** What training may change. */
  public TransformerBuilder tuning(TuningRules value) {
    return with("tuning", value);
  }

  /** Bytes, or the digest of a file. */
  public TransformerBuilder tokenizer(String value) {
    return with("tokenizer", value);
  }

  /** The frozen pretrained model, or null. */
  public TransformerBuilder base(BaseModel value) {
    return with("base", value);
  }

  /**
   * The changed configuration.
   *
   * @throws IllegalArgumentException if the parts do not fit together
   */
  public TransformerConfig build() {
    return Kinds.create(TransformerConfig.class, parts);
  }

  private TransformerBuilder with(String part, Object value) {
    parts.put(part, value);
    return this;
  }
}
