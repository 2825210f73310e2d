package io.tributary.transformer.tokens;

/**
 * The built-in tokenizer as other programs read it: a byte-level BPE of 256 tokens without a merge,
 * whose ids are the bytes.
 *
 * @deprecated Kept for release b11c14c. Use {@link io.tributary.training.tokens.ByteVocabulary}.
 */
@Deprecated
public final class ByteVocabulary {
  public static final int SIZE = io.tributary.training.tokens.ByteVocabulary.SIZE;

  private ByteVocabulary() {}

  public static String token(int value) {
    return io.tributary.training.tokens.ByteVocabulary.token(value);
  }

  public static byte[] file() {
    return io.tributary.training.tokens.ByteVocabulary.file();
  }

  public static String digest() {
    return io.tributary.training.tokens.ByteVocabulary.digest();
  }
}
