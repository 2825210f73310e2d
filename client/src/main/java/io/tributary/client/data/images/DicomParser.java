package io.tributary.client.data.images;

import static io.tributary.client.data.images.DicomTag.PIXELS;
import static io.tributary.client.data.images.DicomTag.SYNTAX;
import static io.tributary.client.data.images.ImageLimits.require;

import io.tributary.client.data.files.ImageFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.zip.Inflater;
import java.util.zip.InflaterInputStream;

/** Parses a DICOM file up to its pixels (PS3.10), and steps over all but a {@link DicomTag}. */
final class DicomParser {
  static final int UNDEFINED = -1;
  private static final int MAX_DEPTH = 64;
  static final int ITEM = 0xfffee000;
  private static final int ITEM_END = 0xfffee00d;
  static final int SEQUENCE_END = 0xfffee0dd;
  private static final int HEAP_BYTES_AN_ITEM = 512;
  private static final Set<String> LONG =
      Set.of("OB", "OD", "OF", "OL", "OV", "OW", "SQ", "SV", "UC", "UN", "UR", "UT", "UV");

  private ByteBuffer in;
  private int itemsKept;

  private DicomParser(byte[] file) {
    in =
        ByteBuffer.wrap(file)
            .order(ByteOrder.LITTLE_ENDIAN)
            .position(ImageFiles.hasDicomPreamble(file) ? ImageFiles.DICOM_HEAD_BYTES : 0);
  }

  /** Old archives leave the preamble out, and begin with group 2 or 8. */
  static boolean accepts(byte[] file) {
    return ImageFiles.hasDicomPreamble(file)
        || (file.length >= ImageFiles.DICOM_HEAD_BYTES
            && (file[0] == 2 || file[0] == 8)
            && file[1] == 0
            && file[3] == 0);
  }

  static DicomItem parse(byte[] file) throws IOException {
    return new DicomParser(file).dataSet();
  }

  private DicomItem dataSet() throws IOException {
    DicomItem data = new DicomItem();
    while (in.getChar(in.position()) == 2) {
      element(data, true, 0);
    }
    TransferSyntax syntax = TransferSyntax.of(data.text(SYNTAX));
    if (syntax == TransferSyntax.DEFLATED) {
      in = inflated();
    }
    in.order(syntax == TransferSyntax.BIG_ENDIAN ? ByteOrder.BIG_ENDIAN : ByteOrder.LITTLE_ENDIAN);
    // Some writers state one form and use the other, so the first element decides.
    boolean explicit =
        Character.isUpperCase(in.get(in.position() + 4))
            && Character.isUpperCase(in.get(in.position() + 5));
    while (!data.has(PIXELS) && data.fragments.isEmpty()) {
      require(in.hasRemaining(), "it has no pixels, or floating-point ones");
      element(data, explicit, 0);
    }
    return data;
  }

  /** Counts first, so that a bomb takes no memory. */
  private ByteBuffer inflated() throws IOException {
    Inflater inflater = new Inflater(true);
    try {
      long size = inflating(inflater).skip(ImageLimits.maxBytes() + 1L);
      if (size > ImageLimits.maxBytes()) {
        throw ImageLimits.tooLarge("it unpacks to");
      }
      inflater.reset();
      byte[] bytes = new byte[(int) size];
      return ByteBuffer.wrap(bytes, 0, inflating(inflater).readNBytes(bytes, 0, bytes.length));
    } finally {
      inflater.end();
    }
  }

  private InputStream inflating(Inflater inflater) {
    return new InflaterInputStream(
        new ByteArrayInputStream(in.array(), in.position(), in.remaining()), inflater);
  }

  /** Reads one element into an item, or past it if that is null; false if it ends the item. */
  private boolean element(DicomItem into, boolean explicit, int depth) throws IOException {
    require(depth < MAX_DEPTH, "its sequences are nested deeper than " + MAX_DEPTH + " levels");
    int number = tag();
    String kind = explicit && number >>> 16 != 0xfffe ? "" + (char) in.get() + (char) in.get() : "";
    int length = kind.isEmpty() ? in.getInt() : in.getChar();
    length = LONG.contains(kind) ? in.getInt() : length;
    boolean explicitInside = explicit && !kind.equals("UN");
    DicomTag tag = into == null ? null : DicomTag.of(number);
    if (tag != null && tag.isSequence()) {
      into.sequences.put(tag, items(length, explicitInside, depth + 1));
    } else if (tag == PIXELS && length == UNDEFINED) {
      while (nextItem()) {
        into.fragments.add(take(in.getInt()));
      }
    } else if (length == UNDEFINED) {
      elements(null, length, explicitInside, depth + 1);
    } else {
      ByteBuffer value = take(length);
      if (tag != null) {
        // Bytes are in their own order, also in a big-endian file.
        into.values.put(tag, kind.equals("OB") ? value.order(ByteOrder.LITTLE_ENDIAN) : value);
      }
    }
    return number != ITEM_END && number != SEQUENCE_END;
  }

  private void elements(DicomItem into, int length, boolean explicit, int depth)
      throws IOException {
    long end = end(length);
    for (boolean more = true; more && in.position() < end; ) {
      more = element(into, explicit, depth);
    }
  }

  private List<DicomItem> items(int length, boolean explicit, int depth) throws IOException {
    List<DicomItem> items = new ArrayList<>();
    long end = end(length);
    while (in.position() < end && nextItem()) {
      DicomItem item = new DicomItem();
      elements(item, in.getInt(), explicit, depth + 1);
      items.add(item);
    }
    return items;
  }

  /** Stops before the next item's length, or behind the sequence. */
  private boolean nextItem() throws IOException {
    int tag = tag();
    if (tag == SEQUENCE_END) {
      in.position(in.position() + Integer.BYTES);
      return false;
    }
    require(tag == ITEM, "a sequence in it is damaged");
    if (++itemsKept > ImageLimits.maxBytes() / HEAP_BYTES_AN_ITEM) {
      throw ImageLimits.tooLarge("its sequences take");
    }
    return true;
  }

  private long end(int length) {
    return in.position() + Integer.toUnsignedLong(length);
  }

  private int tag() {
    int group = in.getChar();
    return group << 16 | in.getChar();
  }

  private ByteBuffer take(int length) {
    ByteBuffer value = in.slice(in.position(), length).order(in.order());
    in.position(in.position() + length);
    return value;
  }
}
