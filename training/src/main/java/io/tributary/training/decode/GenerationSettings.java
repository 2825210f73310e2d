package io.tributary.training.decode;

import java.util.OptionalInt;

/**
 * How texts are generated and when they end: at the end-of-text token, before a stop sequence, or
 * at the maximum length.
 *
 * @param choice how tokens are chosen
 * @param maxTokens most tokens after the prompt
 * @param maxBytes most bytes after the prompt
 * @param stops byte strings that end a text before they come
 * @param alternatives if present, each drawn token is scored, with so many of the likeliest
 */
public record GenerationSettings(
    TokenChoice choice,
    int maxTokens,
    int maxBytes,
    StopSequences stops,
    OptionalInt alternatives) {
  /** Most tokens or bytes of one text. */
  public static final int MAX_LENGTH = 1 << 20;

  /** Most alternatives to a scored token, as in OpenAI's API. */
  public static final int MAX_ALTERNATIVES = 20;

  /** Checks the bounds. */
  public GenerationSettings {
    requireLength("max-tokens", maxTokens);
    requireLength("max-bytes", maxBytes);
    int count = alternatives.orElse(0);
    if (count < 0 || count > MAX_ALTERNATIVES) {
      throw new IllegalArgumentException(
          "a token can have 0 to " + MAX_ALTERNATIVES + " alternatives, not " + count);
    }
  }

  /** Without scores. */
  public GenerationSettings(TokenChoice choice, int maxTokens, int maxBytes, StopSequences stops) {
    this(choice, maxTokens, maxBytes, stops, OptionalInt.empty());
  }

  /** With no other end than the end-of-text token and a number of tokens. */
  public static GenerationSettings of(TokenChoice choice, int maxTokens) {
    return new GenerationSettings(choice, maxTokens, MAX_LENGTH, StopSequences.none());
  }

  private static void requireLength(String name, int value) {
    if (value < 1 || value > MAX_LENGTH) {
      throw new IllegalArgumentException(
          name + " is " + value + ": it must be between 1 and " + MAX_LENGTH);
    }
  }
}
