package io.tributary.simulation.virtual;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableColumns;
import io.tributary.common.analysis.Analysis;
import io.tributary.common.analysis.SiteRows;
import io.tributary.common.analysis.Verdict;
import io.tributary.common.analysis.methods.Analyses;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.program.AnalysisProgram;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Names the doubtful and the bad cells of a simulated analysis. Its sites have no log to do that.
 */
final class AnalysisTableCheck {
  private AnalysisTableCheck() {}

  /** Warns of these rows, and throws {@link UserErrorException} if one cannot be used. */
  static void require(JobSpec job, Table table, int[] dealt, Consumer<String> warnings) {
    AnalysisRules rules = job.analysis();
    TableColumns columns = new TableColumns(table, dealt, rules);
    if (columns.reading().lacksOnlyClasses()) {
      return; // the plan may add them, and TableRows.checkAfterPlan then judges each site
    }
    List<String> errors = new ArrayList<>();
    for (DataProblem problem : columns.problems()) {
      String text = OneLine.of(problem.toString(), Integer.MAX_VALUE);
      if (problem.severity() == DataProblem.Severity.WARNING) {
        warnings.accept(text);
      } else {
        errors.add(text);
      }
    }
    if (!errors.isEmpty()) {
      errors.add(
          "A simulation takes a site's file by --config. In the job, a category is {name: sex, values: [f, m]}, and a logarithm is {name: crp, log: true}.");
      throw UserErrorException.failed(String.join("\n", errors));
    }
    if (columns.check().refusal() != null) {
      return; // no cell is at fault, and the sites say what is
    }
    int[] kept = columns.rows();
    SiteRows rows = new SiteRows(rules, columns.values());
    requirePossible(
        Analyses.of(AnalysisProgram.plan(job)),
        rows,
        row -> table.file(kept[row]) + " line " + table.line(kept[row]));
    int dropped = rows.count() - rows.withValuesIn(SiteRows.required(rules)).cardinality();
    if (rules.complete() == null
        && rules.trees() == null
        && Verdict.isSmall(dropped, rules.cellBound())) {
      warnings.accept(
          "the job leaves out only %s of %s rows, so a second result that uses them would expose them: give all jobs of the paper the same analysis.complete"
              .formatted(dropped, rows.count()));
    }
  }

  /** Finds the first impossible value, such as a negative time, by halving: a rule names no row. */
  private static void requirePossible(
      Analysis<?> analysis, SiteRows rows, IntFunction<String> place) {
    Verdict broken = broken(analysis, rows).orElse(null);
    if (broken == null) {
      return;
    }
    int good = 0;
    for (int bad = rows.count(); bad - good > 1; ) {
      int middle = (good + bad) >>> 1;
      Optional<Verdict> found = broken(analysis, rows.select(IntStream.range(0, middle).toArray()));
      if (found.isPresent()) {
        broken = found.get();
        bad = middle;
      } else {
        good = middle;
      }
    }
    throw UserErrorException.failed(
        "%s is the first row that breaks the rule that %s (%s)"
            .formatted(place.apply(good), broken.rule(), String.join("; ", broken.breaches())));
  }

  /** A least cell of 1 leaves only the rules on values. */
  private static Optional<Verdict> broken(Analysis<?> analysis, SiteRows rows) {
    return analysis.at(rows).verdicts(1).stream().filter(verdict -> !verdict.holds()).findFirst();
  }
}
