package io.tributary.training.examples;

import java.util.stream.LongStream;

/**
 * All tokens of a site's texts in one row. Bytes stay the bytes they are: a site's text is held
 * once, and a byte-level model reads it where it lies.
 */
public interface TextTokens {
  /** Number of tokens. */
  long size();

  /** The token at a place. */
  int token(long index);

  /** The tokens that a causal model gets for a stretch. The first is read, but not predicted. */
  default int[] window(long start, long end) {
    return LongStream.range(start, end).mapToInt(this::token).toArray();
  }

  /** UTF-8 text, each byte a token; not copied, never to be changed. */
  static TextTokens ofBytes(byte[] text) {
    return new TextTokens() {
      @Override
      public long size() {
        return text.length;
      }

      @Override
      public int token(long index) {
        return text[(int) index] & 0xFF;
      }
    };
  }

  /** Token ids; not copied, never to be changed. */
  static TextTokens ofIds(int[] ids) {
    return new TextTokens() {
      @Override
      public long size() {
        return ids.length;
      }

      @Override
      public int token(long index) {
        return ids[(int) index];
      }
    };
  }
}
