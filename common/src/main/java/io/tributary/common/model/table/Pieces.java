package io.tributary.common.model.table;

import io.tributary.common.model.Feature;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The inputs that a number with {@linkplain Feature#knots knots} becomes. Each lies between 0 and
 * 1, so that a few huge values cannot hide the others.
 *
 * <pre>
 * lower tail | one ramp between each two knots | upper tail | flag, if the feature has a gap
 * </pre>
 *
 * A ramp rises from 0 at one knot to 1 at the next. A tail is d / (d + span) at a distance d beyond
 * the outer knot, where the span is the distance between the outer knots. It serves the sites whose
 * numbers lie beyond those that the job was drafted from. With {@code tails: log} it is ln(1 + d /
 * span), which has no bound.
 */
@NullMarked
public final class Pieces {
  /** Stands for a missing value in a row. It is finite, and beyond any number of a table. */
  public static final float MISSING = Float.MAX_VALUE;

  private final float[] knots;
  private final float gap; // NaN without one
  private final boolean logTails;

  public Pieces(Feature feature) {
    List<Double> stated = feature.knots();
    knots = new float[stated.size()];
    for (int i = 0; i < knots.length; i++) {
      knots[i] = stated.get(i).floatValue();
    }
    gap = feature.gap() == null ? Float.NaN : Float.parseFloat(feature.gap());
    logTails = feature.tails() == Feature.Tails.LOG;
  }

  /** Writes the inputs for a number, beginning at a place. */
  public void write(float value, float[] inputs, int at) {
    int last = knots.length - 1;
    float number = value == MISSING ? gap : value;
    inputs[at] = tail(knots[0] - number);
    for (int i = 0; i < last; i++) {
      inputs[at + 1 + i] =
          Math.max(0, Math.min(1, (number - knots[i]) / (knots[i + 1] - knots[i])));
    }
    inputs[at + 1 + last] = tail(number - knots[last]);
    if (!Float.isNaN(gap)) {
      inputs[at + 2 + last] = value == MISSING ? 1 : 0;
    }
  }

  private float tail(float distance) {
    if (!(distance > 0)) {
      return 0;
    }
    float span = knots[knots.length - 1] - knots[0];
    return logTails
        ? (float) StrictMath.log1p((double) distance / span)
        : distance / (distance + span);
  }
}
