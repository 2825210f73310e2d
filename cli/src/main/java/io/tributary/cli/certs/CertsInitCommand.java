package io.tributary.cli.certs;

import io.tributary.certs.HostNames;
import io.tributary.certs.Validity;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.usage.Require;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code certs init}. */
@Command(
    name = "init",
    description =
        "Make the certificates of a new federation: root, issuer, coordinator and"
            + " receipt signer. Run it once.",
    footer = {
      "",
      "Example: a coordinator that sites reach as fed.example.org:",
      "  tributary certs init --dir pki --host fed.example.org"
    })
final class CertsInitCommand extends AuthorityVerb {

  private static final int USUAL_DAYS = (int) Validity.DEFAULT.leaf().toDays();

  @Option(
      names = "--root-key",
      paramLabel = "FILE",
      description = "Where to write the root's key, such as a USB stick. Default: DIR/ca-key.pem.")
  private Path rootKey;

  @Option(
      names = "--host",
      description =
          "Name or address by which sites reach the coordinator; may be repeated. Default:"
              + " localhost, 127.0.0.1, ::1.")
  private List<String> hosts;

  @Option(
      names = "--days",
      description =
          "Days for which the certificates of coordinator and receipt signer are valid."
              + " Default: ${DEFAULT-VALUE}.")
  private int days = USUAL_DAYS;

  @Option(
      names = "--force",
      description =
          "Replace a root that is there. Every certificate that it has issued becomes worthless:"
              + " each site needs new files.")
  private boolean force;

  @Override
  public Integer call() {
    HostNames names = Require.checked(() -> hosts == null ? HostNames.LOCAL : new HostNames(hosts));
    boolean replaced = Files.exists(directory.resolve(CertificateFiles.ROOT));
    report(authority(days, rootKey).init(names, force));
    PrintWriter notes = err();
    if (replaced) {
      notes.println(
          "The root is new: what the old one has issued is worthless. Issue every site's"
              + " certificate again.");
    }
    if (hosts == null) {
      notes.printf(
          "Sites reach this coordinator as %s only. For sites on other machines:%n"
              + "  tributary certs issue --dir %s --coordinator --host NAME%n",
          String.join(", ", names.values()), directory);
    } else if (rootKey == null) {
      notes.printf(
          "Move %s to a safe place: only `certs issue --coordinator` needs it, once a year.%n",
          directory.resolve(CertificateFiles.ROOT_KEY));
    }
    return 0;
  }
}
