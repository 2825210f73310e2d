package io.tributary.training.pretrained.formats;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Finds where the uncompressed entries of a zip or zip64 file lie, which {@link
 * java.util.zip.ZipFile} does not tell. Format: PKWARE's APPNOTE, sections 4.3 and 4.5.3.
 */
@NullMarked
final class ZipDirectory {
  static final int LOCAL_HEADER = 0x04034b50;
  private static final int CENTRAL_HEADER = 0x02014b50;
  private static final int END = 0x06054b50;
  private static final int END_64 = 0x06064b50;
  private static final int LOCATOR_64 = 0x07064b50;

  private static final int LOCAL_BYTES = 30;
  private static final int CENTRAL_BYTES = 46;
  private static final int END_BYTES = 22;
  private static final int END_64_BYTES = 56;
  private static final int LOCATOR_BYTES = 20;
  private static final int MAX_COMMENT_BYTES = 0xFFFF;
  private static final int MAX_BYTES = 8 << 20;

  /** A field with this value has its true value in the entry's zip64 field. */
  private static final long IN_ZIP_64 = 0xFFFFFFFFL;

  /** A range of the file. */
  record Range(long start, long bytes) {}

  private record Entry(boolean compressed, long header, long bytes) {}

  private final Path path;
  private final ByteSource file;
  private final long length;
  private final Map<String, Entry> entries = new LinkedHashMap<>();

  ZipDirectory(Path path, ByteSource file, long length) throws IOException {
    this.path = path;
    this.file = file;
    this.length = length;
    Range directory = directory();
    expect(directory.bytes() <= MAX_BYTES, "its directory has more than " + MAX_BYTES + " bytes");
    ByteBuffer all = read(directory.start(), directory.bytes());
    for (int at = 0; at < all.limit(); ) {
      at = add(all, at);
    }
  }

  /** The names of all entries, in their order. */
  Set<String> names() {
    return entries.keySet();
  }

  /** Where the content of an entry lies. */
  Range content(String name) throws IOException {
    Entry entry = entries.get(name);
    if (entry == null) {
      throw Malformed.file(path, "its entry " + Malformed.shown(name) + " is missing");
    } else if (entry.compressed()) {
      throw Malformed.unsupported(
          path,
          "its entry %s is compressed, which torch.save never does: take the file as torch.save wrote it"
              .formatted(Malformed.shown(name)));
    }
    ByteBuffer header = read(entry.header(), LOCAL_BYTES);
    expect(header.getInt(0) == LOCAL_HEADER, "an entry is not where its directory says");
    long start = entry.header() + LOCAL_BYTES + header.getChar(26) + header.getChar(28);
    requireInside(start, entry.bytes());
    return new Range(start, entry.bytes());
  }

  private Range directory() throws IOException {
    long bytes = Math.min(length, LOCATOR_BYTES + END_BYTES + MAX_COMMENT_BYTES);
    ByteBuffer tail = read(length - bytes, bytes);
    int end = tail.limit() - END_BYTES;
    while (end >= 0 && tail.getInt(end) != END) {
      end--;
    }
    expect(end >= 0, "it is cut off before its directory ends");
    if (end < LOCATOR_BYTES || tail.getInt(end - LOCATOR_BYTES) != LOCATOR_64) {
      return new Range(unsigned(tail, end + 16), unsigned(tail, end + 12));
    }
    ByteBuffer end64 = read(tail.getLong(end - LOCATOR_BYTES + 8), END_64_BYTES);
    expect(end64.getInt(0) == END_64, "its zip64 record is missing");
    return new Range(end64.getLong(48), end64.getLong(40));
  }

  /** Reads one entry of the directory, and returns where the next begins. */
  private int add(ByteBuffer all, int at) {
    expect(
        at + CENTRAL_BYTES <= all.limit() && all.getInt(at) == CENTRAL_HEADER,
        "its directory holds something that is no entry");
    int name = at + CENTRAL_BYTES;
    int extra = name + all.getChar(at + 28);
    int comment = extra + all.getChar(at + 30);
    expect(comment <= all.limit(), "an entry reaches beyond its directory");
    // The size, the compressed size and the place of the header, in the order of the zip64 field.
    long[] numbers = {unsigned(all, at + 24), unsigned(all, at + 20), unsigned(all, at + 42)};
    for (int field = extra; field + 4 <= comment; field += 4 + all.getChar(field + 2)) {
      int next = field + 4;
      for (int i = 0; i < numbers.length && all.getChar(field) == 1; i++) {
        if (numbers[i] == IN_ZIP_64) {
          expect(next + Long.BYTES <= comment, "a zip64 field is too short");
          numbers[i] = all.getLong(next);
          next += Long.BYTES;
        }
      }
    }
    Entry entry = new Entry(all.getChar(at + 10) != 0, numbers[2], numbers[0]);
    String text = StandardCharsets.UTF_8.decode(all.slice(name, extra - name)).toString();
    expect(entries.put(text, entry) == null, "two entries have one name");
    return comment + all.getChar(at + 32);
  }

  private static long unsigned(ByteBuffer bytes, int at) {
    return Integer.toUnsignedLong(bytes.getInt(at));
  }

  private ByteBuffer read(long start, long bytes) throws IOException {
    requireInside(start, bytes);
    return file.read(start, (int) bytes);
  }

  private void requireInside(long start, long bytes) {
    expect(start >= 0 && bytes >= 0 && bytes <= length - start, "it points beyond its end");
  }

  private void expect(boolean holds, String otherwise) {
    if (!holds) {
      throw Malformed.file(path, "is a damaged zip file (" + otherwise + ")");
    }
  }
}
