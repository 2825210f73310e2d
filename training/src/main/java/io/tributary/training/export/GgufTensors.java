package io.tributary.training.export;

import io.tributary.common.model.TransformerConfig;
import io.tributary.training.mapping.LlamaTensors;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A model's tensors by llama.cpp's names, made of those of Hugging Face's file.
 *
 * <p>In its architecture {@code llama}, llama.cpp turns neighbours (2i, 2i + 1) of a head where
 * Hugging Face's files and ours turn (i, i + s/2): the rows of queries and keys are put in that
 * order. Scores are sums over a head's columns, so that no order changes them.
 */
final class GgufTensors {
  static final String OUTPUT = "output.weight";

  /** Their modules within a block by Hugging Face's. */
  private static final List<Map.Entry<String, String>> OF_BLOCK =
      List.of(
          Map.entry("input_layernorm", "attn_norm"),
          Map.entry("self_attn.q_proj", "attn_q"),
          Map.entry("self_attn.k_proj", "attn_k"),
          Map.entry("self_attn.v_proj", "attn_v"),
          Map.entry("self_attn.q_norm", "attn_q_norm"),
          Map.entry("self_attn.k_norm", "attn_k_norm"),
          Map.entry("self_attn.o_proj", "attn_output"),
          Map.entry("post_attention_layernorm", "ffn_norm"),
          Map.entry("mlp.gate_proj", "ffn_gate"),
          Map.entry("mlp.up_proj", "ffn_up"),
          Map.entry("mlp.down_proj", "ffn_down"));

  /** In Gemma, {@code post_attention_layernorm} is another norm than in Llama. */
  private static final List<Map.Entry<String, String>> OF_GEMMA_BLOCK =
      Stream.concat(
              OF_BLOCK.stream().filter(module -> !module.getValue().equals("ffn_norm")),
              Stream.of(
                  Map.entry("post_attention_layernorm", "post_attention_norm"),
                  Map.entry("pre_feedforward_layernorm", "ffn_norm"),
                  Map.entry("post_feedforward_layernorm", "post_ffw_norm")))
          .toList();

  private static final int LAYERS_OF_GEMMA_27B = 62;

  private GgufTensors() {}

  private static void splitFused(Map<String, ExportTensor> tensors, String layer) {
    ExportTensor both = tensors.get(layer + LlamaTensors.FUSED_INPUT);
    if (both != null) {
      List<Integer> half = List.of(both.rows() / 2, both.columns());
      tensors.put(layer + "mlp.gate_proj.weight", new ExportTensor("gate", half, both.source()));
      tensors.put(
          layer + "mlp.up_proj.weight",
          new ExportTensor("up", half, (row, into) -> both.source().read(half.get(0) + row, into)));
      tensors.put(layer + "mlp.down_proj.weight", tensors.get(layer + LlamaTensors.FUSED_OUTPUT));
    }
  }

  /** Lists them: the embedding first, and last the output unless it is tied. */
  static List<ExportTensor> of(
      TransformerConfig config, List<ExportTensor> huggingFace, boolean turnsNeighbours) {
    Map<String, ExportTensor> theirs =
        huggingFace.stream().collect(Collectors.toMap(ExportTensor::name, Function.identity()));
    boolean gemma = config.variant().hasGemmaBlocks();
    theirs.replaceAll((name, tensor) ->
        gemma && name.endsWith("norm.weight") ? gemmaGain(config, tensor) : tensor);
    List<ExportTensor> tensors = new ArrayList<>();
    tensors.add(theirs.get("model.embed_tokens.weight").named("token_embd.weight"));
    if (config.variant().rotaryBands() != null) {
      tensors.add(rotaryFactors(config));
    }
    for (int layer = 0; layer < config.layers(); layer++) {
      splitFused(theirs, LlamaTensors.layer(layer));
      for (Map.Entry<String, String> module : gemma ? OF_GEMMA_BLOCK : OF_BLOCK) {
        for (String part : List.of(".weight", ".bias")) {
          ExportTensor tensor = theirs.get(LlamaTensors.layer(layer) + module.getKey() + part);
          if (tensor != null) {
            boolean turned = turnsNeighbours && module.getValue().matches("attn_[qk]");
            tensors.add(
                (turned ? tensor.reordered(neighbours(tensor.rows(), config.headWidth())) : tensor)
                    .named("blk." + layer + "." + module.getValue() + part));
          }
        }
      }
    }
    tensors.add(theirs.get("model.norm.weight").named("output_norm.weight"));
    if (!config.head().tied()) {
      tensors.add(theirs.get(LlamaTensors.HEAD).named(OUTPUT));
    }
    return tensors;
  }

  /**
   * Adds the 1 that Gemma's gains lack. llama.cpp derives the scale of attention from the model's
   * sizes, so the queries' gain makes up for any other scale.
   */
  private static ExportTensor gemmaGain(TransformerConfig config, ExportTensor stored) {
    int assumed =
        config.layers() == LAYERS_OF_GEMMA_27B
            ? config.width() / config.heads()
            : config.headWidth();
    double factor =
        stored.name().contains(".q_norm.")
            ? config.variant().decoder().attentionScale() * Math.sqrt(assumed)
            : 1;
    return new ExportTensor(
        stored.name(),
        stored.shape(),
        (row, into) -> {
          stored.source().read(row, into);
          for (int i = 0; i < into.length; i++) {
            into[i] = (float) ((1 + into[i]) * factor);
          }
        });
  }

  /** Llama 3's scaling: by what each pair's angle is divided. */
  private static ExportTensor rotaryFactors(TransformerConfig config) {
    return new ExportTensor(
        "rope_freqs.weight",
        List.of(config.headWidth() / 2),
        (row, into) -> {
          for (int i = 0; i < into.length; i++) {
            into[i] =
                (float)
                    config
                        .variant()
                        .rotaryBands()
                        .slowdown(config.position().rotaryAngle(1, i, config.headWidth()));
          }
        });
  }

  /**
   * Where the rows of queries or keys come from, so that pairs become neighbours.
   *
   * @param rows all heads'
   * @param width s, of a head
   */
  static int[] neighbours(int rows, int width) {
    int[] order = new int[rows];
    for (int row = 0; row < rows; row++) {
      int within = row % width;
      order[row] = row - within + within / 2 + within % 2 * (width / 2);
    }
    return order;
  }
}
