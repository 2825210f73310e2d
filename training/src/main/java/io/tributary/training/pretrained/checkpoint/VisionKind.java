package io.tributary.training.pretrained.checkpoint;

import io.tributary.common.config.Kinds;
import io.tributary.common.model.BlockTensors;
import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.ImageSize;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.NormRules;
import io.tributary.common.model.Patches;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerBuilder;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.training.mapping.TensorMapping;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.ImageProcessor;
import io.tributary.training.pretrained.formats.TensorFile;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * ViT (Dosovitskiy et al., 2021) and DINOv2 (Oquab et al., 2024): an encoder with a norm before
 * each sublayer, whose tokens are the patches of an image.
 */
@NullMarked
public final class VisionKind implements ModelKind {
  /** A model of images has no vocabulary. It states that of bytes, as its tokenizer. */
  public static final int NO_VOCABULARY = 256;

  private final HuggingFaceConfig config;
  private final boolean dinov2;
  private final String prefix;
  private final VisionRules vision;

  /** From {@code config.json} and {@code preprocessor_config.json}. */
  public VisionKind(HuggingFaceConfig config, HuggingFaceConfig processor, TensorFile file) {
    this.config = config;
    this.dinov2 = Families.of(config) == Checkpoint.Family.DINOV2;
    this.prefix = Families.prefixIn(Families.of(config), file);
    config.requireOff("use_swiglu_ffn", "SwiGLU in DINOv2");
    if (!config.flag("qkv_bias", true)) {
      throw config.refused("qkv_bias", "attention without biases is not supported");
    }
    VisionRules prepared = ImageProcessor.read(config, processor);
    int side = config.size("patch_size", dinov2 ? 14 : 16);
    int trainedSide = config.size("image_size", 224);
    ImageSize size = prepared.size();
    if (!dinov2
        && processor.keys().size() > 0
        && (size.width() != trainedSide || size.height() != trainedSide)) {
      throw config.refused(
          "image_size", "its image processor gives " + size + " pixels: make them equal");
    }
    VisionRules patched = Kinds.with(prepared, "patch-size", side);
    this.vision = dinov2 ? Kinds.with(patched, "position-grid", trainedSide / side) : patched;
  }

  @Override
  public Optional<VisionRules> vision() {
    return Optional.of(vision);
  }

  @Override
  public TransformerBuilder parts(ImportOptions options) {
    int width = config.size("hidden_size", 768);
    return new TransformerConfig(NO_VOCABULARY, 1, 1, 1, 1, tokens())
        .edit()
        .width(width)
        .layers(config.size("num_hidden_layers", 12))
        .heads(config.size("num_attention_heads", 12))
        .feedForwardWidth(
            dinov2
                ? (int) (width * config.number("mlp_ratio", 4))
                : config.size("intermediate_size", 3072))
        .stack(Stack.ENCODER)
        .norm(
            new NormRules(
                NormRules.Kind.LAYER_NORM,
                NormRules.Place.BEFORE,
                config.number("layer_norm_eps", dinov2 ? 1e-6 : 1e-12)))
        .feedForward(
            FeedForwardRules.of(config.choice("hidden_act", "gelu", BertKind.ACTIVATIONS)));
  }

  /** The class token and the patches. */
  public int tokens() {
    int side = Objects.requireNonNull(vision.patchSize());
    return 1 + (vision.size().width() / side) * (vision.size().height() / side);
  }

  @Override
  public void fill(TensorMapping to, TransformerConfig model) {
    Patches patches = Patches.of(model.base()).orElseThrow();
    long width = model.width();
    String embeddings = prefix + "embeddings.";
    to.reshaped(embeddings + "cls_token", List.of(1L, 1L, width), Patches.CLASS_TOKEN, false);
    to.reshaped(
        embeddings + "position_embeddings",
        List.of(1L, (long) patches.storedPositions(), width),
        ModelTensors.POSITION_EMBEDDING,
        false);
    to.reshaped(
        embeddings + "patch_embeddings.projection.weight",
        List.of(
            width, (long) vision.size().channels(), (long) patches.side(), (long) patches.side()),
        ModelTensors.weight(Patches.PROJECTION),
        true);
    to.vector(
        embeddings + "patch_embeddings.projection.bias", ModelTensors.bias(Patches.PROJECTION));
    for (int layer = 0; layer < model.layers(); layer++) {
      block(to, prefix + "encoder.layer." + layer + ".", ModelTensors.layer(layer), model.width());
    }
    norm(to, prefix + "layernorm", ModelTensors.FINAL_NORM);
  }

  private void block(TensorMapping to, String theirs, BlockTensors ours, int width) {
    norm(to, theirs + (dinov2 ? "norm1" : "layernorm_before"), ours.attentionNorm());
    int column = 0;
    for (String part : List.of("query", "key", "value")) {
      String module = theirs + "attention.attention." + part;
      to.matrix(
          module + ".weight", ModelTensors.weight(ours.attentionInput()), column, width, true);
      to.vector(module + ".bias", ModelTensors.bias(ours.attentionInput()), column, width);
      column += width;
    }
    linear(to, theirs + "attention.output.dense", ours.attentionOutput());
    norm(to, theirs + (dinov2 ? "norm2" : "layernorm_after"), ours.feedForwardNorm());
    linear(to, theirs + (dinov2 ? "mlp.fc1" : "intermediate.dense"), ours.feedForwardInput());
    linear(to, theirs + (dinov2 ? "mlp.fc2" : "output.dense"), ours.feedForwardOutput());
    if (dinov2) {
      to.vector(theirs + "layer_scale1.lambda1", Patches.layerScale(ours.attentionOutput()));
      to.vector(theirs + "layer_scale2.lambda1", Patches.layerScale(ours.feedForwardOutput()));
    }
  }

  private static void linear(TensorMapping to, String theirs, String ours) {
    to.matrix(theirs + ".weight", ModelTensors.weight(ours), true);
    to.vector(theirs + ".bias", ModelTensors.bias(ours));
  }

  private static void norm(TensorMapping to, String theirs, String ours) {
    to.vector(theirs + ".weight", ModelTensors.gain(ours));
    to.vector(theirs + ".bias", ModelTensors.bias(ours));
  }
}
