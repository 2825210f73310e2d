package io.tributary.client.data.internal.files;

import io.tributary.client.data.TextEncoding;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Finds a file's encoding. Windows-1252 is taken only if no line beyond ASCII looks like UTF-8, so
 * one damaged line is an error and never changes how the others are read.
 */
public final class EncodingDetector {
  private static final int BUFFER = 16 << 10;

  /** Western words seldom have so many letters beyond ASCII in a row; other scripts mostly do. */
  static final int FOREIGN_RUN = 4;

  private long line = 1;
  private long utf8Line; // the first of its kind, or 0; as the next
  private long otherLine;
  private boolean beyondAscii; // in this line

  private int awaited; // continuation bytes
  private int previous;
  private long balance; // of this line: whole sequences, less faults

  private long run;
  private long highBytes;
  private long foreignBytes;

  private EncodingDetector() {}

  /** The stated encoding, or else the detected one. */
  public static TextEncoding of(Path file, TextEncoding stated, long maxBytes) throws IOException {
    if (Files.size(file) > maxBytes) {
      throw DecodingReader.tooLarge(maxBytes);
    }
    if (stated != TextEncoding.AUTO) {
      return stated;
    }
    try (InputStream in = UnpackedBytes.of(file)) {
      byte[] bytes = in.readNBytes(BUFFER);
      Optional<TextEncoding> evident = byBeginning(bytes);
      if (evident.isPresent()) {
        return evident.get();
      }
      if (isAscii(file, maxBytes)) {
        return TextEncoding.UTF_8;
      }
      EncodingDetector detector = new EncodingDetector();
      long total = 0;
      for (int count = bytes.length; count > 0 && detector.utf8Line == 0; count = in.read(bytes)) {
        total += count;
        if (total > maxBytes) {
          throw DecodingReader.tooLarge(maxBytes);
        }
        detector.scan(bytes, count);
      }
      return detector.verdict();
    }
  }

  /**
   * The stated encoding, or the one that the first bytes show; empty if only the lines can tell.
   */
  static Optional<TextEncoding> evident(Path file, TextEncoding stated) throws IOException {
    try (InputStream in = UnpackedBytes.of(file)) {
      return stated != TextEncoding.AUTO ? Optional.of(stated) : byBeginning(in.readNBytes(BUFFER));
    }
  }

  /** Most files are, and the JDK's decoder tells that many times faster than a scan by lines. */
  private static boolean isAscii(Path file, long maxBytes) throws IOException {
    try (Reader in =
        new InputStreamReader(UnpackedBytes.of(file), StandardCharsets.US_ASCII.newDecoder())) {
      if (in.skip(maxBytes) == maxBytes && in.read() >= 0) {
        throw DecodingReader.tooLarge(maxBytes);
      }
      return true;
    } catch (CharacterCodingException e) {
      return false;
    }
  }

  /** By a byte-order mark, or by the zeros that UTF-16 has in every other byte of Latin text. */
  static Optional<TextEncoding> byBeginning(byte[] bytes) throws BadTextException {
    String start = new String(bytes, 0, Math.min(4, bytes.length), StandardCharsets.ISO_8859_1);
    if (start.equals("\u00ff\u00fe\0\0") || start.equals("\0\0\u00fe\u00ff")) {
      throw new BadTextException("is in the encoding UTF-32, which is not read: save it as UTF-8");
    }
    if (start.startsWith("\u00ff\u00fe") || start.startsWith("\u00fe\u00ff")) {
      return Optional.of(TextEncoding.UTF_16);
    }
    if (Utf8Check.startsWithMark(bytes, 0, bytes.length)) {
      return Optional.of(TextEncoding.UTF_8);
    }
    int[] zeros = new int[2];
    for (int i = 0; i < bytes.length; i++) {
      zeros[i % 2] += bytes[i] == 0 ? 1 : 0;
    }
    return Math.abs(zeros[0] - zeros[1]) > Math.max(2, bytes.length / 4)
        ? Optional.of(zeros[0] > zeros[1] ? TextEncoding.UTF_16 : TextEncoding.UTF_16LE)
        : Optional.empty();
  }

  private void scan(byte[] bytes, int count) {
    for (int i = 0; i < count && utf8Line == 0; i++) {
      int b = bytes[i] & 0xff;
      if (b >= 0x80) {
        high(b);
      } else if (run > 0 || b <= '\r') {
        ascii(b);
      }
      previous = b;
    }
  }

  private void high(int b) {
    beyondAscii = true;
    highBytes++;
    run += b == previous ? 0 : 1;
    if (b < 0xc0) {
      balance += awaited == 0 ? -1 : awaited == 1 ? 1 : 0;
      awaited = Math.max(0, awaited - 1);
    } else {
      balance -= awaited > 0 ? 1 : 0;
      awaited = b < 0xe0 ? 1 : b < 0xf0 ? 2 : 3;
    }
  }

  private void ascii(int b) {
    balance -= awaited > 0 ? 1 : 0;
    awaited = 0;
    foreignBytes += run >= FOREIGN_RUN ? run : 0;
    run = 0;
    if (b == '\r' || (b == '\n' && previous != '\r')) {
      if (beyondAscii && balance >= 0) {
        utf8Line = line;
      } else if (beyondAscii && otherLine == 0) {
        otherLine = line;
      }
      balance = 0;
      beyondAscii = false;
      line++;
    }
  }

  private TextEncoding verdict() throws BadTextException {
    ascii('\r');
    if (otherLine == 0) {
      return TextEncoding.UTF_8;
    }
    if (utf8Line > 0) {
      throw new BadTextException(
          "mixes encodings: line %d is UTF-8 but line %d is not. Mend that line, or state data.encoding (--encoding)"
              .formatted(utf8Line, otherLine));
    }
    if (3 * foreignBytes > highBytes) {
      throw new BadTextException(
          "is in an encoding that is neither UTF-8 nor Western European, from line %d on: save it as UTF-8, or state data.encoding (--encoding)"
              .formatted(otherLine));
    }
    return TextEncoding.WINDOWS_1252;
  }
}
