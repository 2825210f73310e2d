package io.tributary.training.decode;

import io.tributary.training.tokens.TextTokenizer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Decodes a text token by token. Spaces and joints depend on neighbours, so new tokens are decoded
 * behind those before them, and what is more is what they add.
 *
 * <p>The window only ever begins between two characters: a decoder with byte fallback turns a whole
 * run of bytes into U+FFFD if it begins or ends within one.
 */
final class TokenReader implements TokenText.Reader {
  private static final char UNFINISHED = '\uFFFD';

  /** After so many tokens without a character, their bytes are taken for no UTF-8. */
  private static final int MOST_WAITING = 32;

  private final TextTokenizer tokenizer;
  private int[] window; // replaced, never changed: copies share it
  private int boundary; // the last place in the window that lies between two characters
  private String given; // of the window's text
  private int waiting;

  TokenReader(TextTokenizer tokenizer, int[] before) {
    this.tokenizer = tokenizer;
    restart(before.clone());
  }

  private TokenReader(TokenReader other) {
    tokenizer = other.tokenizer;
    window = other.window;
    boundary = other.boundary;
    given = other.given;
    waiting = other.waiting;
  }

  private void restart(int[] context) {
    window = context;
    boundary = context.length;
    given = tokenizer.text(context);
    waiting = 0;
  }

  @Override
  public byte[] next(int token) {
    // A special token is no neighbour. It is asked for twice, since a leading space is dropped too.
    if (tokenizer.decode(new int[] {token, token}).length == 0) {
      return new byte[0];
    }
    window = Arrays.copyOf(window, window.length + 1);
    window[window.length - 1] = token;
    waiting++;
    String text = tokenizer.text(window);
    int end = text.length();
    while (waiting < MOST_WAITING && end > 0 && text.charAt(end - 1) == UNFINISHED) {
      end--;
    }
    int same = 0;
    while (same < Math.min(end, given.length()) && given.charAt(same) == text.charAt(same)) {
      same++;
    }
    if (end == text.length()) {
      restart(Arrays.copyOfRange(window, boundary, window.length));
    } else if (same < end) { // the token ends one character and begins another
      given = text.substring(0, end);
      waiting = 0;
    }
    return text.substring(same, end).getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public TokenText.Reader copy() {
    return new TokenReader(this);
  }
}
