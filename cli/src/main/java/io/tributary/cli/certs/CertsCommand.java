package io.tributary.cli.certs;

import io.tributary.cli.Noun;
import picocli.CommandLine.Command;

/** {@code tributary certs}: a federation's own certificates, from the root to a revocation. */
@Command(
    name = "certs",
    description = "Make a federation's certificates; invite, list and revoke its sites.")
public final class CertsCommand extends Noun {
  CertsCommand() {
    super(
        CertsInitCommand.class,
        CertsInviteCommand.class,
        CertsListCommand.class,
        CertsRevokeCommand.class,
        CertsRequestCommand.class,
        CertsSignCommand.class,
        CertsIssueCommand.class);
  }
}
