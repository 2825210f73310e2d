package io.tributary.cli.certs;

import static io.tributary.common.config.UserErrorException.usage;

import io.tributary.certs.HostNames;
import io.tributary.common.wire.Route;
import io.tributary.coordinator.CoordinatorConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Option;

/** Lets a site in that makes its own key. */
abstract class AdmissionVerb extends AuthorityVerb {
  static final String STEWARD_HINT =
      "The new site approves every job that has the protection it requires, unless it asks for a steward. To have a person there approve each job first, add --steward to that command.";

  @Option(names = "--site", required = true, description = "Name of the site.")
  String site;

  @Option(
      names = "--address",
      paramLabel = "HOST:PORT|URL",
      description =
          "Where the site reaches the coordinator. Default: ingress.url of a coordinator.yaml beside --dir; else the first non-local name in the coordinator's certificate, with that file's port, or 7443.")
  private String address;

  @Option(
      names = "--days",
      description = "Life of the site's certificate, and of each renewal. Default: 30.")
  Integer days;

  final String address() {
    HostNames hosts = authority(null, null).coordinatorHosts();
    Route route = address == null ? usualRoute(hosts) : Route.to(address);
    if (!hosts.cover(route.host())) {
      throw usage(
          "the coordinator's certificate is for %s, not for %s: add that by `tributary certs issue --coordinator --host %2$s`"
              .formatted(hosts.values(), route.host()));
    }
    if (HostNames.LOCAL.cover(route.host())) {
      err()
          .println(
              route
                  + " is reached from this machine only; `certs issue --coordinator --host NAME`"
                  + " adds a name for others.");
    }
    err().println("The site will connect to " + route + "; --address names another.");
    if (route.isIngress()) {
      err()
          .println(
              "If the ingress has a certificate of"
                  + " your organisation's own CA, the site adds --https-ca FILE.");
    }
    return route.address();
  }

  private Route usualRoute(HostNames hosts) {
    Path file = directory.toAbsolutePath().resolveSibling("coordinator.yaml");
    CoordinatorConfig config = Files.exists(file) ? CoordinatorConfig.read(file) : null;
    if (config != null && config.ingress() != null) {
      return Route.to(config.ingress().url());
    }
    if (config == null) {
      err().println("There is no " + file + ", so the usual port is assumed, and no ingress.");
    }
    String host =
        hosts
            .first()
            .orElseThrow(() ->
                usage("--address is missing: the coordinator's certificate has wildcards only"));
    return Route.to(config == null ? host : host + ":" + config.listen().port());
  }
}
