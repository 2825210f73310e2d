package io.tributary.client.data.images;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.reflect.Array;
import java.util.stream.IntStream;
import javax.imageio.stream.ImageInputStream;
import javax.imageio.stream.MemoryCacheImageInputStream;
import tributary.shaded.twelvemonkeys.imageio.metadata.Directory;
import tributary.shaded.twelvemonkeys.imageio.metadata.Entry;
import tributary.shaded.twelvemonkeys.imageio.metadata.tiff.TIFF;
import tributary.shaded.twelvemonkeys.imageio.metadata.tiff.TIFFReader;

/** Checks the sizes of the strips of an uncompressed TIFF. */
final class TiffStrips {
  private static final int PLANES = 2;

  private TiffStrips() {}

  /** Whether each strip holds its rows. The last of each plane has only the rows that are left. */
  static boolean areWhole(byte[] file) throws IOException {
    Directory tags;
    try (ImageInputStream in = new MemoryCacheImageInputStream(new ByteArrayInputStream(file))) {
      tags = new TIFFReader().read(in);
    }
    long[] sizes = numbers(tags, TIFF.TAG_STRIP_BYTE_COUNTS, 0);
    long height = numbers(tags, TIFF.TAG_IMAGE_HEIGHT, 0)[0];
    long rows = Math.min(height, numbers(tags, TIFF.TAG_ROWS_PER_STRIP, height)[0]);
    long strips = (height + rows - 1) / rows;
    long samples =
        numbers(tags, TIFF.TAG_PLANAR_CONFIGURATION, 1)[0] == PLANES
            ? 1
            : numbers(tags, TIFF.TAG_SAMPLES_PER_PIXEL, 1)[0];
    long bits = samples * numbers(tags, TIFF.TAG_BITS_PER_SAMPLE, 1)[0];
    long rowBytes = (numbers(tags, TIFF.TAG_IMAGE_WIDTH, 0)[0] * bits + 7) / 8;
    return tags.getEntryById(TIFF.TAG_TILE_WIDTH) == null
        && IntStream.range(0, sizes.length)
            .allMatch(i -> sizes[i] >= rowBytes * Math.min(rows, height - i % strips * rows));
  }

  private static long[] numbers(Directory tags, int tag, long otherwise) {
    Entry entry = tags.getEntryById(tag);
    Object value = entry == null ? otherwise : entry.getValue();
    return value instanceof Number one
        ? new long[] {one.longValue()}
        : IntStream.range(0, Array.getLength(value))
            .mapToLong(i -> Array.getLong(value, i))
            .toArray();
  }
}
