package io.tributary.training.backend;

import io.tributary.common.model.PositionRules;
import io.tributary.common.model.RotaryBands;
import io.tributary.common.model.TransformerConfig;
import java.util.ArrayList;
import java.util.List;

/**
 * The angles of rotary position embeddings, by which the columns (i, i + s/2) of each head are
 * rotated. For one thread.
 */
public final class RotaryAngles {
  private final TransformerConfig config;
  private final int half;
  private final List<float[]> ofGlobalLayers = new ArrayList<>();
  private final List<float[]> ofLocalLayers = new ArrayList<>();

  public RotaryAngles(TransformerConfig config) {
    this.config = config;
    this.half = config.rotaryWidth() / 2;
  }

  /** The s/2 cosines of a position, and then its s/2 sines. Never to be changed. */
  public float[] at(int position, boolean inLocalLayer) {
    List<float[]> known = inLocalLayer ? ofLocalLayers : ofGlobalLayers;
    while (known.size() <= position) {
      Double ownBase =
          inLocalLayer ? new AttentionOptions(config).localRotaryBase().orElse(null) : null;
      PositionRules rules =
          ownBase == null
              ? config.position()
              : PositionRules.rotary(ownBase, PositionRules.Scaling.NONE, null);
      float[] angles = new float[2 * half];
      for (int i = 0; i < half; i++) {
        double angle = rules.rotaryAngle(known.size(), i, 2 * half);
        RotaryBands bands = config.variant().rotaryBands();
        if (bands != null && ownBase == null) {
          angle /= bands.slowdown(rules.rotaryAngle(1, i, 2 * half));
        }
        angles[i] = (float) StrictMath.cos(angle);
        angles[half + i] = (float) StrictMath.sin(angle);
      }
      known.add(angles);
    }
    return known.get(position);
  }
}
