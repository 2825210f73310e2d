package io.tributary.client.data.files;

import io.tributary.client.data.DataLimits;

/** Says how much of a site's data may be held in memory. */
public final class MemoryBounds {

  /** Texts may take one part of so many of the heap: models and updates need the rest. */
  static final int HEAP_SHARE = 4;

  /** Heap that a text takes for its places, its label and its side of the split. */
  public static final int BYTES_A_TEXT = 64;

  /** Heap for the name, the label and the digests of a file, with room to list them again. */
  private static final int BYTES_A_FILE = 600;

  public static final int MAX_COLUMNS = DataLimits.standard().maxColumns();

  private MemoryBounds() {}

  /** Bytes of texts that fit into this heap. */
  public static long room(DataLimits limits) {
    return limits.heapBytes() / HEAP_SHARE;
  }

  public static long maxFiles(DataLimits limits) {
    return Math.min(limits.maxFiles(), Math.max(100_000, room(limits) / BYTES_A_FILE));
  }
}
