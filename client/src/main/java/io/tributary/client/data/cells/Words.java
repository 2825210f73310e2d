package io.tributary.client.data.cells;

import java.text.Normalizer;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/** Which spellings mean the same. */
public final class Words {
  private static final Set<String> MISSING =
      Set.of(
          "", "?", ".", "na", "n/a", "n.a.", "#n/a", "#nv", "<na>", "nan", "null", "#null!", "\\n");
  private static final int LONGEST_MISSING = 6;
  private static final Pattern WHOLE = Pattern.compile("^(-?[0-9]+)[.,]0{1,2}$");
  private static final Pattern SPACES = Pattern.compile("(?U)\\s+");
  private static final Pattern JOINTS =
      Pattern.compile("(?<=[\\p{L}\\p{N}])[ _-]++(?=[\\p{L}\\p{N}])");
  private static final Pattern GENOTYPE = Pattern.compile("(?i)([a-z])\\1");

  private Words() {}

  /** Without the spaces around it, no-break and zero-width ones too. */
  public static String strip(String text) {
    int from = 0;
    int to = text.length();
    while (from < to && isSpace(text.charAt(from))) {
      from++;
    }
    while (from < to && isSpace(text.charAt(to - 1))) {
      to--;
    }
    return text.substring(from, to);
  }

  private static boolean isSpace(char c) {
    if (c > ' ' && c < 0x80) {
      return false;
    }
    return Character.isWhitespace(c)
        || c == '\u00a0'
        || c == '\u202f'
        || c == '\u200b'
        || c == '\ufeff';
  }

  /** Stripped, and with one space for each run of spaces and line breaks. */
  public static String tidy(String text) {
    return SPACES.matcher(strip(text)).replaceAll(" ");
  }

  /** Whether a stripped cell is a usual marker of a missing value. */
  public static boolean isMissing(String text) {
    return text.length() <= LONGEST_MISSING && MISSING.contains(text.toLowerCase(Locale.ROOT));
  }

  /**
   * What stays when a program saves a value again: the code 1 may become 1.0. Stored hashes depend
   * on it.
   */
  public static String key(String word) {
    String composed = Normalizer.normalize(word, Normalizer.Form.NFC);
    return composed.contains(".0") || composed.contains(",0")
        ? WHOLE.matcher(composed).replaceFirst("$1")
        : composed;
  }

  /**
   * What people's spellings of one value have in common. The genotypes AA, Aa and aa stay apart.
   */
  public static String valueKey(String word) {
    if (GENOTYPE.matcher(word).matches()) {
      return word;
    }
    String folded = key(folded(word));
    return switch (folded) {
      case "true", "wahr", "vrai" -> "yes";
      case "false", "falsch", "faux" -> "no";
      default -> folded;
    };
  }

  /** What the spellings of one column's name have in common. */
  public static String nameKey(String name) {
    return JOINTS.matcher(folded(name)).replaceAll(" ");
  }

  private static String folded(String text) {
    // By way of upper case, so that STRASSE is Straße.
    return tidy(Normalizer.normalize(text, Normalizer.Form.NFKC))
        .toUpperCase(Locale.ROOT)
        .toLowerCase(Locale.ROOT);
  }
}
