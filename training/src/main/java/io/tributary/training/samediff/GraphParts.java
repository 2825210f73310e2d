package io.tributary.training.samediff;

import io.tributary.common.model.FeedForwardRules;
import io.tributary.common.model.ModelTensors;
import io.tributary.common.model.NormRules;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.TuningRules;
import io.tributary.common.tensor.TensorSpec;
import io.tributary.training.samediff.InferenceOps.RowNorm;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.nd4j.autodiff.samediff.SDVariable;
import org.nd4j.autodiff.samediff.SameDiff;
import org.nd4j.linalg.api.buffer.DataType;
import org.nd4j.linalg.api.ndarray.INDArray;
import org.nd4j.linalg.factory.Nd4j;

/**
 * A graph under construction: its parameters, constants and inputs by name, and the layers that
 * every block is made of. Training and decoding build their graphs from the same parts.
 *
 * <p>It owns the arrays that are made for it, so that who lays it out frees them here, with the
 * plan or instead of it. Letters: N rows (tokens), d width, n columns.
 */
final class GraphParts implements AutoCloseable {
  final SameDiff graph = SameDiff.create();
  final TransformerConfig config;
  final DataType type;

  /** All parameters, flat; tensors of the graph are views of it. */
  final INDArray parameters;

  /** The array of each placeholder. */
  final Map<String, INDArray> bound = new LinkedHashMap<>();

  /** The layers of experts; null if there are none. */
  final Experts experts;

  /** The attentions that are computed in tiles. */
  final TiledAttention tiles = new TiledAttention();

  private final float[] values; // of all parameters; null where they change
  private final List<INDArray> owned = new ArrayList<>();

  /** A graph whose parameters may change from run to run. */
  GraphParts(TransformerConfig config, DataType type) {
    this(config, Nd4j.create(type, config.layout().parameterCount()), null);
    own(parameters);
  }

  /**
   * A graph that only answers, for parameters that stay as they are: its nodes need no derivative,
   * may look at parts of arrays in place, and may work in Java on parameters of their own.
   *
   * @param parameters the caller's
   * @param values the same in Java
   */
  GraphParts(TransformerConfig config, INDArray parameters, float[] values) {
    this.config = config;
    this.type = parameters.dataType();
    this.parameters = parameters;
    this.values = values;
    this.experts =
        config.feedForward().kind() == FeedForwardRules.Kind.EXPERTS
            ? new Experts(config.feedForward())
            : null;
  }

  /** Has an array freed with the others of this graph. */
  INDArray own(INDArray array) {
    owned.add(array);
    return array;
  }

  /** Frees the arrays that were made for this graph. */
  @Override
  public void close() {
    owned.forEach(INDArray::close);
    owned.clear();
  }

  /** Makes a placeholder for an array. */
  SDVariable bind(String name, INDArray array) {
    bound.put(name, array);
    return graph.placeHolder(name, array.dataType(), array.shape());
  }

  /** The placeholder of that name. */
  SDVariable placeholder(String name) {
    return graph.getVariable(name);
  }

  /** A tensor of the model. */
  SDVariable parameter(String name) {
    return bound.containsKey(name)
        ? placeholder(name)
        : bind(name, view(parameters, config.layout().tensor(name)));
  }

  /** A tensor of a flat vector. */
  static INDArray view(INDArray flat, TensorSpec tensor) {
    long[] shape = tensor.shape().stream().mapToLong(Integer::longValue).toArray();
    return Nd4j.create(
        flat.data(), shape, Nd4j.getStrides(shape, 'c'), tensor.offset(), 'c', flat.dataType());
  }

  /** A constant, made once. */
  SDVariable constant(String name, Supplier<INDArray> value) {
    return bound.containsKey(name) ? placeholder(name) : bind(name, own(value.get()));
  }

  /** A placeholder whose array is filled in before each run; zeros at first. */
  SDVariable input(String name, long... shape) {
    return constant(name, () -> Nd4j.create(type, shape));
  }

  /** Cuts a matrix into blocks of columns. */
  SDVariable[] columns(SDVariable x, int... sizes) {
    if (values != null) {
      SDVariable[] blocks = new SDVariable[sizes.length];
      int from = 0;
      for (int i = 0; i < sizes.length; i++) {
        blocks[i] = InferenceOps.slice(x, 1, from, from + sizes[i]);
        from += sizes[i];
      }
      return blocks;
    }
    return TrainingOps.split(x, sizes(sizes), 1, sizes);
  }

  /** Joins matrices of these widths side by side. */
  SDVariable besides(int[] sizes, SDVariable... parts) {
    return TrainingOps.concat(sizes(sizes), 1, sizes, parts);
  }

  /** Joins matrices of these heights one below the other. */
  SDVariable below(int[] sizes, SDVariable... parts) {
    return TrainingOps.concat(sizes(sizes), 0, sizes, parts);
  }

  private SDVariable sizes(int... sizes) {
    return constant("sizes." + Arrays.toString(sizes), () -> Nd4j.createFromArray(sizes));
  }

  /** (1, N) of ones: a product with it sums columns at memory speed. */
  SDVariable onesRow(int rows) {
    return constant("ones.row." + rows, () -> Nd4j.ones(type, 1, rows));
  }

  /** (n, 1) of ones: a product with it sums rows. */
  SDVariable onesColumn(int columns) {
    return constant("ones.column." + columns, () -> Nd4j.ones(type, columns, 1));
  }

  /**
   * A linear layer with its bias and adapter, if it has them. Not by the fused {@code xw_plus_b}:
   * its oneDNN form prepares a new kernel in every call, which took 1.5 ms at (256, 96) · (96, 288)
   * instead of 0.2.
   *
   * @param x (N, in)
   * @return (N, out)
   */
  SDVariable linear(SDVariable x, int rows, String name) {
    SDVariable y = graph.mmul(x, parameter(ModelTensors.weight(name)), false, false, false);
    if (hasTensor(ModelTensors.loraDown(name))) {
      TuningRules tuning = config.tuning();
      SDVariable narrow =
          graph.mmul(x, parameter(ModelTensors.loraDown(name)), false, false, false);
      SDVariable adapter =
          graph.mmul(
              narrow.mul(tuning.alpha() / tuning.rank()),
              parameter(ModelTensors.loraUp(name)),
              false,
              false,
              false);
      y = TrainingOps.sum(y, adapter);
    }
    return hasTensor(ModelTensors.bias(name))
        ? TrainingOps.rowBias(y, parameter(ModelTensors.bias(name)), onesRow(rows))
        : y;
  }

  private boolean hasTensor(String name) {
    return config.layout().find(name).isPresent();
  }

  /**
   * LayerNorm or RMSNorm.
   *
   * @param x (N, d)
   */
  SDVariable norm(SDVariable x, int rows, String name) {
    int width = config.width();
    NormRules rules = config.norm();
    if (values != null) {
      float[] bias = rules.hasBias() ? valuesOf(ModelTensors.bias(name)) : new float[0];
      return new RowNorm(x, rules, valuesOf(ModelTensors.gain(name)), bias).outputVariable();
    }
    SDVariable scaled =
        TrainingOps.rowGain(
            normalized(x, rules, width), parameter(ModelTensors.gain(name)), onesRow(rows));
    return rules.hasBias()
        ? TrainingOps.rowBias(scaled, parameter(ModelTensors.bias(name)), onesRow(rows))
        : scaled;
  }

  private SDVariable normalized(SDVariable x, NormRules rules, int width) {
    if (CpuKernels.serve(type)) {
      return new CpuKernels.Norm(rules, x).outputVariable();
    }
    SDVariable average = constant("average", () -> Nd4j.ones(type, width, 1).divi(width));
    SDVariable centered = x;
    if (rules.kind() == NormRules.Kind.LAYER_NORM) {
      centered = TrainingOps.centered(x, average);
    }
    SDVariable square = TrainingOps.constantProduct(centered.mul(centered), average); // (N, 1)
    SDVariable inverse = TrainingOps.inverseRoot(square.add(rules.epsilon()));
    return TrainingOps.columnScale(centered, inverse, onesColumn(width));
  }

  private float[] valuesOf(String name) {
    TensorSpec tensor = config.layout().tensor(name);
    return Arrays.copyOfRange(values, (int) tensor.offset(), (int) tensor.end());
  }
}
