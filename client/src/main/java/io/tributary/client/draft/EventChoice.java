package io.tributary.client.draft;

import io.tributary.client.data.cells.Vocabulary;
import io.tributary.client.data.cells.Words;
import io.tributary.common.analysis.EventCoding;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.AnalysisRules.Method;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Which of a column's two values is the event. The wrong one would invert every ratio, or analyse
 * the time to censoring, so neither the values' order nor their counts decide it.
 *
 * @param levels the event last
 * @param remark the draft's comment on it, unless the user has stated it
 */
@NullMarked
record EventChoice(List<String> levels, Optional<String> remark) {
  /** Zero means no event. Tables use 1 and 2 in both ways. */
  private static final Comparator<String> EVIDENT =
      ColumnRoles.BY_MEANING.thenComparing(value -> !Words.key(value).equals("0"));

  /** Throws {@link UserErrorException} if the user must say it. */
  static EventChoice of(ColumnProfile column, AskedAnalysis asked) {
    String name = OneLine.of(column.name());
    List<String> values = column.values();
    if (asked.event() != null) {
      int at = Vocabulary.ofValues(values).indexOf(asked.event());
      if (at < 0) {
        throw UserErrorException.usage(
            "--event is %s but must be a value of %s: %s or %s"
                .formatted(OneLine.of(asked.event()), name, values.get(0), values.get(1)));
      }
      return new EventChoice(List.of(values.get(1 - at), values.get(at)), Optional.empty());
    }
    // Trees predict either value equally well, so there a guess is harmless.
    boolean mayGuess = asked.method() == Method.TREES;
    ClassOrder order =
        ClassOrder.of(values, column.spellings(), mayGuess ? ColumnRoles.EVENT_LAST : EVIDENT);
    List<String> levels = order.classes();
    EventCoding coding =
        asked.isSurvival() ? EventCoding.of(column.name(), levels.get(1)) : EventCoding.MARKS_EVENT;
    if (!mayGuess
        && (order.reason() != ClassOrder.Reason.NAME || coding == EventCoding.AMBIGUOUS)) {
      throw UserErrorException.usage(
          "%s has the values %s and %s, which do not tell %s: add --event %s or --event %s"
              .formatted(
                  name,
                  values.get(0),
                  values.get(1),
                  asked.isSurvival()
                      ? "the event from the censored rows"
                      : "which is the event whose odds are modelled",
                  asArgument(values.get(0)),
                  asArgument(values.get(1))));
    }
    String start = JobDraft.ASSUMED;
    if (coding == EventCoding.MARKS_NO_EVENT) {
      levels = List.of(levels.get(1), levels.get(0));
      start = JobDraft.WARNING + name + " seems to mark the censored rows, so ";
    }
    return new EventChoice(
        levels,
        Optional.of(
            start
                + "the event is %s = %s%s; if not, swap its values, or give --event"
                    .formatted(name, levels.get(1), order.reason().clause)));
  }

  private static String asArgument(String value) {
    return value.matches("[\\p{L}\\p{N}_.:+-]+") ? value : '"' + value + '"';
  }
}
