package io.tributary.training.export;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TransformerConfig;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Lets a stock {@code …ForSequenceClassification} compute a head that pools directly. That class
 * reads the first token through a pooler, and would otherwise load our classifier and answer
 * wrongly.
 *
 * <p>For the mean, one more block attends to all tokens alike. Its output is so large that the
 * residual vanishes in the layer norm. The pooler is then kept within the linear range of its
 * activation, and the classifier undoes that.
 */
@NullMarked
final class PoolingLayer {
  /** The key of {@code config.json} by which such an export is known again. */
  static final String MARK = "tributary_pooling";

  /** A power of two, so that scaling by it rounds nothing. */
  private static final float LARGE = 1024;

  /** How a family names its parts. */
  enum Names {
    BERT("bert.encoder", "bert.pooler.dense", "classifier"),
    ROBERTA("roberta.encoder", "classifier.dense", "classifier.out_proj"),
    MPNET("mpnet.encoder", "classifier.dense", "classifier.out_proj"),
    DISTILBERT("distilbert.transformer", "pre_classifier", "classifier");

    private final String stack;
    private final String pooler;
    private final String classifier;

    Names(String stack, String pooler, String classifier) {
      this.stack = stack;
      this.pooler = pooler;
      this.classifier = classifier;
    }

    static Optional<Names> of(String modelType) {
      return Optional.ofNullable(
          switch (modelType) {
            case "bert" -> BERT;
            case "roberta", "xlm-roberta", "camembert" -> ROBERTA;
            case "mpnet" -> MPNET;
            case "distilbert" -> DISTILBERT;
            default -> null;
          });
    }

    /** A base without a head lacks the first part of each name, also once an adapter is merged. */
    String inClass(String tensor) {
      return tensor.matches("(embeddings|encoder|transformer|pooler)\\..*")
          ? stack.substring(0, stack.indexOf('.') + 1) + tensor
          : tensor;
    }

    private Block block() {
      return switch (this) {
        case BERT, ROBERTA ->
            new Block(
                "attention.self.query",
                "attention.self.key",
                "attention.self.value",
                "attention.output.dense",
                "attention.output.LayerNorm",
                "intermediate.dense",
                "output.dense",
                "output.LayerNorm");
        case MPNET ->
            new Block(
                "attention.attn.q",
                "attention.attn.k",
                "attention.attn.v",
                "attention.attn.o",
                "attention.LayerNorm",
                "intermediate.dense",
                "output.dense",
                "output.LayerNorm");
        case DISTILBERT ->
            new Block(
                "attention.q_lin",
                "attention.k_lin",
                "attention.v_lin",
                "attention.out_lin",
                "sa_layer_norm",
                "ffn.lin1",
                "ffn.lin2",
                "output_layer_norm");
      };
    }
  }

  private record Block(
      String query,
      String key,
      String value,
      String output,
      String firstNorm,
      String up,
      String down,
      String lastNorm) {}

  private final Names names;
  private final HeadRules.Pooling pooling;
  private final WeightType type;
  private final int layers;
  private final int width;
  private final int inner;

  /** For a model of these widths that has so many layers of its own. */
  PoolingLayer(
      Names names,
      HeadRules.Pooling pooling,
      WeightType type,
      TransformerConfig sizes,
      int layers) {
    this.names = names;
    this.pooling = pooling;
    this.type = type;
    this.layers = layers;
    this.width = sizes.width();
    this.inner = sizes.feedForwardWidth();
  }

  /** Empty if the model's head is that of transformers. */
  public static Optional<PoolingLayer> of(
      TransformerConfig model, String modelType, WeightType type) {
    if (!model.head().poolsDirectly()) {
      return Optional.empty();
    }
    HeadRules.Pooling pooling = model.head().pooling();
    Names names =
        Names.of(modelType)
            .orElseThrow(() ->
                UserErrorException.usage(
                    "model.head.pooling is %s, which transformers' classifier of %s cannot compute: use the model with `tributary predict`, or train it with pooling family"
                        .formatted(pooling, modelType)));
    if (names == Names.MPNET && pooling == HeadRules.Pooling.MEAN && type != WeightType.F32) {
      throw UserErrorException.usage(
          "the mean pooling of mpnet does not fit into f16: export as f32");
    }
    return Optional.of(new PoolingLayer(names, pooling, type, model, model.layers()));
  }

  private boolean averages() {
    return pooling == HeadRules.Pooling.MEAN;
  }

  String layersKey() {
    return names == Names.DISTILBERT ? "n_layers" : "num_hidden_layers";
  }

  /** Changes the keys of {@code config.json}. */
  public void describe(ObjectNode config) {
    config.put(MARK, pooling.toString()).put(layersKey(), averages() ? layers + 1 : layers);
  }

  /** Changes the keys of {@code adapter_config.json}. */
  public void describeAdapter(ObjectNode adapter) {
    fixed().stream()
        .map(tensor -> tensor.name().replaceFirst("\\.\\w+$", ""))
        .distinct()
        .filter(module -> !module.startsWith("classifier.")) // saved as a whole already
        .forEach(adapter.withArrayProperty("modules_to_save")::add);
    if (averages() && names == Names.BERT) {
      // PEFT then adds the block even to a base that was loaded without our configuration.
      ArrayNode ranges = adapter.putArray("layer_replication");
      ranges.addArray().add(0).add(layers);
      ranges.addArray().add(layers - 1).add(layers);
    }
  }

  /** The tensors that no training has changed: the pooler, and the added block. */
  List<ExportTensor> fixed() {
    List<ExportTensor> all = new ArrayList<>(linear(names.pooler, width, width, slope(), shift()));
    if (averages()) {
      String at = names.stack + ".layer." + layers + ".";
      Block block = names.block();
      // MPNet adds a bias by distance to every score. Beside a huge score, it is rounded away.
      float level = names == Names.MPNET ? LARGE * LARGE : 0;
      all.addAll(linear(at + block.query, width, width, 0, level));
      all.addAll(linear(at + block.key, width, width, 0, level));
      all.addAll(linear(at + block.value, width, width, 1, 0));
      all.addAll(
          linear(
              at + block.output, width, width, type == WeightType.F32 ? LARGE * LARGE : LARGE, 0));
      all.addAll(linear(at + block.up, inner, width, 0, 0));
      all.addAll(linear(at + block.down, width, inner, 0, 0));
      for (String norm : List.of(block.firstNorm, block.lastNorm)) {
        all.add(vector(at + norm + ".weight", width, 1));
        all.add(vector(at + norm + ".bias", width, 0));
      }
    }
    return all;
  }

  /** Near zero, tanh is the identity. */
  private float slope() {
    return names == Names.DISTILBERT ? 1 : 1 / LARGE;
  }

  /**
   * Above zero, ReLU is. A normalized value is below √width; a trained norm gets room for its gain.
   */
  private float shift() {
    return names == Names.DISTILBERT
        ? (float) Math.ceil(Math.sqrt(width)) * (averages() ? 1 : 4)
        : 0;
  }

  /**
   * The tensors for transformers, from those with a plain classifier. All names have the prefix.
   */
  public List<ExportTensor> addedTo(List<ExportTensor> plain, String prefix) {
    Map<String, ExportTensor> all = rescaled(plain, prefix, 1 / slope(), -shift());
    fixed()
        .forEach(tensor -> all.put(prefix + tensor.name(), tensor.named(prefix + tensor.name())));
    return List.copyOf(all.values());
  }

  /** The reverse, for a merged model. */
  List<ExportTensor> removedFrom(List<ExportTensor> exported) {
    Map<String, ExportTensor> all = rescaled(exported, "", slope(), shift());
    fixed().forEach(tensor -> all.remove(tensor.name()));
    if (names.pooler.startsWith("classifier.")) { // a trained classifier must be whole
      linear(names.pooler, width, width, 1, 0).forEach(tensor -> all.put(tensor.name(), tensor));
    }
    return List.copyOf(all.values());
  }

  /** By name, with a classifier that computes W · (factor · x + offset) + b. */
  private Map<String, ExportTensor> rescaled(
      List<ExportTensor> tensors, String prefix, float factor, float offset) {
    Map<String, ExportTensor> all = new LinkedHashMap<>();
    tensors.forEach(tensor -> all.put(tensor.name(), tensor));
    ExportTensor weight = Objects.requireNonNull(all.get(prefix + names.classifier + ".weight"));
    ExportTensor bias = Objects.requireNonNull(all.get(prefix + names.classifier + ".bias"));
    all.put(
        weight.name(),
        new ExportTensor(
            weight.name(),
            weight.shape(),
            (row, into) -> {
              weight.source().read(row, into);
              for (int i = 0; i < into.length; i++) {
                into[i] *= factor;
              }
            }));
    all.put(
        bias.name(),
        new ExportTensor(
            bias.name(),
            bias.shape(),
            (row, into) -> {
              bias.source().read(row, into);
              float[] values = new float[width];
              for (int logit = 0; logit < into.length; logit++) {
                weight.source().read(logit, values);
                into[logit] +=
                    (float) (offset * IntStream.range(0, width).mapToDouble(i -> values[i]).sum());
              }
            }));
    return all;
  }

  private static List<ExportTensor> linear(
      String name, int out, int in, float diagonal, float bias) {
    return List.of(
        new ExportTensor(
            name + ".weight",
            List.of(out, in),
            (row, into) -> {
              Arrays.fill(into, 0);
              if (row < in) {
                into[row] = diagonal;
              }
            }),
        vector(name + ".bias", out, bias));
  }

  private static ExportTensor vector(String name, int size, float value) {
    return new ExportTensor(name, List.of(size), (row, into) -> Arrays.fill(into, value));
  }
}
