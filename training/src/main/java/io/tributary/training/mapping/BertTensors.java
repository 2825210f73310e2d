package io.tributary.training.mapping;

import io.tributary.common.model.BlockTensors;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TransformerConfig;
import java.util.List;

/**
 * Names and places of BERT's tensors: queries, keys and values are matrices of their own, and the
 * embedding of token type 0, which every text of one part has everywhere, is added to each
 * position's.
 *
 * @param prefix where names begin: {@code bert.} in files of a model with a head, else nothing
 * @param gain how a norm's gain is called
 * @param shift how a norm's bias is called
 * @param distilled whether blocks are named as in DistilBERT, which has no token types
 */
public record BertTensors(String prefix, String gain, String shift, boolean distilled) {
  /** Segments that a text may have. */
  public static final int TOKEN_TYPES = 2;

  private static final String BIAS = ".bias";
  private static final String WEIGHT = ".weight";

  /** Files of the bare model as Hugging Face writes them. */
  public static final BertTensors BARE = named("", false);

  /**
   * Files as PyTorch writes them: matrices are named after their biases and stored (out, in).
   *
   * @param old whether norms are named as before 2020: gamma and beta
   */
  public static BertTensors named(String prefix, boolean old) {
    return new BertTensors(prefix, old ? ".gamma" : WEIGHT, old ? ".beta" : BIAS, false);
  }

  /** The same by DistilBERT's names. */
  public BertTensors ofDistilBert() {
    return new BertTensors(prefix, gain, shift, true);
  }

  /** Tells a model's tensors. */
  public void describe(TransformerConfig model, TensorMapping to) {
    int width = model.width();
    String embeddings = prefix + "embeddings.";
    to.matrix(embeddings + "word_embeddings.weight", ModelTensors.TOKEN_EMBEDDING, false);
    to.rows(embeddings + "position_embeddings.weight", ModelTensors.POSITION_EMBEDDING);
    if (!distilled) {
      to.firstRowAdded(
          embeddings + "token_type_embeddings.weight",
          ModelTensors.POSITION_EMBEDDING,
          TOKEN_TYPES);
    }
    norm(to, embeddings + "LayerNorm", ModelTensors.EMBEDDING_NORM);
    for (int layer = 0; layer < model.layers(); layer++) {
      String from = prefix + (distilled ? "transformer.layer." : "encoder.layer.") + layer + ".";
      BlockTensors names = ModelTensors.layer(layer);
      List<String> parts =
          distilled ? List.of("q_lin", "k_lin", "v_lin") : List.of("query", "key", "value");
      for (int part = 0; part < parts.size(); part++) {
        String theirs = from + (distilled ? "attention." : "attention.self.") + parts.get(part);
        to.vector(theirs + BIAS, ModelTensors.bias(names.attentionInput()), part * width, width);
        to.matrix(
            theirs + WEIGHT,
            ModelTensors.weight(names.attentionInput()),
            part * width,
            width,
            /* transposed= */ true);
      }
      linear(
          to,
          from + (distilled ? "attention.out_lin" : "attention.output.dense"),
          names.attentionOutput());
      norm(
          to,
          from + (distilled ? "sa_layer_norm" : "attention.output.LayerNorm"),
          names.attentionNorm());
      linear(to, from + (distilled ? "ffn.lin1" : "intermediate.dense"), names.feedForwardInput());
      linear(to, from + (distilled ? "ffn.lin2" : "output.dense"), names.feedForwardOutput());
      norm(
          to,
          from + (distilled ? "output_layer_norm" : "output.LayerNorm"),
          names.feedForwardNorm());
    }
  }

  private void linear(TensorMapping to, String theirs, String ours) {
    to.vector(theirs + BIAS, ModelTensors.bias(ours));
    to.matrix(theirs + WEIGHT, ModelTensors.weight(ours), /* transposed= */ true);
  }

  private void norm(TensorMapping to, String theirs, String ours) {
    to.vector(theirs + gain, ModelTensors.gain(ours));
    to.vector(theirs + shift, ModelTensors.bias(ours));
  }
}
