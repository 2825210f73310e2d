package io.tributary.client.data;

import io.tributary.common.model.ImageSize;
import org.jspecify.annotations.NullMarked;

/** The size in pixels to which images are scaled. The job decides on their channels. */
@NullMarked
public record Resize(Integer width, Integer height) {
  public Resize {
    var unusedChecked = new ImageSize(width, height, 1);
  }
}
