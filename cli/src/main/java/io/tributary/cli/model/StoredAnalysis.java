package io.tributary.cli.model;

import io.tributary.cli.Output;
import io.tributary.cli.Version;
import io.tributary.common.analysis.methods.AnalysisState;
import io.tributary.common.analysis.report.AnalysisReport;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.page.Sheet;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The result of an analysis in a model directory, which is all that a site has of it. */
final class StoredAnalysis {
  private final ModelDescription description;
  private final AnalysisReport report;

  StoredAnalysis(ModelDirectory model) {
    description = model.description();
    report =
        AnalysisReport.in(model.path())
            .orElseThrow(() ->
                UserErrorException.failed(
                    model.path()
                        + " holds an analysis without a result: "
                        + AnalysisState.in(model)
                            .map(state -> state.header().failure())
                            .orElse(
                                "it has not ended; `tributary job show` says where it stands")));
  }

  List<Path> write(Path html, boolean replace) {
    List<Sheet.Section> sections =
        new ArrayList<>(
            report.report("The result has the SHA-256 digest " + description.digest() + "."));
    sections.add(
        0,
        new Sheet.Head(
            description.run(),
            Sheet.Cell.of("completed"),
            List.of(),
            Sheet.facts("report written by", Version.SOFTWARE)));
    return new Sheet(sections).write(html, replace, Map.of());
  }

  int print(Output output, List<Path> written) {
    return output.print(
        new TreeMap<>(
            Map.of(
                "run",
                description.run(),
                "digest",
                description.digest(),
                AnalysisReport.KEY,
                report.result())),
        out -> {
          out.println(report.text());
          out.println("run " + OneLine.of(description.run()) + ", result " + description.digest());
          if (written.isEmpty()) {
            out.println(
                "--report FILE.html writes it with plots, a methods paragraph and CSV files.");
          }
          written.forEach(file -> out.println("Wrote " + file));
        });
  }
}
