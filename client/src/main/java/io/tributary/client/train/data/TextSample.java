package io.tributary.client.train.data;

import io.tributary.client.data.texts.TextDataset;
import io.tributary.client.data.texts.TextStore;
import java.util.List;
import java.util.stream.IntStream;

/** The beginnings of some texts, spread evenly over a data set. */
public final class TextSample {
  private static final int MAX_BYTES = 600;

  private TextSample() {}

  public static List<String> of(TextDataset texts, int max) {
    TextStore store = texts.store();
    int count = Math.min(max, texts.textCount());
    return IntStream.range(0, count)
        .mapToObj(i -> store.beginning((int) ((long) i * texts.textCount() / count), MAX_BYTES))
        .toList();
  }
}
