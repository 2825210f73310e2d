package io.tributary.training.finetune;

import io.tributary.common.model.RotaryBands;
import io.tributary.common.model.TransformerConfig;
import java.util.ArrayList;
import java.util.List;

/**
 * Turns the columns (i, i + s/2) of each head of queries and keys by their position's angle. Shared
 * by an engine's layers.
 */
final class RotaryAngles {
  private final TransformerConfig config;
  private final int half;

  /** By position: the cosines, then the sines. */
  private final List<float[]> known = new ArrayList<>();

  RotaryAngles(TransformerConfig config) {
    this.config = config;
    this.half = config.rotaryWidth() / 2;
  }

  /**
   * In place; a gradient is turned back, by the sign −1. Does nothing where positions are learned.
   */
  void turn(List<Sequence> sequences, Matrix x, float sign) {
    if (half == 0) {
      return;
    }
    Matrix heads = x.columns(0, (config.heads() + config.keyValueHeads()) * 2 * half);
    float[] values = new float[heads.columns];
    for (Sequence sequence : sequences) {
      for (int i = 0; i < sequence.tokens().length; i++) {
        heads.get(sequence.firstRow() + i, values);
        turnRow(values, at(sequence.firstPosition() + i), sign);
        heads.put(sequence.firstRow() + i, values);
      }
    }
  }

  private void turnRow(float[] values, float[] angles, float sign) {
    for (int head = 0; head < values.length; head += 2 * half) {
      for (int i = 0; i < half; i++) {
        float a = values[head + i];
        float b = values[head + half + i];
        float sine = sign * angles[half + i];
        values[head + i] = a * angles[i] - b * sine;
        values[head + half + i] = b * angles[i] + a * sine;
      }
    }
  }

  private float[] at(int position) {
    while (known.size() <= position) {
      float[] angles = new float[2 * half];
      for (int i = 0; i < half; i++) {
        double angle = config.position().rotaryAngle(known.size(), i, 2 * half);
        RotaryBands bands = config.variant().rotaryBands();
        if (bands != null) {
          angle /= bands.slowdown(config.position().rotaryAngle(1, i, 2 * half));
        }
        angles[i] = (float) StrictMath.cos(angle);
        angles[half + i] = (float) StrictMath.sin(angle);
      }
      known.add(angles);
    }
    return known.get(position);
  }
}
