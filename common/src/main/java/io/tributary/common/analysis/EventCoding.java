package io.tributary.common.analysis;

import io.tributary.common.model.AnalysisRules;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/** What a column's name says of its codes: some tables mark the patients who had no event. */
public enum EventCoding {
  /** Nothing speaks against 1 for the event. */
  MARKS_EVENT,
  /** A 1 means no event, as in CDISC's CNSR. */
  MARKS_NO_EVENT,
  /** Published tables use such a name in both ways. */
  AMBIGUOUS;

  private static final Pattern NO_EVENT =
      Pattern.compile(
          "cnsr|(?<!un|not)censored|(?<!not)alive|living|survived|survivor|(event|disease|relapse|progression)free$|zensiert");
  private static final Pattern EITHER = Pattern.compile("cens|zens|surv(ival)?$");
  private static final Pattern SET = Pattern.compile("(?i)[12](\\.0*)?|y(es)?|t(rue)?|ja?");

  /** The coding of a column in which this value would be taken for the event. */
  public static EventCoding of(String column, String event) {
    String letters = column.toLowerCase(Locale.ROOT).replaceAll("[^a-z]", "");
    if (!SET.matcher(event).matches()) {
      return MARKS_EVENT;
    }
    if (NO_EVENT.matcher(letters).find()) {
      return MARKS_NO_EVENT;
    }
    return EITHER.matcher(letters).find() ? AMBIGUOUS : MARKS_EVENT;
  }

  /** The warning for a job that seems to analyse the time to censoring. */
  public static Optional<String> warning(AnalysisRules rules) {
    return Optional.ofNullable(rules.event())
        .filter(event -> of(event.name(), event.levels().get(1)) == MARKS_NO_EVENT)
        .map(event ->
            "the job takes %s = %s for the event, but by its name that marks the censored rows: if so, set analysis.event.values: [%2$s, %s]"
                .formatted(event.name(), event.levels().get(1), event.levels().get(0)));
  }
}
