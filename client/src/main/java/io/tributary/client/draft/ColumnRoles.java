package io.tributary.client.draft;

import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** What the names and values of columns suggest to an analysis. A draft states each such guess. */
enum ColumnRoles {
  TIME(
      "(.* )?((fu|surv|s)?time|duration|follow ?up|tte)( .*)?|((os|pfs|dfs|rfs|fu|surv|survival) )?(days?|weeks?|months?|years)( to .*)?|t"),
  EVENT("(.* )?(event|status|fustat|death|dead|died|cnsr|cens(or(ed)?)?)"),
  EXPOSURE(
      "exposure( (time|years|days))?|(person|patient|p) ?(years?|yrs|days|months|time)|py|(time|years|days) at risk"),
  SITE("(inst(itution)?|site|cent(er|re)|hospital|clinic)( ?(name|id|code|no))?");

  /** These mean no event in a study, though a classifier may well look for them. */
  private static final Pattern NO_EVENT = Pattern.compile("(?i)lost.*|good");

  private static final Pattern LEADING_NUMBER = Pattern.compile("-?\\d+");

  /** Puts a value last if its name says that it is the event. */
  static final Comparator<String> BY_MEANING =
      Comparator.comparingInt(
          value -> NO_EVENT.matcher(value).matches() ? -1 : ClassOrder.sign(value));

  /** Puts the likely reference first and the likely event last, and 4a between 3 and 10. */
  static final Comparator<String> EVENT_LAST =
      BY_MEANING.thenComparingDouble(value -> {
        Matcher number = LEADING_NUMBER.matcher(value);
        return number.lookingAt() ? Double.parseDouble(number.group()) : 0;
      });

  private final Pattern names;

  ColumnRoles(String names) {
    this.names = Pattern.compile(names);
  }

  boolean suits(ColumnProfile column) {
    return suits(column.name());
  }

  boolean suits(String name) {
    return names.matcher(UnfitColumns.words(name)).matches();
  }

  /** A category's values, with the likely reference first and the likely event last. */
  static List<String> levels(ColumnProfile column) {
    return column.values().stream().sorted(EVENT_LAST).toList();
  }
}
