package io.tributary.client.data.internal.files;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.function.Consumer;

/**
 * Finds what is not text in bytes that should be UTF-8, and where: a Latin-1 file trained on as
 * bytes would spoil a model without any other sign.
 */
public final class Utf8Check {
  /** Length of the mark that some programs write at the beginning. */
  public static final int MARK_BYTES = 3;

  private static final int DECODE_CHARS = 8192;

  private Utf8Check() {}

  /**
   * Passes on a text of about this size in pieces, without its byte-order mark.
   *
   * @return how many bytes it has read
   * @throws BadTextException naming the first byte that is NUL, or no UTF-8
   */
  public static long copy(InputStream in, long size, Consumer<ByteBuffer> pieces)
      throws IOException {
    byte[] buffer = new byte[(int) Math.min(size, 1 << 16) + 8];
    long passed = 0;
    for (int held = 0; ; ) {
      held += in.readNBytes(buffer, held, buffer.length - held);
      boolean last = held < buffer.length;
      int sound = malformedOffset(ByteBuffer.wrap(buffer, 0, held)).orElse(held);
      if (sound < (last ? held : held - 3)) { // a piece may end within a character
        throw new BadTextException(
            String.format(
                Locale.ROOT,
                "is not UTF-8: byte %d (0x%02x) does not belong there; state data.encoding, or convert the file or move it away",
                passed + sound,
                buffer[sound] & 0xFF));
      }
      for (int i = 0; i < sound; i++) {
        if (buffer[i] == 0) {
          throw new BadTextException(
              "has a NUL at byte "
                  + (passed + i)
                  + ": it is no text, or data.encoding should be utf-16; move it away or state that");
        }
      }
      int first = passed == 0 && startsWithMark(buffer, 0, sound) ? MARK_BYTES : 0;
      pieces.accept(ByteBuffer.wrap(buffer, first, sound - first));
      passed += sound;
      held -= sound;
      System.arraycopy(buffer, sound, buffer, 0, held);
      if (last) {
        return passed;
      }
    }
  }

  /** Whether a text begins with UTF-8's byte-order mark. */
  public static boolean startsWithMark(byte[] text, int start, int end) {
    return end - start >= MARK_BYTES
        && text[start] == (byte) 0xEF
        && text[start + 1] == (byte) 0xBB
        && text[start + 2] == (byte) 0xBF;
  }

  /** Where the first malformed sequence starts, from the text's position; empty if none does. */
  public static OptionalInt malformedOffset(ByteBuffer text) {
    CharsetDecoder decoder =
        StandardCharsets.UTF_8
            .newDecoder()
            .onMalformedInput(CodingErrorAction.REPORT)
            .onUnmappableCharacter(CodingErrorAction.REPORT);
    ByteBuffer in = text.slice();
    CharBuffer discarded = CharBuffer.allocate(Math.min(DECODE_CHARS, in.remaining() + 2));
    while (true) {
      CoderResult result = decoder.decode(in, discarded, true);
      if (result.isError()) {
        return OptionalInt.of(in.position());
      }
      if (result.isUnderflow()) {
        return OptionalInt.empty();
      }
      discarded.clear();
    }
  }
}
