package io.tributary.cli.job;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.job.ComparisonJob;
import io.tributary.common.store.Json;
import io.tributary.coordinator.results.JobView;
import io.tributary.simulation.run.ComparisonFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code job compare}. */
@Command(
    name = "compare",
    description = {
      "Compare up to eight models on the sites' data, and wait for the result. Trains nothing.",
      "Each site scores all models on the same records, and sends only counts. Differences are from the first model. See docs/how-to/compare-models.md."
    },
    footer = {
      "",
      JobWatch.EXIT_CODES,
      "",
      "Example:",
      "  tributary job compare january february --config coordinator.yaml"
    })
@NullMarked
final class JobCompareCommand extends JobQuestion {
  @Parameters(
      arity = "1..*",
      paramLabel = "MODEL",
      description = "A name on the Hugging Face hub, a model's directory, or an earlier job.")
  private List<String> models = List.of();

  @Option(names = "--name", description = "The job's name. Default: comparison-1, or the next.")
  private @Nullable String name;

  @Option(
      names = "--dataset",
      description = "The data set that each site scores, such as a test set. Default: its data.")
  private @Nullable String dataset;

  @Option(
      names = "--all-records",
      description =
          "Also score the records that a model was trained on. By default, a site that has trained a model scores only its validation set.")
  private boolean allRecords;

  @Option(names = "--timeout", paramLabel = "SECONDS", description = WaitOptions.TIMEOUT)
  private @Nullable Integer seconds;

  @Override
  public Integer call() {
    WaitOptions waiting = WaitOptions.upTo(seconds);
    Set<String> taken = coordinator().jobs().stream().map(JobView::job).collect(Collectors.toSet());
    ObjectNode keys = Json.MAPPER.createObjectNode();
    keys.put(
        "name",
        name != null
            ? name
            : IntStream.iterate(1, number -> number + 1)
                .mapToObj(number -> "comparison-" + number)
                .filter(free -> !taken.contains(free))
                .findFirst()
                .orElseThrow());
    models.forEach(keys.putArray(ComparisonJob.KEY)::add);
    if (dataset != null) {
      keys.put("dataset", dataset);
    }
    if (allRecords) {
      keys.putObject("data").put("held-out-share", 1);
    }
    return start(
        waiting,
        () ->
            submit(
                resolve(new ComparisonFile(Path.of(""), this::jobs).resolve(keys, "job compare"))));
  }
}
