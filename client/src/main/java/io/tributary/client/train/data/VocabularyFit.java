package io.tributary.client.train.data;

import io.tributary.training.tokens.TextTokenizer;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Measures how well a pretrained tokenizer knows the first texts that it is given. */
public final class VocabularyFit {
  static final int MAX_TEXTS = 200;

  private static final int MAX_CHARACTERS = 600;
  private static final double MAX_UNKNOWN_SHARE = 0.2;

  // Long words take several tokens in their own language too, but those tokens are long.
  private static final double MAX_TOKENS_A_WORD = 1.8;
  private static final double MIN_LETTERS_A_TOKEN = 3.2;
  private static final int MIN_WORDS = 50;

  // English texts hide others in the sums, so texts are also judged singly, by stricter bounds.
  // Under a tenth of English questions on rare diseases fail them.
  private static final double MIN_LETTERS_A_TOKEN_IN_TEXT = 2.9;
  private static final double MIN_CASELESS_LETTERS_A_TOKEN = 1.5;
  private static final int MIN_WORDS_IN_TEXT = 4;
  private static final int MIN_LETTERS_IN_TEXT = 10;
  private static final int MIN_MISFITS = 10;
  private static final double MAX_MISFIT_SHARE = 0.12;

  /** A smaller vocabulary spells out every language. */
  private static final int MIN_VOCABULARY = 5_000;

  /** Scripts without letter case often have no spaces between their words. */
  private static final Pattern WORD = Pattern.compile("\\p{Lu}?\\p{Ll}+");

  /**
   * Words of Arabic, Hindi and the like. In Chinese and Japanese, a token for each sign is normal.
   */
  private static final Pattern CASELESS_WORD =
      Pattern.compile("[\\p{Lo}\\p{M}&&[^\\p{IsHan}\\p{IsHiragana}\\p{IsKatakana}]]+");

  private static final Pattern CASELESS_LETTER = Pattern.compile("\\p{Lo}");

  private record Counts(int words, int letters, int tokens) {}

  private final TextTokenizer tokenizer;
  private int texts;
  private int misfits;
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
    long unknownHere = IntStream.of(ids).filter(id -> id == tokenizer.special().unknown()).count();
    unknown += unknownHere;
    Counts cased = count(WORD, beginning);
    words += cased.words();
    letters += cased.letters();
    tokensOfWords += cased.tokens();
    // Unknown emoji are no sign of another language.
    boolean unknownScript =
        (double) unknownHere > MAX_UNKNOWN_SHARE * ids.length
            && CASELESS_LETTER.matcher(beginning).find();
    if (unknownScript || isCutUp(cased) || isSpelledOut(count(CASELESS_WORD, beginning))) {
      misfits++;
    }
  }

  private Counts count(Pattern word, String text) {
    List<String> found = word.matcher(text).results().map(MatchResult::group).toList();
    return new Counts(
        found.size(),
        found.stream().flatMapToInt(String::chars).map(VocabularyFit::lettersIn).sum(),
        tokenizer.encode(String.join(" ", found)).length);
  }

  /** A Korean syllable has at least two letters. */
  private static int lettersIn(int character) {
    return Character.UnicodeScript.of(character) == Character.UnicodeScript.HANGUL ? 2 : 1;
  }

  private static boolean isCutUp(Counts text) {
    return text.words() >= MIN_WORDS_IN_TEXT
        && text.tokens() > MAX_TOKENS_A_WORD * text.words()
        && text.letters() < MIN_LETTERS_A_TOKEN_IN_TEXT * text.tokens();
  }

  private static boolean isSpelledOut(Counts text) {
    return text.letters() >= MIN_LETTERS_IN_TEXT
        && text.letters() < MIN_CASELESS_LETTERS_A_TOKEN * text.tokens();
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
    } else if (tokenizer.vocabularySize() >= MIN_VOCABULARY
        && misfits >= MIN_MISFITS
        && misfits > MAX_MISFIT_SHARE * texts) {
      finding =
          "cuts %d %% of them into very short or unknown pieces".formatted(100 * misfits / texts);
    } else {
      return Optional.empty();
    }
    return Optional.of(
        "in a sample of the texts, the model's tokenizer "
            + finding
            + ", so the model may not read their language: see Other languages in docs/how-to/fine-tuning.md");
  }
}
