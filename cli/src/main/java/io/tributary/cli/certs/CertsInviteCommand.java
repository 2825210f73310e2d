package io.tributary.cli.certs;

import io.tributary.certs.SiteRegister;
import io.tributary.common.config.Checks;
import io.tributary.common.tls.SiteName;
import io.tributary.common.usage.Require;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code certs invite}. */
@Command(
    name = "invite",
    description =
        "Print an invitation: the link that a site gives to `client join`. It works once, and replaces that site's earlier one.",
    footer = {"", "Example:", "  tributary certs invite --site north"})
final class CertsInviteCommand extends AdmissionVerb {
  @Option(
      names = "--hours",
      description = "Hours for which the invitation is valid. Default: ${DEFAULT-VALUE}.")
  private int hours = 72;

  @Override
  public Integer call() {
    Duration open =
        Require.checked(() -> {
          Checks.range("--hours", hours, 1, SiteRegister.LONGEST_INVITATION.toHours());
          return Duration.ofHours(hours);
        });
    warnOfSecondKey(new SiteName(site), null);
    out()
        .println(
            register().invite(new SiteName(site), address(), open, validity(days).site()).line());
    done("invited", "site", site, "hours", hours);
    err()
        .printf(
            "Hand this line to site %s as you would a password. There, while the coordinator"
                + " runs:%n  tributary client join LINE --data DIR|FILE%n",
            site);
    err().println(STEWARD_HINT);
    return 0;
  }
}
