package io.tributary.cli.certs;

import io.tributary.certs.SiteRegister;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.SiteName;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code certs revoke}. */
@Command(
    name = "revoke",
    description = {
      "Permanently revoke the key of a site or a person, and cancel the site's invitation.",
      "With a new invitation the site comes back, with a new key."
    },
    footer = {"", "Example:", "  tributary certs revoke --site north"})
final class CertsRevokeCommand extends AuthorityVerb {
  @Option(
      names = {"--site", "--person"},
      required = true,
      description = "Name of the site, or of the person.")
  private String site;

  @Option(
      names = "--force",
      description = "Revoke also if this directory does not know the site, as after a restore.")
  private boolean force;

  @Override
  public Integer call() {
    SiteRegister register = register();
    register.revoke(new SiteName(site), force);
    done("revoked", "site", site);
    out()
        .printf(
            "The key of %s is revoked. A coordinator that uses %s cuts it off within 2 seconds.%n",
            site, directory.toAbsolutePath());
    if (register.isInherited()) {
      err()
          .println(
              "The revocation list lacks the certificates that were issued before this pki had an issuer.");
    }
    out()
        .println(
            register.canIssue()
                ? "The revocation list is "
                    + register.publishRevocations()
                    + (force ? "; it lacks certificates that this directory does not know" : "")
                : "No revocation list was written: that needs " + CertificateFiles.ISSUER_KEY);
    return 0;
  }
}
