package io.tributary.training.examples;

import io.tributary.common.config.Checks;
import io.tributary.common.job.JobSpec;
import io.tributary.common.stated.TextWindows;
import io.tributary.training.engine.TokenBatch;
import java.util.List;
import java.util.function.IntFunction;
import java.util.random.RandomGenerator;

/** A site's texts one by one: no example reaches from one text into the next. */
public final class SingleTexts implements RecordExamples {
  private final TextTokens tokens;
  private final TokenMarks marks;

  private final IntFunction<Text> texts;
  private final WindowExamples windows; // null for classification

  /** Where a text lies among the tokens; the label is its class, or −1. */
  public record Text(long start, long end, int label) {}

  /**
   * Looks at no text yet.
   *
   * @throws IllegalArgumentException if the job does not fit the tokenizer
   */
  public SingleTexts(JobSpec job, TextTokens tokens, TokenMarks marks, IntFunction<Text> texts) {
    this.tokens = tokens;
    this.marks = marks;
    this.texts = texts;
    int contextLength = TextWindows.planned(job.model().textConfig());
    Checks.atLeast("model.context-length", contextLength, marks.around() + 1);
    // Too few tokens are no reason to refuse: then no text has a window, and these are never read.
    TextTokens all = tokens.size() < 2 ? TextTokens.ofIds(new int[2]) : tokens;
    this.windows =
        switch (job.objective()) {
          case LANGUAGE_MODEL -> new NextTokenExamples(all, contextLength, 0, 0);
          case MASKED_LANGUAGE_MODEL ->
              new MaskedExamples(all, marks, contextLength, job.data().maskedShare(), 0, 0);
          case INFILLING ->
              new InfillingExamples(all, marks, contextLength, job.data().maskedShare(), 0, 0);
          default -> null;
        };
  }

  /** Where a text lies among the tokens. */
  public Text text(int index) {
    return texts.apply(index);
  }

  @Override
  public boolean isUsable(int index) {
    Text text = texts.apply(index);
    return windows == null
        ? text.label() >= 0 && text.end() > text.start()
        : text.end() - text.start() >= 2;
  }

  @Override
  public void fill(
      int index, boolean whole, RandomGenerator random, TokenBatch batch, Runnable filled) {
    if (!isUsable(index)) {
      return;
    }
    Text text = texts.apply(index);
    if (windows == null) {
      batch.clear();
      LabelledExamples.fill(
          tokens,
          marks,
          new LabelledTexts.Labelled(text.start(), text.end(), text.label()),
          batch,
          0);
      filled.run();
      return;
    }
    for (WindowExamples.Window window :
        whole
            ? windows.covering(text.start(), text.end())
            : List.of(windows.anyWithin(text.start(), text.end(), random))) {
      batch.clear();
      windows.fill(window, random, batch, 0);
      filled.run();
    }
  }
}
