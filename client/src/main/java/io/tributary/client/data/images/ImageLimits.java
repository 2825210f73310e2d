package io.tributary.client.data.images;

import java.io.IOException;

/** Bounds on one image file, checked before memory is taken. */
final class ImageLimits {
  private static final int MAX_SIDE = 65_535;
  private static final int MAX_VALUES = 1 << 28;

  private ImageLimits() {}

  /** Most bytes of a file, of what it inflates to, and of one decoded frame. */
  static int maxBytes() {
    return (int) Math.min(1 << 30, Runtime.getRuntime().maxMemory() / 4);
  }

  static IOException tooLarge(String what) {
    return new IOException(
        "%s more than %s MiB; the limit is a quarter of the heap (-Xmx), and at most 1 GiB"
            .formatted(what, maxBytes() >> 20));
  }

  static void requireRoom(int width, int height, int channels, int bytesPerValue)
      throws IOException {
    long values = (long) width * height * channels;
    if (values < 1 || values > MAX_VALUES || Math.max(width, height) > MAX_SIDE) {
      throw new IOException(
          "it has %s x %s pixels; the limits are %s a side and %s values"
              .formatted(width, height, MAX_SIDE, MAX_VALUES));
    }
    if (values * bytesPerValue > maxBytes()) {
      throw tooLarge("its " + width + " x " + height + " pixels take");
    }
  }

  static void require(boolean so, String otherwise) throws IOException {
    if (!so) {
      throw new IOException(otherwise);
    }
  }
}
