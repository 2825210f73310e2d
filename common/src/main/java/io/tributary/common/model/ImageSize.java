package io.tributary.common.model;

import io.tributary.common.config.Checks;

/**
 * The size of a picture, or of what a layer makes of it. Values lie row by row, the channels of a
 * pixel together.
 *
 * @param channels default: 1, grey
 */
public record ImageSize(Integer width, Integer height, Integer channels) {
  /** Most values of one picture. */
  public static final int MAX_VALUES = 1 << 25;

  /** Checks the bounds. */
  public ImageSize {
    channels = channels == null ? 1 : channels;
    Checks.required("the width of an image", width);
    Checks.required("the height of an image", height);
    Checks.range("the width of an image", width, 1, 1 << 14);
    Checks.range("the height of an image", height, 1, 1 << 14);
    Checks.range(
        "the number of values of an image", (long) width * height * channels, 1, MAX_VALUES);
  }

  /** How many numbers it has. */
  public int values() {
    return width * height * channels;
  }

  @Override
  public String toString() {
    return width + " x " + height;
  }
}
