package io.tributary.client.data.files;

import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import tributary.shaded.commons.io.ByteOrderMark;
import tributary.shaded.commons.io.input.BOMInputStream;

/**
 * The characters of a data file, in the encoding that its byte-order mark names, or else in that of
 * {@code data.encoding}.
 */
@NullMarked
final class DataText extends Reader {
  /** Stands for bytes that the encoding does not have. No sound text holds half a character. */
  private static final String UNDECODED = "\uDFFF";

  private final Reader in;
  private final Charset charset;
  private final long maxBytes;
  private final boolean strict;
  private long characters;
  private long line = 1;
  private char previous;

  private DataText(InputStream bytes, Charset charset, long maxBytes, boolean strict) {
    this.in =
        new InputStreamReader(
            bytes,
            decoder(charset, strict)
                .onMalformedInput(CodingErrorAction.REPLACE)
                .onUnmappableCharacter(CodingErrorAction.REPLACE)
                .replaceWith(UNDECODED));
    this.charset = charset;
    this.maxBytes = maxBytes;
    this.strict = strict;
  }

  /**
   * Opens a file, with or without gzip.
   *
   * @param strict whether wrong bytes are an error; if not, {@link #isDamaged} finds them later
   */
  static DataText open(Path file, String encoding, long maxBytes, boolean strict)
      throws IOException {
    if (Files.size(file) > maxBytes) {
      throw tooLarge(maxBytes);
    }
    BOMInputStream bytes =
        BOMInputStream.builder()
            .setInputStream(UnpackedBytes.of(file))
            .setByteOrderMarks(
                ByteOrderMark.UTF_8,
                ByteOrderMark.UTF_16LE,
                ByteOrderMark.UTF_16BE,
                ByteOrderMark.UTF_32LE,
                ByteOrderMark.UTF_32BE)
            .get();
    try {
      Charset charset = Charset.forName(bytes.hasBOM() ? bytes.getBOMCharsetName() : encoding);
      return new DataText(bytes, charset, maxBytes, strict);
    } catch (IOException e) {
      bytes.close();
      throw e;
    }
  }

  /** Opens a file only to look at its form. */
  static DataText sample(Path file, String encoding) throws IOException {
    return open(file, encoding, Long.MAX_VALUE, false);
  }

  /** Whether a text that was read leniently had bytes that its encoding does not have. */
  static boolean isDamaged(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (Character.isSurrogate(text.charAt(i))
          && Character.isBmpCodePoint(text.codePointAt(i++))) {
        return true;
      }
    }
    return false;
  }

  /** The encoding in use, as {@code data.encoding} would name it. */
  String encoding() {
    return charset.name().toLowerCase(Locale.ROOT);
  }

  /** Reads at most so many characters. */
  String head(int count) throws IOException {
    CharBuffer head = CharBuffer.allocate(count);
    int last = 0;
    while (last >= 0 && head.hasRemaining()) {
      last = read(head);
    }
    return head.flip().toString();
  }

  @Override
  public int read(char[] target, int offset, int length) throws IOException {
    int count = in.read(target, offset, length);
    characters += Math.max(0, count);
    if (characters > maxBytes) { // gzip hides the size
      throw tooLarge(maxBytes);
    }
    for (int i = 0; strict && i < count; i++) {
      char next = target[offset + i];
      // UTF-16 without a mark is valid UTF-8, but its first line has NULs.
      if ((Character.isLowSurrogate(next) && !Character.isHighSurrogate(previous))
          || (next == 0 && line == 1)) {
        throw wrongEncoding(encoding(), line);
      }
      line += next == '\r' || (next == '\n' && previous != '\r') ? 1 : 0;
      previous = next;
    }
    return count;
  }

  @Override
  public void close() throws IOException {
    in.close();
  }

  static BadTextException wrongEncoding(String encoding, long line) {
    return new BadTextException(
        "is not %s in line %d: save it as UTF-8, or name its encoding, such as windows-1252 for Western or windows-1250 for Central Europe. A site's file takes data.encoding, and a command without one --encoding"
            .formatted(encoding.toUpperCase(Locale.ROOT), line));
  }

  private static BadTextException tooLarge(long maxBytes) {
    return new BadTextException(
        "has more than the " + maxBytes + " bytes that are read of one file: split it");
  }

  /**
   * The JDK's decoder of UTF-16 drops whatever follows half a character, even a line's end. One
   * damaged record would then blank the next too, so a lenient reading takes the units as they are.
   */
  private static CharsetDecoder decoder(Charset charset, boolean strict) {
    if (strict || !charset.name().startsWith("UTF-16")) {
      return charset.newDecoder();
    }
    ByteOrder order =
        charset.equals(StandardCharsets.UTF_16LE) ? ByteOrder.LITTLE_ENDIAN : ByteOrder.BIG_ENDIAN;
    return new CharsetDecoder(charset, 0.5f, 1) {
      @Override
      protected CoderResult decodeLoop(ByteBuffer bytes, CharBuffer chars) {
        bytes.order(order);
        while (bytes.remaining() >= Character.BYTES && chars.hasRemaining()) {
          chars.put(bytes.getChar());
        }
        return bytes.remaining() < Character.BYTES ? CoderResult.UNDERFLOW : CoderResult.OVERFLOW;
      }
    };
  }
}
