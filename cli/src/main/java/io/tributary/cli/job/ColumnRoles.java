package io.tributary.cli.job;

import io.tributary.client.data.cells.Words;
import java.util.Comparator;
import java.util.List;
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

  /** Puts the likely reference first, and the likely event last. */
  static final Comparator<String> EVENT_LAST =
      Comparator.comparingInt(
              (String value) -> NO_EVENT.matcher(value).matches() ? -1 : ClassOrder.sign(value))
          .thenComparingDouble(
              value ->
                  Words.key(value).matches("-?\\d+") ? Double.parseDouble(Words.key(value)) : 0);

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
