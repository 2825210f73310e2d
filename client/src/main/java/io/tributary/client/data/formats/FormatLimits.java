package io.tributary.client.data.formats;

/** Bounds on what a binary table may unpack to. Whoever takes the rows bounds their number. */
final class FormatLimits {
  static final long MAX_UNPACKED_BYTES = 4L << 30;
  static final int MAX_ROW_BYTES = 8 << 20;
  static final int MAX_DEPTH = 64;
  static final int MAX_DIGITS = 1_000;

  private final long room = Runtime.getRuntime().maxMemory() / 3;
  private long held;

  /** Counts bytes of the heap before they are taken; a negative number gives them back. */
  void hold(long bytes, String what) {
    held += bytes;
    if (held > room) {
      throw new RefusedTableException(
          what
              + " take more than "
              + (room >> 20)
              + " MiB, a third of the heap: give Java more memory (-Xmx), or export the table as CSV");
    }
  }

  static void atMost(long value, long limit, String what) {
    if (value > limit) {
      throw new RefusedTableException(
          "it exceeds the limit of " + limit + " " + what + ": export the table as CSV");
    }
  }
}
