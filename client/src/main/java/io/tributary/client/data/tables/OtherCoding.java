package io.tributary.client.data.tables;

import io.tributary.client.data.cells.Numeral;
import io.tributary.client.data.cells.Words;
import io.tributary.common.model.Feature;
import io.tributary.common.wire.SiteCheck;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Tells a site that writes a category in other words than the job, such as M and F for male and
 * female, from one that only has more values. Many unseen cells do not show that by themselves: a
 * draft lists only frequent values, and each region has its own postal codes.
 */
final class OtherCoding {
  /** From so many codes on, another site may well have others of the same form. */
  private static final int MANY_CODES = 5;

  /** The same for words, of which a form says less. */
  private static final int MANY_WORDS = 10;

  /** A few rows to predict for may have only the upper values by chance. */
  private static final int MIN_SHIFTED_CELLS = 5;

  private static final Pattern SMALL_NUMBER = Pattern.compile("-?[0-9]{1,2}");

  /** Letters that are no Roman numeral. */
  private static final Pattern WORD = Pattern.compile("(?![ivx]+$)\\p{L}+");

  /** A value with less of the unseen cells may be a typing error. */
  private static final double MIN_USUAL_SHARE = 0.05;

  private final Feature feature;
  private final List<String> known;
  private final List<String> absent;
  private final Map<String, Long> unseen;
  private final long unseenCells;

  /**
   * @param occurs whether the site has each of the feature's values
   * @param unseen the cells of each other value
   */
  OtherCoding(Feature feature, boolean[] occurs, Map<String, Long> unseen) {
    this.feature = feature;
    this.unseen = unseen;
    List<String> values = feature.values();
    int[] own =
        IntStream.range(0, values.size())
            .filter(v ->
                !values.get(v).equals(feature.unseen()) && !values.get(v).equals(feature.gap()))
            .toArray();
    known = IntStream.of(own).mapToObj(values::get).toList();
    absent = IntStream.of(own).filter(v -> !occurs[v]).mapToObj(values::get).toList();
    unseenCells = unseen.values().stream().mapToLong(Long::longValue).sum();
  }

  /** Whether the site counts from another number, as with 1 and 2 for 0 and 1. */
  boolean isShifted() {
    if (unseen.size() != 1
        || absent.size() != 1
        || known.size() < 2
        || (feature.unseen() != null && unseenCells < MIN_SHIFTED_CELLS)) {
      return false;
    }
    String added = Words.key(unseen.keySet().iterator().next());
    if (!SMALL_NUMBER.matcher(added).matches()
        || !known.stream().map(Words::key).allMatch(SMALL_NUMBER.asMatchPredicate())) {
      return false;
    }
    int[] codes = known.stream().map(Words::key).mapToInt(Integer::parseInt).sorted().toArray();
    int first = codes[0];
    int last = codes[codes.length - 1];
    int lost = Integer.parseInt(Words.key(absent.get(0)));
    return last - first == codes.length - 1
        && ((lost == first && Integer.parseInt(added) == last + 1)
            || (lost == last && Integer.parseInt(added) == first - 1));
  }

  /** Whether other values stand in the place of the job's, given that most cells are unseen. */
  boolean replacesValues() {
    return unseenCells >= SiteCheck.LEAST_COUNT
        && 2 * absent.size() >= known.size()
        && !areMoreOfTheSame()
        && (feature.unseen() == null || !areOwnValues());
  }

  /**
   * Whether one of two classes never occurs, while another word recurs. That may well be the site's
   * word for its few cases, which must not be left out.
   */
  boolean replacesClass() {
    return known.size() == 2
        && !absent.isEmpty()
        && (unseen.values().stream().anyMatch(cells -> cells > 1) || hasInitials());
  }

  /**
   * Whether they are what a special clinic has. Another coding has initials, values of another
   * form, or one word for each of several that it replaces.
   */
  private boolean areOwnValues() {
    if (known.size() < 2) {
      return true; // the drafter's constant shows no coding
    }
    List<String> usual =
        unseen.entrySet().stream()
            .filter(value -> value.getValue() >= MIN_USUAL_SHARE * unseenCells)
            .map(Map.Entry::getKey)
            .toList();
    if (usual.size() == 1) {
      return !hasInitials()
          && known.stream().anyMatch(value -> isNumber(value) == isNumber(usual.get(0)));
    }
    return usual.size() != absent.size()
        && unseen.size() != absent.size()
        && known.stream().map(OtherCoding::form).anyMatch("word"::equals)
        && mostHaveForm(Set.of("word"));
  }

  private static boolean isNumber(String value) {
    return Numeral.of(value).isNumber();
  }

  private boolean hasInitials() {
    return absent.stream()
        .map(Words::valueKey)
        .anyMatch(lost ->
            unseen.keySet().stream().anyMatch(own -> isInitial(own, lost) || isInitial(lost, own)));
  }

  private static boolean isInitial(String letter, String word) {
    return letter.length() == 1 && word.startsWith(letter) && WORD.matcher(word).matches();
  }

  private boolean areMoreOfTheSame() {
    Set<String> forms = known.stream().map(OtherCoding::form).collect(Collectors.toSet());
    boolean many =
        known.size() >= MANY_WORDS
            || (known.size() >= MANY_CODES && forms.stream().allMatch(form -> form.contains("9")))
            || forms.stream().allMatch(form -> form.contains("999"));
    return many && mostHaveForm(forms);
  }

  private boolean mostHaveForm(Set<String> forms) {
    long alike =
        unseen.entrySet().stream()
            .filter(value -> forms.contains(form(value.getKey())))
            .mapToLong(Map.Entry::getValue)
            .sum();
    return 2 * alike > unseenCells;
  }

  /** Returns 99999 for 98103, A9 for V58, 9 for 7 and for 12, and "word" for a word or several. */
  private static String form(String value) {
    return Words.key(value)
        .replaceAll("[0-9]", "9")
        .replaceAll("(?<!9)99(?!9)", "9")
        .replaceAll("\\p{L}", "A")
        .replaceAll("[^9]{4,}", "word");
  }
}
