package io.tributary.coordinator.workbench;

import io.tributary.certs.CertificateAuthority;
import io.tributary.certs.HostNames;
import io.tributary.certs.Invitation;
import io.tributary.certs.SiteRegister;
import io.tributary.certs.Validity;
import io.tributary.common.access.Role;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.Checks;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.page.PageServer.Answer;
import io.tributary.common.page.Route;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.SiteName;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lists, invites and revokes sites, as {@code tributary certs} does. Persons are left to that
 * command.
 */
final class Enrolments {
  private final Path authority;
  private final SiteRegister register;
  private final IntSupplier port;
  private final Clock clock;
  private volatile @Nullable String ingress;

  record Site(String site, String state, @Nullable String until) {}

  /** The obstacle says why nobody can be invited here. */
  record Listing(List<Site> sites, String address, @Nullable String obstacle) {}

  record Wish(int hours, @Nullable String address) {
    Wish {
      Checks.range("hours", hours, 1, SiteRegister.LONGEST_INVITATION.toHours());
    }
  }

  /** Local: only this machine reaches its address. */
  record Invited(String line, String expiry, boolean local) {}

  Enrolments(Path authority, IntSupplier port, Clock clock) {
    this.authority = authority;
    this.register = new SiteRegister(authority, clock);
    this.port = port;
    this.clock = clock;
  }

  List<Route> routes() {
    return List.of(
        Route.look(
            "/v1/enrolments", call -> Answer.of(200, listing()), Role.OPERATOR, Role.AUDITOR),
        Route.action("/v1/sites/NAME/invite", this::invite, Role.OPERATOR),
        Route.action("/v1/sites/NAME/withdraw", this::withdraw, Role.OPERATOR),
        Route.action("/v1/sites/NAME/revoke", this::revoke, Role.OPERATOR));
  }

  /** How many sites have joined or are invited. */
  int expected() {
    return (int)
        sites().stream()
            .filter(site -> Set.of("valid", "invited").contains(site.state()))
            .map(Site::site)
            .distinct()
            .count();
  }

  private List<Site> sites() {
    if (!register.exists() && !register.isInherited()) {
      return List.of();
    }
    return register.list().stream()
        .filter(entry ->
            entry.certificate() == null || PeerIdentity.Person.of(entry.certificate()).isEmpty())
        .sorted(Comparator.comparing(SiteRegister.Entry::site))
        .map(entry ->
            new Site(
                entry.site().value(),
                entry.state(),
                entry.until() == null ? null : entry.until().toString()))
        .toList();
  }

  private Listing listing() {
    return register.canIssue()
        ? new Listing(sites(), usualAddress(), null)
        : new Listing(
            sites(),
            "",
            "This coordinator does not have the key that issues certificates. Ask whoever keeps it to admit the site.");
  }

  private HostNames hosts() {
    return new CertificateAuthority(
            authority, authority.resolve(CertificateFiles.ROOT_KEY), clock, Validity.DEFAULT)
        .coordinatorHosts();
  }

  void inviteTo(String url) {
    ingress = url;
  }

  private String usualAddress() {
    return Objects.requireNonNullElseGet(
        ingress, () -> hosts().first().map(host -> host + ":" + port.getAsInt()).orElse(""));
  }

  private Answer invite(Route.Call call) throws IOException {
    SiteName site = new SiteName(call.name());
    Wish wish = ConfigReader.readJson(call.body().readAllBytes(), Wish.class, "the invitation");
    var dialled =
        io.tributary.common.wire.Route.to(
            Objects.requireNonNullElseGet(wish.address(), this::usualAddress).strip());
    if (!hosts().cover(dialled.host())) {
      throw UserErrorException.usage(
          "the address has the host %s, but the coordinator's certificate is for %s: use one of those"
              .formatted(dialled.host(), String.join(", ", hosts().values())));
    }
    Invitation invitation =
        register.invite(
            site, dialled.address(), Duration.ofHours(wish.hours()), Validity.DEFAULT.site());
    note(call, "invited", "site", site.value(), "hours", wish.hours());
    return Answer.of(
        201,
        new Invited(
            invitation.line(),
            invitation.expiry().toString(),
            HostNames.LOCAL.cover(dialled.host())));
  }

  private Answer withdraw(Route.Call call) {
    SiteName site = new SiteName(call.name());
    register.withdrawInvitation(site);
    note(call, "withdrew-invitation", "site", site.value());
    return Answer.of(200, new Site(site.value(), "withdrawn", null));
  }

  private Answer revoke(Route.Call call) {
    SiteName site = new SiteName(call.name());
    if (sites().stream()
        .noneMatch(
            known -> known.site().equals(site.value()) && !known.state().equals("damaged"))) {
      throw UserErrorException.refused(
          "nothing was revoked: no site " + site + " has joined or is invited");
    }
    register.revoke(site, false);
    note(call, "revoked", "site", site.value());
    if (register.canIssue()) {
      Path unusedList = register.publishRevocations();
    }
    return Answer.of(200, new Site(site.value(), "revoked", null));
  }

  /** The authority has an audit of its own, which must be complete without the coordinator's. */
  private void note(Route.Call call, String did, Object... facts) {
    try (Audit audit = new Audit(authority, null, null, clock)) {
      audit.note(call.visitor().who(), did, facts);
    }
  }
}
