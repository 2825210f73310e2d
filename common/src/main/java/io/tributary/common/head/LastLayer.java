package io.tributary.common.head;

import io.tributary.common.model.Architecture;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.table.LogLink;
import io.tributary.common.store.FloatFile;
import io.tributary.common.tensor.Initializer;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Where a pretrained model's linear head, or a table's linear model, lies in its parameters. */
public final class LastLayer {
  private final HeadShape shape;
  private final TensorSpec weight;
  private final @Nullable TensorSpec bias;
  private final Optional<Architecture> architecture;
  private final Layout layout;

  /** A table's two classes have one logit. Their rows are minus and plus half of it. */
  private final boolean paired;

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
    this.paired = false;
  }

  private LastLayer(TableConfig model) {
    this.layout = model.layout();
    this.weight = layout.find("output.weight").orElseThrow();
    this.bias = layout.find("output.bias").orElseThrow();
    this.architecture = Optional.empty();
    List<String> classes = model.label().classes();
    this.paired = classes != null && classes.size() == 2;
    this.shape =
        new HeadShape(
            classes == null ? HeadShape.Loss.SQUARED : HeadShape.Loss.SOFTMAX,
            weight.size() / model.outputs(),
            classes == null ? 1 : classes.size(),
            true,
            LogLink.of(model.label()));
  }

  /**
   * Returns a new head's last layer, or a table's only one. It is empty for other models, and for a
   * checkpoint's own head.
   */
  public static Optional<LastLayer> of(ModelConfig config) {
    if (config instanceof TableConfig table && table.network().isEmpty() && table.image() == null) {
      return Optional.of(new LastLayer(table));
    }
    if (!(config instanceof TransformerConfig model)
        || model.base() == null
        || model.head().languageModel()) {
      return Optional.empty();
    }
    String name = outputOf(model);
    Layout layout = model.layout();
    return layout
        .find(ModelTensors.weight(name))
        .filter(weight -> !model.isInBase(weight.name()))
        .map(weight ->
            new LastLayer(model, weight, layout.find(ModelTensors.bias(name)).orElse(null)));
  }

  private static String outputOf(ModelConfig config) {
    return config instanceof TransformerConfig model
        ? Architecture.of(model).map(Architecture::output).orElse(ModelTensors.CLASSIFIER)
        : config instanceof TableConfig ? "output" : ModelTensors.CLASSIFIER;
  }

  /** Returns the bias of any classifier's logits, if it has one under the usual name. */
  public static Optional<TensorSpec> outputBias(ModelConfig config) {
    return config.layout().find(ModelTensors.bias(outputOf(config)));
  }

  public Set<String> tensors() {
    return bias == null ? Set.of(weight.name()) : Set.of(weight.name(), bias.name());
  }

  public HeadShape shape() {
    return shape;
  }

  /** Returns the layout in which the whole head is frozen, with its hidden layer if it has one. */
  public Layout frozen() {
    Set<String> added =
        architecture.stream()
            .flatMap(known -> known.tensors().stream())
            .filter(tensor ->
                tensor.role() == Architecture.Role.NEW
                    || tensor.role() == Architecture.Role.CLASSIFIER)
            .map(Architecture.Tensor::name)
            .collect(Collectors.toSet());
    return layout.trainingOnly(tensor ->
        !tensor.equals(weight)
            && !tensor.equals(bias)
            && !added.contains(tensor.name())
            && !tensor.name().startsWith(ModelTensors.POOLER));
  }

  /** Returns a layout whose initial weights have zeros in this layer. */
  public Layout zeroed() {
    Layout.Builder zeroed = Layout.builder();
    for (TensorSpec tensor : layout.tensors()) {
      zeroed.add(
          tensor.name(),
          tensors().contains(tensor.name()) ? new Initializer.Zeros() : tensor.initializer(),
          tensor.shape().toArray(Integer[]::new));
    }
    return zeroed.build();
  }

  /** Returns the coefficients in a model's parameters. */
  public float[] read(float[] parameters) {
    float[] head = new float[shape.size()];
    for (int block = 0; block < shape.blocks(); block++) {
      int start = shape.row(shape.firstOf(block));
      for (Run run : runs(block)) {
        for (int i = 0; i < run.count(); i++) {
          head[start + run.first() + i * run.step()] = parameters[run.place() + i];
        }
      }
    }
    return halved(head);
  }

  /** Returns the coefficients in a file of parameters, which must stay open. */
  public Coefficients read(FloatFile model) {
    return new Coefficients(
        shape,
        block -> {
          float[] values = new float[shape.row(shape.outputsOf(block))];
          for (Run run : runs(block)) {
            float[] stored = run.read(model);
            for (int i = 0; i < stored.length; i++) {
              values[run.first() + i * run.step()] = stored[i];
            }
          }
          return halved(values);
        });
  }

  /** Shares the one logit of two classes, which lies in the first row, between both rows. */
  private float[] halved(float[] head) {
    for (int i = 0; paired && i < shape.row(1); i++) {
      head[shape.row(1) + i] = head[i] / 2;
      head[i] /= -2;
    }
    return head;
  }

  /** Undoes {@link #halved}: the two rows of two classes become the row of their one logit. */
  private float[] joined(float[] head) {
    if (!paired) {
      return head;
    }
    float[] logit = new float[shape.row(1)];
    for (int i = 0; i < logit.length; i++) {
      logit[i] = head[shape.row(1) + i] - head[i];
    }
    return logit;
  }

  /** Neighbours among the parameters, which lie a step apart in a block of coefficients. */
  private record Run(int place, int count, int first, int step) {
    float[] read(FloatFile model) {
      float[] values = new float[count];
      try {
        model.read(place, values, 0, count);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return values;
    }
  }

  private List<Run> runs(int block) {
    int start = shape.row(shape.firstOf(block));
    int outputs = paired ? 1 : shape.outputsOf(block);
    List<Run> runs = new ArrayList<>();
    for (int output = 0; architecture.isPresent() && output < outputs; output++) {
      runs.add(new Run(place(start + shape.row(output)), shape.width(), shape.row(output), 1));
    }
    for (int input = 0; input <= shape.width(); input++) {
      if (input == shape.width() ? bias != null : architecture.isEmpty()) {
        runs.add(new Run(place(start + input), outputs, input, shape.row(1)));
      }
    }
    return runs;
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
    float[] stored = joined(head);
    for (int i = 0; i < stored.length; i++) {
      int place = place(i) - first;
      if (place >= 0 && place < piece.length) {
        piece[place] = stored[i];
      }
    }
  }

  /** Copies a file of parameters with other coefficients, and returns the copy's checksum. */
  public long rewrite(FloatFile before, Path to, Coefficients head) throws IOException {
    try (FloatFile after = FloatFile.create(to)) {
      long checksum = before.copyTo(after, before.sizeBytes() / Float.BYTES);
      for (int block = 0; block < shape.blocks(); block++) {
        float[] values = joined(head.block(block));
        StoredFields.requireFinite(values);
        for (Run run : runs(block)) {
          float[] stored = run.read(before);
          checksum -= FloatFile.checksum(run.place(), stored, 0, stored.length);
          for (int i = 0; i < stored.length; i++) {
            stored[i] = values[run.first() + i * run.step()];
          }
          after.write(run.place(), stored, 0, stored.length);
          checksum += FloatFile.checksum(run.place(), stored, 0, stored.length);
        }
      }
      return checksum;
    }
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
            : input * (paired ? 1 : shape.outputs()) + output);
  }
}
