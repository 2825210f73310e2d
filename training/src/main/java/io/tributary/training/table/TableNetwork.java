package io.tributary.training.table;

import io.tributary.common.model.Feature;
import io.tributary.common.model.TableConfig;
import io.tributary.common.privacy.NoisySum;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Forward and backward pass of a model of tables, in plain Java. Parameters and gradient are flat
 * vectors in the order of {@link TableConfig#layout}. Confined to one thread.
 *
 * <p>Every row of a matrix is an array of its own, because the JIT uses vector instructions only in
 * loops whose arrays all have the same index.
 */
final class TableNetwork {
  private static final double NORM_EPSILON = 1e-5;

  /** A loop over fewer outputs gains nothing by vectors: such a layer loops over its inputs. */
  private static final int NARROW = 8;

  private final float[] parameters;
  private final float[] gradient;
  private final int batch;
  private RandomGenerator dropout;
  private final List<Stage> stages = new ArrayList<>();
  private int taken; // parameters that stages have taken so far

  /**
   * A network over parameters that the caller changes between steps.
   *
   * @param batch most rows at once
   * @param dropout draws what is dropped; null for a network that only answers
   */
  TableNetwork(TableConfig config, float[] parameters, int batch, RandomGenerator dropout) {
    this.parameters = parameters;
    this.gradient = new float[parameters.length];
    this.batch = batch;
    this.dropout = dropout;
    stages.add(new Inputs(config));
    for (TableConfig.Layer layer : config.network()) {
      switch (layer.kind()) {
        case DENSE -> stages.add(new Dense(last().width, layer.width()));
        case LAYER_NORM -> stages.add(new Norm(last().width));
        case DROPOUT, RELU, TANH, SIGMOID -> stages.add(new Pointwise(last().width, layer));
        case EMBEDDING -> {} // part of the inputs
      }
    }
    stages.add(new Dense(last().width, config.outputs()));
    reload();
  }

  private Stage last() {
    return stages.get(stages.size() - 1);
  }

  private int take(int count) {
    taken += count;
    return taken - count;
  }

  /** The parameters have changed. */
  void reload() {
    stages.forEach(Stage::reload);
  }

  /** The last layer's values for the first {@code n} rows; valid until the next call. */
  float[][] forward(float[][] rows, int n) {
    float[][] values = rows;
    for (Stage stage : stages) {
      stage.x = values;
      stage.forward(n);
      values = stage.y;
    }
    return values;
  }

  /** Where the caller puts the loss's gradient by the last layer's values. */
  float[][] byOutputs() {
    return last().dy;
  }

  /** The gradient of the last forward pass; valid until the next call. */
  float[] backward(int n) {
    for (int i = stages.size() - 1; i >= 0; i--) {
      Stage stage = stages.get(i);
      stage.backward(n, stage.first == 0 ? null : stages.get(i - 1).dy);
      if (stage.first == 0) {
        break; // nothing before it learns
      }
    }
    return gradient;
  }

  /**
   * Clips and adds the gradient of the last forward pass, which was of one row; the weight is at
   * most 1.
   */
  void addClipped(double weight, NoisySum into) {
    double squares = 0;
    int lowest = stages.size();
    do {
      Stage stage = stages.get(--lowest);
      squares +=
          stage.backwardOfOne(stage.first == 0 ? null : stages.get(lowest - 1).dy, endOf(lowest));
    } while (stages.get(lowest).first > 0);
    double factor = weight * into.factor(squares);
    for (int i = lowest; i < stages.size(); i++) {
      stages.get(i).addOne(factor, into, endOf(i));
    }
  }

  private int endOf(int stage) {
    return stage + 1 < stages.size() ? stages.get(stage + 1).first : taken;
  }

  /** Names what draws the dropout from now on; null for none. */
  void dropBy(RandomGenerator random) {
    dropout = random;
  }

  /** One layer: y of x, and the gradients by x and by its parameters from that by y. */
  private abstract class Stage {
    final int first = taken;
    final int width;
    final float[][] y;
    final float[][] dy;
    float[][] x;

    Stage(int width) {
      this.width = width;
      this.y = new float[batch][width];
      this.dy = new float[batch][width];
    }

    void reload() {}

    abstract void forward(int n);

    /** Fills {@code dx} too, unless it is null. */
    abstract void backward(int n, float[][] dx);

    /** The same for one row; returns the sum of the squares of the gradient by its parameters. */
    double backwardOfOne(float[][] dx, int end) {
      backward(1, dx);
      return NoisySum.squares(gradient, first, end);
    }

    void addOne(double factor, NoisySum into, int end) {
      into.add(first, factor, gradient, first, end);
    }
  }

  /** Numbers as they are; categories one-hot, or as their embeddings. */
  private final class Inputs extends Stage {
    private static final int NUMBER = -1;
    private final int embedding;
    private final int[] places;
    private final int[] tables;
    private final int end;

    Inputs(TableConfig config) {
      super(config.features().stream().mapToInt(config::width).sum());
      embedding = config.embeddingWidth();
      places = new int[config.features().size()];
      tables = new int[places.length];
      for (int f = 0, at = 0; f < places.length; f++) {
        Feature feature = config.features().get(f);
        places[f] = at;
        at += config.width(feature);
        tables[f] = feature.categorical() ? take(feature.values().size() * embedding) : NUMBER;
      }
      end = taken;
    }

    @Override
    void forward(int n) {
      for (int r = 0; r < n; r++) {
        float[] in = x[r];
        float[] out = y[r];
        Arrays.fill(out, 0);
        for (int f = 0; f < places.length; f++) {
          if (tables[f] == NUMBER) {
            out[places[f]] = in[f];
          } else if (embedding == 0) {
            out[places[f] + (int) in[f]] = 1;
          } else {
            System.arraycopy(
                parameters, tables[f] + embedding * (int) in[f], out, places[f], embedding);
          }
        }
      }
    }

    @Override
    void backward(int n, float[][] dx) {
      Arrays.fill(gradient, 0, end, 0);
      for (int r = 0; r < n; r++) {
        for (int f = 0; f < places.length; f++) {
          for (int i = 0; tables[f] != NUMBER && i < embedding; i++) {
            gradient[tables[f] + embedding * (int) x[r][f] + i] += dy[r][places[f] + i];
          }
        }
      }
    }
  }

  /** y = x·W + b. */
  private final class Dense extends Stage {
    private final int inputs;
    private final int bias;
    private final boolean narrow;
    private final float[][] rows; // of W
    private final float[][] columns; // of W
    private final float[] sum;
    private final float[] factors = new float[batch];
    private final int[] nonZero;

    Dense(int inputs, int outputs) {
      super(outputs);
      this.inputs = inputs;
      bias = take((inputs + 1) * outputs) + inputs * outputs;
      narrow = outputs < NARROW;
      rows = new float[narrow ? 0 : inputs][outputs];
      columns = new float[narrow || first > 0 ? outputs : 0][inputs];
      sum = new float[narrow ? inputs : outputs];
      nonZero = new int[Math.max(batch, Math.max(inputs, outputs))];
    }

    @Override
    void reload() {
      for (int i = 0; i < rows.length; i++) {
        System.arraycopy(parameters, first + i * width, rows[i], 0, width);
      }
      for (int o = 0; o < columns.length; o++) {
        float[] column = columns[o];
        for (int i = 0, at = first + o; i < column.length; i++, at += width) {
          column[i] = parameters[at];
        }
      }
    }

    @Override
    void forward(int n) {
      for (int r = 0; r < n; r++) {
        System.arraycopy(parameters, bias, y[r], 0, width);
        if (narrow) {
          for (int o = 0; o < width; o++) {
            y[r][o] += dot(x[r], columns[o]);
          }
        } else {
          addProduct(y[r], x[r], rows, inputs);
        }
      }
    }

    @Override
    void backward(int n, float[][] dx) {
      for (int k = 0; k < (narrow ? width : inputs); k++) { // a column of xᵀ·dy, or a row
        for (int r = 0; r < n; r++) {
          factors[r] = (narrow ? dy : x)[r][k];
        }
        Arrays.fill(sum, 0);
        addProduct(sum, factors, narrow ? x : dy, n);
        if (narrow) {
          for (int i = 0; i < inputs; i++) {
            gradient[first + i * width + k] = sum[i];
          }
        } else {
          System.arraycopy(sum, 0, gradient, first + k * width, width);
        }
      }
      Arrays.fill(gradient, bias, bias + width, 0);
      for (int r = 0; r < n; r++) {
        for (int o = 0; o < width; o++) {
          gradient[bias + o] += dy[r][o];
        }
        if (dx != null) {
          Arrays.fill(dx[r], 0);
          addProduct(dx[r], dy[r], columns, width);
        }
      }
    }

    @Override
    double backwardOfOne(float[][] dx, int end) {
      if (dx != null) {
        Arrays.fill(dx[0], 0);
        addProduct(dx[0], dy[0], columns, width);
      }
      return NoisySum.denseSquares(x[0], dy[0]);
    }

    @Override
    void addOne(double factor, NoisySum into, int end) {
      into.addDense(first, bias, factor, x[0], dy[0]);
    }

    /** Adds vector · matrix, four rows at a time. Zeros are left out: after ReLU half are. */
    private void addProduct(float[] into, float[] vector, float[][] matrix, int length) {
      int count = 0;
      for (int i = 0; i < length; i++) {
        nonZero[count] = i;
        count +=
            -(Float.floatToRawIntBits(vector[i]) & Integer.MAX_VALUE) >>> 31; // no branch to guess
      }
      for (int k = 0; k < count; k += 4) {
        int a = nonZero[k];
        int b = nonZero[Math.min(k + 1, count - 1)];
        int c = nonZero[Math.min(k + 2, count - 1)];
        int d = nonZero[Math.min(k + 3, count - 1)];
        addFour(
            into,
            vector[a],
            matrix[a],
            b == a ? 0 : vector[b],
            matrix[b],
            c == b ? 0 : vector[c],
            matrix[c],
            d == c ? 0 : vector[d],
            matrix[d]);
      }
    }
  }

  private static void addFour(
      float[] into,
      float a,
      float[] p,
      float b,
      float[] q,
      float c,
      float[] r,
      float d,
      float[] s) {
    for (int i = 0; i < into.length; i++) {
      into[i] += (a * p[i] + b * q[i]) + (c * r[i] + d * s[i]);
    }
  }

  private static float dot(float[] p, float[] q) {
    float sum = 0;
    for (int i = 0; i < p.length; i++) {
      sum += p[i] * q[i];
    }
    return sum;
  }

  /** Ba, Kiros and Hinton, "Layer normalization", 2016. */
  private final class Norm extends Stage {
    private final int bias;
    private final float[][] normal;
    private final float[] scales = new float[batch];

    Norm(int width) {
      super(width);
      bias = take(2 * width) + width;
      normal = new float[batch][width];
    }

    @Override
    void forward(int n) {
      for (int r = 0; r < n; r++) {
        double mean = 0;
        double squares = 0;
        for (float value : x[r]) {
          mean += value;
        }
        mean /= width;
        for (float value : x[r]) {
          squares += (value - mean) * (value - mean);
        }
        scales[r] = (float) (1 / Math.sqrt(squares / width + NORM_EPSILON));
        for (int i = 0; i < width; i++) {
          normal[r][i] = (float) (x[r][i] - mean) * scales[r];
          y[r][i] = normal[r][i] * parameters[first + i] + parameters[bias + i];
        }
      }
    }

    @Override
    void backward(int n, float[][] dx) {
      Arrays.fill(gradient, first, bias + width, 0);
      for (int r = 0; r < n; r++) {
        float sum = 0;
        float along = 0;
        for (int i = 0; i < width; i++) {
          gradient[first + i] += dy[r][i] * normal[r][i];
          gradient[bias + i] += dy[r][i];
          sum += dy[r][i] * parameters[first + i];
          along += dy[r][i] * parameters[first + i] * normal[r][i];
        }
        for (int i = 0; dx != null && i < width; i++) {
          dx[r][i] =
              scales[r] * (dy[r][i] * parameters[first + i] - (sum + normal[r][i] * along) / width);
        }
      }
    }
  }

  /** An activation, or dropout: each value by itself. */
  private final class Pointwise extends Stage {
    private final TableConfig.Layer layer;
    private final float[][] slopes;

    Pointwise(int width, TableConfig.Layer layer) {
      super(width);
      this.layer = layer;
      this.slopes = new float[batch][width];
    }

    @Override
    void forward(int n) {
      for (int r = 0; r < n; r++) {
        float[] in = x[r];
        float[] out = y[r];
        float[] slope = slopes[r];
        switch (layer.kind()) {
          case RELU -> {
            for (int i = 0; i < width; i++) {
              out[i] = Math.max(in[i], 0);
              slope[i] = (float) (-Float.floatToRawIntBits(out[i]) >>> 31); // 1 above 0
            }
          }
          case TANH -> {
            for (int i = 0; i < width; i++) {
              out[i] = (float) StrictMath.tanh(in[i]);
              slope[i] = 1 - out[i] * out[i];
            }
          }
          case SIGMOID -> {
            for (int i = 0; i < width; i++) {
              out[i] = (float) (1 / (1 + StrictMath.exp(-in[i])));
              slope[i] = out[i] * (1 - out[i]);
            }
          }
          default -> {
            float kept = (float) (1 / (1 - layer.rate()));
            for (int i = 0; i < width; i++) {
              slope[i] = dropout == null ? 1 : dropout.nextDouble() < layer.rate() ? 0 : kept;
              out[i] = in[i] * slope[i];
            }
          }
        }
      }
    }

    @Override
    void backward(int n, float[][] dx) {
      for (int r = 0; r < n; r++) {
        for (int i = 0; i < width; i++) {
          dx[r][i] = dy[r][i] * slopes[r][i];
        }
      }
    }
  }
}
