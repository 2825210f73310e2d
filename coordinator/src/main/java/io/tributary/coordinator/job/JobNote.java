package io.tributary.coordinator.job;

import io.tributary.common.history.PlanNote;
import io.tributary.common.model.KebabCase;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A sentence about a job. Its source gives it a kind, by which views show it. */
@NullMarked
public record JobNote(Kind kind, String text) {
  /** The names travel in a job's JSON. */
  public enum Kind {
    /** What the job is going to do. */
    PLAN,
    /** What has come of it. */
    RESULT,
    WARNING
  }

  public static JobNote plan(String text) {
    return new JobNote(Kind.PLAN, text);
  }

  public static JobNote result(String text) {
    return new JobNote(Kind.RESULT, text);
  }

  public static JobNote warning(String text) {
    return new JobNote(Kind.WARNING, text);
  }

  public static JobNote of(PlanNote note) {
    return note.warns() ? warning(note.text()) : plan(note.text());
  }

  /** Reads a note from JSON. A kind that only a newer coordinator knows counts as a warning. */
  public static JobNote of(String kind, String text) {
    return new JobNote(
        Stream.of(Kind.values())
            .filter(each -> KebabCase.of(each).equals(kind))
            .findAny()
            .orElse(Kind.WARNING),
        text);
  }

  public boolean isWarning() {
    return kind == Kind.WARNING;
  }

  /** Returns the note as a terminal shows it. */
  public String line() {
    return isWarning() ? BestRound.WARNING + text : text;
  }

  /** Appends notes to a summary's remark, which is null if there is nothing to say. */
  public static @Nullable String appended(@Nullable String remark, List<JobNote> notes) {
    return Stream.concat(
            Stream.ofNullable(remark),
            notes.stream()
                .map(note -> (note.kind == Kind.PLAN ? BestRound.NOTE : "") + note.line()))
        .reduce((one, other) -> one + "\n" + other)
        .orElse(null);
  }
}
