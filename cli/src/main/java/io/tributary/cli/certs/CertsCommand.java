package io.tributary.cli.certs;

import static io.tributary.common.config.UserErrorException.failed;
import static io.tributary.common.config.UserErrorException.refused;
import static io.tributary.common.config.UserErrorException.usage;

import io.tributary.certs.CertificateAuthority;
import io.tributary.certs.HostNames;
import io.tributary.certs.SigningRequest;
import io.tributary.certs.SiteRegister;
import io.tributary.certs.Validity;
import io.tributary.cli.Noun;
import io.tributary.cli.Output;
import io.tributary.cli.Usage;
import io.tributary.cli.Verb;
import io.tributary.client.join.SiteJoin;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.Checks;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.HomeLock;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.wire.Route;
import io.tributary.coordinator.CoordinatorConfig;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tributary certs}: a federation's own certificates, from the root to a revocation. */
@Command(
    name = "certs",
    description = "Make a federation's certificates; invite, list and revoke its sites.")
public final class CertsCommand extends Noun {
  CertsCommand() {
    super(
        Init.class,
        Invite.class,
        ListAll.class,
        Revoke.class,
        Request.class,
        Sign.class,
        Issue.class);
  }

  private static final int USUAL_DAYS = (int) Validity.DEFAULT.leaf().toDays();

  /** Works with the authority of a directory. */
  abstract static class Authority extends Verb {
    @Option(
        names = "--dir",
        defaultValue = "pki",
        description = "The directory of `certs init`. Default: ${DEFAULT-VALUE}.")
    Path directory;

    /** With the usual lives, and the root's key in the directory, where these are null. */
    final CertificateAuthority authority(@Nullable Integer days, @Nullable Path rootKey) {
      HomeLock.requireOwner(directory);
      return new CertificateAuthority(
          directory,
          rootKey == null ? directory.resolve(CertificateFiles.ROOT_KEY) : rootKey,
          Clock.systemUTC(),
          validity(days));
    }

    static Validity validity(@Nullable Integer days) {
      return days == null
          ? Validity.DEFAULT
          : Usage.checked(
              () -> {
                Checks.range("--days", days, 1, Validity.DEFAULT.root().toDays());
                return new Validity(Validity.DEFAULT.root(), Duration.ofDays(days));
              });
    }

    /** In the authority's own audit: these commands know no coordinator. */
    final void done(String did, Object... facts) {
      new Audit(directory, null, null, Clock.systemUTC()).note(Audit.user(), did, facts);
    }

    final SiteRegister register() {
      return new SiteRegister(directory, Clock.systemUTC());
    }

    final void warnOfSecondKey(SiteName site, @Nullable PublicKey next) {
      if (register().keyOf(site).filter(key -> !key.equals(next)).isPresent()) {
        err()
            .printf(
                "Site %s has a certificate already. One for another key revokes the key that it has"
                    + " now.%n",
                site);
      }
    }

    /** Lists the files, for programs; and tells people until when they serve. */
    final void report(List<Path> written) {
      written.forEach(out()::println);
      Path file =
          written.stream()
              .filter(
                  each ->
                      Stream.of(
                              CertificateFiles.COORDINATOR,
                              CertificateFiles.SITE,
                              CertificateFiles.PERSON)
                          .anyMatch(each::endsWith))
              .findFirst()
              .orElseThrow();
      X509Certificate made = PemFiles.certificates(file).get(0);
      done(
          "issued",
          file.endsWith(CertificateFiles.SITE) ? "site" : "to",
          PeerIdentity.Person.of(made).map(Object::toString).orElse(Certificates.owner(made)),
          "key",
          Certificates.fingerprint(made.getPublicKey()),
          "until",
          Certificates.end(made));
      err().println("Valid until " + Certificates.end(made) + ".");
    }
  }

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
  static final class Init extends Authority {
    @Option(
        names = "--root-key",
        paramLabel = "FILE",
        description =
            "Where to write the root's key, such as a USB stick. Default: DIR/ca-key.pem.")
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
      HostNames names = Usage.checked(() -> hosts == null ? HostNames.LOCAL : new HostNames(hosts));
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
        "  tributary certs issue --dir pki --coordinator --host fed.example.org"
      })
  static final class Issue extends Authority {
    @ArgGroup(multiplicity = "1")
    private Owner owner;

    @Option(
        names = "--host",
        description =
            "With --coordinator: one more name or address by which sites reach it; may be"
                + " repeated. The names so far stay.")
    private List<String> hosts;

    @Option(
        names = "--out",
        description = "Where the files go. Default: DIR/sites/SITE, or DIR/people/NAME.")
    private Path out;

    @Option(names = "--only", description = "With --host: drop the earlier names.")
    private boolean only;

    @Option(
        names = "--days",
        description =
            "Days for which it is valid. Default: 30 for a site, 397 for others and in an"
                + " authority that was made without an issuer.")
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
            UserErrorException.Kind.USAGE, "--only goes with --host: name what sites will dial");
      }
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
        Usage.require(
            parts.length == (owner.steward == null ? 1 : 2)
                && Stream.of(parts).allMatch(part -> SiteName.ifValid(part).isPresent()),
            "name a person with a-z 0-9 . _ -, such as ada; name a steward with the site,"
                + " such as ada@north");
        report(
            authority.issuePerson(
                owner.steward != null
                    ? "steward/" + parts[1]
                    : owner.operator != null ? "operator" : "auditor",
                new SiteName(parts[0]),
                out == null ? directory.resolve("people").resolve(parts[0]) : out,
                force));
        err()
            .println(
                "Hand this directory over as you would a password. Its place is that person's"
                    + " ~/.tributary. An earlier key of this name is revoked.");
        return 0;
      }
      SiteName name = Usage.checked(() -> new SiteName(owner.site));
      warnOfSecondKey(name, null);
      report(
          out == null ? authority.issueSite(name, force) : authority.issueSite(name, out, force));
      return 0;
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

  /** Lets a site in that makes its own key. */
  abstract static class Admission extends Authority {
    @Option(names = "--site", required = true, description = "Name of the site.")
    String site;

    @Option(
        names = "--address",
        paramLabel = "HOST:PORT",
        description =
            "Where the site reaches the coordinator. Default: the first name in its"
                + " certificate that other machines can dial, and the port of a coordinator.yaml"
                + " beside --dir, or 7443.")
    private String address;

    @Option(
        names = "--days",
        description = "Life of the site's certificate, and of each renewal. Default: 30.")
    Integer days;

    final String address() {
      HostNames hosts = authority(null, null).coordinatorHosts();
      Route route =
          Route.to(
              address != null
                  ? address
                  : hosts
                      .first()
                      .orElseThrow(
                          () ->
                              usage(
                                  "--address is missing: the coordinator's certificate has"
                                      + " wildcards only")));
      Path config = directory.toAbsolutePath().resolveSibling("coordinator.yaml");
      if (address == null && Files.exists(config)) {
        route = Route.to(route.host() + ":" + CoordinatorConfig.read(config).listen().port());
      }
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
      err().println("The site will dial " + route + "; --address names another.");
      return route.address();
    }
  }

  /** {@code certs invite}. */
  @Command(
      name = "invite",
      description =
          "Print an invitation: the line for `client join` at a site. It works once, and"
              + " replaces an earlier invitation of that site.",
      footer = {"", "Example:", "  tributary certs invite --site north"})
  static final class Invite extends Admission {
    @Option(names = "--hours", description = "How long the line works. Default: ${DEFAULT-VALUE}.")
    private int hours = 72;

    @Override
    public Integer call() {
      Duration open =
          Usage.checked(
              () -> {
                Checks.range("--hours", hours, 1, SiteRegister.LONGEST_INVITATION.toHours());
                return Duration.ofHours(hours);
              });
      warnOfSecondKey(new SiteName(site), null);
      out()
          .println(
              register().invite(new SiteName(site), address(), open, validity(days).site()).line());
      done("invited", "site", site, "hours", hours);
      err()
          .printf(
              "Hand this line to site %s as you would a password. There, while the coordinator"
                  + " runs:%n  tributary client join LINE --data DIR|FILE%n",
              site);
      return 0;
    }
  }

  /** {@code certs request}. */
  @Command(
      name = "request",
      description =
          "At a site: make its key, and a request for the operator to sign. Use this in"
              + " place of an invitation.",
      footer = {"", "Example:", "  tributary certs request --site north"})
  static final class Request extends Verb {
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

  /** {@code certs sign}. */
  @Command(
      name = "sign",
      description =
          "Sign a site's request, and write the file with which it joins. Neither file is secret.",
      footer = {"", "Example:", "  tributary certs sign --request site.csr --site north"})
  static final class Sign extends Admission {
    @Option(
        names = "--request",
        required = true,
        description = "The file of `certs request`, or any PKCS#10 with a P-256 key.")
    private Path file;

    @Option(names = "--out", description = "The file to make; never replaced. Default: SITE.pem.")
    private Path out;

    @Override
    public Integer call() {
      SigningRequest request = SigningRequest.read(file);
      if (!request.site().equals(new SiteName(site))) {
        throw refused(
            "%s asks for site %s, not for %s: nothing was signed"
                .formatted(file, request.site(), site));
      }
      Path target = out == null ? Path.of(site + ".pem") : out;
      if (Files.exists(target)) {
        throw refused("would overwrite " + target + ": choose another --out");
      }
      String first = SiteJoin.COORDINATOR + address() + "\n";
      X509Certificate root = TlsMaterial.loadRoot(directory.resolve(CertificateFiles.ROOT));
      warnOfSecondKey(request.site(), request.key());
      try {
        DurableFiles.write(
            target,
            answer -> {
              answer.write(first.getBytes(StandardCharsets.US_ASCII));
              answer.write(
                  PemFiles.pem(
                      register().sign(request.site(), request.key(), validity(days).site())));
              answer.write(PemFiles.pem(List.of(root)));
            });
      } catch (IOException e) {
        throw failed(
            target + " cannot be written (" + OneLine.of(e) + "): choose another --out", e);
      }
      done("signed", "site", site, "key", Certificates.fingerprint(request.key()));
      out().println(target);
      err()
          .printf(
              "key  %s%nroot %s%nCompare the key by telephone before you send the file, and the"
                  + " root afterwards. There:%n  tributary client join %s --data DIR|FILE"
                  + " --no-start%n",
              Certificates.fingerprint(request.key()),
              Certificates.fingerprint(root),
              target.getFileName());
      return 0;
    }
  }

  /** {@code certs revoke}. */
  @Command(
      name = "revoke",
      description = {
        "Refuse the key of a site or a person for good, and withdraw the site's" + " invitation.",
        "With a new invitation the site comes back, with a new key."
      },
      footer = {"", "Example:", "  tributary certs revoke --site north"})
  static final class Revoke extends Authority {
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
                "A coordinator of release b11c14c ignores revocations: upgrade it first. The"
                    + " revocation list lacks certificates that that release issued.");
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

  /** {@code certs list}. */
  @Command(
      name = "list",
      description = "Show every certificate and open invitation, and what expires soon.",
      footer = {"", "Example:", "  tributary certs list"})
  public static final class ListAll extends Authority {
    @Mixin private Output output;

    /** The fingerprint is that of a site's key, and else that of the certificate. */
    public record Row(
        String name, String state, String until, String fingerprint, @Nullable String warning) {}

    public static List<Row> rows(Path directory) {
      Instant now = Instant.now();
      SiteRegister register = new SiteRegister(directory, Clock.systemUTC());
      List<Row> rows = new ArrayList<>();
      for (String file :
          List.of(
              CertificateFiles.ROOT,
              CertificateFiles.ISSUER,
              CertificateFiles.COORDINATOR,
              CertificateFiles.RECEIPTS)) {
        boolean issuer = file.equals(CertificateFiles.ISSUER);
        if (issuer && register.awaitsIssuer()) {
          continue;
        }
        X509Certificate own = PemFiles.certificates(directory.resolve(file)).get(0);
        rows.add(
            new Row(
                // The issuer of an inherited authority bears the name of the root.
                issuer
                    ? Certificates.owner(own).replace("Tributary root", "Tributary issuer")
                    : Certificates.owner(own),
                now.isAfter(Certificates.end(own)) ? "expired" : "valid",
                Certificates.end(own).toString(),
                Certificates.fingerprint(own),
                Certificates.warning(own, now).orElse(null)));
      }
      for (SiteRegister.Entry site : register.list()) {
        Optional<X509Certificate> own = Optional.ofNullable(site.certificate());
        rows.add(
            new Row(
                own.flatMap(PeerIdentity.Person::of)
                    .map(Object::toString)
                    .orElse(site.site().value()),
                site.state(),
                Objects.toString(site.until(), "-"),
                own.map(each -> Certificates.fingerprint(each.getPublicKey())).orElse(""),
                own.filter(each -> !site.state().equals("revoked"))
                    .flatMap(each -> Certificates.warning(each, now))
                    .orElse(null)));
      }
      return rows;
    }

    @Override
    public Integer call() {
      List<Row> rows = rows(directory);
      return output.print(
          rows,
          out -> {
            String line = "%-26s %-8s %-21s %s%n";
            out.printf(line, "name", "state", "until", "SHA-256 (of a site: of its key)");
            rows.forEach(
                row -> out.printf(line, row.name(), row.state(), row.until(), row.fingerprint()));
            rows.stream()
                .map(Row::warning)
                .filter(Objects::nonNull)
                .forEach(warning -> out.println("WARNING: " + warning));
          });
    }
  }
}
