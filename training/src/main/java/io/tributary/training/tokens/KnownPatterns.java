package io.tributary.training.tokens;

import java.util.Set;

/**
 * The regular expressions that a tokenizer may have: only known ones, since one of a stranger may
 * take exponential time.
 */
final class KnownPatterns {
  private static final String ENDING = "(?i:'s|'t|'re|'ve|'m|'ll|'d)";
  private static final String LEAD = "[^\\r\\n\\p{L}\\p{N}]?";
  private static final String SIGNS = "| ?[^\\s\\p{L}\\p{N}]+";
  private static final String BLANKS = "|\\s+(?!\\S)|\\s+";
  private static final String LINES = "|\\s*[\\r\\n]+" + BLANKS;
  private static final String UPPER = "[\\p{Lu}\\p{Lt}\\p{Lm}\\p{Lo}\\p{M}]";
  private static final String LOWER = "[\\p{Ll}\\p{Lm}\\p{Lo}\\p{M}]";

  /** Those by which texts are split into words. */
  static final Set<String> SPLITS =
      Set.of(
          "'s|'t|'re|'ve|'m|'ll|'d| ?\\p{L}+| ?\\p{N}+" + SIGNS + BLANKS, // GPT-2
          words("\\p{L}+|\\p{N}{1,3}" + SIGNS), // Llama 3
          words("\\p{L}+|\\p{N}" + SIGNS), // Qwen2 and Qwen3
          words("[\\p{L}\\p{M}]+|\\p{N}| ?[^\\s\\p{L}\\p{M}\\p{N}]+"), // Qwen3.5
          byCase("", "\\p{N}"), // Mistral's Tekken
          byCase(ENDING + "?", "\\p{N}{1,3}"), // o200k
          "[0-9][0-9][0-9]", // Falcon
          " ?[^(\\s|[.,!?…。，、।۔،])]+"); // BLOOM

  /** Those by which normalizers replace white space; each matches at least one character. */
  static final Set<String> SPACES =
      Set.of(" {2,}", "\\s+", "\\n", "[\\n\\r\\t]", "\\s{2,}|[\\n\\r\\t]");

  private KnownPatterns() {}

  private static String words(String middle) {
    return ENDING + "|" + LEAD + middle + "[\\r\\n]*" + LINES;
  }

  private static String byCase(String ending, String digits) {
    String small = LEAD + UPPER + "*" + LOWER + "+" + ending;
    String capital = LEAD + UPPER + "+" + LOWER + "*" + ending;
    return small + "|" + capital + "|" + digits + SIGNS + "[\\r\\n/]*" + LINES;
  }
}
