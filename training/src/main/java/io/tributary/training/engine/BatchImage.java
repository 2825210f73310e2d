package io.tributary.training.engine;

import io.tributary.common.model.VisionRules;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * An image of a batch. It is decoded only if an engine asks for its pixels.
 *
 * @param pixels normalized, as (channels, height, width)
 * @param identity equal for images with equal pixels; null if they will not come again
 * @param original of an augmented image; else null
 */
@NullMarked
public record BatchImage(
    Supplier<float[]> pixels, @Nullable Long identity, @Nullable BatchImage original) {
  /** An image that is not augmented. */
  public BatchImage(Supplier<float[]> pixels, @Nullable Long identity) {
    this(pixels, identity, null);
  }

  /** A grey image for trials of memory, which tells nothing about a site. */
  public static BatchImage invented(VisionRules vision) {
    return new BatchImage(() -> new float[vision.size().values()], null);
  }
}
