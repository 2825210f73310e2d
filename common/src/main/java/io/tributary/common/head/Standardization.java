package io.tributary.common.head;

import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Centres vectors and gives them a length of about 1, so that clipping wastes nothing on what all
 * records share. A head without a bias uses the centre's direction as one.
 */
public final class Standardization {
  /** The input of the bias. It is small, because it counts towards each gradient's norm. */
  static final double BIAS_INPUT = 0.15;

  /** The clipping norm of a gradient where the noise is strong. */
  static final double TIGHT_NORM = 0.3;

  /** Below it, a gradient's squares could round to nothing. */
  private static final double MIN_NORM = 1e-3;

  private final HeadShape shape;
  private final float[] factors; // of each input; empty if all are 1
  private final double squares;
  final float[] centre;
  final double scale;
  final double gradientNorm;

  public Standardization(HeadShape shape, float[] centre, double scale) {
    this(shape, centre, scale, new float[0], TIGHT_NORM);
  }

  Standardization(
      HeadShape shape, float[] centre, double scale, float[] factors, double gradientNorm) {
    this.factors = factors;
    this.gradientNorm = Math.max(MIN_NORM, gradientNorm);
    this.shape = shape;
    this.centre = centre;
    this.scale = scale;
    this.squares = Dense.dot(centre, centre);
  }

  /** Reads {@link #values}. */
  public static Standardization of(HeadShape shape, List<Float> values) {
    float[] all = new float[values.size()];
    for (int i = 0; i < all.length; i++) {
      all[i] = values.get(i);
    }
    int width = shape.width();
    float[] centre = Arrays.copyOf(all, width);
    return all.length == length(shape, NoisyVersion.FIRST)
        ? new Standardization(shape, centre, all[width])
        : new Standardization(
            shape,
            centre,
            all[width],
            Arrays.copyOfRange(all, width + 1, 2 * width + 1),
            all[2 * width + 1]);
  }

  /** Returns the number of its {@link #values}. */
  public static int length(HeadShape shape, NoisyVersion version) {
    return (version == NoisyVersion.FIRST ? 1 : 2) * (shape.width() + 1);
  }

  /** Returns the centre and the scale, and then any factors and the clipping norm. */
  public List<Float> values() {
    return Stream.concat(
            listed(centre, scale),
            factors.length == 0 ? Stream.empty() : listed(factors, gradientNorm))
        .toList();
  }

  private static Stream<Float> listed(float[] values, double last) {
    return IntStream.rangeClosed(0, values.length)
        .mapToObj(i -> i < values.length ? values[i] : (float) last);
  }

  /** Returns what the bias is multiplied by. */
  double constant(float[] vector) {
    return shape.hasBias() ? 1 : squares == 0 ? 0 : Dense.dot(vector, centre) / squares;
  }

  /** Returns a standardized vector, and then the input of the bias. */
  double[] apply(float[] vector) {
    double constant = constant(vector);
    double[] input = new double[centre.length + 1];
    for (int i = 0; i < centre.length; i++) {
      input[i] = (vector[i] - constant * centre[i]) / scale;
    }
    for (int i = 0; i < factors.length; i++) {
      input[i] *= factors[i];
    }
    input[centre.length] = BIAS_INPUT * constant;
    return input;
  }

  /** Adds coefficients for standardized vectors to a model's head. */
  void add(float[] head, float[] standardized) {
    float[] step = standardized.clone();
    for (int output = 0; output < shape.outputs(); output++) {
      for (int i = 0; i < factors.length; i++) {
        step[shape.row(output) + i] *= factors[i];
      }
      for (int i = shape.row(output); i < shape.bias(output); i++) {
        head[i] += (float) (step[i] / scale);
      }
      shift(
          head,
          output,
          BIAS_INPUT * step[shape.bias(output)]
              - Dense.dot(step, shape.row(output), centre) / scale);
    }
  }

  /** Returns a copy of a head with these offsets on its logits. */
  public float[] shifted(float[] head, List<Float> offsets) {
    float[] copy = head.clone();
    for (int output = 0; output < offsets.size(); output++) {
      shift(copy, output, offsets.get(output));
    }
    return copy;
  }

  /** Raises an output's logits. */
  void shift(float[] head, int output, double by) {
    if (shape.hasBias()) {
      head[shape.bias(output)] += (float) by;
    } else if (squares > 0) {
      for (int i = 0; i < centre.length; i++) {
        head[shape.row(output) + i] += (float) (by * centre[i] / squares);
      }
    }
  }

  /** Multiplies a head, but keeps its logits at the centre. */
  void multiply(float[] head, double multiple) {
    double[] atCentre = shape.logits(head, centre);
    Dense.add(head, multiple - 1, head);
    for (int output = 0; output < atCentre.length; output++) {
      shift(head, output, (1 - multiple) * atCentre[output]);
    }
  }
}
