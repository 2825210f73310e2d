package io.tributary.client.data.images;

import static io.tributary.client.data.images.DicomTag.LUT_DATA;
import static io.tributary.client.data.images.DicomTag.LUT_DESCRIPTOR;
import static io.tributary.client.data.images.ImageLimits.require;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.stream.IntStream;

/** A DICOM lookup table. Inputs beyond its ends get its first or last entry. */
final class LookupTable {
  private final int[] entries;
  private final int first;
  private final double white;

  /** The sign of its first input is that of the values which it takes (PS3.3 C.11.2.1.1). */
  LookupTable(ByteBuffer descriptor, ByteBuffer data, boolean signedInput) throws IOException {
    require(descriptor.limit() == 6, "a lookup table in it has no descriptor");
    int count = descriptor.getChar(0) == 0 ? 1 << 16 : descriptor.getChar(0);
    int bits = descriptor.getChar(4);
    boolean words = data.limit() >= 2 * count;
    require(
        bits >= 1 && bits <= 16 && (words || (bits <= 8 && data.limit() == count + count % 2)),
        "a lookup table in it does not fit its descriptor");
    first = signedInput ? descriptor.getShort(2) : descriptor.getChar(2);
    entries =
        IntStream.range(0, count).map(i -> DicomFrames.cell(data, words ? 16 : 8, i)).toArray();
    // Some writers state 8 bits and use 16.
    int largest = IntStream.of(entries).max().orElseThrow();
    white = Math.max(1 << bits, 2 * Integer.highestOneBit(largest)) - 1;
  }

  /** The first table of a sequence, if there is one. */
  static Optional<LookupTable> in(DicomItem owner, DicomTag sequence, boolean signedInput)
      throws IOException {
    DicomItem item = owner.item(sequence, 0).orElse(null);
    return item == null
        ? Optional.empty()
        : Optional.of(
            new LookupTable(item.bytes(LUT_DESCRIPTOR), item.bytes(LUT_DATA), signedInput));
  }

  double entry(double input) {
    return entries[(int) Math.max(0, Math.min(entries.length - 1, input - first))];
  }

  /** The entry, from 0 to 1. */
  double level(double input) {
    return entry(input) / white;
  }

  /** The same for an input from 0 to 1, which spans the table. */
  double levelOfShare(double share) {
    return level(first + share * (entries.length - 1));
  }
}
