package io.tributary.cli.client;

import io.tributary.cli.options.SiteQuestion;
import io.tributary.client.SiteConfig;
import io.tributary.client.agent.SiteRestore;
import io.tributary.client.privacy.SpendAccount;
import java.time.Clock;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import picocli.CommandLine.Command;

/** {@code client accept-restore}: the way on for a home that is an older backup. */
@Command(
    name = "accept-restore",
    description = {
      "Resume work after a state directory was restored from an older backup.",
      "It charges the private jobs since the backup to the privacy budget, and writes that into the audit. This cannot be undone. Stop the client first. See docs/how-to/backups.md."
    },
    footer = {"", "Example:", "  tributary client accept-restore --config site.yaml"})
final class ClientRestoreCommand extends SiteQuestion {
  private record Accepted(List<String> charged, double spent, Double budget) {}

  @Override
  public Integer call() {
    SiteConfig site = site();
    List<String> charged = SiteRestore.accept(site, Clock.systemUTC());
    SpendAccount account = site.readAccount();
    SpendAccount.Statement now = account.statement(account.mostSpentDataset());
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
