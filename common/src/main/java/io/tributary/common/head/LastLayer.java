package io.tributary.common.head;

import io.tributary.common.model.Architecture;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.store.FloatFile;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Where a pretrained model's linear head lies in its flat vector of parameters. */
public final class LastLayer {
  private final HeadShape shape;
  private final TensorSpec weight;
  private final @Nullable TensorSpec bias;
  private final Optional<Architecture> architecture;
  private final Layout layout;

  private LastLayer(TransformerConfig model, TensorSpec weight, @Nullable TensorSpec bias) {
    this.weight = weight;
    this.bias = bias;
    this.architecture = Architecture.of(model);
    this.layout = model.layout();
    HeadShape.Loss loss =
        switch (model.head().kind()) {
          case REGRESSION -> HeadShape.Loss.SQUARED;
          case MULTI_LABEL -> HeadShape.Loss.LOGISTIC;
          default -> HeadShape.Loss.SOFTMAX;
        };
    int outputs = model.head().classes();
    this.shape = new HeadShape(loss, weight.size() / outputs, outputs, bias != null);
  }

  /** Returns the last layer of a new head; empty for other models, and for a checkpoint's own. */
  public static Optional<LastLayer> of(ModelConfig config) {
    if (!(config instanceof TransformerConfig model)
        || model.base() == null
        || model.head().languageModel()) {
      return Optional.empty();
    }
    String name = Architecture.of(model).map(Architecture::output).orElse(ModelTensors.CLASSIFIER);
    Layout layout = model.layout();
    return layout
        .find(ModelTensors.weight(name))
        .filter(weight -> !model.isInBase(weight.name()))
        .map(
            weight ->
                new LastLayer(model, weight, layout.find(ModelTensors.bias(name)).orElse(null)));
  }

  public HeadShape shape() {
    return shape;
  }

  /** Returns the layout in which the whole head is frozen, with its hidden layer if it has one. */
  public Layout frozen() {
    Set<String> added =
        architecture.stream()
            .flatMap(known -> known.tensors().stream())
            .filter(
                tensor ->
                    tensor.role() == Architecture.Role.NEW
                        || tensor.role() == Architecture.Role.CLASSIFIER)
            .map(Architecture.Tensor::name)
            .collect(Collectors.toSet());
    return layout.trainingOnly(
        tensor ->
            !tensor.equals(weight)
                && !tensor.equals(bias)
                && !added.contains(tensor.name())
                && !tensor.name().startsWith(ModelTensors.POOLER));
  }

  /** Returns the coefficients in a model's parameters. */
  public float[] read(float[] parameters) {
    return read(parameters, 0);
  }

  /** Returns the coefficients in a file of parameters. */
  public float[] read(FloatFile model) throws IOException {
    return read(stretch(model), first());
  }

  private float[] read(float[] values, int first) {
    float[] head = new float[shape.size()];
    for (int i = 0; i < head.length; i++) {
      int place = place(i);
      head[i] = place < 0 ? 0 : values[place - first];
    }
    return head;
  }

  /** Returns a copy of the parameters with other coefficients. */
  public float[] with(float[] parameters, float[] head) {
    float[] changed = parameters.clone();
    write(head, changed, 0);
    return changed;
  }

  /**
   * Writes those coefficients that lie in a piece of the parameters, which begins at {@code first}.
   */
  public void write(float[] head, float[] piece, int first) {
    if (first >= end() || first + piece.length <= first()) {
      return;
    }
    for (int i = 0; i < head.length; i++) {
      int place = place(i) - first;
      if (place >= 0 && place < piece.length) {
        piece[place] = head[i];
      }
    }
  }

  /** Copies a file of parameters with changed coefficients, and returns the copy's checksum. */
  public long rewrite(Path from, Path to, UnaryOperator<float[]> change) throws IOException {
    try (FloatFile before = FloatFile.open(from);
        FloatFile after = FloatFile.create(to)) {
      float[] head = change.apply(read(before));
      long values = before.sizeBytes() / Float.BYTES;
      float[] piece = new float[FloatFile.PIECE_VALUES];
      long checksum = 0;
      for (long at = 0; at < values; at += piece.length) {
        int count = (int) Math.min(piece.length, values - at);
        before.read(at, piece, 0, count);
        write(head, piece, (int) at);
        after.write(at, piece, 0, count);
        checksum += FloatFile.checksum(at, piece, 0, count);
      }
      return checksum;
    }
  }

  private float[] stretch(FloatFile model) throws IOException {
    float[] values = new float[end() - first()];
    model.read(first(), values, 0, values.length);
    return values;
  }

  /** Returns the index of the layer's first parameter. */
  public int first() {
    return (int) (bias == null ? weight.offset() : Math.min(weight.offset(), bias.offset()));
  }

  /** Returns the index after its last one. */
  public int end() {
    return (int) (bias == null ? weight.end() : Math.max(weight.end(), bias.end()));
  }

  /** Negative for a bias that the layer lacks. Only transformers stores (outputs, width). */
  private int place(int coefficient) {
    int output = coefficient / (shape.width() + 1);
    int input = coefficient % (shape.width() + 1);
    if (input == shape.width()) {
      return bias == null ? -1 : (int) bias.offset() + output;
    }
    return (int) weight.offset()
        + (architecture.isPresent()
            ? output * shape.width() + input
            : input * shape.outputs() + output);
  }
}
