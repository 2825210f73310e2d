package io.tributary.cli.certs;

import io.tributary.certs.CertificateAuthority;
import io.tributary.certs.HostNames;
import io.tributary.certs.SiteRegister;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.SiteName;
import io.tributary.common.usage.Require;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code certs issue}. */
@Command(
    name = "issue",
    description = {
      "Make a key and a certificate for a site or a person, or renew the coordinator's.",
      "An earlier key of that site or person is revoked. --site is for trials on one"
          + " machine: use `certs invite` for real sites.",
      "After --coordinator, restart the coordinator. Sites keep their certificates."
    },
    footer = {
      "",
      "Examples:",
      "  tributary certs issue --dir pki --site mercy",
      "  tributary certs issue --dir pki --operator ada",
      "  tributary certs issue --dir pki --operator bo --study heart --study lung",
      "  tributary certs issue --dir pki --coordinator --host fed.example.org"
    })
final class CertsIssueCommand extends AuthorityVerb {
  private static final Set<String> ALL_STUDIES = Set.of("*");

  @ArgGroup(multiplicity = "1")
  private Owner owner;

  @Option(
      names = "--host",
      description =
          "With --coordinator: one more name or address by which sites reach it; may be"
              + " repeated. The names so far stay.")
  private List<String> hosts;

  @Option(
      names = "--study",
      paramLabel = "NAME",
      description =
          "Limit a person to the jobs of this study; may be repeated. \"*\" lifts a limit. Default: the limit of the person's last certificate, or none.")
  private Set<String> studies;

  @Option(
      names = "--out",
      description = "Where the files go. Default: DIR/sites/SITE, or DIR/people/NAME.")
  private Path out;

  @Option(names = "--only", description = "With --host: drop the earlier names.")
  private boolean only;

  @Option(
      names = "--days",
      description =
          "Days for which it is valid. Default: 30 for a site, otherwise 397. Without an intermediate CA, sites get 397 too.")
  private Integer days;

  @Option(
      names = "--root-key",
      paramLabel = "FILE",
      description = "With --coordinator: the root's key. Default: DIR/ca-key.pem.")
  private Path rootKey;

  @Option(names = "--force", description = "Replace the files of a site or a person.")
  private boolean force;

  /** One of two. */
  static final class Owner {
    @Option(names = "--site", required = true, description = "Name of the site.")
    private String site;

    @Option(
        names = "--coordinator",
        required = true,
        description = "Renew the certificates of coordinator and receipt signer.")
    private boolean coordinator;

    @Option(
        names = "--operator",
        paramLabel = "NAME",
        required = true,
        description = "A person who may steer jobs and sites, and fetch models.")
    private String operator;

    @Option(
        names = "--auditor",
        paramLabel = "NAME",
        required = true,
        description = "A person who may read everything but models.")
    private String auditor;

    @Option(
        names = "--steward",
        paramLabel = "NAME@SITE",
        required = true,
        description = "A person who may read the jobs, and the audit of that site.")
    private String steward;
  }

  @Override
  public Integer call() {
    if (only && hosts == null) {
      throw new UserErrorException(
          UserErrorException.Kind.USAGE,
          "--only goes with --host: name what sites will connect to");
    }
    Require.that(
        studies == null || (owner.site == null && !owner.coordinator),
        "--study limits a person: use it with --operator, --auditor or --steward");
    CertificateAuthority authority = authority(days, rootKey);
    if (owner.coordinator) {
      if (out != null) {
        throw new UserErrorException(
            UserErrorException.Kind.USAGE,
            "--out goes with --site: the coordinator's files stay in --dir");
      }
      renewCoordinator(authority);
      return 0;
    }
    if (hosts != null) {
      throw new UserErrorException(
          UserErrorException.Kind.USAGE,
          "--host goes with --coordinator: a site's certificate has its name only");
    }
    if (owner.site == null) {
      String[] parts =
          Stream.of(owner.operator, owner.auditor, owner.steward)
              .filter(Objects::nonNull)
              .findFirst()
              .orElseThrow()
              .split("@", -1);
      Require.that(
          parts.length == (owner.steward == null ? 1 : 2)
              && Stream.of(parts).allMatch(part -> SiteName.ifValid(part).isPresent()),
          "name a person with a-z 0-9 . _ -, such as ada; name a steward with the site,"
              + " such as ada@north");
      String kind =
          owner.steward != null
              ? "steward/" + parts[1]
              : owner.operator != null ? "operator" : "auditor";
      SiteName person = new SiteName(parts[0]);
      Path files = out == null ? directory.resolve("people").resolve(parts[0]) : out;
      Set<String> limit = studies == null ? lastLimit(person) : studies;
      if (limit.equals(ALL_STUDIES)) {
        report(authority.issuePerson(kind, person, files, force));
      } else {
        report(authority.issuePerson(kind, person, limit, files, force));
        err()
            .printf(
                "%s is limited to the studies %s%s.%n",
                person,
                String.join(", ", limit),
                studies == null ? ", as before: --study \"*\" lifts the limit" : "");
      }
      err()
          .println(
              "Hand this directory over as you would a password. That person saves it as"
                  + " ~/.tributary. An earlier key of this name is revoked.");
      return 0;
    }
    SiteName name = Require.checked(() -> new SiteName(owner.site));
    warnOfSecondKey(name, null);
    report(out == null ? authority.issueSite(name, force) : authority.issueSite(name, out, force));
    return 0;
  }

  /**
   * Also that of an expired or revoked certificate, so that no renewal widens a person's rights.
   */
  private Set<String> lastLimit(SiteName person) {
    SiteRegister register = new SiteRegister(directory, Clock.systemUTC());
    return (register.exists() ? register.list() : List.<SiteRegister.Entry>of())
        .stream()
            .filter(entry -> entry.site().equals(person) && entry.certificate() != null)
            .flatMap(entry -> PeerIdentity.Person.of(entry.certificate()).stream())
            .flatMap(known -> known.studies().stream())
            .findFirst()
            .orElse(ALL_STUDIES);
  }

  private void renewCoordinator(CertificateAuthority authority) {
    HostNames names =
        only
            ? new HostNames(hosts)
            : hosts == null
                ? authority.coordinatorHosts()
                : authority.coordinatorHosts().and(new HostNames(hosts));
    report(authority.renewCoordinator(names));
    PrintWriter notes = err();
    notes.printf(
        "Sites reach this coordinator as %s.%n"
            + "A coordinator that runs uses the old certificate until you start it again.%n",
        String.join(", ", names.values()));
  }
}
