package io.tributary.cli.job;

import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.job.JobClasses;
import io.tributary.common.stated.JobMethod;
import io.tributary.common.stated.MoreClasses;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.common.usage.Require;
import io.tributary.coordinator.job.BestRound;
import io.tributary.coordinator.results.JobView;
import io.tributary.coordinator.store.DeletedJobs;
import io.tributary.coordinator.views.BegunJobs;
import io.tributary.coordinator.views.JobReader;
import io.tributary.coordinator.views.JobResults;
import io.tributary.training.jobs.JobChanges;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code job clone}: a job like another, with changes. */
@Command(
    name = "clone",
    description = {
      "Submit a copy of a job, with changes; or print that copy.",
      "The changes act like edits of the job's file, so its defaults follow them.",
      "With --from-head it continues the job's model: classes are matched by name, and those without new records are kept.",
      "Labels that sites have sent are added to the classes, unless you set those."
    },
    footer = {
      "",
      "Examples:",
      "  tributary job clone first-job --config coordinator.yaml --name longer \\",
      "    --set rounds=50",
      "  tributary job clone first-job --config coordinator.yaml --name second \\",
      "    --from-head --set local.learning-rate=0.001 --unset update.clipping-norm \\",
      "    --print > second.yaml"
    })
@NullMarked
final class JobCloneCommand extends JobQuestion {
  @Parameters(paramLabel = "JOB", description = "The job to clone, in whatever state.")
  private String source;

  @Option(names = "--name", required = true, description = "The new job's name.")
  private String name;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description = "Another value for a key of the job; VALUE is YAML. May be repeated.")
  private Map<String, String> set = new LinkedHashMap<>();

  @Option(
      names = "--unset",
      paramLabel = "KEY",
      description =
          "Remove a key from the job's file, so that it has its default. May be repeated.")
  private List<String> unset = List.of();

  @Option(
      names = "--from-head",
      description = "Start from the newest model of the other job: sets model.initial-weights.")
  private boolean fromHead;

  @Option(
      names = "--print",
      description =
          "Print the job's YAML with all its defaults, and submit nothing. Needs no running coordinator.")
  private boolean print;

  @Mixin private WaitOptions waiting;

  @Override
  public Integer call() {
    Require.that(!print || !waiting.wanted, "--print submits nothing: leave out --wait");
    JobReader jobs = jobs();
    Submission stored = BegunJobs.named(source, jobs);
    Submission job =
        JobChanges.clone(
            stored,
            unset,
            changes(jobs, stored),
            edited -> {
              StatedJob stated =
                  fromHead
                      ? edited.continuing(stored.stated().orElse(edited), stored.job())
                      : edited;
              return print ? resolve(stated, stored.job().round()::cohort) : resolve(stated);
            },
            warning -> err().println(BestRound.WARNING + OneLine.ofEach(warning)));
    if (print) {
      JobMethod.warnings(job.stated().orElseGet(() -> StatedJob.copyOf(job.job())), job.job())
          .forEach(line -> err().println(BestRound.WARNING + line));
      if (job.job().model().initialWeights() != null) {
        warnOfWithdrawals(jobs);
      }
      out().print(ConfigReader.toYaml(job.job()));
      out().flush();
      return 0;
    }
    return start(waiting, () -> submit(job));
  }

  private void warnOfWithdrawals(JobReader jobs) {
    try {
      HistoryFile.of(jobs.history(source)).stream()
          .flatMap(file -> file.history().withdrawalWarnings().stream())
          .forEach(line -> err().println(BestRound.WARNING + line));
    } catch (UserErrorException e) {
      LoggerFactory.getLogger(JobCloneCommand.class)
          .debug("a steward may not read the history; submitting warns too", e);
    }
  }

  private Map<String, String> changes(JobReader jobs, Submission stored) {
    Map<String, String> changes = new LinkedHashMap<>();
    changes.put("name", name);
    if (fromHead) {
      JobView from = jobs.job(source).job();
      if (JobResults.isDeleted(from)) {
        throw DeletedJobs.refusal(source);
      }
      String head = from.modelDigest();
      if (head == null) {
        throw new UserErrorException(
            Kind.FAILED,
            "job " + source + " has no model yet: wait for its first, or leave out --from-head");
      }
      changes.put("model.initial-weights", "'" + head + "'");
    } else if (stored.job().model().initialWeights() != null
        && Stream.concat(set.keySet().stream(), unset.stream())
            .noneMatch(key -> key.matches("model(\\.from|\\.initial-weights)?"))) {
      err()
          .println(
              "The clone starts from the same model as "
                  + source
                  + " did. To continue that job's result, add --from-head.");
    }
    List<String> labels = jobs.sentLabels(source);
    if (!labels.isEmpty()
        && Stream.concat(set.keySet().stream(), unset.stream())
            .noneMatch(key -> key.matches("data(\\.label)?(\\.classes|\\.entities)?"))) {
      changes.putAll(
          MoreClasses.change(
              stored.stated().orElseGet(() -> StatedJob.copyOf(stored.job())),
              stored.job(),
              labels));
      err()
          .println(
              "The clone's classes include the labels that sites have sent: "
                  + JobClasses.listed(labels)
                  + ".");
    }
    changes.putAll(set);
    return changes;
  }
}
