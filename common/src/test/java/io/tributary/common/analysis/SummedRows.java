package io.tributary.common.analysis;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.analysis.methods.Analyses;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.analysis.result.Findings;
import io.tributary.common.job.JobSpec;
import io.tributary.common.program.AnalysisProgram;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/** Runs an analysis on rows in memory, with a coordinator that only adds. */
public final class SummedRows {
  private SummedRows() {}

  /** The plan of a masked job with these keys under analysis. */
  public static AnalysisPlan plan(String keys, int sites) {
    return AnalysisProgram.plan(
        JobSpec.fromYaml(
            "{name: j, round: {cohort: %d}, privacy: {masked: %s}, analysis: {%s}}"
                .formatted(sites, sites > 2, keys)));
  }

  /** Each row has the job's columns, and then the index of its site. */
  public static List<SiteRows> sites(AnalysisPlan plan, List<double[]> rows) {
    int width = plan.rules().columnNames().size();
    return IntStream.range(0, plan.sites())
        .mapToObj(site ->
            new SiteRows(
                plan.rules(),
                IntStream.range(0, width)
                    .mapToObj(c ->
                        rows.stream()
                            .filter(row -> row[width] == site)
                            .mapToDouble(row -> row[c])
                            .toArray())
                    .toList()))
        .toList();
  }

  /** The last state. */
  public static AnalysisState run(AnalysisPlan plan, List<double[]> rows) throws IOException {
    return run(plan, rows, true);
  }

  /** The same, or as releases up to 0.5.0 computed it. */
  public static AnalysisState run(AnalysisPlan plan, List<double[]> rows, boolean screened)
      throws IOException {
    return run(plan, Analyses.of(plan), sites(plan, rows), screened);
  }

  private static <S> AnalysisState run(
      AnalysisPlan plan, Analysis<S> analysis, List<SiteRows> sites, boolean screened)
      throws IOException {
    AnalysisState state =
        AnalysisState.first(plan, IntStream.range(0, sites.size()).mapToObj(i -> "s" + i).toList());
    for (int round = 1; !state.header().ended(); round++) {
      long[] sums = new long[analysis.words(round)];
      for (int place = 0; place < sites.size(); place++) {
        SumWriter answer = new SumWriter(sums.length);
        analysis.at(sites.get(place)).answer(state.own(analysis), round, place, answer);
        Arrays.setAll(sums, i -> sums[i] + answer.words()[i]);
      }
      state = AnalysisState.of(state.after(sums, screened).weights());
    }
    return state;
  }

  /** The findings of an analysis that must succeed. */
  public static Findings findings(AnalysisPlan plan, List<double[]> rows) throws IOException {
    AnalysisState state = run(plan, rows);
    assertThat(state.header().failure()).isNull();
    return state.result().orElseThrow().findings();
  }
}
