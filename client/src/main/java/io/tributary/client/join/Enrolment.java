package io.tributary.client.join;

import static io.tributary.common.config.UserErrorException.failed;
import static io.tributary.common.config.UserErrorException.refused;

import io.tributary.certs.Invitation;
import io.tributary.certs.SigningRequest;
import io.tributary.client.SiteConfig;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.time.Durations;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsContexts;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.tls.TlsProvider;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.WireLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Gets a site's certificate, and keeps it in the site's directory. */
final class Enrolment {
  private final Path directory;
  private final SiteConfig config;
  private final JoinListener listener;

  Enrolment(Path directory, SiteConfig config, JoinListener listener) {
    this.directory = directory;
    this.config = config;
    this.listener = listener;
  }

  /** Spends the invitation, unless the certificate of an earlier join still holds. */
  void byInvitation(Invitation invitation) {
    Optional<Link> link = held().map(own -> link());
    if (link.isEmpty() || link.get().isRevoked()) {
      enrol(invitation);
    } else if (link.get().failure() != null) {
      String doubt = "the invitation was not used, and this site's old key may be revoked";
      if (!listener.acceptsUnconfirmedKey(doubt)) {
        throw failed(
            "%s (%s): run the same command again when the coordinator answers"
                .formatted(doubt, link.get().problem()),
            link.get().failure());
      }
    }
  }

  /**
   * Takes the certificates of {@code certs sign}, with the root last, unless it has a later one.
   */
  void bySignedFile(SiteName site, List<X509Certificate> all) {
    if (!Files.exists(Path.of(config.tls().key()))) {
      throw failed(directory + " holds no key: name the directory of `certs request` by --dir");
    }
    if (held()
        .filter(own -> Certificates.end(own).isAfter(Certificates.end(all.get(0))))
        .isEmpty()) {
      keep(site, all.get(all.size() - 1), all.subList(0, all.size() - 1));
    }
  }

  /** Asks whether the site's certificate would be admitted. */
  Link link() {
    listener.waitsFor(config.coordinator().route());
    return Link.of(config.coordinator().route(), config.tls());
  }

  /** The certificate of an earlier join, if it is whole and in date. */
  private Optional<X509Certificate> held() {
    try {
      return Optional.of(config.tls().load(Clock.systemUTC()).chain().get(0));
    } catch (UserErrorException e) {
      return Optional.empty();
    }
  }

  private void enrol(Invitation invitation) {
    if (Instant.now().isAfter(invitation.expiry())) {
      throw refused(
          "the invitation expired at %s, and it is %s here: check the clock, or ask for a new one"
              .formatted(invitation.expiry(), Instant.now().truncatedTo(ChronoUnit.SECONDS)));
    }
    Function<SigningRequest, Link> ask =
        request ->
            Link.ask(
                config.coordinator().route(),
                TlsContexts.forGuest(
                    invitation.root()::equals,
                    TlsProvider.preferred(),
                    config.tls().requirePostQuantum()),
                ClientMessages.enrolment(request.der(), invitation.secretBytes()));
    listener.waitsFor(config.coordinator().route());
    long begun = System.nanoTime();
    Link link = ask.apply(SigningRequest.in(directory, invitation.site()));
    if (link.isRevoked()) {
      link = ask.apply(SigningRequest.withNewKey(directory, invitation.site()));
    }
    if (link.tls() != null && link.failure() != null && link.failure().refusal().isEmpty()) {
      Duration limit = Duration.ofMillis(WireLimits.GUEST_MILLIS);
      if (System.nanoTime() - begun >= limit.toNanos()) {
        throw failed(
            "the exchange with the coordinator ran into its time-out of %s, so this machine, the link or the coordinator is slow: run the same command again"
                .formatted(Durations.of(limit)),
            link.failure());
      }
      throw refused(
          "the coordinator closed the connection, as it does when no invitation is open. If a"
              + " second try ends so too, this one is used, withdrawn or expired: ask the operator",
          link.failure());
    }
    keep(invitation.site(), link.handshake().root(), link.issued());
  }

  private void keep(SiteName site, X509Certificate root, List<X509Certificate> chain) {
    TlsMaterial checked =
        TlsMaterial.issued(
            site,
            root,
            chain,
            PemFiles.privateKey(directory.resolve(CertificateFiles.SITE_KEY), "EC"),
            Clock.systemUTC());
    try {
      DurableFiles.write(
          directory.resolve(CertificateFiles.ROOT), PemFiles.pem(List.of(checked.root())));
      DurableFiles.write(directory.resolve(CertificateFiles.SITE), PemFiles.pem(checked.chain()));
    } catch (IOException e) {
      throw failed(
          "the certificate cannot be written (%s): mend that, and run the same command again"
              .formatted(OneLine.of(e)),
          e);
    }
  }
}
