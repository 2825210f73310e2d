package io.tributary.common.model;

import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The patches into which ViT and DINOv2 cut an image. Each is a token, after the class token.
 *
 * @param values of one patch
 * @param storedPositions rows of the checkpoint's position embedding
 * @param dinov2 whether the blocks have LayerScale, and the classifier also reads the patches' mean
 */
@NullMarked
public record Patches(
    int side, int rows, int columns, int values, int storedPositions, boolean dinov2) {
  /** The linear layer from a patch to its vector. */
  public static final String PROJECTION = "patch";

  /** (d): the first vector of the class token. */
  public static final String CLASS_TOKEN = "class.token";

  /** Empty for a model of texts, and for one that only transformers computes. */
  public static Optional<Patches> of(@Nullable BaseModel base) {
    VisionRules vision = base == null ? null : base.vision();
    if (vision == null || vision.patchSize() == null) {
      return Optional.empty();
    }
    int side = vision.patchSize();
    int rows = vision.size().height() / side;
    int columns = vision.size().width() / side;
    Integer grid = vision.positionGrid();
    return Optional.of(
        new Patches(
            side,
            rows,
            columns,
            vision.size().channels() * side * side,
            1 + (grid == null ? rows * columns : grid * grid),
            grid != null));
  }

  /** (d): DINOv2's factors on the output of this linear layer. */
  public static String layerScale(String linear) {
    return linear + ".scale";
  }

  public int count() {
    return rows * columns;
  }

  public int tokens() {
    return 1 + count();
  }
}
