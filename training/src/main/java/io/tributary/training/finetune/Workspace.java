package io.tributary.training.finetune;

import io.tributary.common.model.BaseVariant;
import io.tributary.common.model.FrozenAdapters;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.backend.Backend;
import io.tributary.training.backend.Parameters;
import io.tributary.training.backend.Tensor;
import io.tributary.training.backend.Weight;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * All memory of one engine: its view of the weights, their gradients, and the activations of a
 * micro-batch.
 */
final class Workspace implements AutoCloseable {
  /** Rows whose gradient goes to a vector of their own. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Owner(int firstRow, int rows, float[] gradient) {}

  final TransformerConfig config;
  final Backend backend;
  final Parameters parameters;
  final StepSizes sizes;

  /** Of the rows in the backward pass; empty where all add to one gradient. */
  List<Owner> owners = List.of();

  /** By the next forward pass. */
  KeptActivations kept = KeptActivations.NONE;

  /** Whether the memory has room for the frozen matrices in int8 too. */
  boolean keepsInt8Copy;

  private final Map<String, Weight> weights = new HashMap<>();
  private final List<Tensor> constants = new ArrayList<>();
  private FrozenWeights frozen;
  private boolean closed;

  /** Takes over the back end, and loads the base unless another engine has. */
  Workspace(TransformerConfig config, Backend backend) {
    this.config = config;
    this.backend = backend;
    this.parameters = backend.parameters();
    this.sizes = new StepSizes(config, backend.kind());
    try {
      frozen = FrozenWeights.of(config, backend);
      for (TensorSpec tensor : config.layout().tensors()) {
        Tensor base = config.isInBase(tensor.name()) ? frozen.get(tensor).value() : null;
        weights.put(tensor.name(), parameters.declare(tensor, base));
      }
      for (TensorSpec tensor : config.wholeLayout().tensors()) {
        if (!tensor.trainable()) {
          weights.put(tensor.name(), fixed(tensor));
        }
      }
    } catch (RuntimeException | Error e) {
      close();
      throw e;
    }
  }

  private Weight fixed(TensorSpec tensor) {
    if (!FrozenAdapters.includes(tensor)) {
      return frozen.get(tensor);
    }
    Tensor loraA =
        constant(tensor.shape().get(0), tensor.shape().get(1), FrozenAdapters.values(tensor));
    return new Weight(loraA, null, false);
  }

  /** A tensor with these values, which lives as long as the engine. */
  Tensor constant(int rows, int columns, float[] values) {
    Tensor tensor = backend.allocate(rows, columns, false);
    constants.add(tensor);
    backend.write(values, tensor);
    return tensor;
  }

  /** A row (1, d) that is filled with one of the decoder's factors; null if it has none. */
  Tensor factors(Function<BaseVariant.Decoder, Double> option) {
    Double factor = Optional.ofNullable(config.variant().decoder()).map(option).orElse(null);
    if (factor == null) {
      return null;
    }
    float[] row = new float[config.width()];
    Arrays.fill(row, factor.floatValue());
    return constant(1, row.length, row);
  }

  /** Null if the model has no such tensor. */
  Weight weight(String name) {
    return weights.get(name);
  }

  /** Takes the trained values, and says what the passes with them keep. */
  void load(float[] values, KeptActivations kept) {
    requireOpen();
    this.kept = kept;
    parameters.load(values);
  }

  /**
   * An activation that the backward pass reads. Unless all are kept, the layers take turns on the
   * first one's memory.
   */
  Tensor saved(int layer, String name, int rows, int columns) {
    return scratch(name + (kept == KeptActivations.ALL ? layer : 0), rows, columns);
  }

  /** A tensor that is valid until its name is asked for again. */
  Tensor scratch(String name, int rows, int columns) {
    requireOpen();
    return backend.scratch(name, rows, columns);
  }

  void requireOpen() {
    if (closed) {
      throw new IllegalStateException("the engine is closed");
    }
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    constants.forEach(Tensor::free);
    backend.close();
    if (frozen != null) {
      frozen.close();
    }
  }
}
