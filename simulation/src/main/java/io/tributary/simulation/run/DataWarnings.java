package io.tributary.simulation.run;

import io.tributary.client.data.DataProblem;
import io.tributary.client.data.TableReading;
import io.tributary.client.internal.task.DataFindings;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TableConfig;
import io.tributary.common.tls.SiteName;
import io.tributary.simulation.virtual.Partition;
import io.tributary.simulation.virtual.SimulatedData;
import io.tributary.simulation.virtual.SimulatedRecords;
import io.tributary.simulation.virtual.SimulationOptions;
import io.tributary.simulation.virtual.TableRows;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Tells what {@code client data} would warn of at each site of a simulation. */
final class DataWarnings {

  /**
   * Of warnings that differ only in their place and their numbers: there may be thousands of sites.
   */
  private static final int MAX_ALIKE = 10;

  private DataWarnings() {}

  /** Those of reading. */
  static void ofFiles(List<DataProblem> problems, Consumer<String> warnings) {
    problems.stream()
        .collect(Collectors.groupingBy(DataWarnings::kind, LinkedHashMap::new, Collectors.toList()))
        .values()
        .forEach(
            alike -> {
              alike.stream()
                  .limit(MAX_ALIKE)
                  .forEach(
                      problem ->
                          warnings.accept(OneLine.of(problem.toString(), Integer.MAX_VALUE)));
              if (alike.size() > MAX_ALIKE) {
                warnings.accept(
                    "and %d more warnings like the last".formatted(alike.size() - MAX_ALIKE));
              }
            });
  }

  /** Those of each site's share under the job. */
  static void ofSites(SimulationOptions options, Consumer<String> warnings) {
    JobSpec job = options.job();
    List<DataProblem> problems = new ArrayList<>();
    Set<String> told = new HashSet<>();
    if (options.data() instanceof TableRows rows
        && job.modelConfig() instanceof TableConfig model) {
      if (job.protectsRecords()) {
        problems.addAll(rows.table().decisions().forPrivateJob(model.features(), model.label()));
      } else if (!(options.partition() instanceof Partition.ByFile)) {
        return; // the shares are drawn from one table, whose warnings are told when it is dealt
      }
      new TableReading(rows.table(), IntStream.range(0, rows.table().rows()), model)
          .problems()
          .forEach(ofWhole -> told.add(kind(ofWhole)));
    } else if (job.model().external() != null
        || job.analysis() != null
        || !(options.data() instanceof SimulatedRecords || job.protectsRecords())) {
      return;
    }
    SortedMap<SiteName, SimulatedData.Site> sites = options.deal();
    sites.forEach(
        (name, site) ->
            DataFindings.warnings(job, site.data().get()).stream()
                .filter(problem -> !told.contains(kind(problem)))
                .forEach(
                    problem ->
                        problems.add(
                            new DataProblem(
                                problem.severity(), name.value(), null, problem.toString()))));
    ofFiles(problems, warnings);
  }

  /** Its words without the numbers. */
  private static String kind(DataProblem problem) {
    return problem.message().replaceAll("\\b\\d+\\b", "");
  }
}
