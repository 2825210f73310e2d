package io.tributary.coordinator.page;

import io.tributary.common.job.JobClasses;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.job.Scores;
import io.tributary.common.measures.Scored;
import io.tributary.common.page.Sheet;
import io.tributary.coordinator.results.Round;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

/** A model's scores by class, and how many classes they cover. */
final class ClassFigures {
  private ClassFigures() {}

  /** Empty if a round's scores cover all classes. */
  static Optional<String> coverage(Round round) {
    int unscored = round.unscoredClasses().size();
    if (unscored == 0) {
      return Optional.empty();
    }
    int all = new JobClasses(round.job()).names().size();
    return Optional.of("only %d of %d classes".formatted(all - unscored, all));
  }

  /** Returns a table for the kept round. A continued job also shows the recall of its round 0. */
  static List<Sheet.Section> table(JobSpec job, Optional<Round> kept, List<Round> history) {
    Map<String, Scores.OfClass> now = byName(kept);
    if (now.isEmpty()) {
      return List.of();
    }
    Map<String, Scores.OfClass> before =
        byName(
            history.stream()
                .findFirst()
                .filter(first ->
                    job.model().initialWeights() != null
                        && first.isInitial()
                        && !kept.equals(Optional.of(first))));
    JobClasses classes = new JobClasses(job);
    List<String> untrained =
        kept.map(round -> round.record().untrainedClasses()).map(classes::named).orElse(List.of());
    List<String> heads =
        new ArrayList<>(List.of("class", "examples", "F1", "precision", "recall", "remark"));
    if (!before.isEmpty()) {
      heads.add(heads.size() - 1, "recall of the earlier model");
    }
    List<List<Object>> rows = new ArrayList<>();
    for (String name : classes.names()) {
      Scores.OfClass own = now.get(name);
      Scores.OfClass old = before.get(name);
      List<Object> row =
          new ArrayList<>(
              own == null || own.support() == 0
                  ? Sheet.row(name, 0, "-", "-", "-")
                  : Sheet.row(
                      name,
                      own.support(),
                      figure(own.f1()),
                      figure(own.precision()),
                      figure(own.recall())));
      if (!before.isEmpty()) {
        row.add(
            old == null || own == null || old.support() == 0 || old.support() != own.support()
                ? "-"
                : figure(old.recall()));
      }
      row.add(
          Sheet.Cell.of(
              untrained.contains(name) ? "no training record in this job" : "", Sheet.Look.WARN));
      rows.add(row);
    }
    String threshold =
        kept.map(round -> round.recorded().scores())
            .map(scores -> scores.threshold())
            .map(fitted -> ", at the fitted threshold " + fitted)
            .orElse("");
    return List.of(new Sheet.Table("Scores by class" + threshold, heads, rows));
  }

  /** Of two classes, the recalls tell all four counts. */
  static Optional<Sheet.Section> confusion(JobSpec job, Scores scores) {
    List<Scores.OfClass> both = Objects.requireNonNullElse(scores.byClass(), List.of());
    if (job.objective() != Objective.CLASSIFICATION
        || new JobClasses(job).names().size() != 2
        || both.size() != 2) {
      return Optional.empty();
    }
    long[] right =
        both.stream().mapToLong(own -> Math.round(own.recall() * own.support())).toArray();
    return Optional.of(
        new Sheet.Table(
            "Confusion matrix",
            List.of(
                "true class", "predicted " + both.get(0).name(), "predicted " + both.get(1).name()),
            List.of(
                Sheet.row(
                    both.get(0).name(), count(right[0]), count(both.get(0).support() - right[0])),
                Sheet.row(
                    both.get(1).name(),
                    count(both.get(1).support() - right[1]),
                    count(right[1])))));
  }

  private static Sheet.Figure count(long examples) {
    return new Sheet.Figure(examples, Long.toString(examples));
  }

  private static Sheet.Figure figure(double score) {
    return new Sheet.Figure(score, Scores.shown(score, null));
  }

  private static Map<String, Scores.OfClass> byName(Optional<Round> round) {
    return round
        .map(Round::recorded)
        .map(Scored::scores)
        .map(Scores::byClass)
        .orElse(List.of())
        .stream()
        .collect(Collectors.toMap(Scores.OfClass::name, each -> each));
  }
}
