package io.tributary.training.pretrained.checkpoint;

import io.tributary.common.model.BaseVariant;
import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.NormRules;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerBuilder;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.mapping.BertTensors;
import io.tributary.training.mapping.TensorMapping;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.TensorFile;
import java.util.Map;

/**
 * BERT (Devlin et al., 2019): learned positions, a norm after the embeddings and after each
 * sublayer. {@link BertTensors} says which tensor goes where.
 *
 * <p>RoBERTa, XLM-R, CamemBERT and DistilBERT have the same blocks. Their heads are {@code
 * StoredHeads}.
 */
final class BertKind implements ModelKind {
  static final Map<String, FeedForwardRules.Kind> ACTIVATIONS =
      Map.of(
          "gelu", FeedForwardRules.Kind.GELU_ERF,
          "gelu_new", FeedForwardRules.Kind.GELU,
          "gelu_pytorch_tanh", FeedForwardRules.Kind.GELU);

  /**
   * What a file of BERT's kind says of itself.
   *
   * @param vocabularySize V
   * @param width d
   * @param layers number of blocks
   * @param heads H
   * @param feedForwardWidth f
   * @param positions most positions
   * @param epsilon of all norms
   * @param activation gelu by tanh or by the error function
   */
  record Sizes(
      int vocabularySize,
      int width,
      int layers,
      int heads,
      int feedForwardWidth,
      int positions,
      double epsilon,
      FeedForwardRules.Kind activation) {}

  private final Sizes sizes;
  private final BertTensors tensors;
  private final BaseVariant variant;

  private BertKind(Sizes sizes, BertTensors tensors, BaseVariant variant) {
    this.variant = variant;
    this.sizes = sizes;
    this.tensors = tensors;
  }

  /** From {@code config.json} of an encoder. */
  public static ModelKind of(HuggingFaceConfig config, TensorFile file, Checkpoint.Family family) {
    config.choice("position_embedding_type", "absolute", Map.of("absolute", true));
    config.requireOff("is_decoder", "a decoder of BERT's kind");
    config.requireOff("add_cross_attention", "cross-attention in BERT");
    config.requireAbsent("embedding_size", "an embedding of another width");
    String prefix = Families.prefixIn(family, file);
    boolean old = file.tensors().containsKey(prefix + "embeddings.LayerNorm.gamma");
    if (family == Checkpoint.Family.DISTILBERT) {
      return distilled(config, BertTensors.named(prefix, old).ofDistilBert());
    }
    Integer padding =
        family == Checkpoint.Family.BERT ? null : (int) config.number("pad_token_id", 1);
    return new BertKind(
        new Sizes(
            config.size("vocab_size"),
            config.size("hidden_size"),
            config.size("num_hidden_layers"),
            config.size("num_attention_heads"),
            config.size("intermediate_size"),
            config.size("max_position_embeddings"),
            config.number("layer_norm_eps", 1e-12),
            config.choice("hidden_act", "gelu", ACTIVATIONS)),
        BertTensors.named(prefix, old),
        new BaseVariant(
            false,
            false,
            null,
            null,
            padding,
            false,
            family == Checkpoint.Family.CAMEMBERT ? true : null,
            null,
            null));
  }

  private static ModelKind distilled(HuggingFaceConfig config, BertTensors tensors) {
    return new BertKind(
        new Sizes(
            config.size("vocab_size"),
            config.size("dim"),
            config.size("n_layers"),
            config.size("n_heads"),
            config.size("hidden_dim"),
            config.size("max_position_embeddings"),
            1e-12,
            config.choice("activation", "gelu", ACTIVATIONS)),
        tensors,
        new BaseVariant(false, false, null, null, null, true, null, null, null));
  }

  @Override
  public BaseVariant variant() {
    return variant;
  }

  @Override
  public TransformerBuilder parts(ImportOptions options) {
    HeadRules masked = HeadRules.languageModel(HeadRules.Kind.MASKED_LM, true);
    // The sizes are checked when it is built: with a base, they have other bounds.
    return new TransformerConfig(2, 1, 1, 1, 1, ImportChoices.contextOf(options, sizes.positions()))
        .edit()
        .vocabularySize(sizes.vocabularySize())
        .width(sizes.width())
        .layers(sizes.layers())
        .heads(sizes.heads())
        .feedForwardWidth(sizes.feedForwardWidth())
        .stack(Stack.ENCODER)
        .norm(new NormRules(NormRules.Kind.LAYER_NORM, NormRules.Place.AFTER, sizes.epsilon()))
        .feedForward(FeedForwardRules.of(sizes.activation()))
        .head(ImportChoices.headOr(options, masked));
  }

  @Override
  public void fill(TensorMapping to, TransformerConfig config) {
    tensors.describe(config, to);
    to.ignore(tensors.prefix() + "embeddings.position_ids"); // 0, 1, 2 …
    to.ignore("cls.predictions.decoder.weight"); // the token embedding again
  }
}
