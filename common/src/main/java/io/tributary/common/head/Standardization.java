package io.tributary.common.head;

import java.util.List;
import java.util.stream.IntStream;

/**
 * Centres vectors and gives them a length of about 1, so that clipping wastes nothing on what all
 * records share. A head without a bias uses the centre's direction as one.
 */
public final class Standardization {
  /** The input of the bias. It is small, because it counts towards each gradient's norm. */
  static final double BIAS_INPUT = 0.15;

  private final HeadShape shape;
  private final double squares;
  final float[] centre;
  final double scale;

  public Standardization(HeadShape shape, float[] centre, double scale) {
    this.shape = shape;
    this.centre = centre;
    this.scale = scale;
    this.squares = Dense.dot(centre, centre);
  }

  /** Reads {@link #values}. */
  public static Standardization of(HeadShape shape, List<Float> values) {
    float[] centre = new float[shape.width()];
    for (int i = 0; i < centre.length; i++) {
      centre[i] = values.get(i);
    }
    return new Standardization(shape, centre, values.get(centre.length));
  }

  /** Returns the centre, and then the scale. */
  public List<Float> values() {
    return IntStream.rangeClosed(0, centre.length)
        .mapToObj(i -> i < centre.length ? centre[i] : (float) scale)
        .toList();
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
    input[centre.length] = BIAS_INPUT * constant;
    return input;
  }

  /** Adds coefficients for standardized vectors to a model's head. */
  void add(float[] head, float[] step) {
    for (int output = 0; output < shape.outputs(); output++) {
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
