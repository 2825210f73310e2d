package io.tributary.cli;

import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.wire.Route;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.CoordinatorConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** What every question to a coordinator has in common. */
abstract class CoordinatorQuestion extends Verb {
  @Mixin Output output;

  @Option(names = "--config", description = "On the coordinator's machine: its YAML file.")
  Path config;

  @Mixin private Remote remote;

  final Path home() {
    return Path.of(CoordinatorConfig.read(config).home());
  }

  final boolean isRemote() {
    return remote.isAsked(config);
  }

  final AdminClient coordinator() {
    return isRemote() ? remote.client() : new AdminClient(home());
  }

  /** A coordinator on another machine. */
  static final class Remote {
    @Option(
        names = "--coordinator",
        paramLabel = "HOST[:PORT]",
        description = "From another machine, in place of --config: the address that sites dial.")
    private String address;

    @Option(
        names = "--identity",
        paramLabel = "DIR",
        defaultValue = "${env:TRIBUTARY_IDENTITY:-${env:HOME:-${sys:user.home}}/.tributary}",
        description =
            "With --coordinator: your certificate's directory. Default: TRIBUTARY_IDENTITY, or ~/.tributary.")
    private Path identity;

    boolean isAsked(Path config) {
      Usage.require(
          (config == null) != (address == null),
          "state either --config FILE or --coordinator HOST");
      return address != null;
    }

    AdminClient client() {
      Usage.require(
          Files.exists(identity.resolve(CertificateFiles.PERSON)),
          "%s has no %s: name the directory of `tributary certs issue --operator NAME` by --identity"
              .formatted(identity, CertificateFiles.PERSON));
      return new AdminClient(Route.to(address).through(null, System.getenv()), identity);
    }
  }
}
