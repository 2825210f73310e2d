package io.tributary.cli;

import io.tributary.cli.job.NextSteps;
import io.tributary.client.PrivacyAccount;
import io.tributary.client.SiteConfig;
import io.tributary.client.SiteRestore;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.RestoreGuard;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code accept-restore}: the way on for a home that has noticed that it is an older backup. */
final class AcceptRestoreCommand {
  private AcceptRestoreCommand() {}

  /** {@code coordinator accept-restore}. */
  @Command(
      name = "accept-restore",
      description = {
        "Go on with a home that was restored from an older backup.",
        "It stops the jobs that were unfinished in the backup, and writes that into the audit. This cannot be undone. See docs/design/durability.md."
      },
      footer = {"", "Example:", "  tributary coordinator accept-restore --config coordinator.yaml"})
  static final class OfCoordinator extends Verb {
    @Option(names = "--config", required = true, description = "The coordinator's YAML file.")
    private Path config;

    @Override
    public Integer call() {
      List<String> stopped = RestoreGuard.accept(CoordinatorConfig.read(config), Clock.systemUTC());
      out()
          .printf(
              "The restore is accepted. Start the coordinator, and eject again the sites that were ejected since the backup:%n  %s coordinator start --config %s%n",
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

  /** {@code client accept-restore}. */
  @Command(
      name = "accept-restore",
      description = {
        "Go on with a home that was restored from an older backup.",
        "It charges the private jobs since the backup to the privacy budget, and writes that into the audit. This cannot be undone. Stop the client first. See docs/design/durability.md."
      },
      footer = {"", "Example:", "  tributary client accept-restore --config site.yaml"})
  static final class OfClient extends ClientCommand.Question {
    private record Accepted(List<String> charged, double spent, Double budget) {}

    @Override
    public Integer call() {
      SiteConfig site = site();
      List<String> charged = SiteRestore.accept(site, Clock.systemUTC());
      PrivacyAccount.Statement now = PrivacyAccount.read(site).statement();
      return output.print(
          new Accepted(charged, now.spent(), now.budget()),
          out ->
              out.printf(
                  Locale.ROOT,
                  "Charged: %s. Spent: epsilon %.2f of %s.%nEnter jobs of other coordinators by `client budget --add`, and start the client again.%n",
                  String.join(", ", charged),
                  now.spent(),
                  Objects.toString(now.budget(), "no bound")));
    }
  }
}
