package io.tributary.training.pretrained.internal.families;

import io.tributary.common.model.BaseVariant;
import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.NormRules;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerBuilder;
import io.tributary.common.model.TransformerConfig;
import io.tributary.training.mapping.BertTensors;
import io.tributary.training.mapping.TensorMapping;
import io.tributary.training.pretrained.Checkpoint;
import io.tributary.training.pretrained.ImportOptions;
import io.tributary.training.pretrained.internal.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.internal.formats.Malformed;
import io.tributary.training.pretrained.internal.formats.OnnxFile;
import io.tributary.training.pretrained.internal.formats.OnnxGraph;
import io.tributary.training.pretrained.internal.formats.TensorFile;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * BERT (Devlin et al., 2019): learned positions, a norm after the embeddings and after each
 * sublayer. {@link BertTensors} says which tensor goes where.
 *
 * <p>RoBERTa, XLM-R, CamemBERT and DistilBERT have the same blocks. Their heads are {@code
 * StoredHeads}.
 */
public final class BertKind implements ModelKind {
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
            null));
  }

  /**
   * From an ONNX file with BERT's names. Number of heads, epsilon and activation stand in its graph
   * only, and are read from there.
   */
  public static ModelKind of(OnnxFile onnx) {
    TensorFile file = onnx.tensors();
    List<Long> words = matrix(file, "embeddings.word_embeddings.weight");
    List<Long> positions = matrix(file, "embeddings.position_embeddings.weight");
    int layers = 0;
    while (file.tensors().containsKey(layer(layers) + "intermediate.dense.bias")) {
      layers++;
    }
    if (layers == 0) {
      throw missing(file, layer(0) + "intermediate.dense.bias");
    }
    long inner = file.tensors().get(layer(0) + "intermediate.dense.bias").size();
    for (long size : List.of(words.get(0), words.get(1), positions.get(0), inner)) {
      if (size < 1 || size > Integer.MAX_VALUE) {
        throw Malformed.unsupported(file.path(), "a tensor has " + size + " rows or columns");
      }
    }
    OnnxGraph graph = onnx.graph();
    if (graph.nodes("Erf").size() != layers) {
      throw Malformed.unsupported(
          file.path(),
          "its graph has "
              + graph.nodes("Erf").size()
              + " error functions for "
              + layers
              + " layers: an activation other than GELU (by erf) is not supported");
    }
    Sizes sizes =
        new Sizes(
            words.get(0).intValue(),
            words.get(1).intValue(),
            layers,
            heads(file, graph),
            (int) inner,
            positions.get(0).intValue(),
            epsilon(file, graph),
            FeedForwardRules.Kind.GELU_ERF);
    return new BertKind(
        sizes,
        BertTensors.anonymous(
            bias ->
                graph
                    .matrixOfBias(bias)
                    .orElseThrow(
                        () ->
                            Malformed.unsupported(
                                file.path(),
                                "no matrix product goes with " + Malformed.shown(bias)))),
        BaseVariant.PLAIN);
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
        new BaseVariant(false, false, null, null, null, true));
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

  private static String layer(int layer) {
    return "encoder.layer." + layer + ".";
  }

  private static List<Long> matrix(TensorFile file, String name) {
    return file.shape(name)
        .filter(shape -> shape.size() == 2)
        .orElseThrow(() -> missing(file, name));
  }

  private static RuntimeException missing(TensorFile file, String name) {
    return Malformed.unsupported(
        file.path(), "the matrix " + name + " is missing: only models of BERT's kind are read");
  }

  /** Keys are reshaped to (batch, positions, heads, head width). */
  private static int heads(TensorFile file, OnnxGraph graph) {
    return graph.consumers(layer(0) + "attention.self.key.bias", "Add").stream()
        .flatMap(sum -> graph.consumers(sum.outputs().get(0), "Reshape").stream())
        .filter(reshape -> reshape.inputs().size() == 2)
        .flatMap(reshape -> graph.producer(reshape.inputs().get(1)).stream())
        .filter(shape -> shape.operation().equals("Concat") && shape.inputs().size() == 4)
        .flatMap(shape -> graph.producer(shape.inputs().get(2)).stream().map(node -> shape))
        .flatMap(shape -> constant(graph, shape.inputs().get(2)).stream())
        .filter(heads -> heads >= 1 && heads <= Integer.MAX_VALUE)
        .map(Long::intValue)
        .findFirst()
        .orElseThrow(
            () ->
                Malformed.unsupported(
                    file.path(), "its graph does not say how many heads layer 0 has"));
  }

  /** Exporters put a constant through an Unsqueeze. */
  private static Optional<Long> constant(OnnxGraph graph, String name) {
    return graph
        .integer(name)
        .or(
            () ->
                graph
                    .producer(name)
                    .filter(node -> node.operation().equals("Unsqueeze"))
                    .flatMap(node -> graph.integer(node.inputs().get(0))));
  }

  /** What is added before a root is taken; the same in every norm. */
  private static double epsilon(TensorFile file, OnnxGraph graph) {
    List<Float> found =
        graph.nodes("Sqrt").stream()
            .flatMap(root -> graph.producer(root.inputs().get(0)).stream())
            .filter(sum -> sum.operation().equals("Add"))
            .flatMap(sum -> sum.inputs().stream())
            .flatMap(term -> graph.single(term).stream())
            .distinct()
            .toList();
    if (found.size() != 1) {
      throw Malformed.unsupported(
          file.path(),
          "its graph has " + found.size() + " different epsilons in its norms, not one");
    }
    // As short as its decimal form: 1e-12 and not the single nearest to it.
    return Double.parseDouble(Float.toString(found.get(0)));
  }
}
