package io.tributary.training.grammar;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Supplier;

/** Any text up to the first place where a mark stands. */
public final class FreeText implements Grammar {
  private final byte[] mark;
  private final int matched;
  private final boolean mayEnd;
  private final Supplier<Grammar> afterMark;

  private FreeText(byte[] mark, int matched, boolean mayEnd, Supplier<Grammar> afterMark) {
    this.mark = mark;
    this.matched = matched;
    this.mayEnd = mayEnd;
    this.afterMark = afterMark;
  }

  /** Allows the text to end without the mark if {@code mayEnd} says so. */
  public static Grammar until(String mark, boolean mayEnd, Supplier<Grammar> afterMark) {
    return new FreeText(mark.getBytes(StandardCharsets.UTF_8), 0, mayEnd, afterMark);
  }

  @Override
  public Grammar after(int unsignedByte) {
    int length = matched + 1;
    while (length > 0
        && !((mark[length - 1] & 0xff) == unsignedByte
            && Arrays.equals(mark, 0, length - 1, mark, matched - length + 1, matched))) {
      length--;
    }
    return length == mark.length
        ? afterMark.get()
        : length == matched ? this : new FreeText(mark, length, mayEnd, afterMark);
  }

  @Override
  public boolean mayEnd() {
    return mayEnd;
  }

  @Override
  public boolean takesWords() {
    byte last = mark[mark.length - 1];
    return last > ' ' && !Character.isLetterOrDigit(last); // then no word ends the mark
  }
}
