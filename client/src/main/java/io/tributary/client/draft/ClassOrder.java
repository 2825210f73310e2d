package io.tributary.client.draft;

import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The classes of a draft. Of two, the second is the positive one, whose recall and F1 are reported.
 * If that were the common class, a model that finds nothing would look perfect.
 */
@NullMarked
record ClassOrder(List<String> classes, Reason reason) {
  private static final Pattern NEGATIVE =
      Pattern.compile(
          "(?i)no?|(no|not|non)[-_ ].*|none|(right[-_ ]?)?cens(or(ed|ing)?)?|.*[-_ ]free|false|neg(ative)?|absent|alive|living|surviv(ed|or)|control|healthy|well|normal|benign|nein");
  private static final Pattern POSITIVE =
      Pattern.compile(
          "(?i)yes|true|pos(itive)?|dead|death|died|deceased|event|case|ill|sick|diseased?|relapsed?");
  private static final Set<List<String>> CODES =
      Set.of(
          List.of("0", "1"),
          List.of("-1", "1"),
          List.of("-1", "+1"),
          List.of("-", "+"),
          List.of("F", "T"),
          List.of("f", "t"));

  /** Why the second class is the positive one. */
  enum Reason {
    NAME(""),
    RARITY(", because it is the rarer one"),
    NONE(", though neither the names nor the counts tell");

    final String clause;

    Reason(String clause) {
      this.clause = clause;
    }
  }

  /**
   * Orders two classes by their names, or else by the counts of their spellings. More classes keep
   * their order.
   */
  static ClassOrder of(List<String> classes, Map<String, Long> spellings) {
    return of(classes, spellings, Comparator.comparingInt(ClassOrder::sign));
  }

  /** The same for a caller that reads more from names. */
  static ClassOrder of(
      List<String> classes, Map<String, Long> spellings, Comparator<String> byName) {
    if (classes.size() != 2) {
      return new ClassOrder(classes, Reason.NONE);
    }
    List<String> swapped = List.of(classes.get(1), classes.get(0));
    for (List<String> order : List.of(classes, swapped)) {
      if (byName.compare(order.get(0), order.get(1)) < 0
          || CODES.contains(order.stream().map(Words::key).toList())) {
        return new ClassOrder(order, Reason.NAME);
      }
    }
    Vocabulary known = Vocabulary.ofValues(classes);
    long[] counts = new long[2];
    spellings.forEach((spelling, count) -> {
      int index = known.indexOf(spelling);
      if (index >= 0) {
        counts[index] += count;
      }
    });
    return new ClassOrder(
        counts[0] < counts[1] ? swapped : classes,
        counts[0] == counts[1] ? Reason.NONE : Reason.RARITY);
  }

  /** Returns 1 for a name that says that something was found, −1 for the opposite, and else 0. */
  static int sign(String name) {
    if (NEGATIVE.matcher(name).matches()) {
      return -1;
    }
    return POSITIVE.matcher(name).matches() ? 1 : 0;
  }

  /** Returns the draft's line on the positive class; empty if there is none. */
  String remark() {
    return classes.size() != 2
        ? ""
        : JobDraft.ASSUMED
            + "the positive class is %s%s. Precision, recall and F1 are those of the second class: swap the two to change that\n"
                .formatted(classes.get(1), reason.clause);
  }
}
