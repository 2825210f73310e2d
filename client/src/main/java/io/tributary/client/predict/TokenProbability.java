package io.tributary.client.predict;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * A token of an answer, and how likely the model found it.
 *
 * @param bytes of UTF-8, which may begin or end within a character; a special token has its name
 * @param logProbability the natural logarithm, before penalties, temperature and a schema
 * @param alternatives the likeliest tokens in its place, likeliest first; they have none
 */
public record TokenProbability(
    ByteBuffer bytes, double logProbability, List<TokenProbability> alternatives) {

  /** Copies the list, and keeps a view of the bytes. */
  public TokenProbability {
    bytes = bytes.asReadOnlyBuffer();
    alternatives = List.copyOf(alternatives);
  }

  @Override
  public ByteBuffer bytes() {
    return bytes.duplicate();
  }

  /** The bytes as text, with U+FFFD for a part of a character. */
  public String text() {
    return StandardCharsets.UTF_8.decode(bytes()).toString();
  }
}
