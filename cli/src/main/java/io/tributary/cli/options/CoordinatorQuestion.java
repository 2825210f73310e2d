package io.tributary.cli.options;

import io.tributary.cli.Output;
import io.tributary.cli.Verb;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.usage.Require;
import io.tributary.common.wire.Route;
import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.CoordinatorConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** What every question to a coordinator has in common. */
public abstract class CoordinatorQuestion extends Verb {
  private static final Set<String> ROUTE =
      Set.of("--config", "--coordinator", "--identity", "--https-ca");

  @Mixin protected Output output;

  @Option(names = "--config", description = "On the coordinator's machine: its YAML file.")
  protected Path config;

  @Mixin private Remote remote;

  protected final Path home() {
    return Path.of(CoordinatorConfig.read(config).home());
  }

  protected final boolean isRemote() {
    return remote.isAsked(config);
  }

  protected final AdminClient coordinator() {
    return isRemote() ? remote.client() : new AdminClient(home());
  }

  /** The options by which the user has named the coordinator, each followed by its value. */
  protected final List<String> route() {
    return commandLine().getParseResult().matchedOptions().stream()
        .filter(option -> ROUTE.contains(option.longestName()))
        .flatMap(option -> Stream.of(option.longestName(), option.stringValues().get(0)))
        .toList();
  }

  /** A coordinator on another machine. */
  public static final class Remote {
    @Option(
        names = "--coordinator",
        paramLabel = "HOST[:PORT]|URL",
        description = "From another machine, in place of --config: the coordinator's address.")
    private String address;

    @Option(
        names = "--identity",
        paramLabel = "DIR",
        defaultValue = "${env:TRIBUTARY_IDENTITY:-${env:HOME:-${sys:user.home}}/.tributary}",
        description =
            "With --coordinator: your certificate's directory. Default: TRIBUTARY_IDENTITY, or ~/.tributary.")
    private Path identity;

    private @Nullable AdminClient client;

    @Option(
        names = "--https-ca",
        paramLabel = "FILE",
        description =
            "With an https:// coordinator: your organisation's CA. Default: the system's.")
    private Path httpsCa;

    public boolean isAsked(Path config) {
      Require.that(
          (config == null) != (address == null), "give either --config FILE or --coordinator HOST");
      Require.that(
          httpsCa == null || address != null, "--https-ca goes with --coordinator https://...");
      return address != null;
    }

    /** The directory of the person's certificate. */
    public Path identity() {
      return identity;
    }

    public AdminClient client() {
      Require.that(
          Files.exists(identity.resolve(CertificateFiles.PERSON)),
          "%s has no %s: name the directory of `tributary certs issue --operator NAME` by --identity"
              .formatted(identity, CertificateFiles.PERSON));
      if (client == null) {
        client =
            new AdminClient(
                Route.to(address).trusting(httpsCa).through(null, System.getenv()), identity);
      }
      return client;
    }
  }
}
