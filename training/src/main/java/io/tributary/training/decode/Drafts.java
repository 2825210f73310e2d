package io.tributary.training.decode;

import java.util.Arrays;

/**
 * Guesses a text's next tokens from its own earlier ones (prompt lookup): what followed the same
 * ending before, as far as the answer's grammar allows it. Calls repeat the names and values of
 * their prompt, so most of their tokens are found.
 *
 * <p>Other texts are never searched, since the time of an answer would reveal what they contain.
 */
final class Drafts {
  /** A longer common ending makes a guess no better. */
  private static final int MAX_MATCH = 8;

  /** A single common token is too weak a hint, unless the grammar refuses all other guesses. */
  private static final int MIN_MATCH = 2;

  /** A wrong draft costs time, so each raises this, until one is right. */
  private int neededMatch = MIN_MATCH;

  private int firstGuess = TokenText.NO_TOKEN; // of the last draft
  private int placeOfGuess;

  /** At most so many tokens that may follow the text's. The reader is not changed. */
  int[] after(int[] tokens, TokenText.Reader reader, int max) {
    if (firstGuess != TokenText.NO_TOKEN && placeOfGuess < tokens.length) {
      neededMatch =
          tokens[placeOfGuess] == firstGuess ? MIN_MATCH : Math.min(MAX_MATCH, neededMatch + 1);
    }
    int[] all = Arrays.copyOf(tokens, tokens.length + max);
    int length = tokens.length;
    TokenText.Reader ahead = reader.copy();
    while (length < all.length) {
      int guess = next(all, length, ahead, length == tokens.length ? neededMatch : MIN_MATCH);
      if (guess == TokenText.NO_TOKEN) {
        break;
      }
      all[length++] = guess;
      ahead.next(guess);
    }
    placeOfGuess = tokens.length;
    firstGuess = length > tokens.length ? all[placeOfGuess] : TokenText.NO_TOKEN;
    return Arrays.copyOfRange(all, tokens.length, length);
  }

  /**
   * Finds the earlier place that ends most like the text does now, and guesses the token that came
   * next there. It skips tokens that the grammar forbids, and prefers the later of equal places.
   */
  private static int next(int[] tokens, int length, TokenText.Reader reader, int neededMatch) {
    int best = TokenText.NO_TOKEN;
    int longest = 0;
    boolean refused = false;
    boolean ambiguous = false;
    for (int at = length - 1; at > 0 && longest < MAX_MATCH; at--) {
      int match = match(tokens, at, length);
      if (match == 0 || (match <= longest && (longest > 1 || ambiguous || tokens[at] == best))) {
        continue;
      }
      if (!reader.allows(tokens[at])) {
        refused = true;
      } else if (match > longest) {
        best = tokens[at];
        longest = match;
      } else {
        ambiguous = true;
      }
    }
    return longest >= neededMatch || (refused && !ambiguous) ? best : TokenText.NO_TOKEN;
  }

  /** How many tokens before these two places are the same. */
  private static int match(int[] tokens, int at, int end) {
    int match = 0;
    while (match < Math.min(at, MAX_MATCH) && tokens[at - 1 - match] == tokens[end - 1 - match]) {
      match++;
    }
    return match;
  }
}
