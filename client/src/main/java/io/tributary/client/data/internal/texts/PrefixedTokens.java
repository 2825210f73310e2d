package io.tributary.client.data.internal.texts;

import io.tributary.training.examples.TextTokens;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A row of tokens with the tokenizer's begin token before each text. It is a view, because jobs
 * with and without that token share a row that may fill a quarter of the heap.
 */
public final class PrefixedTokens implements TextTokens {
  private final TextTokens plain;
  private final List<TextRange> plainTexts;
  private final int[] prefix;
  private final List<TextRange> texts = new ArrayList<>();
  private final int[] starts;
  private final int length;

  /** The prefix is not empty. A text that spells it out does not get it twice. */
  public PrefixedTokens(TextTokens plain, List<TextRange> plainTexts, int[] prefix) {
    this.plain = plain;
    this.plainTexts = plainTexts;
    this.prefix = prefix;
    int added = 0;
    for (TextRange text : plainTexts) {
      int start = text.start() + added;
      if (text.start() == text.end() || plain.token(text.start()) != prefix[0]) {
        added += prefix.length;
      }
      texts.add(new TextRange(text.label(), start, text.end() + added, text.markup()));
    }
    starts = texts.stream().mapToInt(TextRange::start).toArray();
    length = Math.addExact(plain.length(), added);
  }

  /** Returns where each text lies, together with its prefix. */
  public List<TextRange> texts() {
    return texts;
  }

  @Override
  public int length() {
    return length;
  }

  @Override
  public int token(int index) {
    int found = Arrays.binarySearch(starts, index);
    int text = found >= 0 ? found : -found - 2;
    TextRange source = plainTexts.get(text);
    int place = index - texts.get(text).end() + source.end();
    return place < source.start() ? prefix[index - starts[text]] : plain.token(place);
  }

  /**
   * A model such as Gemma rests its attention on the begin token, so a window from the middle of a
   * text needs it too. It replaces the first token, which the window before has predicted.
   */
  @Override
  public int[] window(int start, int end) {
    int[] tokens = TextTokens.super.window(start, end);
    tokens[0] = prefix[0];
    return tokens;
  }
}
