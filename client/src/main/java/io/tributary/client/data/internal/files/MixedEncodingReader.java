package io.tributary.client.data.internal.files;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.TextEncoding;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Decodes each line by itself, as UTF-8 or else as Windows-1252, so that none decides on another.
 */
@NullMarked
final class MixedEncodingReader extends Reader {
  private static final Pattern FOREIGN_WORD =
      Pattern.compile("[^\\p{ASCII}]{" + EncodingDetector.FOREIGN_RUN + "}");

  private final Reader bytes; // one character for each
  private final int maxLineBytes;
  private final char[] buffer = new char[8 << 10];
  private int at;
  private int end;
  private CharBuffer line = CharBuffer.allocate(0);
  private long lines;
  private long foreignLines;

  MixedEncodingReader(InputStream in, DataLimits limits) {
    this.bytes = new DecodingReader(in, TextEncoding.ISO_8859_1, limits.maxFileBytes());
    this.maxLineBytes = 3 * limits.maxRowChars();
  }

  @Override
  public int read(char[] target, int offset, int length) throws IOException {
    if (!line.hasRemaining()) {
      line = CharBuffer.wrap(decoded(nextLine()));
    }
    if (!line.hasRemaining()) {
      if (2 * foreignLines > lines) {
        throw new BadTextException(
            "is mostly neither UTF-8 nor Western European: state data.encoding");
      }
      return -1;
    }
    int count = Math.min(length, line.remaining());
    line.get(target, offset, count);
    return count;
  }

  /** Returns a line with its end. One that is too long for a row is cut between two characters. */
  private byte[] nextLine() throws IOException {
    StringBuilder raw = new StringBuilder();
    while (at < end || fill()) {
      char next = buffer[at];
      if (raw.length() >= maxLineBytes + ((next & 0xc0) == 0x80 ? 3 : 0)) {
        break;
      }
      raw.append(buffer[at++]);
      if (next == '\n' || next == '\r') {
        break;
      }
    }
    lines += raw.length() > 1 ? 1 : 0;
    return raw.toString().getBytes(StandardCharsets.ISO_8859_1);
  }

  private boolean fill() throws IOException {
    at = 0;
    end = bytes.read(buffer);
    return end > 0;
  }

  private String decoded(byte[] raw) {
    String utf8 = new String(raw, StandardCharsets.UTF_8);
    if (utf8.indexOf('\uFFFD') < 0 || Utf8Check.malformedOffset(ByteBuffer.wrap(raw)).isEmpty()) {
      return utf8;
    }
    String western = new String(raw, DecodingReader.charset(TextEncoding.WINDOWS_1252));
    foreignLines += FOREIGN_WORD.matcher(western).find() ? 1 : 0;
    return western.replace("\uFFFD", DecodingReader.UNDECODED);
  }

  @Override
  public void close() throws IOException {
    bytes.close();
  }
}
