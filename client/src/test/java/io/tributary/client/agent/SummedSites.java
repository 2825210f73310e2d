package io.tributary.client.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.analysis.SiteAnalysis;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.tables.Table;
import io.tributary.client.data.tables.TableColumns;
import io.tributary.common.analysis.FittedModel;
import io.tributary.common.analysis.SumFormat;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.analysis.result.Findings;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.program.AnalysisProgram;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.Stage;
import io.tributary.common.tls.SiteName;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** The sites a, b and c of analyses/rows.csv, and a coordinator that only adds. */
final class SummedSites {
  static final Path DIRECTORY =
      Path.of(System.getProperty("tributary.analyses", "src/test/resources/analyses"));
  static final String ARM = "{name: arm, values: [x, y, z]}";
  private static final List<String> NAMES = List.of("a", "b", "c");
  private static final Table TABLE =
      Table.read(DataSource.of(DIRECTORY.resolve("rows.csv").toString()), DataLimits.standard());

  private SummedSites() {}

  static JobSpec job(String analysis) {
    return JobSpec.fromYaml(
        "{name: j, round: {cohort: 3}, privacy: {masked: %s}, analysis: {%s}}"
            .formatted(analysis.contains("pooled"), analysis));
  }

  static SiteAnalysis<?> site(JobSpec job, String name, int leastCell) {
    IntFunction<String> sites = TABLE.texts(0);
    int[] rows =
        IntStream.range(0, TABLE.rows()).filter(row -> sites.apply(row).equals(name)).toArray();
    return SiteAnalysis.open(
        job,
        Kinds.with(SitePolicy.DEFAULT, "least-cell", leastCell),
        new TableColumns(TABLE, rows, job.analysis()));
  }

  static AnalysisState run(String analysis) throws IOException {
    return run(job(analysis));
  }

  static AnalysisState run(JobSpec stated) throws IOException {
    JobSpec job = JobSpec.fromJson(stated.toJson());
    AnalysisState state = AnalysisState.first(AnalysisProgram.plan(job), NAMES);
    for (int round = 1; !state.header().ended(); round++) {
      long[] sums =
          new long
              [RoundProgram.of(job)
                  .step(round, Stage.training(round))
                  .summed()
                  .orElseThrow()
                  .count()];
      for (String name : NAMES) {
        SiteAnalysis<?> site = site(job, name, 1); // anew, as after a kill
        site.requireRules();
        long[] values = site.answer(new SiteName(name), round, state.weights());
        Arrays.setAll(sums, i -> sums[i] + values[i]);
      }
      state = AnalysisState.of(state.after(new SumFormat(NAMES.size()).join(sums)).weights());
    }
    return state;
  }

  static Findings findings(String analysis) throws IOException {
    AnalysisState state = run(analysis);
    assertThat(state.header().failure()).isNull();
    return state.result().orElseThrow().findings();
  }

  static double firstPrediction(FittedModel model) {
    double[] answer =
        model.predict(
            TableColumns.toPredict(TABLE, model.inputs(), warning -> {}).stream()
                .mapToDouble(column -> column[0])
                .toArray());
    return answer[answer.length - 1];
  }
}
