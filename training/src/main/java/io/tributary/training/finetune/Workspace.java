package io.tributary.training.finetune;

import io.tributary.common.model.FrozenAdapters;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.tensor.Layout;
import io.tributary.common.tensor.TensorSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * All memory of one engine: its view of the weights, their gradients, and the activations of a
 * micro-batch.
 */
final class Workspace implements AutoCloseable {
  /**
   * One tensor of the model.
   *
   * @param gradient null unless it is trained
   */
  record Weight(Matrix value, Matrix gradient) {}

  final TransformerConfig config;
  final Products products;

  /** Whether a backward pass follows, so that each layer must keep its activations. */
  boolean training;

  private final Layout trained;
  private final FrozenWeights frozen;
  private final Map<String, Weight> weights = new HashMap<>();
  private final Map<String, Matrix> activations = new HashMap<>();
  private final List<Matrix> frozenAdapters = new ArrayList<>();
  private boolean closed;

  Workspace(TransformerConfig config, Products products) {
    this.config = config;
    this.products = products;
    this.trained = config.layout();
    this.frozen = FrozenWeights.of(config);
    try {
      for (TensorSpec tensor : config.wholeLayout().tensors()) {
        if (tensor.trainable()) {
          weights.put(tensor.name(), new Weight(Matrix.allocate(tensor), Matrix.allocate(tensor)));
        } else if (FrozenAdapters.includes(tensor)) {
          Matrix down = Matrix.allocate(tensor);
          frozenAdapters.add(down);
          float[] values = FrozenAdapters.values(tensor);
          for (int row = 0; row < down.rows; row++) {
            down.put(row, values, row * down.columns);
          }
          weights.put(tensor.name(), new Weight(down, null));
        } else {
          weights.put(tensor.name(), new Weight(frozen.get(tensor.name()), null));
          products.frozen(frozen.get(tensor.name()));
        }
      }
    } catch (RuntimeException | Error e) {
      close();
      throw e;
    }
  }

  /** Null if the model has no such tensor. */
  Weight weight(String name) {
    return weights.get(name);
  }

  /** Takes the trained values, which are added to the base's where it has the tensor. */
  void load(float[] parameters) {
    requireOpen();
    for (TensorSpec tensor : trained.tensors()) {
      Matrix value = weights.get(tensor.name()).value();
      for (int row = 0; row < value.rows; row++) {
        value.put(row, parameters, (int) tensor.offset() + row * value.columns);
      }
      if (config.isInBase(tensor.name())) {
        value.add(frozen.get(tensor.name()).rows(0, value.rows));
      }
    }
  }

  void clearGradient() {
    trained.tensors().forEach(tensor -> weights.get(tensor.name()).gradient().clear());
  }

  void readGradient(float[] into) {
    for (TensorSpec tensor : trained.tensors()) {
      Matrix gradient = weights.get(tensor.name()).gradient();
      for (int row = 0; row < gradient.rows; row++) {
        gradient.get(row, into, (int) tensor.offset() + row * gradient.columns);
      }
    }
  }

  /**
   * An activation that the backward pass reads. Without one, all layers take turns on the first
   * one's.
   */
  Matrix saved(int layer, String name, int rows, int columns) {
    return scratch(name + (training ? layer : 0), rows, columns);
  }

  /**
   * A matrix that is valid until its name is asked for again. It grows in steps, so that lengths
   * which creep up do not fragment the memory.
   */
  Matrix scratch(String name, int rows, int columns) {
    requireOpen();
    Matrix known = activations.get(name);
    if (known == null || known.rows < rows || known.columns < columns) {
      if (known != null) {
        activations.remove(name).free();
      }
      known =
          Matrix.allocate(
              (rows + MemoryNeed.ROW_STEP - 1) / MemoryNeed.ROW_STEP * MemoryNeed.ROW_STEP,
              columns);
      activations.put(name, known);
    }
    return known.rows(0, rows).columns(0, columns);
  }

  private void requireOpen() {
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
    activations.values().forEach(Matrix::free);
    frozenAdapters.forEach(Matrix::free);
    for (Weight weight : weights.values()) {
      if (weight.gradient() != null) {
        weight.value().free();
        weight.gradient().free();
      }
    }
    products.close();
    frozen.close();
  }
}
