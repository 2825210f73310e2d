package io.tributary.cli.job;

import io.tributary.cli.model.ModelHome;
import io.tributary.cli.options.NewOutput;
import io.tributary.cli.progress.Counted;
import io.tributary.cli.progress.LiveLine;
import io.tributary.common.config.OneLine;
import io.tributary.common.history.Histories;
import io.tributary.common.history.TrainingJob;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ShownState;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.program.Trait;
import io.tributary.common.store.Json;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.views.JobFetch;
import io.tributary.coordinator.views.JobReader;
import io.tributary.coordinator.views.JobViews;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code job fetch}. */
@NullMarked
@Command(
    name = "fetch",
    description = {
      "Copy a job's model or result into a directory on this machine.",
      "A model comes with its base model and tokenizer, and all digests are checked."
    },
    footer = {
      "",
      "Example:",
      "  tributary job fetch first-job --coordinator fed.example.org --out model"
    })
final class JobFetchCommand extends JobCommand.OneJob {
  private static final long MEGABYTE = 1_000_000;

  @Option(
      names = "--out",
      paramLabel = "DIR",
      description = "The directory to make; never overwritten. Default: the job's name.")
  private @Nullable Path out;

  @Override
  public Integer call() {
    JobReader jobs = jobs();
    JobSpec spec = jobs.spec(name);
    Path directory = out == null ? Path.of(spec.name()) : out;
    Counted progress = new Counted();
    progress.at("fetching the model", 0, 0);
    LiveLine.show(progress);
    JobView job =
        NewOutput.write(
            directory,
            () ->
                jobs.fetch(
                    name,
                    directory,
                    (done, total) ->
                        progress.at("fetching the model: MB", megabytes(done), megabytes(total))));
    LiveLine.finish();
    ModelHome.warnIfPersonal(spec, err());
    Map<String, Object> json = Json.fields(job);
    json.put("directory", directory.toAbsolutePath().toString());
    return output.print(json, text -> describe(text, job, spec, directory));
  }

  private static void describe(PrintWriter text, JobView job, JobSpec spec, Path directory) {
    if (spec.hasNoModel() || spec.method().isAnalysis()) {
      text.printf(
          "The result of job %s is in %s, and with all digits in %s.%n",
          job.job(), directory.resolve(JobFetch.RESULT_TEXT), JobFetch.RESULT_JSON);
    } else {
      text.printf(
          "The model of job %s after round %s is in %s. Its SHA-256 is %s.%n",
          job.job(),
          new ModelDirectory(directory).description().round(),
          directory,
          job.modelDigest());
    }
    if (job.round() == 0 && spec.rounds() > 0) {
      text.println(
          Trait.EXTRA_STEPS.holdsFor(spec) && !hasNoContributor(directory)
              ? "warning: no round was completed, so only the head has changed, and it may be half fitted."
              : "warning: no round was completed, so this job has not trained the model at all.");
      return;
    }
    if (JobViews.state(job) == ShownState.FAILED) {
      text.println("warning: the job has failed: " + OneLine.ofEach(String.valueOf(job.reason())));
    } else if (JobViews.state(job) == ShownState.STOPPED
        && spec.keep() == JobSpec.Keep.BEST
        && new ModelDirectory(directory).description().round() < job.round()) {
      text.println(
          "The job was stopped after round " + job.round() + ", and this is its best checkpoint.");
    } else if (JobViews.state(job) != ShownState.COMPLETED) {
      text.println(
          "The job is "
              + JobViews.stateName(job)
              + ", so this is its newest checkpoint."
              + (spec.keep() == JobSpec.Keep.BEST && JobViews.state(job) != ShownState.STOPPED
                  ? " It may not be the best: only a completed or stopped job follows keep: best."
                  : ""));
    }
    if (!Files.exists(directory.resolve(ModelDirectory.DESCRIPTION_FILE))) {
      return;
    }
    Histories.of(new ModelDirectory(directory))
        .warnings()
        .forEach(warning -> text.println("warning: " + warning));
    if (spec.modelConfig() instanceof TextModelConfig model
        && model.base() == null
        && !model.tokenizer().equals(TextModelConfig.BYTES)
        && !Files.exists(directory.resolve(ModelDirectory.TOKENIZER_FILE))) {
      text.println(
          "Only the sites have its tokenizer: copy their tokenizer.json into that directory.");
    }
    if (JobViews.state(job) == ShownState.FAILED) {
      return;
    }
    List<String> uses = NextSteps.afterSimulation(spec, directory);
    if (uses.isEmpty()) {
      text.println(
          "It lacks what each site keeps for itself: use finished/ in a site's state directory.");
    }
    uses.forEach(text::println);
  }

  private static boolean hasNoContributor(Path directory) {
    return Histories.of(new ModelDirectory(directory))
        .lastJob()
        .map(TrainingJob::sites)
        .filter(sites -> sites.count() == 0)
        .isPresent();
  }

  private static long megabytes(long bytes) {
    return (bytes + MEGABYTE - 1) / MEGABYTE;
  }
}
