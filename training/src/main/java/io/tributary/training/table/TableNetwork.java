package io.tributary.training.table;

import io.tributary.common.model.Feature;
import io.tributary.common.model.ImageSize;
import io.tributary.common.model.TableConfig;
import io.tributary.common.model.table.TableInputs;
import io.tributary.common.privacy.NoisySum;
import io.tributary.training.samediff.NativeLayer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * Forward and backward pass of a model of tables, in plain Java; of one with convolutions, its
 * large layers by the maths library. Parameters and gradient are flat vectors in the order of
 * {@link TableConfig#layout}. Confined to one thread.
 *
 * <p>Every row of a matrix is an array of its own, because the JIT uses vector instructions only in
 * loops whose arrays all have the same index.
 */
final class TableNetwork {
  private static final double NORM_EPSILON = 1e-5;

  /** A loop over fewer outputs gains nothing by vectors: such a layer loops over its inputs. */
  private static final int NARROW = 8;

  final float[] parameters;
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
    ImageSize picture = config.image();
    stages.add(new Inputs(config));
    for (TableConfig.Layer layer : config.network()) {
      int width = last().width;
      switch (layer.kind()) {
        case DENSE ->
            stages.add(
                config.convolves() && batch > 1
                    ? new Native(
                        new NativeLayer(batch, width, layer.width()), layer.width(), layer.width())
                    : new Dense(width, layer.width()));
        case CONVOLUTION ->
            stages.add(
                new Native(
                    new NativeLayer(batch, picture, layer.size(), layer.width()),
                    layer.after(picture).values(),
                    layer.width()));
        case POOLING -> stages.add(new Pooling(picture, layer.after(picture), layer.size()));
        case LAYER_NORM -> stages.add(new Norm(width));
        case DROPOUT, RELU, TANH, SIGMOID -> stages.add(new Pointwise(width, layer));
        case EMBEDDING, FLATTEN -> {} // part of the inputs; a picture lies in a row anyway
      }
      picture = layer.after(picture);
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

  /** Frees what the maths library holds. */
  void free() {
    stages.stream()
        .filter(Native.class::isInstance)
        .forEach(stage -> ((Native) stage).layer.close());
  }

  /**
   * Begins another task. Rows that a short batch leaves unused must hold nothing of the last one.
   */
  void begin(float[] weights, RandomGenerator random) {
    System.arraycopy(weights, 0, parameters, 0, weights.length);
    dropout = random;
    for (Stage stage : stages) {
      for (float[] row : stage.y) {
        Arrays.fill(row, 0);
      }
    }
    reload();
  }

  /** The parameters have changed. */
  void reload() {
    for (int i = 0; i < stages.size(); i++) {
      stages.get(i).reload();
    }
  }

  /** The last layer's values for the first {@code n} rows; valid until the next call. */
  float[][] forward(float[][] rows, int n) {
    float[][] values = rows;
    for (int i = 0; i < stages.size(); i++) {
      Stage stage = stages.get(i);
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
  void addClipped(double weight, double residualShare, NoisySum into) {
    double squares = 0;
    int lowest = stages.size();
    do {
      Stage stage = stages.get(--lowest);
      squares +=
          stage.backwardOfOne(stage.first == 0 ? null : stages.get(lowest - 1).dy, endOf(lowest));
    } while (stages.get(lowest).first > 0);
    double factor = weight * into.factor(squares, residualShare);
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

  /** The {@link TableInputs} of a row, with the embeddings of its categories; or a picture. */
  private final class Inputs extends Stage {
    private static final int NUMBER = -1;
    private final int embedding;
    private final TableInputs inputs;
    private final int[] tables;
    private final int end;

    Inputs(TableConfig config) {
      super(
          config.image() != null
              ? config.inputs()
              : config.features().stream().mapToInt(config::width).sum());
      embedding = config.embeddingWidth();
      inputs = new TableInputs(config);
      tables = new int[config.features().size()];
      for (int f = 0; f < tables.length; f++) {
        Feature feature = config.features().get(f);
        tables[f] = feature.categorical() ? take(feature.values().size() * embedding) : NUMBER;
      }
      end = taken;
    }

    @Override
    void forward(int n) {
      for (int r = 0; r < n; r++) {
        float[] in = x[r];
        float[] out = y[r];
        if (tables.length == 0) {
          System.arraycopy(in, 0, out, 0, width); // a picture
        } else {
          inputs.write(in, out);
        }
        for (int f = 0; embedding > 0 && f < tables.length; f++) {
          if (tables[f] != NUMBER) {
            System.arraycopy(
                parameters, tables[f] + embedding * (int) in[f], out, inputs.place(f), embedding);
          }
        }
      }
    }

    @Override
    void backward(int n, float[][] dx) {
      Arrays.fill(gradient, 0, end, 0);
      for (int r = 0; r < n; r++) {
        for (int f = 0; f < tables.length; f++) {
          for (int i = 0; tables[f] != NUMBER && i < embedding; i++) {
            gradient[tables[f] + embedding * (int) x[r][f] + i] += dy[r][inputs.place(f) + i];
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

  /** A layer of the maths library, and a bias for each channel. */
  private final class Native extends Stage {
    private final NativeLayer layer;
    private final int channels;
    private final int bias;
    private final float[] row; // the bias of each value, or the sum of the rows' gradients

    Native(NativeLayer layer, int width, int channels) {
      super(width);
      this.layer = layer;
      this.channels = channels;
      bias = take(layer.weights() + channels) + layer.weights();
      row = new float[width];
    }

    @Override
    void reload() {
      layer.load(parameters, first);
    }

    @Override
    void forward(int n) {
      layer.forward(x, y);
      for (int at = 0; at < width; at += channels) {
        System.arraycopy(parameters, bias, row, at, channels);
      }
      for (int r = 0; r < n; r++) {
        add(y[r], row);
      }
    }

    @Override
    void backward(int n, float[][] dx) {
      Arrays.fill(row, 0);
      for (int r = 0; r < batch; r++) {
        if (r < n) {
          add(row, dy[r]);
        } else {
          Arrays.fill(dy[r], 0);
        }
      }
      layer.backward(dy, dx, gradient, first);
      Arrays.fill(gradient, bias, bias + channels, 0);
      for (int at = 0; at < width; at += channels) {
        for (int c = 0; c < channels; c++) {
          gradient[bias + c] += row[at + c];
        }
      }
    }
  }

  private static void add(float[] into, float[] values) {
    for (int i = 0; i < into.length; i++) {
      into[i] += values[i];
    }
  }

  /** The largest value of each square; of equal ones the first gets the gradient. */
  private final class Pooling extends Stage {
    private final int[] corners;
    private final int[] offsets;
    private final int[][] chosen;

    Pooling(ImageSize from, ImageSize to, int side) {
      super(to.values());
      int channels = from.channels();
      corners =
          IntStream.range(0, width)
              .map(i ->
                  (i / channels / to.width() * from.width() + i / channels % to.width())
                          * side
                          * channels
                      + i % channels)
              .toArray();
      offsets =
          IntStream.range(0, side * side)
              .map(k -> (k / side * from.width() + k % side) * channels)
              .toArray();
      chosen = new int[batch][width];
    }

    @Override
    void forward(int n) {
      for (int r = 0; r < n; r++) {
        float[] in = x[r];
        int[] best = chosen[r];
        System.arraycopy(corners, 0, best, 0, width);
        for (int k = 1; k < offsets.length; k++) {
          int offset = offsets[k];
          for (int i = 0; i < best.length; i++) {
            int other = corners[i] + offset;
            best[i] +=
                (other - best[i])
                    & (Float.floatToRawIntBits(in[best[i]] - in[other])
                        >> 31); // no branch to guess
          }
        }
        for (int i = 0; i < best.length; i++) {
          y[r][i] = in[best[i]];
        }
      }
    }

    @Override
    void backward(int n, float[][] dx) {
      for (int r = 0; r < n; r++) {
        Arrays.fill(dx[r], 0);
        for (int i = 0; i < width; i++) {
          dx[r][chosen[r][i]] = dy[r][i];
        }
      }
    }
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
