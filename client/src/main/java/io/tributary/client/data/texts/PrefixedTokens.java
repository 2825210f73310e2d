package io.tributary.client.data.texts;

import io.tributary.common.runtime.Views;
import java.util.Arrays;
import java.util.List;

/**
 * A row of tokens with the tokenizer's begin token before each text. It is a view, because jobs
 * with and without that token share one row.
 */
final class PrefixedTokens implements TokenRow {
  private final TokenRow plain;
  private final int[] prefix;
  private final long[] starts;
  private final int[] added; // before each text, and in all

  /** The prefix is not empty. A text that spells it out does not get it twice. */
  public PrefixedTokens(TokenRow plain, int[] prefix) {
    this.plain = plain;
    this.prefix = prefix;
    this.starts = new long[plain.texts().size()];
    this.added = new int[starts.length + 1];
    for (int i = 0; i < starts.length; i++) {
      TextRange text = plain.texts().get(i);
      starts[i] = text.start() + added[i];
      added[i + 1] =
          added[i]
              + (text.start() == text.end() || plain.token(text.start()) != prefix[0]
                  ? prefix.length
                  : 0);
    }
  }

  /** Returns where each text lies, together with its prefix. */
  @Override
  public List<TextRange> texts() {
    return Views.list(
        starts.length,
        i -> {
          TextRange text = plain.texts().get(i);
          return new TextRange(text.label(), starts[i], text.end() + added[i + 1], text.markup());
        });
  }

  @Override
  public long size() {
    return plain.size() + added[starts.length];
  }

  @Override
  public int token(long index) {
    int found = Arrays.binarySearch(starts, index);
    int text = found >= 0 ? found : -found - 2;
    long within = index - starts[text];
    return within < added[text + 1] - added[text]
        ? prefix[(int) within]
        : plain.token(index - added[text + 1]);
  }

  /**
   * A model such as Gemma rests its attention on the begin token, so a window from the middle of a
   * text needs it too. It replaces the first token, which the window before has predicted.
   */
  @Override
  public int[] window(long start, long end) {
    int[] tokens = TokenRow.super.window(start, end);
    tokens[0] = prefix[0];
    return tokens;
  }
}
