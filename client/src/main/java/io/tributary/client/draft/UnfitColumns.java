package io.tributary.client.draft;

import io.tributary.client.data.tables.PatientIds;
import io.tributary.client.data.tables.TableExamples;
import java.util.DoubleSummaryStatistics;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Tells identifiers, dates and free text from the inputs of a model, by a column's name and by what
 * it holds.
 */
final class UnfitColumns {
  private static final String NUMBER = "(no|nr|nbr|num|number|nummer|code|key|id|#)";
  private static final String SUBJECT =
      "(pat|patient|patienten|subj|usubj|subject|participant|person|record|case|fall|chart|account|accession|encounter|sample|customer|nhs|insurance|serial|row)";
  private static final Pattern IDENTIFIER =
      Pattern.compile(
          "(.* )?(mrn|ssn|uuid|guid)|id|identifier|(.* )?"
              + SUBJECT
              + " ?"
              + NUMBER
              + "|unnamed \\d+|(first|last|full|sur|patient)? ?name");

  /** Such a column is an identifier unless its values recur. */
  private static final Pattern KEY =
      Pattern.compile("(.* )?(id|identifier)|id .*|zip( ?code)?|post(al)? ?code|plz");

  private static final Pattern MAYBE_IDENTIFIER =
      Pattern.compile("(.* )?(" + NUMBER + "|[pes]id|ref|phone|telephone)|index|idx|" + SUBJECT);
  private static final Pattern DATE_NAME =
      Pattern.compile(
          "(.* )?(date|\\w*datum|fecha|dob|birth(date|day)|dt|datetime|timestamp|admitted|discharged)( .*)?|.* (at|on)");
  private static final Pattern NOTE_NAME =
      Pattern.compile("(.* )?(notes?|comments?|remarks?|free ?text)");
  private static final String MONTH =
      "(jan|feb|m[aä]r|apr|ma[yi]|jun|jul|aug|sep|o[ck]t|nov|de[cz])(r?uary?|ch|z|il|e|y|i|ust|t|t?ember|ober)?\\.?";
  private static final Pattern DATE =
      Pattern.compile(
          "(?i)(\\d{4}[-./]\\d\\d?[-./]\\d\\d?|\\d\\d?[-./]\\d\\d?[-./](\\d\\d){1,2}|(19|20)\\d\\d[-/][01]\\d|[01]?\\d/(19|20)\\d\\d"
              + "|(\\d\\d?\\.?[- ]?)?"
              + MONTH
              + "[- ]?(\\d\\d?, )?\\d{2,4})([T :]\\d.*)?|\\d\\d:[0-5]\\d(:\\d\\d)?"
              + "|(19|20)\\d\\d(0[1-9]|1[0-2])[0-3]\\d(T?(\\d{4}|\\d{6})Z?|\\.0)?|[0-3]?\\d[0-3]\\d(19|20)\\d\\d");
  private static final Pattern WITH_UNIT =
      Pattern.compile("\\p{Sc} ?-?\\d[\\d.,]*|-?\\d[\\d.,]*\\h?[%°\\p{Sc}\\p{L}][\\p{L}/]{0,6}");
  private static final Pattern ZERO_PADDED = Pattern.compile("0\\d{3,}");
  private static final int SENTENCE_WORDS = 8;

  /** Near the smallest float, which is 1e-38, differences lose their digits. */
  private static final double MIN_SPAN = 1e-30;

  // The years 2000 to 2036, as a spreadsheet counts days.
  private static final int FIRST_SERIAL_DAY = 36_526;
  private static final int LAST_SERIAL_DAY = 50_000;

  static final String CONSTANT = "the same in every row";

  private UnfitColumns() {}

  /** Why a column is no input; empty if it is one. A constant is one, as it may vary elsewhere. */
  static Optional<String> reason(ColumnProfile column) {
    String name = words(column.name());
    if (!column.isNumber() && column.column().complete() && column.values().isEmpty()) {
      return Optional.of("it is empty");
    }
    if (column.isConstant() && (ColumnRoles.SITE.suits(column) || !column.isCategory())) {
      return Optional.of(CONSTANT);
    }
    if (column.mostly(DATE.asMatchPredicate())
        || (!column.isNumber() && !column.isCategory() && DATE_NAME.matcher(name).matches())
        || (column.isNumber() && !CodeColumns.isNamedSo(column) && countsDays(column, name))) {
      return Optional.of("dates or times: derive an age or a duration from them");
    }
    if (IDENTIFIER.matcher(name).matches()
        || column.persons().areStatedIn(column.index())
        || namesPeople(column, name)
        || (KEY.matcher(name).matches() && column.keptValues().isEmpty())
        || (column.holdsAmounts() && numbersRecords(column, name))) {
      return Optional.of("it seems to be an identifier, or to number the rows");
    }
    if (column.holdsAmounts()) {
      return column.amounts().getMax() - column.amounts().getMin() < MIN_SPAN
          ? Optional.of("its numbers are too small to compute with: save them in another unit")
          : Optional.empty();
    }
    if (column.keptValues().isEmpty()) {
      return Optional.of(
          column.mostly(WITH_UNIT.asMatchPredicate())
              ? "numbers with a unit: save them without it"
              : "free text, names or identifiers: too many different values for a category");
    }
    if (PersonNames.areIn(column)) {
      return Optional.of("it seems to hold names of people");
    }
    int words = NOTE_NAME.matcher(name).matches() ? 2 : SENTENCE_WORDS;
    return column.mostly(value -> value.split(" ", -1).length >= words)
        ? Optional.of("free text")
        : Optional.empty();
  }

  /** However often each of them recurs. A column "patient" may also say yes or no. */
  private static boolean namesPeople(ColumnProfile column, String name) {
    return PatientIds.ID.matcher(name).matches()
        && column.values().size() > 2
        && column.mostly(value -> value.chars().anyMatch(Character::isDigit));
  }

  /** Long numbers that are not round hardly ever meet by chance, but those of people do repeat. */
  private static boolean repeatsLongNumbers(ColumnProfile column) {
    double[] sorted = column.numbers().toArray();
    int repeats = sorted.length - column.distinctNumbers();
    // A float loses a long number's last digits, so only its spelling shows whether it is round.
    return !CodeColumns.isNamedAsAmount(column)
        && sorted[0] >= 0
        && sorted[sorted.length / 4] >= 1e6
        && sorted[sorted.length * 3 / 4] - sorted[sorted.length / 4] > 100.0 * sorted.length
        && repeats >= Math.max(TableExamples.LEAST_ROWS, sorted.length / 20)
        && column.distinctNumbers() >= sorted.length / 10
        && column.mostly(value -> !value.endsWith("0"));
  }

  private static boolean countsDays(ColumnProfile column, String name) {
    DoubleSummaryStatistics amounts = column.amounts();
    return (DATE_NAME.matcher(name).matches() && amounts.getAverage() >= 10_000)
        || (column.isWhole()
            && amounts.getMin() >= FIRST_SERIAL_DAY
            && amounts.getMax() <= LAST_SERIAL_DAY
            && !isRounded(column));
  }

  private static boolean isRounded(ColumnProfile column) {
    return column.numbers().allMatch(number -> number % 10 == 0);
  }

  private static boolean numbersRecords(ColumnProfile column, String name) {
    if (!column.isWhole()) {
      return false;
    }
    DoubleSummaryStatistics all = column.numbers().summaryStatistics();
    double span = all.getMax() - all.getMin() + 1;
    // A float does not tell long numbers apart.
    boolean unique =
        all.getCount() >= TableExamples.LEAST_ROWS
            && (column.distinctNumbers() >= 0.95 * all.getCount() || all.getMin() > 1 << 24);
    boolean counts =
        column.distinctNumbers() == all.getCount()
            && span <= (column.ascends() ? 3 : 1) * all.getCount();
    boolean oneLength =
        all.getMin() >= 100_000 && (int) Math.log10(all.getMin()) == (int) Math.log10(all.getMax());
    return column.mostly(ZERO_PADDED.asMatchPredicate())
        || repeatsLongNumbers(column)
        || (MAYBE_IDENTIFIER.matcher(name).matches() && (unique || all.getMin() >= 1_000))
        || (unique
            && (counts
                || (oneLength
                    && !isRounded(column)
                    && (span < all.getMin() || all.getMin() >= 1e6))));
  }

  /** A column's name as words in lower case. */
  static String words(String name) {
    return PatientIds.words(name);
  }
}
