package io.tributary.client.scoring;

import io.tributary.common.job.Objective;
import io.tributary.common.job.Scores;
import io.tributary.common.page.Sheet;
import io.tributary.common.scores.Calibration;
import io.tributary.common.scores.RareClass;
import io.tributary.training.scoring.Bootstrap;
import io.tributary.training.scoring.Estimate;
import io.tributary.training.scoring.Metric;
import io.tributary.training.scoring.ScoredExample;
import io.tributary.training.scoring.ScoredRecords;
import io.tributary.training.scoring.ScoringProgress;
import io.tributary.training.scoring.TypeCounts;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A model's scores in each subgroup of a test set. What a subgroup cannot tell is withheld. */
final class SubgroupScores {
  /** These are means over examples, and so are defined without every class. */
  private static final Set<Metric> OF_ANY_CLASSES =
      Set.of(Metric.LOSS, Metric.ACCURACY, Metric.BRIER);

  private record Group(
      String name,
      int records,
      @Nullable Long cases,
      Map<Metric, Estimate> scores,
      @Nullable ProbabilityReport report) {
    Optional<Calibration> calibration() {
      return Optional.ofNullable(report).map(ProbabilityReport::calibration);
    }
  }

  private final String column;
  private final ScoredRecords whole;
  private final List<String> types;
  private final List<Group> groups = new ArrayList<>();

  SubgroupScores(
      Subgroups subgroups, ScoredRecords whole, List<String> types, ScoringProgress progress) {
    this.column = subgroups.column();
    this.whole = whole;
    this.types = types;
    List<Boolean> classes = withCasesAndOthers(whole);
    Map<String, ScoredRecords> split = subgroups.split(whole);
    split.forEach((name, part) -> {
      progress.at("scoring subgroup", groups.size() + 1L, split.size());
      groups.add(group(name, part, classes));
    });
  }

  private Group group(String name, ScoredRecords part, List<Boolean> classesOfWhole) {
    int records = part.records().size();
    Long cases = twoClasses() ? part.counts(2).get(1).expected() : null;
    if (records < Bootstrap.MIN_RECORDS) {
      return new Group(name, records, cases, Map.of(), null);
    }
    Map<Metric, Estimate> scores = new EnumMap<>(part.scores(types.size(), () -> {}));
    // A mean over fewer classes would be another score than that of the other subgroups.
    if (hasClasses()
        && (!withCasesAndOthers(part).equals(classesOfWhole)
            || cases(part) < RareClass.MIN_CASES)) {
      scores.keySet().retainAll(OF_ANY_CLASSES);
      return new Group(name, records, cases, scores, null);
    }
    return new Group(name, records, cases, scores, ProbabilityReport.of(part, types));
  }

  private boolean hasClasses() {
    return whole.objective() == Objective.CLASSIFICATION
        || whole.objective() == Objective.MULTI_LABEL;
  }

  private boolean twoClasses() {
    return whole.objective() == Objective.CLASSIFICATION && types.size() == 2;
  }

  private List<Boolean> withCasesAndOthers(ScoredRecords part) {
    long examples = part.examples().count();
    return part.counts(types.size()).stream()
        .map(type -> type.expected() > 0 && type.expected() < examples)
        .toList();
  }

  /** The examples outside the most frequent class, or all labels that the examples have. */
  private long cases(ScoredRecords part) {
    var expected =
        part.counts(types.size()).stream().mapToLong(TypeCounts::expected).summaryStatistics();
    return expected.getSum()
        - (whole.objective() == Objective.CLASSIFICATION ? expected.getMax() : 0);
  }

  Map<String, Object> fields() {
    List<Map<String, Object>> all = new ArrayList<>();
    for (Group group : groups) {
      Map<String, Object> json = new LinkedHashMap<>();
      json.put("name", group.name);
      json.put("records", group.records);
      if (group.cases != null) {
        json.put("cases", group.cases);
      }
      group.scores.forEach((metric, estimate) -> estimate.putInto(json, metric.key()));
      if (group.report != null) {
        group.report.putInto(json);
      }
      all.add(json);
    }
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("column", column);
    json.put("groups", all);
    return json;
  }

  List<Sheet.Section> sections(String unit) {
    Map<String, Function<Group, Object>> columns = new LinkedHashMap<>();
    columns.put("subgroup", Group::name);
    columns.put(unit, Group::records);
    if (twoClasses()) {
      columns.put("cases", group -> String.valueOf(group.cases));
    }
    boolean ranked = whole.examples().anyMatch(ScoredExample::isRanked);
    Metric first = Metric.compared(whole.objective()).get(0);
    // One interval is all that fits a terminal's line; JSON has the others.
    Metric main = ranked ? Metric.AUC : first;
    columns.put(main.toString(), group -> score(group, main).map(Estimate::text).orElse("-"));
    (ranked ? Stream.of(Metric.AVERAGE_PRECISION, Metric.BRIER, first) : Stream.of(Metric.LOSS))
        .filter(metric -> metric != main)
        .forEach(metric ->
            columns.put(
                metric.toString(),
                group ->
                    score(group, metric)
                        .map(score -> new Estimate(score.value(), null).text())
                        .orElse("-")));
    if (whole.canCompare(Metric.ANSWER_ACCURACY)) {
      columns.put(
          Metric.ANSWER_ACCURACY.toString(),
          group -> shown(score(group, Metric.ANSWER_ACCURACY).map(Estimate::value)));
    }
    if (ranked) {
      columns.put("slope", group -> shown(group.calibration().map(Calibration::slope)));
    }
    if (ranked && (twoClasses() || whole.objective() == Objective.MULTI_LABEL)) {
      columns.put("intercept", group -> shown(group.calibration().map(Calibration::intercept)));
    }
    List<List<Object>> rows =
        groups.stream()
            .map(group -> columns.values().stream().map(cell -> cell.apply(group)).toList())
            .toList();
    return List.of(
        new Sheet.Table("By " + column, List.copyOf(columns.keySet()), rows),
        new Sheet.Prose(
            "About the subgroups",
            Sheet.Look.PLAIN,
            List.of(
                "A subgroup has no scores below %d %s.".formatted(Bootstrap.MIN_RECORDS, unit)
                    + (ranked
                        ? " AUC, average precision and calibration need every class, and %d cases and others."
                            .formatted(RareClass.MIN_CASES)
                        : ""),
                "--output json has all scores of each subgroup, with their intervals.")));
  }

  private static Optional<Estimate> score(Group group, Metric metric) {
    return Optional.ofNullable(group.scores.get(metric));
  }

  private static String shown(Optional<Double> value) {
    return value.map(known -> Scores.shown(known, null)).orElse("-");
  }
}
