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
   * @param turned whether it lies (out, in), as most checkpoints have it
   */
  record Weight(Matrix value, Matrix gradient, boolean turned) {}

  final TransformerConfig config;
  Products products;

  /** Rows whose gradient goes to a vector of their own. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Owner(int firstRow, int rows, float[] gradient) {}

  /** Of the rows in the backward pass; empty where all add to one gradient. */
  List<Owner> owners = List.of();

  /** Whether a backward pass follows, so that each layer must keep its activations. */
  boolean training;

  private final Layout trained;
  private final FrozenWeights frozen;
  private final Map<String, Weight> weights = new HashMap<>();
  private final Map<String, Matrix> activations = new HashMap<>();
  private final List<Matrix> owned = new ArrayList<>();
  private final Storage.Borrowed parameters = new Storage.Borrowed();
  private final Storage.Borrowed gradient = new Storage.Borrowed();
  private final boolean inPlace;
  private boolean closed;

  /**
   * Takes over the products.
   *
   * @param inPlace whether parameters are read where the caller has them; else they are copied
   *     once, and there is no gradient
   */
  Workspace(TransformerConfig config, Products products, boolean inPlace) {
    this.config = config;
    this.products = products;
    this.inPlace = inPlace;
    this.trained = config.layout();
    this.frozen = FrozenWeights.of(config);
    try {
      for (TensorSpec tensor : trained.tensors()) {
        weights.put(
            tensor.name(),
            inPlace
                ? new Weight(current(tensor), Matrix.within(gradient, tensor), false)
                : new Weight(own(tensor), null, false));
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
    if (FrozenAdapters.includes(tensor)) {
      Matrix down = own(tensor);
      down.putAll(FrozenAdapters.values(tensor));
      return new Weight(down, null, false);
    }
    Weight weight = frozen.get(tensor);
    products.frozen(weight.value());
    return weight;
  }

  private Matrix own(TensorSpec tensor) {
    Matrix matrix = Matrix.allocate(tensor);
    owned.add(matrix);
    return matrix;
  }

  /** A trained tensor's values, which are added to the base's where it has the tensor. */
  private Matrix current(TensorSpec tensor) {
    return config.isInBase(tensor.name())
        ? frozen.get(tensor).value().changedBy(parameters, tensor)
        : Matrix.within(parameters, tensor);
  }

  /** Null if the model has no such tensor. */
  Weight weight(String name) {
    return weights.get(name);
  }

  /** Takes the trained values. */
  void load(float[] values) {
    requireOpen();
    parameters.values = values;
    if (!inPlace) {
      trained
          .tensors()
          .forEach(tensor -> weights.get(tensor.name()).value().assign(current(tensor)));
    }
  }

  /** From now on the weights' gradients are added to this vector. */
  void addTo(float[] vector) {
    gradient.values = vector;
  }

  /** Lets go of the caller's vectors, which may be as large as the base. */
  void release() {
    parameters.values = null;
    gradient.values = null;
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
   * which creep up do not fragment the memory. All rows are aligned alike, so a library computes a
   * sequence alike wherever it lies.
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
              Vectors.padded(columns));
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
    owned.forEach(Matrix::free);
    products.close();
    frozen.close();
  }
}
