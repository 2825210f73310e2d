package io.tributary.client.draft;

import io.tributary.client.data.DataLimits;
import io.tributary.client.data.cells.Words;
import io.tributary.client.data.files.Rows;
import io.tributary.client.data.tables.PatientIds;
import io.tributary.client.data.tables.Table;
import io.tributary.common.config.OneLine;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.random.CounterRandom;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;

/** Finds a column that seems to identify patients, and has one of them twice. */
public final class RepeatedIds {
  private RepeatedIds() {}

  /** The warnings about the table of an analysis. */
  public static List<String> inAnalysis(Table table, AnalysisRules.Method method) {
    return warnings(
        table,
        method == AnalysisRules.Method.TREES
            ? "With data.patient-ids, trees validate on other patients. Their least cell counts rows, so a site with data.person refuses them"
            : "The analysis takes rows for independent patients, so its intervals would be too narrow: keep one row for each");
  }

  /** A warning for each such column, which ends with this advice. It quotes no id. */
  static List<String> warnings(Table table, String advice) {
    List<String> names = table.names();
    // Sites number their patients independently, so an id repeats only within one.
    int site =
        IntStream.range(0, names.size())
            .filter(c -> ColumnRoles.SITE.suits(names.get(c)))
            .findFirst()
            .orElse(-1);
    return IntStream.range(0, names.size())
        .filter(c ->
            PatientIds.ID.matcher(UnfitColumns.words(names.get(c))).matches()
                && repeats(table, c, site))
        .mapToObj(c ->
            OneLine.of(names.get(c))
                + " repeats, so a patient seems to have more than one row. "
                + advice)
        .toList();
  }

  private static boolean repeats(Table table, int column, int site) {
    Set<Long> seen = new HashSet<>();
    AtomicBoolean repeats = new AtomicBoolean();
    // The table keeps neither many different words nor all digits of a long number.
    Rows.ofTable(
        table.source(),
        DataLimits.standard(),
        names ->
            (file, line, cells) -> {
              String id = Words.strip(cells[column]);
              if (!Words.isMissing(id)
                  && !seen.add(
                      CounterRandom.streamOf(
                          (site < 0 ? file : cells[site]) + "\n" + Words.key(id)))) {
                repeats.set(true);
              }
            });
    return repeats.get();
  }
}
