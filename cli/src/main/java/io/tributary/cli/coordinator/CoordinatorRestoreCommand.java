package io.tributary.cli.coordinator;

import io.tributary.cli.Verb;
import io.tributary.cli.job.NextSteps;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.RestoreGuard;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code coordinator accept-restore}: the way on for a home that is an older backup. */
@Command(
    name = "accept-restore",
    description = {
      "Resume work after a state directory was restored from an older backup.",
      "It stops the jobs that were unfinished in the backup, and writes that into the audit. This cannot be undone. See docs/how-to/backups.md."
    },
    footer = {
      "",
      "Example:",
      "  tributary coordinator accept-restore --config coordinator.yaml --resubmit"
    })
final class CoordinatorRestoreCommand extends Verb {
  @Option(names = "--config", required = true, description = "The coordinator's YAML file.")
  private Path config;

  @Option(
      names = "--resubmit",
      description =
          "Queue a job NAME-restored for each stopped one, which trains the remaining rounds from the backup's checkpoint. Sites approve it anew. A private job gets the epsilon that is left.")
  private boolean resubmit;

  @Override
  public Integer call() {
    CoordinatorConfig coordinator = CoordinatorConfig.read(config);
    List<String> stopped = List.of();
    if (resubmit) {
      RestoreGuard.acceptAndResubmit(coordinator, Clock.systemUTC())
          .forEach((job, next) ->
              out()
                  .printf(
                      "Job %s is stopped, and %s.%n",
                      job,
                      next.isEmpty()
                          ? "none takes its place, because its epsilon is spent. If it was completed, its model is in the sites' finished/"
                          : "job " + next + " takes its place"));
      out()
          .println(
              "Where a job was paused, had too few sites, or may have spent an unknown epsilon, its successor waits for `tributary job resume`.");
    } else {
      stopped = RestoreGuard.accept(coordinator, Clock.systemUTC());
    }
    out()
        .printf(
            "The restore is accepted. Start the coordinator, and repeat the submissions, ejections and revocations since the backup:%n  %s coordinator start --config %s%n",
            NextSteps.command(), NextSteps.word(config.toString()));
    for (String job : stopped) {
      out()
          .printf(
              "Job %s is stopped. To go on from the backup's checkpoint:%n  %s job clone %1$s --name NEW --from-head --config %s%n",
              job, NextSteps.command(), NextSteps.word(config.toString()));
    }
    return 0;
  }
}
