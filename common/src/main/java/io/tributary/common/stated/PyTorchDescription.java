package io.tributary.common.stated;

import io.tributary.common.config.Kinds;
import io.tributary.common.model.Architecture;
import io.tributary.common.model.Architecture.Role;
import io.tributary.common.model.AttentionRules;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.BaseVariant;
import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.NormRules;
import io.tributary.common.model.PositionRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Describes a native family for the PyTorch engine. A job needs that to go on from weights that
 * were trained there, or to tune biases that the built-in engine lacks.
 */
@NullMarked
public final class PyTorchDescription {
  private final TransformerConfig model;
  private final int width;
  private final List<Architecture.Tensor> tensors = new ArrayList<>();

  private PyTorchDescription(TransformerConfig model) {
    this.model = model;
    this.width = model.width();
  }

  /** Whether it is one of the two encoders, as the built-in engine describes them. */
  private static boolean isNativeEncoder(@Nullable BaseModel base) {
    return base != null
        && base.variant() != null
        && (base.variant().camembert() != null || base.variant().modernBert() != null);
  }

  /** The same for the four decoders. */
  public static boolean isNativeDecoder(@Nullable BaseModel base) {
    return base != null && base.variant() != null && base.variant().decoder() != null;
  }

  /** Whether it is a dense Granite 4. */
  public static boolean isGranite4(@Nullable BaseModel base) {
    return base != null && base.variant() != null && isGranite4(base.variant());
  }

  public static boolean isGranite4(BaseVariant variant) {
    return variant.decoder() != null && variant.decoder().type().equals("granitemoehybrid");
  }

  /** Returns any other checkpoint as it is. */
  public static Pretrained describe(Pretrained read) {
    return isNativeEncoder(read.model().base()) || isNativeDecoder(read.model().base())
        ? Kinds.with(read, "model", new PyTorchDescription(read.model()).described())
        : read;
  }

  private TransformerConfig described() {
    boolean modern = model.variant().modernBert() != null;
    BaseVariant.Decoder decoder = model.variant().decoder();
    boolean language = model.head().languageModel();
    String output = decoder != null ? listDecoder() : modern ? listModernBert() : listCamembert();
    BaseModel base = model.base();
    Architecture architecture =
        new Architecture(
            decoder != null ? decoder.type() : modern ? "modernbert" : "camembert",
            model.contextLength(),
            output,
            Architecture.grouped(tensors));
    return model
        .edit()
        .position(PositionRules.LEARNED)
        .attention(AttentionRules.MULTI_HEAD)
        .norm(NormRules.LAYER_NORM)
        .feedForward(FeedForwardRules.GELU)
        .biases(true)
        .head(language ? HeadRules.languageModel(model.head().kind(), false) : model.head())
        .tuning(TuningRules.lora(8, 16, TuningRules.BLOCK_LAYERS.toArray(String[]::new)))
        .base(
            new BaseModel(
                base.name(),
                base.revision(),
                base.digest(),
                base.bytes(),
                false,
                base.classifier() && !language,
                null,
                base.chatFormat(),
                base.chatTemplate(),
                architecture,
                null))
        .build();
  }

  /** Lists the tensors in the order of transformers, and returns the name of the output layer. */
  private String listModernBert() {
    add("model.embeddings.tok_embeddings.weight", Role.EMBEDDING, model.vocabularySize(), width);
    norm("model.embeddings.norm", Role.OTHER);
    for (int layer = 0; layer < model.layers(); layer++) {
      String at = "model.layers." + layer + ".";
      if (layer > 0) {
        norm(at + "attn_norm", Role.OTHER);
      }
      linear(at + "attn.Wqkv", Role.ATTENTION_INPUT, 3 * width, width);
      linear(at + "attn.Wo", Role.ATTENTION_OUTPUT, width, width);
      norm(at + "mlp_norm", Role.OTHER);
      linear(at + "mlp.Wi", Role.FEEDFORWARD_INPUT, 2 * model.feedForwardWidth(), width);
      linear(at + "mlp.Wo", Role.FEEDFORWARD_OUTPUT, width, model.feedForwardWidth());
    }
    norm("model.final_norm", Role.OTHER);
    Role hidden = model.base().pooler() ? Role.OTHER : Role.NEW;
    linear("head.dense", hidden, width, width);
    norm("head.norm", hidden);
    if (!model.head().languageModel()) {
      return classifier("classifier");
    }
    if (!model.head().tied()) {
      linear("decoder", Role.HEAD, model.vocabularySize(), width);
    }
    add("decoder.bias", Role.OTHER, model.vocabularySize());
    return "decoder";
  }

  private String listCamembert() {
    String output = "lm_head.decoder";
    if (model.head().languageModel()) {
      add("lm_head.bias", Role.OTHER, model.vocabularySize());
      linear("lm_head.dense", Role.OTHER, width, width);
      norm("lm_head.layer_norm", Role.OTHER);
      if (model.head().tied()) {
        add(output + ".weight", Role.HEAD, model.vocabularySize(), width);
      } else {
        linear(output, Role.HEAD, model.vocabularySize(), width);
      }
    } else if (model.head().perToken()) {
      output = classifier("classifier");
    } else {
      headLayer("classifier.dense", model.base().pooler(), width);
      output = classifier("classifier.out_proj");
    }
    String embeddings = "roberta.embeddings.";
    if (!Boolean.TRUE.equals(model.head().tied())) {
      add(embeddings + "word_embeddings.weight", Role.EMBEDDING, model.vocabularySize(), width);
    }
    add(embeddings + "token_type_embeddings.weight", Role.EMBEDDING, 1, width);
    norm(embeddings + "LayerNorm", Role.OTHER);
    add(
        embeddings + "position_embeddings.weight",
        Role.EMBEDDING,
        model.variant().firstPosition() + model.contextLength(),
        width);
    for (int layer = 0; layer < model.layers(); layer++) {
      String at = "roberta.encoder.layer." + layer + ".";
      for (String part : List.of("query", "key", "value")) {
        linear(at + "attention.self." + part, Role.ATTENTION_INPUT, width, width);
      }
      linear(at + "attention.output.dense", Role.ATTENTION_OUTPUT, width, width);
      norm(at + "attention.output.LayerNorm", Role.OTHER);
      linear(at + "intermediate.dense", Role.FEEDFORWARD_INPUT, model.feedForwardWidth(), width);
      linear(at + "output.dense", Role.FEEDFORWARD_OUTPUT, width, model.feedForwardWidth());
      norm(at + "output.LayerNorm", Role.OTHER);
    }
    return output;
  }

  private String listDecoder() {
    boolean gemma = model.variant().hasGemmaBlocks();
    int keyWidth = model.keyValueHeads() * model.headWidth();
    add("model.embed_tokens.weight", Role.EMBEDDING, model.vocabularySize(), width);
    for (int layer = 0; layer < model.layers(); layer++) {
      String at = "model.layers." + layer + ".";
      boolean fused = isGranite4(model.base());
      if (fused) {
        norm(at + "input_layernorm", Role.OTHER);
        norm(at + "post_attention_layernorm", Role.OTHER);
        linear(
            at + "shared_mlp.input_linear",
            Role.FEEDFORWARD_INPUT,
            2 * model.feedForwardWidth(),
            width);
        // The PyTorch engine has given it this role, and begun jobs keep it.
        linear(
            at + "shared_mlp.output_linear",
            Role.FEEDFORWARD_INPUT,
            width,
            model.feedForwardWidth());
      }
      linear(at + "self_attn.q_proj", Role.ATTENTION_INPUT, model.attentionWidth(), width);
      linear(at + "self_attn.k_proj", Role.ATTENTION_INPUT, keyWidth, width);
      linear(at + "self_attn.v_proj", Role.ATTENTION_INPUT, keyWidth, width);
      linear(at + "self_attn.o_proj", Role.ATTENTION_OUTPUT, width, model.attentionWidth());
      if (fused) {
        continue;
      }
      if (gemma) {
        add(at + "self_attn.q_norm.weight", Role.OTHER, model.headWidth());
        add(at + "self_attn.k_norm.weight", Role.OTHER, model.headWidth());
      }
      linear(at + "mlp.gate_proj", Role.FEEDFORWARD_INPUT, model.feedForwardWidth(), width);
      linear(at + "mlp.up_proj", Role.FEEDFORWARD_INPUT, model.feedForwardWidth(), width);
      linear(at + "mlp.down_proj", Role.FEEDFORWARD_OUTPUT, width, model.feedForwardWidth());
      norm(at + "input_layernorm", Role.OTHER);
      norm(at + "post_attention_layernorm", Role.OTHER);
      if (gemma) {
        norm(at + "pre_feedforward_layernorm", Role.OTHER);
        norm(at + "post_feedforward_layernorm", Role.OTHER);
      }
    }
    norm("model.norm", Role.OTHER);
    if (model.head().languageModel()) {
      if (!model.head().tied()) {
        linear("lm_head", Role.HEAD, model.vocabularySize(), width);
      }
      return "lm_head";
    } else if (model.head().perToken()) {
      return classifier("score");
    }
    Role role = model.base().classifier() ? Role.CLASSIFIER : Role.NEW;
    linear("score", role, model.head().classes(), width);
    return "score";
  }

  private String classifier(String name) {
    headLayer(name, model.base().classifier(), model.head().classes());
    return name;
  }

  private void headLayer(String name, boolean stored, int outputs) {
    Role role = stored ? Role.CLASSIFIER : Role.NEW;
    add(name + ".weight", role, outputs, width);
    add(name + ".bias", role, outputs);
  }

  private void linear(String name, Role role, int outputs, int inputs) {
    add(name + ".weight", role, outputs, inputs);
    if (model.biases()) {
      add(name + ".bias", Role.OTHER, outputs);
    }
  }

  private void norm(String name, Role role) {
    add(name + ".weight", role, width);
    if (model.biases()) {
      add(name + ".bias", role, width);
    }
  }

  private void add(String name, Role role, Integer... shape) {
    tensors.add(new Architecture.Tensor(name, List.of(shape), role, null));
  }
}
