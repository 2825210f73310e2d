package io.tributary.certs;

import static io.tributary.common.config.UserErrorException.refused;

import io.tributary.certs.CertificateIssuer.Issued;
import io.tributary.certs.OpenInvitations.Open;
import io.tributary.common.config.Checks;
import io.tributary.common.config.ClosestName;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Sha256;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsMaterial;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * The certificates of sites, from invitation to revocation. It needs the intermediate's key, not
 * the root's. Commands and a running coordinator share it through the authority's directory:
 *
 * <pre>
 * invitations/NAME.open   hash of the secret, expiry, life of the certificate; then the key that used it
 * issued/NAME.pem         a site's certificates that have not expired, the newest last
 * revoked/HASH.key        a key that is refused for good
 * revoked/NAME.site       a site that is refused although issued/ does not know it
 * </pre>
 *
 * <p>A site has one key: that of its newest certificate. Every other is refused. Files in {@code
 * revoked} are empty, so that no damage to a content lets a key in again. Writers take turns by a
 * lock on {@code lock}; readers need none.
 *
 * <p>An authority that was made without an issuer gets the folders at the first change, and the
 * issuer when one is first needed: for that alone the root's key is read. Files are only added,
 * {@code issuer.pem} after all that it needs, so after a crash the next change does the rest. Its
 * earlier sites are {@link InheritedSites}.
 */
public final class SiteRegister {
  /** Longest life of an invitation. */
  public static final Duration LONGEST_INVITATION = Duration.ofDays(30);

  private static final int MAX_INVITATIONS = 1_000;
  private static final int MAX_CERTIFICATES_OF_SITE = 64;
  private static final String UNUSED = "-";

  private final Path directory;
  private final Path rootKey;
  private final InheritedSites inherited;
  private final Clock clock;
  private final RegisterFiles files;
  private final OpenInvitations invitations;
  private final IssuedCertificates recorded;
  private final Revocations revocations;
  private final IntermediateKey signer;

  /**
   * A site as {@code certs list} shows it.
   *
   * @param state invited, valid, expired, revoked; or damaged, without the rest
   * @param certificate its newest; null for an invitation
   * @param until when the invitation or the certificate expires
   */
  public record Entry(SiteName site, String state, X509Certificate certificate, Instant until) {}

  /** Names the register in an authority's directory; nothing is read yet. */
  public SiteRegister(Path directory, Clock clock) {
    this(directory, directory.resolve(CertificateFiles.ROOT_KEY), clock);
  }

  SiteRegister(Path directory, Path rootKey, Clock clock) {
    this.rootKey = rootKey;
    this.inherited = new InheritedSites(directory);
    this.directory = directory;
    this.clock = clock;
    this.files = new RegisterFiles(directory, inherited);
    this.invitations = new OpenInvitations(files, clock);
    this.recorded = new IssuedCertificates(directory, files, inherited);
    this.revocations = new Revocations(files, recorded);
    this.signer = new IntermediateKey(directory, rootKey, files, revocations, clock);
  }

  /** Whether there is one; a directory with certificates of another authority has none. */
  public boolean exists() {
    return files.exists();
  }

  /** Whether the intermediate's key is here, or can be made. */
  public boolean canIssue() {
    return Files.exists(awaitsIssuer() ? rootKey : directory.resolve(CertificateFiles.ISSUER_KEY));
  }

  /**
   * Whether the authority was made without an issuer; then it may have sites that are not listed.
   */
  public boolean isInherited() {
    return inherited.root().isPresent();
  }

  /** Whether it was made without an issuer and has none yet. One that was lost is not replaced. */
  public boolean awaitsIssuer() {
    return files.awaitsIssuer();
  }

  /** Begins the register of a new authority. Keys that an earlier one revoked stay revoked. */
  void begin(Issued intermediate) {
    var unused =
        files.writing(() -> {
          signer.replace(intermediate);
          files.createFolders();
          for (SiteName site : RegisterFiles.sites(files.invitations(), ".open")) {
            Files.delete(files.invitationFile(site));
          }
          for (SiteName site : RegisterFiles.sites(files.issued(), ".pem")) {
            Files.delete(files.issuedFile(site));
          }
          return signer.publish();
        });
  }

  /**
   * Invites a site, in place of its open invitation. Only the hash of the secret is kept.
   *
   * @param open how long the invitation may be used
   * @param life of the site's certificates
   */
  public Invitation invite(SiteName site, String address, Duration open, Duration life) {
    Checks.range("seconds of an invitation", open.toSeconds(), 1, LONGEST_INVITATION.toSeconds());
    String root =
        Certificates.fingerprint(TlsMaterial.loadRoot(directory.resolve(CertificateFiles.ROOT)));
    byte[] secret = new byte[Invitation.SECRET_BYTES];
    new SecureRandom().nextBytes(secret);
    Instant expiry = clock.instant().plus(open).truncatedTo(ChronoUnit.SECONDS);
    return files.writing(() -> {
      var unusedUsable = signer.issuer();
      requireKind(site, false);
      invitations.dropExpired();
      if (RegisterFiles.sites(files.invitations(), ".open").size() >= MAX_INVITATIONS) {
        throw refused(
            MAX_INVITATIONS
                + " invitations are open, the most there may be: wait until some are used");
      }
      invitations.keep(site, new Open(Sha256.hex(secret), expiry, life, UNUSED));
      return new Invitation(site, address, root, HexFormat.of().formatHex(secret), expiry);
    });
  }

  /** Withdraws an invitation that nobody has used. A site of that name keeps its key. */
  public void withdrawInvitation(SiteName site) {
    var _ =
        files.writing(() -> {
          if (invitations.find(site).filter(open -> open.key().equals(UNUSED)).isEmpty()) {
            throw refused(
                "nothing was withdrawn, because the invitation of %s has been used or has expired: revoke the site if it should not have joined"
                    .formatted(site));
          }
          return invitations.withdraw(site);
        });
  }

  /** Whether any invitation is open. */
  public boolean invites() {
    return RegisterFiles.sites(files.invitations(), ".open").stream()
        .anyMatch(site -> invitations.find(site).isPresent());
  }

  /**
   * Issues an invited site's certificate. The secret is spent on the request's key: the same key
   * may ask again, should the answer be lost, until {@link #confirm}.
   *
   * @throws UserErrorException REFUSED when the secret does not serve; the caller may be told the
   *     message
   */
  public List<X509Certificate> enrol(SigningRequest request, byte[] secret) {
    String key = Certificates.fingerprint(request.key());
    byte[] offered = Sha256.begin().digest(secret);
    return files.writing(() -> {
      Open open =
          invitations
              .find(request.site())
              .filter(each ->
                  MessageDigest.isEqual(HexFormat.of().parseHex(each.secretHash()), offered))
              .orElseThrow(() ->
                  refused(
                      "the invitation is unknown, used, replaced or expired: ask the"
                          + " operator for a new one"));
      if (!open.key().equals(UNUSED) && !open.key().equals(key)) {
        throw refused(
            "the invitation was used with another key: if that was not you, ask the operator to"
                + " revoke this site at once");
      }
      revocations.requireNotRevoked(request.key());
      invitations.keep(
          request.site(), new Open(open.secretHash(), open.expiry(), open.life(), key));
      Optional<X509Certificate> given =
          open.key().equals(key) ? fresh(request.site(), request.key()) : Optional.empty();
      return chain(
          given.isPresent() ? given.get() : issue(request.site(), request.key(), open.life()));
    });
  }

  /** Whether an invitation is still open that this site's key has used. */
  public boolean isUnconfirmed(PeerIdentity.Site site) {
    return invitations
        .find(site.name())
        .filter(
            open -> open.key().equals(Certificates.fingerprint(site.certificate().getPublicKey())))
        .isPresent();
  }

  /** Closes the invitation of a site that has come with its certificate. */
  public void confirm(PeerIdentity.Site site) {
    var unused = files.writing(() -> isUnconfirmed(site) && invitations.withdraw(site.name()));
  }

  /** Issues a site's certificate on the operator's word; returns it and the intermediate's. */
  public List<X509Certificate> sign(SiteName site, PublicKey key, Duration life) {
    return files.writing(() -> {
      revocations.requireNotRevoked(key);
      return chain(issue(site, key, life));
    });
  }

  /**
   * Renews a certificate for the same key and life. A site that asks early or twice gets its newest
   * again.
   */
  public List<X509Certificate> renew(PeerIdentity.Site site) {
    PublicKey key = site.certificate().getPublicKey();
    return files.writing(() -> {
      if (isRevoked(site)) {
        throw refused(
            "this key is not that of site "
                + site.name()
                + " any more: ask the operator for an invitation");
      }
      Optional<X509Certificate> given = fresh(site.name(), key);
      return chain(
          given.isPresent()
              ? given.get()
              : issue(site.name(), key, Certificates.life(site.certificate())));
    });
  }

  /**
   * The newest certificate of a key, if it is in the first half of its life or no later one can be
   * made.
   */
  private Optional<X509Certificate> fresh(SiteName site, PublicKey key) {
    return recorded
        .newest(site)
        .filter(own -> own.getPublicKey().equals(key))
        .filter(own ->
            clock
                    .instant()
                    .plus(Certificates.life(own).dividedBy(2))
                    .isBefore(Certificates.end(own))
                || Certificates.end(own).equals(Certificates.end(signer.issuer().certificate())));
  }

  private X509Certificate issue(SiteName site, PublicKey key, Duration life) throws IOException {
    return record(site, signer.maker().site(signer.issuer(), site, key, life));
  }

  /**
   * Signs a person's key; the kind is {@code operator}, {@code auditor} or {@code steward/SITE}.
   */
  List<X509Certificate> signPerson(
      String kind, SiteName name, Set<String> studies, PublicKey key, Duration life) {
    return files.writing(() ->
        chain(
            record(name, signer.maker().client(signer.issuer(), kind, name, studies, key, life))));
  }

  /** A name is a site's or a person's for good: a new key revokes the one before. */
  private void requireKind(SiteName name, boolean person) {
    if (recorded.withInherited(name, recorded.readable(name)).stream()
            .anyMatch(known -> PeerIdentity.Person.of(known).isPresent() != person)
        || (person && invitations.find(name).isPresent())) {
      throw refused(
          "%s is the name of a %s here: choose another"
              .formatted(name, person ? "site" : "person"));
    }
  }

  private X509Certificate record(SiteName site, X509Certificate certificate) throws IOException {
    requireKind(site, PeerIdentity.Person.of(certificate).isPresent());
    PublicKey key = certificate.getPublicKey();
    List<X509Certificate> kept = new ArrayList<>(recorded.certificates(site));
    List<PublicKey> others =
        recorded.withInherited(site, kept).stream()
            .map(X509Certificate::getPublicKey)
            .filter(other -> !other.equals(key))
            .toList();
    kept.removeIf(each -> Certificates.end(each).isBefore(clock.instant()));
    if (kept.size() >= MAX_CERTIFICATES_OF_SITE) {
      throw refused(
          "site %s has %d certificates that have not expired, the most it may: wait, or choose another name"
              .formatted(site, kept.size()));
    }
    for (PublicKey other : others) {
      revocations.revoke(other);
    }
    kept.add(certificate);
    DurableFiles.write(files.issuedFile(site), PemFiles.pem(kept));
    if (!others.isEmpty()) {
      var unused = signer.publish();
    }
    return certificate;
  }

  private List<X509Certificate> chain(X509Certificate own) {
    return List.of(own, signer.issuer().certificate());
  }

  /** Whether the root signed this site's certificate, and {@link #enlist} has yet to keep it. */
  public boolean isUnlisted(PeerIdentity.Site site) {
    return Files.notExists(files.issuedFile(site.name())) && inherited.isNew(site);
  }

  /** Keeps such a certificate, so that the site is listed and can be revoked without force. */
  public void enlist(PeerIdentity.Site site) {
    var unused = files.writing(() -> inherited.add(site));
  }

  /** A site's key, unless it is revoked. */
  public Optional<PublicKey> keyOf(SiteName site) {
    return recorded.withInherited(site, recorded.certificates(site)).stream()
        .reduce((earlier, later) -> later)
        .map(X509Certificate::getPublicKey)
        .filter(key -> !exists() || !isRevoked(key));
  }

  /** Every site that has a certificate, then every open invitation. */
  public List<Entry> list() {
    return list(recorded::readable);
  }

  /**
   * The same without checking signatures, which takes seconds for thousands of sites. It must not
   * decide who is let in.
   */
  public List<Entry> listUnverified() {
    return list(recorded::unverified);
  }

  private List<Entry> list(Function<SiteName, List<X509Certificate>> certificates) {
    List<Entry> entries = new ArrayList<>();
    boolean begun = exists() || !isInherited();
    Set<SiteName> known =
        new TreeSet<>(Comparator.comparing(site -> files.issuedFile(site).toString()));
    known.addAll(inherited.sites());
    if (begun) {
      known.addAll(RegisterFiles.sites(files.issued(), ".pem"));
    }
    for (SiteName site : known) {
      Optional<X509Certificate> newest =
          recorded.withInherited(site, certificates.apply(site)).stream()
              .reduce((earlier, later) -> later);
      entries.add(
          newest
              .map(own ->
                  new Entry(
                      site,
                      begun && isRevoked(new PeerIdentity.Site(site, own))
                          ? "revoked"
                          : clock.instant().isAfter(Certificates.end(own)) ? "expired" : "valid",
                      own,
                      Certificates.end(own)))
              .orElse(new Entry(site, "damaged", null, null)));
    }
    for (SiteName site :
        begun ? RegisterFiles.sites(files.invitations(), ".open") : List.<SiteName>of()) {
      invitations
          .find(site)
          .ifPresent(open -> entries.add(new Entry(site, "invited", null, open.expiry())));
    }
    return entries;
  }

  /**
   * Revokes every key of a site, durably, and withdraws its invitation. {@link #publishRevocations}
   * then writes the list.
   *
   * @param unknownToo also if this register has never heard of the site
   */
  public void revoke(SiteName site, boolean unknownToo) {
    var unused =
        files.writing(() -> {
          if (!unknownToo
              && inherited.certificates(site).isEmpty()
              && Files.notExists(files.issuedFile(site))
              && Files.notExists(files.invitationFile(site))) {
            List<String> known =
                RegisterFiles.sites(files.issued(), ".pem").stream().map(SiteName::value).toList();
            throw refused(
                "nothing was revoked: %s knows no site %s%s. If its certificate was issued elsewhere, pass --force"
                    .formatted(
                        directory,
                        site,
                        ClosestName.of(site.value(), known)
                            .map(name -> " (did you mean " + name + "?)")
                            .orElse("")));
          }
          revocations.revoke(site);
          for (X509Certificate each : recorded.withInherited(site, recorded.certificates(site))) {
            revocations.revoke(each.getPublicKey());
          }
          return invitations.withdraw(site);
        });
  }

  /**
   * Whether a site's certificate is revoked; throws a {@link UserErrorException} when that cannot
   * be told.
   */
  public boolean isRevoked(PeerIdentity.Site site) {
    return revocations.isRevoked(site);
  }

  /** Whether a key is revoked. */
  public boolean isRevoked(PublicKey key) {
    return revocations.isRevoked(key);
  }

  /** Changes whenever something is revoked. */
  public Set<String> revocations() {
    return RegisterFiles.names(files.revoked());
  }

  /** Writes the revocation list anew; returns its file. */
  public Path publishRevocations() {
    return files.writing(signer::publish);
  }

  /** Writes the list if it is a day old or lacks a revocation, and forgets expired invitations. */
  public void keepUp() {
    var unused =
        files.writing(() -> {
          invitations.dropExpired();
          Path file = directory.resolve(CertificateFiles.CRL);
          Instant written =
              Files.exists(file) ? Files.getLastModifiedTime(file).toInstant() : Instant.EPOCH;
          return written.isBefore(clock.instant().minus(Duration.ofDays(1)))
                  || written.isBefore(Files.getLastModifiedTime(files.revoked()).toInstant())
              ? signer.publish()
              : file;
        });
  }

  /** Throws a {@link UserErrorException} unless certificates can be issued now. */
  void requireIssuer() {
    var unused = files.writing(signer::issuer);
  }
}
