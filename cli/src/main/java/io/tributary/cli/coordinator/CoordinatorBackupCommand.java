package io.tributary.cli.coordinator;

import io.tributary.cli.Output;
import io.tributary.cli.Verb;
import io.tributary.cli.progress.LiveLine;
import io.tributary.coordinator.backup.CoordinatorBackup;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Clock;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code coordinator backup}. */
@NullMarked
@SuppressWarnings("NullAway.Init") // picocli sets the fields
@Command(
    name = "backup",
    description = {
      "Back up the coordinator, so that another machine can take over.",
      "It has the jobs, models, log, audit, certificates and configuration. The coordinator may run meanwhile. See docs/how-to/backups.md."
    },
    footer = {
      "",
      "Example:",
      "  tributary coordinator backup --config coordinator.yaml --out backups/monday"
    })
final class CoordinatorBackupCommand extends Verb {
  @Option(names = "--config", required = true, description = "The coordinator's YAML file.")
  private Path config;

  @Option(
      names = "--out",
      required = true,
      paramLabel = "DIR",
      description = "The directory to make; never overwritten.")
  private Path out;

  @Mixin private Output output;

  @Override
  public Integer call() {
    LiveLine.show("copying the ledger");
    CoordinatorBackup backup =
        CoordinatorBackup.write(
            config,
            out,
            Clock.systemUTC(),
            bytes -> LiveLine.show("writing the backup: " + bytes / 1_000_000 + " MB so far"));
    LiveLine.finish();
    return output.print(backup, text -> describe(text, backup));
  }

  private void describe(PrintWriter text, CoordinatorBackup backup) {
    text.printf(
        "The backup is in %s, with %s job%s.%n",
        out, backup.jobs().size(), backup.jobs().size() == 1 ? "" : "s");
    backup.jobs().stream()
        .filter(job -> !job.ended())
        .forEach(
            job -> text.printf("Job %s is unfinished, after round %s.%n", job.job(), job.round()));
    backup.notes().forEach(text::println);
    text.println(
        "If this machine is lost, copy the directory to another one, give that the host name that the sites connect to, and run in the copy:");
    text.printf(
        "  sha256sum --quiet -c %s%n  tributary coordinator start --config %s%n",
        CoordinatorBackup.CHECKSUMS, CoordinatorBackup.CONFIG);
    text.println(
        "Never run both. If the sites have gone on since the backup, the start stops and says what to do.");
  }
}
