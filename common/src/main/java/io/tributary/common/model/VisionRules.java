package io.tributary.common.model;

import io.tributary.common.config.Checks;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * How a pretrained model reads an image: resize, crop the centre, and normalize. {@code model.from}
 * fills it in from {@code preprocessor_config.json}.
 *
 * @param size of the image that the model reads
 * @param resize the size before the crop; null where {@code shortestEdge} decides
 * @param shortestEdge the length of the shorter side before the crop, with the proportions kept
 * @param mean of each channel, where white is 1
 * @param deviation of each channel, in the same unit
 * @param patchSize the side of a patch; null for a model that only transformers computes
 * @param positionGrid DINOv2: the side of its stored grid of positions; null for ViT
 * @param wholeImage true: the image is resized to {@code size}, and the checkpoint's crop is left
 *     out; null: as the checkpoint says
 * @param window for all grey DICOM images; null for each file's own
 */
@NullMarked
public record VisionRules(
    ImageSize size,
    @Nullable ImageSize resize,
    @Nullable Integer shortestEdge,
    Resample resample,
    List<Double> mean,
    List<Double> deviation,
    @Nullable Integer patchSize,
    @Nullable Integer positionGrid,
    @Nullable Boolean wholeImage,
    @Nullable Window window) {
  private static final String KEY = "model.base.vision.";
  private static final int MAX_SIDE = 4096;
  private static final int MAX_GRID = 128;

  /** The filter of the resize. Both smooth filters antialias, as Pillow's do. */
  public enum Resample {
    NEAREST,
    BILINEAR,
    BICUBIC;

    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /** The values of a DICOM image that go from black to white, such as Hounsfield units. */
  public record Window(Double centre, Double width) {
    /** Checks both values. */
    public Window {
      Checks.required("data.window.centre", centre);
      Checks.required("data.window.width", width);
      Checks.range("data.window.centre", centre, -1e12, 1e12);
      Checks.range("data.window.width", width, 1, 1e12);
    }
  }

  /** Checks every value. */
  public VisionRules {
    Checks.required(KEY + "size", size);
    Checks.required(KEY + "resample", resample);
    Checks.range(
        "the longer side of " + KEY + "size", Math.max(size.width(), size.height()), 1, MAX_SIDE);
    if (size.channels() != 1 && size.channels() != 3) {
      throw new IllegalArgumentException(
          "the model reads images of %d channels, but only grey and RGB images are supported: choose another model"
              .formatted(size.channels()));
    }
    if (resize == null) {
      Checks.required(KEY + "shortest-edge", shortestEdge);
      Checks.range(KEY + "shortest-edge", Objects.requireNonNull(shortestEdge), 1, MAX_SIDE);
    } else {
      Checks.absent(KEY + "shortest-edge", shortestEdge, "models without " + KEY + "resize");
    }
    // Stated only where it changes something, so that all other jobs keep their digests.
    wholeImage = (Boolean.TRUE.equals(wholeImage) && !size.equals(resize)) ? true : null;
    mean = ofEachChannel("mean", mean, size.channels(), -1e6);
    deviation = ofEachChannel("deviation", deviation, size.channels(), 1e-6);
    if (patchSize != null) {
      Checks.range(KEY + "patch-size", patchSize, 1, Math.min(size.width(), size.height()));
    }
    if (positionGrid != null) {
      Checks.required(KEY + "patch-size", patchSize);
      Checks.range(KEY + "position-grid", positionGrid, 1, MAX_GRID);
    }
  }

  private static List<Double> ofEachChannel(
      String key, List<Double> values, int channels, double min) {
    Checks.required(KEY + key, values);
    Checks.range("the length of " + KEY + key, values.size(), channels, channels);
    for (Double value : values) {
      Checks.required("a value of " + KEY + key, value);
      Checks.range("a value of " + KEY + key, value, min, 1e6);
    }
    return List.copyOf(values);
  }

  /** Those of a model; empty unless it is a pretrained model that reads images. */
  public static Optional<VisionRules> of(@Nullable ModelConfig model) {
    return Optional.ofNullable(model).map(ModelConfig::base).map(BaseModel::vision);
  }
}
