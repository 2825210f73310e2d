package io.tributary.client.join;

import static io.tributary.common.config.UserErrorException.failed;
import static io.tributary.common.config.UserErrorException.usage;

import io.tributary.certs.Invitation;
import io.tributary.client.SiteConfig;
import io.tributary.client.home.SiteHome;
import io.tributary.client.log.FormerRuns;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.HomeLock;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.wire.Route;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.util.List;
import java.util.function.Consumer;

/** From an invitation to a site that can start. Whatever stops it, the same call goes on. */
public final class SiteJoin {
  /** Begins the file of {@code certs sign}, before the address. */
  public static final String COORDINATOR = "coordinator: ";

  /** A site that has joined, with its {@code client.yaml} and what that says. */
  public record Joined(SiteName site, Path file, SiteConfig config) {}

  private final JoinRequest request;
  private final JoinListener listener;

  public SiteJoin(JoinRequest request, JoinListener listener) {
    this.request = request;
    this.listener = listener;
  }

  /**
   * Checks data and disk, makes the key, gets its certificate, and writes the site's file.
   *
   * @param given an invitation, a file that holds one, or the file of {@code certs sign}
   */
  public Joined join(String given) {
    if (given.startsWith(Invitation.SCHEME)) {
      return join(Invitation.parse(given));
    }
    String content =
        new File(given).isFile()
            ? new String(PemFiles.read(Path.of(given)), StandardCharsets.ISO_8859_1)
            : given;
    if (!content.startsWith(COORDINATOR)) {
      if (!content.contains(Invitation.SCHEME)) {
        throw usage(
            "this is neither a line that begins with "
                + Invitation.SCHEME
                + ", nor a file with one, nor a file of `certs sign`");
      }
      return join(Invitation.parse(content));
    }
    List<X509Certificate> all = PemFiles.certificates(Path.of(given));
    if (all.size() < 3) {
      throw failed(given + " is cut: it must hold the certificates of site, issuer and root");
    }
    X509Certificate root = all.get(all.size() - 1);
    SiteName site = PeerIdentity.Site.of(all.get(0)).name();
    String address = content.lines().findFirst().orElseThrow().substring(COORDINATOR.length());
    return join(
        site,
        address,
        Certificates.fingerprint(root),
        enrolment -> enrolment.bySignedFile(site, all));
  }

  private Joined join(Invitation invitation) {
    return join(
        invitation.site(),
        invitation.address(),
        invitation.root(),
        enrolment -> enrolment.byInvitation(invitation));
  }

  private Joined join(SiteName site, String address, String root, Consumer<Enrolment> certify) {
    Route route = Route.to(address).trusting(request.httpsCa());
    Path directory = request.directory() == null ? directoryOf(site) : request.directory();
    JoinChecks checks = new JoinChecks(directory, listener);
    SiteFile yaml = new SiteFile(request, directory, listener);
    Path file = directory.resolve(SiteFile.NAME);
    try {
      boolean moves = checks.requireOwn(site, root, request.newRoot());
      boolean first = !Files.exists(file);
      SiteConfig config =
          first
              ? yaml.configuration(route.through(request.proxy(), System.getenv()))
              : yaml.unchanged(file, route, moves);
      checks.checkData(config); // before the secret is spent
      checks.checkDisk(config);
      HomeLock lock = lock(config, moves);
      try (lock) {
        if (moves) {
          config = new RootChange(directory, config, listener).to(root, route, certify);
        } else {
          certify.accept(new Enrolment(directory, config, listener));
        }
        if (request.newRoot()) {
          FormerRuns.rejoin(
              SiteHome.at(config.homePath()), TlsMaterial.loadRoot(Path.of(config.tls().ca())));
        }
        Link link = new Enrolment(directory, config, listener).link();
        if (!first && link.tls() == null) {
          listener.found("link", "not now: " + link.problem());
        } else {
          listener.found(
              "link",
              "%s, %s, %s"
                  .formatted(
                      config.coordinator().route(),
                      link.handshake().protocol(),
                      link.handshake().group()));
          listener.found("clock", link.clock());
        }
        if (first) {
          yaml.write(file, config);
        }
      }
      X509Certificate own = config.tls().load(Clock.systemUTC()).chain().get(0);
      listener.found("root", root);
      listener.found("key", Certificates.fingerprint(own.getPublicKey()));
      listener.found(
          "certificate",
          "of site %s, until %s; the client renews it".formatted(site, Certificates.end(own)));
      return new Joined(site, file, config);
    } catch (IOException e) {
      throw notWritten(e);
    }
  }

  /** The lock's own advice, to choose another home, would leave the privacy account behind. */
  private static HomeLock lock(SiteConfig config, boolean moves) {
    HomeLock.requireOwner(config.homePath());
    try {
      return HomeLock.acquire(config.homePath());
    } catch (UserErrorException e) {
      throw moves && e.kind() == UserErrorException.Kind.REFUSED
          ? UserErrorException.refused(
              "this site is running: stop its client, and run the same command again. Nothing was changed",
              e)
          : e;
    }
  }

  /** The error of a join that could not write a file. */
  public static UserErrorException notWritten(IOException e) {
    return failed(
        "a file cannot be written (%s): mend that, and run the same command again"
            .formatted(OneLine.of(e)),
        e);
  }

  /** Where a site's files go by default. */
  public static Path directoryOf(SiteName site) {
    return Path.of("site-" + site);
  }
}
