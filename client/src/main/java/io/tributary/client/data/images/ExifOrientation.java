package io.tributary.client.data.images;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** How an image is turned or mirrored for display, in the order of EXIF's numbers 1 to 8. */
enum ExifOrientation {
  UPRIGHT(false, false, false),
  MIRRORED(false, true, false),
  HALF_TURN(false, true, true),
  FLIPPED(false, false, true),
  TRANSPOSED(true, false, false),
  RIGHT_TURN(true, false, true),
  TRANSVERSE(true, true, true),
  LEFT_TURN(true, true, false);

  /** "Exif": it precedes the data in JPEG, and in the PNG of some writers. */
  static final int PREFIX = 0x45786966;

  private static final int TAG = 0x0112;
  private static final int LONG = 4;
  private static final int ENTRY_BYTES = 12;

  private final boolean swapsAxes;
  private final boolean fromRight;
  private final boolean fromBottom;

  ExifOrientation(boolean swapsAxes, boolean fromRight, boolean fromBottom) {
    this.swapsAxes = swapsAxes;
    this.fromRight = fromRight;
    this.fromBottom = fromBottom;
  }

  /** Reads this one tag of the main image. */
  static ExifOrientation of(ByteBuffer exif) {
    try {
      ByteBuffer tiff = exif.getInt(0) == PREFIX ? exif.slice(6, exif.limit() - 6) : exif.slice();
      tiff.order(tiff.get(0) == 'I' ? ByteOrder.LITTLE_ENDIAN : ByteOrder.BIG_ENDIAN);
      int directory = tiff.getInt(4);
      for (int i = 0; i < tiff.getChar(directory); i++) {
        int at = directory + 2 + i * ENTRY_BYTES;
        if (tiff.getChar(at) == TAG) {
          return values()[
              (tiff.getChar(at + 2) == LONG ? tiff.getInt(at + 8) : tiff.getChar(at + 8)) - 1];
        }
      }
      return UPRIGHT;
    } catch (IndexOutOfBoundsException e) {
      return UPRIGHT; // as viewers show an image whose EXIF is broken
    }
  }

  Pixels shown(Pixels stored) {
    if (this == UPRIGHT) {
      return stored;
    }
    int width = swapsAxes ? stored.height() : stored.width();
    int channels = stored.channels();
    return new Pixels(
        width,
        swapsAxes ? stored.width() : stored.height(),
        channels,
        stored.deep(),
        i -> {
          int pixel = i / channels;
          int x = swapsAxes ? pixel / width : pixel % width;
          int y = swapsAxes ? pixel % width : pixel / width;
          int column = fromRight ? stored.width() - 1 - x : x;
          int row = fromBottom ? stored.height() - 1 - y : y;
          return stored
              .values()
              .applyAsDouble((row * stored.width() + column) * channels + i % channels);
        });
  }
}
