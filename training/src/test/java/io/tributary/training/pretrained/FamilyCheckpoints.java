package io.tributary.training.pretrained;

import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

/**
 * A tiny checkpoint of each family that the DL4J engine computes, with random weights under the
 * names of transformers. Decoders but GPT-2 are in bfloat16, and so is RoBERTa.
 */
public final class FamilyCheckpoints {
  public static final List<String> RELATIVES =
      List.of("gemma3_text", "mistral", "smollm3", "granite");
  public static final List<String> DECODERS =
      Stream.concat(Stream.of("gpt2", "llama", "qwen2", "qwen3"), RELATIVES.stream()).toList();
  public static final List<String> ENCODERS =
      List.of("bert", "distilbert", "roberta", "modernbert");

  private static final int VOCABULARY = 256;
  private static final int WIDTH = 16;
  private static final int INNER = 24;
  private static final int POSITIONS = 162;

  private final Map<String, List<Integer>> shapes = new LinkedHashMap<>();
  private final Map<String, Object> config = new HashMap<>();
  private final int layers;

  private FamilyCheckpoints(String family, int layers) {
    this.layers = layers;
    config.put("model_type", family);
    config.put("vocab_size", VOCABULARY);
    config.put("max_position_embeddings", POSITIONS);
  }

  /** Writes one; GPT-2 always has two layers. */
  public static Path write(String family, int layers, Path directory) throws IOException {
    TinyCheckpoints.write(ENCODERS.contains(family) ? "bert" : "gpt2", directory); // the tokenizer
    if (family.equals("gpt2")) {
      return directory;
    }
    FamilyCheckpoints model = new FamilyCheckpoints(family, layers);
    switch (family) {
      case "bert", "roberta" -> model.bert(family);
      case "distilbert" -> model.distilbert();
      case "modernbert" -> model.modernbert();
      default -> model.llama(family);
    }
    Files.writeString(directory.resolve("config.json"), Json.of(model.config));
    Files.write(
        directory.resolve("model.safetensors"), model.safetensors(!family.endsWith("bert")));
    return directory;
  }

  private void sizes() {
    config.put("hidden_size", WIDTH);
    config.put("intermediate_size", INNER);
    config.put("num_hidden_layers", layers);
    config.put("num_attention_heads", 4);
  }

  private void llama(String family) {
    boolean gemma = family.equals("gemma3_text");
    int head = gemma || family.equals("qwen3") ? 8 : 4;
    boolean biases = family.equals("qwen2");
    boolean tied = biases || family.equals("smollm3");
    sizes();
    config.put("num_key_value_heads", 2);
    config.put("head_dim", head);
    config.put("rms_norm_eps", 1e-6);
    config.put("rope_theta", 500.0);
    config.put("tie_word_embeddings", tied);
    config.putAll(
        switch (family) {
          case "gemma3_text" ->
              Map.of("sliding_window", 5, "sliding_window_pattern", 2, "query_pre_attn_scalar", 90);
          case "mistral" -> Map.of("sliding_window", 6);
          case "smollm3" -> Map.of("no_rope_layer_interval", 2);
          case "granite" ->
              Map.of("embedding_multiplier", 3, "residual_multiplier", 0.4, "logits_scaling", 2);
          default -> Map.of();
        });
    shapes.put("model.embed_tokens.weight", List.of(VOCABULARY, WIDTH));
    shapes.put("model.norm.weight", List.of(WIDTH));
    if (!tied) {
      linear("lm_head", WIDTH, VOCABULARY, false);
    }
    for (int i = 0; i < layers; i++) {
      String layer = "model.layers." + i + ".";
      shapes.put(layer + "input_layernorm.weight", List.of(WIDTH));
      shapes.put(layer + "post_attention_layernorm.weight", List.of(WIDTH));
      linear(layer + "self_attn.q_proj", WIDTH, 4 * head, biases);
      linear(layer + "self_attn.k_proj", WIDTH, 2 * head, biases);
      linear(layer + "self_attn.v_proj", WIDTH, 2 * head, biases);
      linear(layer + "self_attn.o_proj", 4 * head, WIDTH, false);
      linear(layer + "mlp.gate_proj", WIDTH, INNER, false);
      linear(layer + "mlp.up_proj", WIDTH, INNER, false);
      linear(layer + "mlp.down_proj", INNER, WIDTH, false);
      if (gemma) {
        shapes.put(layer + "pre_feedforward_layernorm.weight", List.of(WIDTH));
        shapes.put(layer + "post_feedforward_layernorm.weight", List.of(WIDTH));
      }
      if (gemma || family.equals("qwen3")) {
        shapes.put(layer + "self_attn.q_norm.weight", List.of(head));
        shapes.put(layer + "self_attn.k_norm.weight", List.of(head));
      }
    }
  }

  private void bert(String family) {
    boolean roberta = family.equals("roberta");
    sizes();
    config.put("type_vocab_size", roberta ? 1 : 2);
    config.put("layer_norm_eps", 1e-5);
    config.put("pad_token_id", 1);
    embeddings(family);
    shapes.put(
        family + ".embeddings.token_type_embeddings.weight", List.of(roberta ? 1 : 2, WIDTH));
    for (int i = 0; i < layers; i++) {
      String layer = family + ".encoder.layer." + i + ".";
      for (String part : List.of("self.query", "self.key", "self.value", "output.dense")) {
        linear(layer + "attention." + part, WIDTH, WIDTH, true);
      }
      norm(layer + "attention.output.LayerNorm");
      linear(layer + "intermediate.dense", WIDTH, INNER, true);
      linear(layer + "output.dense", INNER, WIDTH, true);
      norm(layer + "output.LayerNorm");
    }
    linear(roberta ? "lm_head.dense" : "cls.predictions.transform.dense", WIDTH, WIDTH, true);
    norm(roberta ? "lm_head.layer_norm" : "cls.predictions.transform.LayerNorm");
    shapes.put(roberta ? "lm_head.bias" : "cls.predictions.bias", List.of(VOCABULARY));
  }

  private void modernbert() {
    sizes();
    config.putAll(Map.of("local_attention", 8, "classifier_pooling", "mean", "pad_token_id", 0));
    shapes.put("model.embeddings.tok_embeddings.weight", List.of(VOCABULARY, WIDTH));
    for (String norm : List.of("model.embeddings.norm", "model.final_norm", "head.norm")) {
      shapes.put(norm + ".weight", List.of(WIDTH));
    }
    for (int i = 0; i < layers; i++) {
      String layer = "model.layers." + i + ".";
      if (i > 0) {
        shapes.put(layer + "attn_norm.weight", List.of(WIDTH));
      }
      shapes.put(layer + "mlp_norm.weight", List.of(WIDTH));
      linear(layer + "attn.Wqkv", WIDTH, 3 * WIDTH, false);
      linear(layer + "attn.Wo", WIDTH, WIDTH, false);
      linear(layer + "mlp.Wi", WIDTH, 2 * INNER, false);
      linear(layer + "mlp.Wo", INNER, WIDTH, false);
    }
    linear("head.dense", WIDTH, WIDTH, false);
    shapes.put("decoder.bias", List.of(VOCABULARY));
  }

  private void distilbert() {
    config.putAll(Map.of("dim", WIDTH, "hidden_dim", INNER, "n_layers", layers, "n_heads", 4));
    embeddings("distilbert");
    for (int i = 0; i < layers; i++) {
      String layer = "distilbert.transformer.layer." + i + ".";
      for (String part : List.of("q", "k", "v", "out")) {
        linear(layer + "attention." + part + "_lin", WIDTH, WIDTH, true);
      }
      norm(layer + "sa_layer_norm");
      linear(layer + "ffn.lin1", WIDTH, INNER, true);
      linear(layer + "ffn.lin2", INNER, WIDTH, true);
      norm(layer + "output_layer_norm");
    }
    linear("vocab_transform", WIDTH, WIDTH, true);
    norm("vocab_layer_norm");
    shapes.put("vocab_projector.bias", List.of(VOCABULARY));
  }

  private void embeddings(String family) {
    shapes.put(family + ".embeddings.word_embeddings.weight", List.of(VOCABULARY, WIDTH));
    shapes.put(family + ".embeddings.position_embeddings.weight", List.of(POSITIONS, WIDTH));
    norm(family + ".embeddings.LayerNorm");
  }

  private void linear(String name, int inputs, int outputs, boolean bias) {
    shapes.put(name + ".weight", List.of(outputs, inputs));
    if (bias) {
      shapes.put(name + ".bias", List.of(outputs));
    }
  }

  private void norm(String name) {
    shapes.put(name + ".weight", List.of(WIDTH));
    shapes.put(name + ".bias", List.of(WIDTH));
  }

  private byte[] safetensors(boolean bfloat16) {
    Random random = new Random(1);
    ByteBuffer data = ByteBuffer.allocate(1 << 20).order(ByteOrder.LITTLE_ENDIAN);
    Map<String, Object> header = new LinkedHashMap<>();
    shapes.forEach((name, shape) -> {
      int start = data.position();
      double mean = shape.size() == 1 && name.endsWith("weight") ? 1 : 0; // a norm's gain
      for (int i = shape.stream().reduce(1, (a, b) -> a * b); i > 0; i--) {
        int bits = Float.floatToIntBits((float) (mean + 0.2 * random.nextGaussian()));
        if (bfloat16) {
          data.putShort((short) (bits >> 16));
        } else {
          data.putInt(bits);
        }
      }
      header.put(
          name,
          Map.of(
              "dtype",
              bfloat16 ? "BF16" : "F32",
              "shape",
              shape,
              "data_offsets",
              List.of(start, data.position())));
    });
    byte[] text = Json.of(header).getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(Long.BYTES + text.length + data.position())
        .order(ByteOrder.LITTLE_ENDIAN)
        .putLong(text.length)
        .put(text)
        .put(data.flip())
        .array();
  }
}
