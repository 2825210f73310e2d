package io.tributary.client.data.internal.files;

import io.tributary.client.data.DataLimits;
import io.tributary.common.config.Kinds;

/** Says how much of a site's data may be held in memory. */
public final class MemoryBounds {

  /** Texts may take one part of so many of the heap: models and updates need the rest. */
  static final int HEAP_SHARE = 4;

  /** Heap that a text takes for its places, its label and its side of the split. */
  public static final int BYTES_A_TEXT = 64;

  /** Heap for the name, the label and the digests of an image, with room to list them again. */
  private static final int BYTES_AN_IMAGE = 600;

  public static final int MAX_COLUMNS = DataLimits.standard().maxColumns();

  private MemoryBounds() {}

  /** The same limits for images, of which only the names and the labels are held. */
  public static DataLimits forImages(DataLimits limits) {
    return Kinds.with(
        limits,
        "max-files",
        (int)
            Math.max(limits.maxFiles(), Math.min(limits.maxRows(), room(limits) / BYTES_AN_IMAGE)));
  }

  /** Bytes of texts that fit into this heap. */
  public static long room(DataLimits limits) {
    return limits.heapBytes() / HEAP_SHARE;
  }
}
