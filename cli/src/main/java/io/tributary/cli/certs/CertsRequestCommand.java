package io.tributary.cli.certs;

import io.tributary.certs.SigningRequest;
import io.tributary.cli.Verb;
import io.tributary.client.join.SiteJoin;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.SiteName;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code certs request}. */
@Command(
    name = "request",
    description =
        "At a site: make its key, and a request for the operator to sign. Use this in"
            + " place of an invitation.",
    footer = {"", "Example:", "  tributary certs request --site north"})
final class CertsRequestCommand extends Verb {
  @Option(names = "--site", required = true, description = "Name of the site.")
  private String site;

  @Option(
      names = "--dir",
      description = "The site's directory; a key that is there is kept. Default: site-NAME.")
  private Path directory;

  @Override
  public Integer call() {
    Path own = directory == null ? SiteJoin.directoryOf(new SiteName(site)) : directory;
    SigningRequest request = SigningRequest.in(own, new SiteName(site));
    out().println(own.resolve(SigningRequest.FILE));
    err()
        .printf(
            "key %s%nSend this file to the operator, and compare the key by telephone. There:%n "
                + " tributary certs sign --request %s --site %s%n",
            Certificates.fingerprint(request.key()), SigningRequest.FILE, site);
    return 0;
  }
}
