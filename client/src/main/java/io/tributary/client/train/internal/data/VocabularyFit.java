package io.tributary.client.train.internal.data;

import io.tributary.training.tokens.TextTokenizer;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Measures how well a pretrained tokenizer knows the first texts that it is given. */
public final class VocabularyFit {
  static final int MAX_TEXTS = 100;

  private static final int MAX_CHARACTERS = 600;
  private static final double MAX_UNKNOWN_SHARE = 0.2;

  // Long words take several tokens in their own language too, but those tokens are long.
  private static final double MAX_TOKENS_A_WORD = 1.8;
  private static final double MIN_LETTERS_A_TOKEN = 3.2;
  private static final int MIN_WORDS = 50;

  /** A smaller vocabulary spells out every language. */
  private static final int MIN_VOCABULARY = 5_000;

  /** Scripts without letter case often have no spaces between their words. */
  private static final Pattern WORD = Pattern.compile("\\p{Lu}?\\p{Ll}+");

  private final TextTokenizer tokenizer;
  private int texts;
  private long tokens;
  private long unknown;
  private long words;
  private long letters;
  private long tokensOfWords;

  public VocabularyFit(TextTokenizer tokenizer) {
    this.tokenizer = tokenizer;
  }

  public void add(String text) {
    if (texts == MAX_TEXTS) {
      return;
    }
    texts++;
    int[] first = text.codePoints().limit(MAX_CHARACTERS).toArray();
    String beginning = new String(first, 0, first.length);
    int[] ids = tokenizer.encode(beginning);
    tokens += ids.length;
    unknown += IntStream.of(ids).filter(id -> id == tokenizer.special().unknown()).count();
    List<String> found = WORD.matcher(beginning).results().map(MatchResult::group).toList();
    words += found.size();
    letters += found.stream().mapToInt(String::length).sum();
    tokensOfWords += tokenizer.encode(String.join(" ", found)).length;
  }

  public Optional<String> warning() {
    String finding;
    if ((double) unknown > MAX_UNKNOWN_SHARE * tokens) {
      finding = "does not know %d %% of the tokens".formatted(100 * unknown / tokens);
    } else if (tokenizer.vocabularySize() >= MIN_VOCABULARY
        && words >= MIN_WORDS
        && (double) tokensOfWords > MAX_TOKENS_A_WORD * words
        && (double) letters < MIN_LETTERS_A_TOKEN * tokensOfWords) {
      finding =
          String.format(
              Locale.ROOT, "needs %.1f tokens for a word", (double) tokensOfWords / words);
    } else {
      return Optional.empty();
    }
    return Optional.of(
        "in a sample of the texts, the model's tokenizer "
            + finding
            + ", so the model may not read their language: see Other languages in docs/how-to/fine-tuning.md");
  }
}
