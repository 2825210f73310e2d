package io.tributary.client.recall;

import com.fasterxml.jackson.annotation.JsonValue;
import io.tributary.common.config.OneLine;
import io.tributary.common.model.KebabCase;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleBiFunction;
import java.util.stream.IntStream;

/**
 * What a {@link Recall} has found. It quotes the data, so it is for the site's own eyes.
 *
 * @param p of the test that training texts are repeated no more often than unseen ones
 * @param tokens how many in a row made a repetition
 * @param untested training texts beyond the limit
 * @param passages of training texts, which the model repeats
 */
public record RecallReport(
    Verdict verdict,
    double p,
    int tokens,
    int untested,
    Count training,
    Count unseen,
    Counts base,
    List<Passage> passages) {
  static final double SIGNIFICANCE = 0.05;
  private static final int SHOWN = 10;
  private static final int SHOWN_CHARACTERS = 400;

  /** The answer in one word. */
  public enum Verdict {
    NONE,
    INCONCLUSIVE,
    MEMORIZED;

    @JsonValue
    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /**
   * How many texts were tested, have a repeated passage, and have one that no other unseen text
   * holds.
   */
  public record Count(int texts, int repeated, int rare) {}

  /** Those of one model. */
  public record Counts(Count training, Count unseen) {}

  /**
   * A repeated passage with the end of its prompt; texts are counted from 1. It is {@code inBase}
   * if the base model repeats it too.
   */
  public record Passage(
      int text, int tokens, boolean rare, boolean inBase, String prompt, String continuation) {}

  static RecallReport of(
      int tokens, int untested, Counts model, Counts base, List<Passage> passages) {
    Count training = model.training();
    Count unseen = model.unseen();
    // Two counts are tested, so the smaller p is doubled.
    double p =
        Math.min(
            1,
            2
                * Math.min(
                    fisher(training.repeated, training.texts, unseen.repeated, unseen.texts),
                    fisher(training.rare, training.texts, unseen.rare, unseen.texts)));
    Verdict verdict =
        passages.isEmpty()
            ? Verdict.NONE
            : p < SIGNIFICANCE ? Verdict.MEMORIZED : Verdict.INCONCLUSIVE;
    return new RecallReport(verdict, p, tokens, untested, training, unseen, base, passages);
  }

  /**
   * Fisher's exact test: the probability that chance gives the first group at least so many of all
   * hits.
   */
  static double fisher(int hits, int size, int otherHits, int otherSize) {
    double[] logFactorial = new double[size + otherSize + 1];
    for (int i = 1; i < logFactorial.length; i++) {
      logFactorial[i] = logFactorial[i - 1] + Math.log(i);
    }
    ToDoubleBiFunction<Integer, Integer> logChoose =
        (n, k) -> logFactorial[n] - logFactorial[k] - logFactorial[n - k];
    int all = hits + otherHits;
    return IntStream.rangeClosed(hits, Math.min(all, size))
        .mapToDouble(k ->
            Math.exp(
                logChoose.applyAsDouble(size, k)
                    + logChoose.applyAsDouble(otherSize, all - k)
                    - logChoose.applyAsDouble(size + otherSize, all)))
        .sum();
  }

  /** Writes it for people. */
  public void print(PrintWriter out) {
    out.printf(
        "Texts of which a model writes %d tokens (or half of a short text) word for word, given what stands before them:%n%n",
        tokens);
    String row = "%-12s %-32s %s%n";
    out.printf(row, "", "training texts", "unseen texts");
    out.printf(row, "this model", cell(training), cell(unseen));
    out.printf(row, "base model", cell(base.training), cell(base.unseen));
    out.printf("%nRare: the passage is in no other unseen text, as a standard phrase would be.%n");
    if (untested > 0) {
      out.printf("%d more training texts were not tested: raise --texts.%n", untested);
    }
    out.printf("%n%s%n", conclusion());
    print(out, passages.stream().filter(passage -> !passage.inBase).toList());
    List<Passage> inherited = passages.stream().filter(Passage::inBase).toList();
    if (!inherited.isEmpty()) {
      out.println(
          "The base model repeats the following too. They may be public text, or come from an earlier job on your data:");
      print(out, inherited);
    }
  }

  private void print(PrintWriter out, List<Passage> some) {
    for (Passage passage : some.subList(0, Math.min(SHOWN, some.size()))) {
      out.printf(
          "  text %d: %s[[%s]]%n",
          passage.text,
          OneLine.of(passage.prompt, SHOWN_CHARACTERS),
          OneLine.of(passage.continuation, SHOWN_CHARACTERS));
    }
    if (some.size() > SHOWN) {
      out.printf("  --output json lists all %d passages.%n", passages.size());
    }
  }

  private static String cell(Count count) {
    return String.format(
        Locale.ROOT,
        "%d of %d (%.1f%%), %d rare",
        count.repeated,
        count.texts,
        100.0 * count.repeated / count.texts,
        count.rare);
  }

  private String conclusion() {
    String chance = p < 0.001 ? "p < 0.001" : String.format(Locale.ROOT, "p = %.3f", p);
    return switch (verdict) {
      case NONE ->
          "The model repeats no passage of these training texts. Other prompts may find more: only DP-SGD gives a guarantee.";
      case INCONCLUSIVE ->
          "The model repeats passages, but the difference from unseen texts is within chance ("
              + chance
              + "). A few secrets would not show in the counts, so read the passages:";
      case MEMORIZED ->
          "The model has memorized training texts ("
              + chance
              + "). Protect it as you protect them, or train it with DP-SGD. It writes the words in brackets:";
    };
  }
}
