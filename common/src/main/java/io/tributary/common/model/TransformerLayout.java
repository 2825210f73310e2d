package io.tributary.common.model;

import io.tributary.common.tensor.Initializer;
import io.tributary.common.tensor.Layout;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Which tensors a {@link TransformerConfig} has, in which order, from which first values, and which
 * of them are trained.
 *
 * <p>Matrices are stored (in, out), so that a row vector times the matrix is the layer.
 */
final class TransformerLayout {
  /** Standard deviation of initial weights, as in GPT-2. */
  static final double WEIGHT_DEVIATION = 0.02;

  /** Called with each tensor. */
  interface Sink {
    void tensor(String name, Initializer initializer, boolean trainable, Integer... shape);
  }

  private static final Pattern BLOCK_PREFIX = Pattern.compile("^.*\\.\\d+\\.");
  private static final Initializer ZEROS = new Initializer.Zeros();
  private static final Initializer ONES = new Initializer.Ones();

  private final TransformerConfig config;
  private final TuningRules tuning;
  private final Initializer normal = new Initializer.Normal(WEIGHT_DEVIATION);
  private final Initializer residual;
  private final Set<String> adapted = new LinkedHashSet<>();
  private final Sink sink;
  private final Optional<Patches> patches;

  private TransformerLayout(TransformerConfig config, Sink sink) {
    this.config = config;
    this.tuning = config.tuning();
    this.sink = sink;
    this.patches = Patches.of(config.base());
    // Two residual additions a layer: scaled so that the sum's variance does not grow with depth.
    this.residual =
        new Initializer.Normal(WEIGHT_DEVIATION / StrictMath.sqrt(2.0 * config.layers()));
  }

  static Layout of(TransformerConfig config) {
    Layout.Builder builder = Layout.builder();
    new TransformerLayout(config, builder::add).describe();
    return builder.buildWithFrozenApart();
  }

  /** The trained tensors alone, of a model with a base. */
  static Layout trainedOf(TransformerConfig config) {
    Layout.Builder builder = Layout.builder();
    new TransformerLayout(
            config,
            (name, initializer, trainable, shape) -> {
              if (trainable) {
                builder.add(name, config.isInBase(name) ? ZEROS : initializer, shape);
              }
            })
        .describe();
    return builder.build();
  }

  /**
   * Refuses adapters on layers that the model does not have, and a model whose flat vector would be
   * too long, before anything of it is built.
   */
  static void require(TransformerConfig config) {
    double[] count = {0}; // in double: no product or sum of the sizes can overflow it
    TransformerLayout layout =
        new TransformerLayout(
            config,
            (name, initializer, trainable, shape) -> {
              double size =
                  Stream.of(shape).mapToDouble(Integer::doubleValue).reduce(1, (a, b) -> a * b);
              // A base's frozen tensors are never one vector: each only has to fit by itself.
              if (trainable || !config.isInBase(name) || size > Integer.MAX_VALUE) {
                count[0] += size;
              }
            });
    layout.describe();
    if (Architecture.of(config).isPresent()) {
      ArchitectureLayout.require(config.base().architecture(), config.tuning());
    } else if (config.tuning().kind() == TuningRules.Kind.LORA) {
      List<String> missing = new ArrayList<>(config.tuning().targets());
      missing.removeAll(layout.adapted);
      if (!missing.isEmpty()) {
        throw new IllegalArgumentException(
            "model.tuning.targets has "
                + missing.get(0)
                + " but this model has no such linear layer: see its tensors in docs/reference/models.md");
      }
    }
    if (count[0] > Integer.MAX_VALUE) {
      throw new IllegalArgumentException(
          "the model would have %s parameters but at most %s are possible: %s"
              .formatted(
                  (long) count[0],
                  Integer.MAX_VALUE,
                  config.base() == null
                      ? "lower model.width or model.layers"
                      : "choose model.tuning.kind lora"));
    }
  }

  private void describe() {
    if (Architecture.of(config).isPresent()) {
      ArchitectureLayout.describe(config.base().architecture(), tuning, config.head(), sink);
      tokenRows(
          ArchitectureLayout.embeddingWidth(config),
          ArchitectureLayout.isTied(config.base().architecture()));
      return;
    }
    int width = config.width();
    boolean embeddings = trainsAll() && !tuning.freezeEmbeddings();
    if (patches.isPresent()) {
      patchEmbeddings(patches.get(), embeddings);
    } else {
      sink.tensor(ModelTensors.TOKEN_EMBEDDING, normal, embeddings, config.vocabularySize(), width);
    }
    if (patches.isEmpty() && config.position().kind() == PositionRules.Kind.LEARNED) {
      sink.tensor(
          ModelTensors.POSITION_EMBEDDING,
          normal,
          embeddings,
          config.variant().firstPosition() + config.contextLength(),
          width);
    }
    if (!config.norm().before() || isModernBert()) {
      norm(ModelTensors.EMBEDDING_NORM, embeddings);
    }
    if (config.stack() == Stack.ENCODER_DECODER) {
      positionBias(ModelTensors.ENCODER_POSITION_BIAS);
      for (int layer = 0; layer < config.layers(); layer++) {
        block(ModelTensors.encoderLayer(layer), false);
      }
      finalNorm(ModelTensors.ENCODER_FINAL_NORM);
    }
    positionBias(ModelTensors.POSITION_BIAS);
    for (int layer = 0; layer < config.layers(); layer++) {
      block(ModelTensors.layer(layer), config.stack() == Stack.ENCODER_DECODER);
    }
    for (int ahead = 1; ahead < config.predictedTokens(); ahead++) {
      block(ModelTensors.aheadLayer(ahead), false);
    }
    finalNorm(ModelTensors.FINAL_NORM);
    head();
    tokenRows(width, Boolean.TRUE.equals(config.head().tied()));
  }

  private void patchEmbeddings(Patches patches, boolean trained) {
    int width = config.width();
    sink.tensor(ModelTensors.weight(Patches.PROJECTION), normal, trained, patches.values(), width);
    sink.tensor(ModelTensors.bias(Patches.PROJECTION), ZEROS, trained || biasOnly(), width);
    sink.tensor(Patches.CLASS_TOKEN, normal, trained, width);
    sink.tensor(ModelTensors.POSITION_EMBEDDING, normal, trained, patches.storedPositions(), width);
  }

  private boolean isModernBert() {
    return config.variant().modernBert() != null;
  }

  private boolean isDinov2() {
    return patches.filter(Patches::dinov2).isPresent();
  }

  private void tokenRows(int width, boolean tied) {
    if (tuning.tokens() != null) {
      sink.tensor(ModelTensors.EMBEDDING_ROWS, ZEROS, true, tuning.tokens().size(), width);
      if (!tied) {
        sink.tensor(ModelTensors.HEAD_ROWS, ZEROS, true, tuning.tokens().size(), width);
      }
    }
  }

  private boolean trainsAll() {
    return tuning.kind() == TuningRules.Kind.FULL;
  }

  private void positionBias(String name) {
    if (config.position().kind() == PositionRules.Kind.RELATIVE) {
      // The name ends in .bias, but it is a table of weights and not what bias-only trains.
      sink.tensor(name, normal, trainsAll(), config.position().buckets(), config.heads());
    }
  }

  private void finalNorm(String name) {
    if (config.norm().before()) {
      norm(name, trainsAll());
    }
  }

  private void block(BlockTensors names, boolean cross) {
    int width = config.width();
    int joined = config.attentionWidth();
    int shared = config.keyValueHeads() * config.headWidth();
    if (!isModernBert() || !names.attentionNorm().equals(ModelTensors.layer(0).attentionNorm())) {
      norm(names.attentionNorm(), trainsAll());
    }
    if (config.attention().kind() == AttentionRules.Kind.LATENT) {
      int latent = config.attention().latentWidth();
      int rotary = config.rotaryWidth();
      linear(names.attentionQuery(), normal, false, width, joined + config.heads() * rotary);
      linear(names.attentionLatent(), normal, false, width, latent + rotary);
      linear(names.attentionLatentUp(), normal, false, latent, 2 * joined);
    } else {
      boolean biased = config.biases() || config.variant().inputBias();
      linear(names.attentionInput(), normal, biased, width, joined + 2 * shared);
    }
    if (config.variant().queryKeyNorm()) {
      sink.tensor(ModelTensors.gain(names.queryNorm()), ONES, trainsAll(), config.headWidth());
      sink.tensor(ModelTensors.gain(names.keyNorm()), ONES, trainsAll(), config.headWidth());
    }
    linear(names.attentionOutput(), residual, config.biases(), joined, width);
    if (cross) {
      norm(names.crossNorm(), trainsAll());
      linear(names.crossQuery(), normal, config.biases(), width, joined);
      linear(names.crossInput(), normal, config.biases(), width, 2 * shared);
      linear(names.crossOutput(), residual, config.biases(), joined, width);
    }
    norm(names.feedForwardNorm(), trainsAll());
    feedForward(names);
    if (config.variant().hasGemmaBlocks()) {
      norm(names.attentionOutputNorm(), trainsAll());
      norm(names.feedForwardOutputNorm(), trainsAll());
    }
    if (isDinov2()) {
      sink.tensor(Patches.layerScale(names.attentionOutput()), ONES, trainsAll(), width);
      sink.tensor(Patches.layerScale(names.feedForwardOutput()), ONES, trainsAll(), width);
    }
  }

  private void feedForward(BlockTensors names) {
    int width = config.width();
    int inner = config.feedForwardWidth();
    int into = config.feedForward().gated() ? 2 * inner : inner;
    if (config.feedForward().kind() == FeedForwardRules.Kind.EXPERTS) {
      int experts = config.feedForward().experts();
      linear(names.router(), normal, false, width, experts);
      sink.tensor(
          ModelTensors.weight(names.feedForwardInput()), normal, trainsAll(), experts, width, into);
      sink.tensor(
          ModelTensors.weight(names.feedForwardOutput()),
          residual,
          trainsAll(),
          experts,
          inner,
          width);
    } else {
      linear(names.feedForwardInput(), normal, config.biases(), width, into);
      linear(names.feedForwardOutput(), residual, config.biases(), inner, width);
    }
  }

  private void head() {
    if (!config.head().languageModel()) {
      classifier();
      return;
    }
    int width = config.width();
    boolean trained = trainsAll() || tuning.kind() == TuningRules.Kind.HEAD_ONLY;
    if (!config.causal() && config.base() != null && config.base().classifier()) {
      linear(ModelTensors.HEAD_TRANSFORM, normal, !isModernBert(), width, width);
      norm(ModelTensors.HEAD_NORM, trainsAll());
      sink.tensor(
          ModelTensors.bias(ModelTensors.HEAD),
          ZEROS,
          trained || biasOnly(),
          config.vocabularySize());
    }
    if (!config.head().tied()) {
      sink.tensor(
          ModelTensors.weight(ModelTensors.HEAD), normal, trained, width, config.vocabularySize());
      adapter(ModelTensors.HEAD, width, config.vocabularySize());
    }
  }

  /** A classifier is trained whatever else is. */
  private void classifier() {
    int width = config.width() * (isDinov2() ? 2 : 1);
    int classes = config.head().classes();
    boolean pools =
        config.head().pooling() == HeadRules.Pooling.FAMILY
            && !config.head().perToken()
            && patches.isEmpty();
    if (isModernBert() ? !config.head().poolsDirectly() : pools && !config.causal()) {
      boolean trained = trainsAll() || !config.base().pooler();
      sink.tensor(ModelTensors.weight(ModelTensors.POOLER), normal, trained, width, width);
      if (isModernBert()) {
        norm(ModelTensors.POOLER_NORM, trained);
      } else {
        sink.tensor(ModelTensors.bias(ModelTensors.POOLER), ZEROS, trained, width);
      }
    }
    sink.tensor(ModelTensors.weight(ModelTensors.CLASSIFIER), normal, true, width, classes);
    if (!pools || !config.causal()) {
      sink.tensor(
          ModelTensors.bias(ModelTensors.CLASSIFIER), config.head().firstBias(), true, classes);
    }
  }

  private void norm(String name, boolean gainTrained) {
    sink.tensor(ModelTensors.gain(name), ONES, gainTrained, config.width());
    if (config.norm().hasBias() && !isModernBert()) {
      sink.tensor(ModelTensors.bias(name), ZEROS, gainTrained || biasOnly(), config.width());
    }
  }

  private boolean biasOnly() {
    return tuning.kind() == TuningRules.Kind.BIAS_ONLY;
  }

  private void linear(String name, Initializer initializer, boolean biased, int in, int out) {
    sink.tensor(ModelTensors.weight(name), initializer, trainsAll(), in, out);
    if (biased) {
      sink.tensor(ModelTensors.bias(name), ZEROS, trainsAll() || biasOnly(), out);
    }
    adapter(name, in, out);
  }

  private void adapter(String name, int in, int out) {
    if (tuning.kind() != TuningRules.Kind.LORA) {
      return;
    }
    String target = BLOCK_PREFIX.matcher(name).replaceFirst("");
    if (tuning.targets().contains(target)) {
      adapted.add(target);
      adapter(sink, tuning, name, in, out);
    }
  }

  static void adapter(Sink sink, TuningRules tuning, String name, int in, int out) {
    int rank = tuning.rank();
    // As in the paper: the product starts at 0, so that training starts at the model as it is.
    sink.tensor(
        ModelTensors.loraDown(name),
        new Initializer.Normal(1 / StrictMath.sqrt(in)),
        !tuning.freezesA(),
        in,
        rank);
    sink.tensor(ModelTensors.loraUp(name), ZEROS, true, rank, out);
  }
}
