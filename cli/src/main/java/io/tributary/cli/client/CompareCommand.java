package io.tributary.cli.client;

import io.tributary.cli.model.ModelPath;
import io.tributary.cli.options.SiteQuestion;
import io.tributary.cli.progress.Counted;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.SiteConfig;
import io.tributary.client.scoring.FinishedJob;
import io.tributary.client.scoring.ModelComparison;
import io.tributary.client.scoring.SiteComparison;
import io.tributary.training.jobs.JobFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code client compare}: whether a job was worth joining for this site. */
@Command(
    name = "compare",
    description = {
      "Train a finished job on this site's data alone, and compare that model with the federation's.",
      "Both are scored on the site's validation set. Nothing is sent, and no privacy budget is spent. See docs/how-to/evaluating.md."
    },
    footer = {"", "Example:", "  tributary client compare first-job --config site.yaml"})
@NullMarked
final class CompareCommand extends SiteQuestion {
  @Parameters(
      paramLabel = "JOB",
      description = "The name of a job whose finished model this site has, or its run id.")
  private String name = "";

  @Option(
      names = "--job",
      description =
          "The job's YAML file. It is needed only if the model's directory has no job.json.")
  private @Nullable Path job;

  @Option(
      names = "--initial-weights",
      converter = ModelPath.class,
      paramLabel = "DIR",
      description = "The model directory that the job's model.initial-weights names.")
  private @Nullable Path initialWeights;

  @Override
  public Integer call() throws IOException {
    SiteConfig site = site();
    FinishedJob finished = FinishedJob.find(site, name, job == null ? null : JobFiles.read(job));
    Counted shown = new Counted();
    LiveLine.show(shown);
    List<String> warnings = new ArrayList<>();
    ModelComparison comparison =
        SiteComparison.of(
            site,
            finished,
            initialWeights,
            warning -> {
              warnings.add(warning);
              err().println("warning: " + warning);
            },
            shown::at);
    LiveLine.finish();
    Map<String, Object> json = comparison.fields();
    json.put("warnings", warnings);
    return output.print(
        json, out -> out.printf("%s%nNothing has left this site.%n", comparison.text()));
  }
}
