package io.tributary.cli.coordinator;

import io.tributary.certs.SiteRegister;
import io.tributary.cli.options.CoordinatorQuestion;
import io.tributary.cli.options.PageCommand;
import io.tributary.common.access.Accounts;
import io.tributary.common.access.CertifiedPeople;
import io.tributary.common.access.Passes;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.usage.Require;
import io.tributary.coordinator.CoordinatorConfig;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code coordinator page}: on the coordinator's machine for anybody, or from another for oneself.
 */
@Command(name = "page")
final class CoordinatorPageCommand extends PageCommand {
  /** What comes from another machine is printed, and written into a file of HTML. */
  private static final Pattern LINK = Pattern.compile("https?://[\\w.:\\[\\]-]+/#code=[\\w.-]+");

  @Option(names = "--config", description = "On the coordinator's machine: its YAML file.")
  private Path config;

  @Mixin private CoordinatorQuestion.Remote remote;

  @Override
  public Integer call() {
    if (remote.isAsked(config)) {
      Require.that(
          person == null && revoked == null && !viewOnly && !list,
          "--coordinator makes a link for your own certificate: --person, --list, --revoke and --view-only need --config");
      return show(remote.identity(), this::ownLink);
    }
    CoordinatorConfig coordinator = CoordinatorConfig.read(config);
    return atHome(Path.of(coordinator.home()), coordinator.audit(Clock.systemUTC()));
  }

  private String ownLink() {
    return Optional.of(remote.client().pageLink())
        .filter(LINK.asMatchPredicate())
        .orElseThrow(() ->
            UserErrorException.failed(
                "the coordinator's answer is no link to a page: ask its operator"));
  }

  @Override
  protected boolean isForAnotherMachine() {
    return config == null || super.isForAnotherMachine();
  }

  @Override
  protected String admit(Path home, String name) {
    Require.that(
        !viewOnly,
        "--person has the role of their certificate: leave out --view-only, and name an auditor");
    CoordinatorConfig.TlsFiles tls = CoordinatorConfig.read(config).tls();
    SiteRegister register = new SiteRegister(tls.authority(), Clock.systemUTC());
    PeerIdentity.Person holder =
        (register.exists() ? register.list() : List.<SiteRegister.Entry>of())
            .stream()
                .filter(entry -> entry.site().value().equals(name) && entry.certificate() != null)
                .flatMap(entry -> PeerIdentity.Person.of(entry.certificate()).stream())
                .findFirst()
                .orElseThrow(() ->
                    UserErrorException.usage(
                        "%s knows no person %s: first run `tributary certs issue --operator NAME`, or --auditor or --steward"
                            .formatted(tls.authority(), OneLine.of(name))));
    return people(home).code(holder);
  }

  @Override
  protected Passes.Rules rules(Path home) {
    return new Passes.Rules() {
      @Override
      public Optional<String> objection(Accounts.Account account) {
        return people(home).objection(account);
      }
    };
  }

  private CertifiedPeople people(Path home) {
    CoordinatorConfig.TlsFiles tls = CoordinatorConfig.read(config).tls();
    SiteRegister register = new SiteRegister(tls.authority(), Clock.systemUTC());
    return new CertifiedPeople(
        home,
        TlsMaterial.loadRoot(tls.rootFile()),
        known -> register.exists() && register.isRevoked(known.certificate().getPublicKey()),
        Clock.systemUTC());
  }
}
