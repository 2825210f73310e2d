package io.tributary.client.explain;

import io.tributary.client.SiteConfig;
import io.tributary.client.analysis.SiteAnalysis;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.client.data.DataProblem;
import io.tributary.client.data.tables.TableColumns;
import io.tributary.common.analysis.Verdict;
import io.tributary.common.analysis.methods.Analyses;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.AnalysisRules;
import io.tributary.common.program.AnalysisProgram;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What an analysis would take from this site: part of {@link UpdateExplanation}.
 *
 * @param columns that it reads
 * @param mostBytes of one round's sums
 * @param rules what each says of this site's rows
 * @param caveats what the rules do not protect from
 */
public record AnalysisExplanation(
    String method,
    List<String> columns,
    int mostRounds,
    long mostBytes,
    List<Sums> sums,
    List<String> rules,
    List<String> caveats) {
  /** One kind of sum, and at most how many numbers it has. */
  public record Sums(String when, String what, long numbers) {}

  static AnalysisExplanation of(JobSpec job, SiteAnalysis<?> here, Optional<String> warning) {
    AnalysisRules rules = job.analysis();
    List<String> caveats =
        new ArrayList<>(
            List.of(
                "This is no differential privacy: a malicious coordinator can aim its questions at one row, or subtract two similar jobs.",
                "Every site of the job gets the result, with the names of all sites."));
    warning.ifPresent(caveats::addFirst);
    if (rules.poolsCells()) {
      caveats.add(
          "The coordinator sees the counts of all sites together, small ones too, and is trusted to apply a least cell of "
              + rules.cellBound()
              + ".");
    }
    if (rules.showsSites()) {
      caveats.add("The job asks for figures of each site, which no mask hides.");
    }
    return new AnalysisExplanation(
        rules.method().toString(),
        rules.columnNames(),
        job.rounds(),
        job.sizes().updateBytes(),
        Analyses.of(AnalysisProgram.plan(job)).releases().stream()
            .filter(each -> each.numbers() > 0)
            .map(each -> new Sums(each.when(), each.what(), each.numbers()))
            .toList(),
        here.verdicts().stream().map(Verdict::sentence).toList(),
        caveats);
  }

  /** All that stands against an analysis at a site, the worst first. */
  static List<DataProblem> problems(SiteConfig site, JobSpec job, TableColumns columns) {
    Stream<String> refusals =
        PolicyChecks.objectionToModel(site.policy(), job)
            .or(() -> Optional.ofNullable(columns.check().refusal()))
            .map(Stream::of)
            .orElseGet(() ->
                SiteAnalysis.open(job, site.policy(), columns).verdicts().stream()
                    .filter(verdict -> !verdict.holds())
                    .map(Verdict::sentence));
    return Stream.concat(
            columns.problems().stream(),
            refusals.map(why ->
                new DataProblem(DataProblem.Severity.REFUSED, site.data().path(), null, why)))
        .sorted(Comparator.comparing(DataProblem::severity).reversed())
        .toList();
  }

  String text() {
    StringBuilder out = new StringBuilder("\n");
    out.append("The analysis ")
        .append(method)
        .append(" reads ")
        .append(String.join(", ", columns))
        .append(".\n");
    DataReport.line(
        out,
        "No row leaves. In at most %,d rounds of at most %,d bytes, these exact sums do:",
        mostRounds,
        mostBytes);
    sums.forEach(
        each -> DataReport.line(out, "  %-13s %,7d  %s", each.when(), each.numbers(), each.what()));
    out.append(
        rules.isEmpty() ? "\nThis site applies no disclosure rule.\n" : "\nRules at this site:\n");
    rules.forEach(rule -> out.append("  ").append(rule).append('\n'));
    return out + "\n" + String.join("\n", caveats) + "\n";
  }
}
