package io.tributary.client.data.images;

import io.tributary.client.data.Resize;
import io.tributary.common.model.ImageSize;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.IntToDoubleFunction;

/**
 * The pixels of one picture, and nothing else of its file: a byte for each value, or two with the
 * high one first.
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record Picture(ImageSize size, byte[] bytes) {
  private static final float[] LEVELS = new float[256];

  static {
    for (int i = 0; i < LEVELS.length; i++) {
      LEVELS[i] = i / 255f;
    }
  }

  /** A decoded image at a new size, or at its own if that is null. */
  public static Picture of(Pixels image, Resize to) {
    if (to != null) {
      return of(
          new ImageSize(to.width(), to.height(), image.channels()),
          image.deep(),
          i -> mean(image, to, i));
    }
    if (image.width() * image.height() * image.channels() > ImageSize.MAX_VALUES) {
      throw new IllegalArgumentException(
          "its %s x %s pixels are too many without data.resize or --resize"
              .formatted(image.width(), image.height()));
    }
    return of(
        new ImageSize(image.width(), image.height(), image.channels()),
        image.deep(),
        image.values());
  }

  /** Rounds values from 0 to 1 to 8 or 16 bits. */
  private static Picture of(ImageSize size, boolean deep, IntToDoubleFunction value) {
    ByteBuffer bytes = ByteBuffer.allocate(size.values() * (deep ? 2 : 1));
    for (int i = 0; bytes.hasRemaining(); i++) {
      int level = level(value.applyAsDouble(i), deep);
      if (deep) {
        bytes.put((byte) (level >> 8));
      }
      bytes.put((byte) level);
    }
    return new Picture(size, bytes.array());
  }

  private float at(int i) {
    return bytes.length == size.values()
        ? (bytes[i] & 0xff) / 255f
        : ((bytes[2 * i] & 0xff) << 8 | (bytes[2 * i + 1] & 0xff)) / 65_535f;
  }

  /** Why a model of that size cannot read it, if so. */
  public Optional<String> misfit(ImageSize wanted) {
    return misfit(size.width(), size.height(), wanted);
  }

  public static Optional<String> misfit(int width, int height, ImageSize wanted) {
    return width == wanted.width() && height == wanted.height()
        ? Optional.empty()
        : Optional.of(
            "it has %s pixels but the model reads %s: set data.resize: {width: %d, height: %d} in the site's file (simulate and predict: --resize %3$dx%4$d), or take it out"
                .formatted(width + " x " + height, wanted, wanted.width(), wanted.height()));
  }

  /** Writes its values, from 0 for black to 1; colour becomes grey as in ITU-R 601. */
  public void read(int channels, float[] into) {
    int own = size.channels();
    if (channels == own && bytes.length == size.values()) {
      for (int i = 0; i < bytes.length; i++) {
        into[i] = LEVELS[bytes[i] & 0xff];
      }
      return;
    }
    for (int i = 0, end = size.values() / own * channels; i < end; i++) {
      into[i] =
          channels == own
              ? at(i)
              : own == 1
                  ? at(i / channels)
                  : 0.299f * at(3 * i) + 0.587f * at(3 * i + 1) + 0.114f * at(3 * i + 2);
    }
  }

  public Picture resized(Resize to) {
    return to == null
        ? this
        : of(
            new Pixels(
                size.width(),
                size.height(),
                size.channels(),
                bytes.length > size.values(),
                this::at),
            to);
  }

  /** The mean of the pixels that a new one touches. */
  private static double mean(Pixels from, Resize to, int i) {
    int channels = from.channels();
    int column = i / channels % to.width();
    int row = i / channels / to.width();
    double sum = 0;
    int count = 0;
    for (int y = row * from.height() / to.height();
        y * to.height() < (row + 1) * from.height();
        y++) {
      for (int x = column * from.width() / to.width();
          x * to.width() < (column + 1) * from.width();
          x++, count++) {
        double value =
            from.values().applyAsDouble((y * from.width() + x) * channels + i % channels);
        sum += level(value, from.deep()) / (from.deep() ? 65_535f : 255f);
      }
    }
    return sum / count;
  }

  private static int level(double value, boolean deep) {
    return (int) Math.round(Math.max(0, Math.min(1, value)) * (deep ? 0xffff : 0xff));
  }
}
