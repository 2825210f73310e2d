package io.tributary.certs;

import static io.tributary.common.config.UserErrorException.failed;
import static io.tributary.common.config.UserErrorException.refused;

import io.tributary.certs.CertificateIssuer.Issued;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.Checks;
import io.tributary.common.config.ClosestName;
import io.tributary.common.config.OneLine;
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
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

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
  private static final Duration CRL_LIFE = Duration.ofDays(7);
  private static final long LOCK_WAIT_MILLIS = 8_000;
  private static final long LOCK_POLL_MILLIS = 20;
  private static final Pattern OPEN =
      Pattern.compile("([0-9a-f]{64}) (\\d{1,12}) (\\d{1,12}) (-|[0-9a-f]{64})\n");
  private static final String UNUSED = "-";

  /** A process loses its lock on a file when it closes any channel to it. */
  private static final Object WRITER = new Object();

  private final Path directory;
  private final Path invitations;
  private final Path issued;
  private final Path revoked;
  private final Path rootKey;
  private final InheritedSites inherited;
  private final Clock clock;
  private Issued issuer; // guarded by WRITER: read once

  /**
   * A site as {@code certs list} shows it.
   *
   * @param state invited, valid, expired, revoked; or damaged, without the rest
   * @param certificate its newest; null for an invitation
   * @param until when the invitation or the certificate expires
   */
  public record Entry(SiteName site, String state, X509Certificate certificate, Instant until) {}

  private record Open(String secretHash, Instant expiry, Duration life, String key) {}

  /** Names the register in an authority's directory; nothing is read yet. */
  public SiteRegister(Path directory, Clock clock) {
    this(directory, directory.resolve(CertificateFiles.ROOT_KEY), clock);
  }

  SiteRegister(Path directory, Path rootKey, Clock clock) {
    this.rootKey = rootKey;
    this.inherited = new InheritedSites(directory);
    this.directory = directory;
    this.clock = clock;
    this.invitations = directory.resolve("invitations");
    this.issued = directory.resolve("issued");
    this.revoked = directory.resolve("revoked");
  }

  /** Whether there is one; a directory with certificates of another authority has none. */
  public boolean exists() {
    return !Files.notExists(directory.resolve(CertificateFiles.ISSUER))
        || !Files.notExists(revoked);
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
    return Files.notExists(directory.resolve(CertificateFiles.ISSUER))
        && isInherited()
        && (Files.notExists(issued) || sites(issued, ".pem").isEmpty());
  }

  /** Begins the register of a new authority. Keys that an earlier one revoked stay revoked. */
  void begin(Issued intermediate) {
    var unused =
        writing(
            () -> {
              issuer = intermediate;
              createFolders();
              for (SiteName site : sites(invitations, ".open")) {
                Files.delete(invitationFile(site));
              }
              for (SiteName site : sites(issued, ".pem")) {
                Files.delete(issuedFile(site));
              }
              return publish();
            });
  }

  // ---- invitations ----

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
    return writing(
        () -> {
          var unusedUsable = issuer();
          requireKind(site, false);
          dropExpiredInvitations();
          if (sites(invitations, ".open").size() >= MAX_INVITATIONS) {
            throw refused(
                MAX_INVITATIONS
                    + " invitations are open, the most there may be: wait until some are used");
          }
          keep(site, new Open(Sha256.hex(secret), expiry, life, UNUSED));
          return new Invitation(site, address, root, HexFormat.of().formatHex(secret), expiry);
        });
  }

  /** Whether any invitation is open. */
  public boolean invites() {
    return sites(invitations, ".open").stream().anyMatch(site -> invitation(site).isPresent());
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
    return writing(
        () -> {
          Open open =
              invitation(request.site())
                  .filter(
                      each ->
                          MessageDigest.isEqual(
                              HexFormat.of().parseHex(each.secretHash()), offered))
                  .orElseThrow(
                      () ->
                          refused(
                              "the invitation is unknown, used, replaced or expired: ask the"
                                  + " operator for a new one"));
          if (!open.key().equals(UNUSED) && !open.key().equals(key)) {
            throw refused(
                "the invitation was used with another key: if that was not you, ask the operator to"
                    + " revoke this site at once");
          }
          requireNotRevoked(request.key());
          keep(request.site(), new Open(open.secretHash(), open.expiry(), open.life(), key));
          Optional<X509Certificate> given =
              open.key().equals(key) ? fresh(request.site(), request.key()) : Optional.empty();
          return chain(
              given.isPresent() ? given.get() : issue(request.site(), request.key(), open.life()));
        });
  }

  /** Whether an invitation is still open that this site's key has used. */
  public boolean isUnconfirmed(PeerIdentity.Site site) {
    return invitation(site.name())
        .filter(
            open -> open.key().equals(Certificates.fingerprint(site.certificate().getPublicKey())))
        .isPresent();
  }

  /** Closes the invitation of a site that has come with its certificate. */
  public void confirm(PeerIdentity.Site site) {
    var unused = writing(() -> isUnconfirmed(site) && withdraw(site.name()));
  }

  /** A file that is expired, damaged or gone is no invitation. */
  private Optional<Open> invitation(SiteName site) {
    try {
      Matcher line =
          OPEN.matcher(
              new String(
                  BoundedFile.read(invitationFile(site), PemFiles.MAX_BYTES),
                  StandardCharsets.ISO_8859_1));
      return Optional.of(line)
          .filter(Matcher::matches)
          .map(
              parts ->
                  new Open(
                      parts.group(1),
                      Instant.ofEpochSecond(Long.parseLong(parts.group(2))),
                      Duration.ofSeconds(Long.parseLong(parts.group(3))),
                      parts.group(4)))
          .filter(open -> clock.instant().isBefore(open.expiry()));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private void keep(SiteName site, Open open) throws IOException {
    String line =
        open.secretHash()
            + " "
            + open.expiry().getEpochSecond()
            + " "
            + open.life().toSeconds()
            + " "
            + open.key()
            + "\n";
    DurableFiles.write(invitationFile(site), line.getBytes(StandardCharsets.US_ASCII));
  }

  private boolean withdraw(SiteName site) throws IOException {
    boolean wasThere = Files.deleteIfExists(invitationFile(site));
    DurableFiles.syncDirectory(invitations);
    return wasThere;
  }

  private void dropExpiredInvitations() throws IOException {
    for (SiteName site : sites(invitations, ".open")) {
      if (invitation(site).isEmpty()) {
        Files.delete(invitationFile(site));
      }
    }
  }

  // ---- certificates ----

  /** Issues a site's certificate on the operator's word; returns it and the intermediate's. */
  public List<X509Certificate> sign(SiteName site, PublicKey key, Duration life) {
    return writing(
        () -> {
          requireNotRevoked(key);
          return chain(issue(site, key, life));
        });
  }

  /**
   * Renews a certificate for the same key and life. A site that asks early or twice gets its newest
   * again.
   */
  public List<X509Certificate> renew(PeerIdentity.Site site) {
    PublicKey key = site.certificate().getPublicKey();
    return writing(
        () -> {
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
    return newest(site)
        .filter(own -> own.getPublicKey().equals(key))
        .filter(
            own ->
                clock
                        .instant()
                        .plus(Certificates.life(own).dividedBy(2))
                        .isBefore(Certificates.end(own))
                    || Certificates.end(own).equals(Certificates.end(issuer().certificate())));
  }

  private X509Certificate issue(SiteName site, PublicKey key, Duration life) throws IOException {
    return record(site, maker().site(issuer(), site, key, life));
  }

  /**
   * Signs a person's key; the kind is {@code operator}, {@code auditor} or {@code steward/SITE}.
   */
  List<X509Certificate> signPerson(String kind, SiteName name, PublicKey key, Duration life) {
    return writing(() -> chain(record(name, maker().client(issuer(), kind, name, key, life))));
  }

  /** A name is a site's or a person's for good: a new key revokes the one before. */
  private void requireKind(SiteName name, boolean person) {
    if (withInherited(name, readable(name)).stream()
            .anyMatch(known -> PeerIdentity.Person.of(known).isPresent() != person)
        || (person && invitation(name).isPresent())) {
      throw refused(
          "%s is the name of a %s here: choose another"
              .formatted(name, person ? "site" : "person"));
    }
  }

  private X509Certificate record(SiteName site, X509Certificate certificate) throws IOException {
    requireKind(site, PeerIdentity.Person.of(certificate).isPresent());
    PublicKey key = certificate.getPublicKey();
    List<X509Certificate> kept = new ArrayList<>(certificates(site));
    List<PublicKey> others =
        withInherited(site, kept).stream()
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
      mark(markOf(other));
    }
    kept.add(certificate);
    DurableFiles.write(issuedFile(site), PemFiles.pem(kept));
    if (!others.isEmpty()) {
      var unused = publish();
    }
    return certificate;
  }

  private List<X509Certificate> chain(X509Certificate own) {
    return List.of(own, issuer().certificate());
  }

  private List<X509Certificate> certificates(SiteName site) {
    if (Files.notExists(issuedFile(site))) {
      return List.of();
    }
    try { // verified: a flipped bit in a key would have another key revoked than the site's
      List<X509Certificate> all = PemFiles.certificates(issuedFile(site));
      PublicKey signer =
          TlsMaterial.loadRoot(directory.resolve(CertificateFiles.ISSUER)).getPublicKey();
      for (X509Certificate each : all) {
        each.verify(signer);
      }
      return all;
    } catch (GeneralSecurityException | UserErrorException e) {
      throw failed(
          "%s cannot be used (%s): restore it; or delete it, run `tributary certs revoke --force` and invite the site again"
              .formatted(issuedFile(site), e.getMessage()),
          e);
    }
  }

  /** For lists of all sites, which one damaged file must not stop. */
  private List<X509Certificate> readable(SiteName site) {
    try {
      return certificates(site);
    } catch (UserErrorException e) {
      return List.of();
    }
  }

  private Optional<X509Certificate> newest(SiteName site) {
    return certificates(site).stream().reduce((earlier, later) -> later);
  }

  /** A site's recorded certificates; while it has none, those that the root signed. */
  private List<X509Certificate> withInherited(SiteName site, List<X509Certificate> recorded) {
    return Files.notExists(issuedFile(site)) ? inherited.certificates(site) : recorded;
  }

  /** Whether the root signed this site's certificate, and {@link #enlist} has yet to keep it. */
  public boolean isUnlisted(PeerIdentity.Site site) {
    return Files.notExists(issuedFile(site.name())) && inherited.isNew(site);
  }

  /** Keeps such a certificate, so that the site is listed and can be revoked without force. */
  public void enlist(PeerIdentity.Site site) {
    var unused = writing(() -> inherited.add(site));
  }

  /** A site's key, unless it is revoked. */
  public Optional<PublicKey> keyOf(SiteName site) {
    return withInherited(site, certificates(site)).stream()
        .reduce((earlier, later) -> later)
        .map(X509Certificate::getPublicKey)
        .filter(key -> !exists() || !isRevoked(key));
  }

  /** Every site that has a certificate, then every open invitation. */
  public List<Entry> list() {
    List<Entry> entries = new ArrayList<>();
    boolean begun = exists() || !isInherited();
    Set<SiteName> known = new TreeSet<>(Comparator.comparing(site -> issuedFile(site).toString()));
    known.addAll(inherited.sites());
    if (begun) {
      known.addAll(sites(issued, ".pem"));
    }
    for (SiteName site : known) {
      Optional<X509Certificate> newest =
          withInherited(site, readable(site)).stream().reduce((earlier, later) -> later);
      entries.add(
          newest
              .map(
                  own ->
                      new Entry(
                          site,
                          begun && isRevoked(new PeerIdentity.Site(site, own))
                              ? "revoked"
                              : clock.instant().isAfter(Certificates.end(own))
                                  ? "expired"
                                  : "valid",
                          own,
                          Certificates.end(own)))
              .orElse(new Entry(site, "damaged", null, null)));
    }
    for (SiteName site : begun ? sites(invitations, ".open") : List.<SiteName>of()) {
      invitation(site)
          .ifPresent(open -> entries.add(new Entry(site, "invited", null, open.expiry())));
    }
    return entries;
  }

  // ---- revocation ----

  /**
   * Revokes every key of a site, durably, and withdraws its invitation. {@link #publishRevocations}
   * then writes the list.
   *
   * @param unknownToo also if this register has never heard of the site
   */
  public void revoke(SiteName site, boolean unknownToo) {
    var unused =
        writing(
            () -> {
              if (!unknownToo
                  && inherited.certificates(site).isEmpty()
                  && Files.notExists(issuedFile(site))
                  && Files.notExists(invitationFile(site))) {
                List<String> known = sites(issued, ".pem").stream().map(SiteName::value).toList();
                throw refused(
                    "nothing was revoked: %s knows no site %s%s. If its certificate was issued elsewhere, pass --force"
                        .formatted(
                            directory,
                            site,
                            ClosestName.of(site.value(), known)
                                .map(name -> " (did you mean " + name + "?)")
                                .orElse("")));
              }
              mark(markOf(site));
              for (X509Certificate each : withInherited(site, certificates(site))) {
                mark(markOf(each.getPublicKey()));
              }
              return withdraw(site);
            });
  }

  /**
   * Whether a site's certificate is revoked; throws a {@link UserErrorException} when that cannot
   * be told.
   */
  public boolean isRevoked(PeerIdentity.Site site) {
    PublicKey key = site.certificate().getPublicKey();
    if (isRevoked(key)) {
      return true;
    }
    Path file = issuedFile(site.name());
    if (Files.notExists(file)) {
      return isMarked(markOf(site.name()));
    }
    byte[] all = PemFiles.read(file);
    byte[] own =
        PemFiles.pem(List.of(site.certificate())); // mostly the newest: then nothing is parsed
    return !Arrays.equals(all, Math.max(0, all.length - own.length), all.length, own, 0, own.length)
        && newest(site.name()).filter(known -> known.getPublicKey().equals(key)).isEmpty();
  }

  /** Whether a key is revoked. */
  public boolean isRevoked(PublicKey key) {
    return isMarked(markOf(key));
  }

  /** Changes whenever something is revoked. */
  public Set<String> revocations() {
    return names(revoked);
  }

  private boolean isMarked(Path mark) {
    if (Files.notExists(mark) && Files.isDirectory(revoked)) {
      return false;
    }
    return Files.exists(mark) || names(revoked).contains(mark.getFileName().toString());
  }

  private void requireNotRevoked(PublicKey key) {
    if (isRevoked(key)) {
      throw refused(
          "this key is revoked: the site deletes its "
              + CertificateFiles.SITE_KEY
              + " and asks again");
    }
  }

  private void mark(Path file) throws IOException {
    if (!Files.exists(file)) {
      Files.createFile(file);
    }
    DurableFiles.syncDirectory(revoked);
  }

  /** Writes the revocation list anew; returns its file. */
  public Path publishRevocations() {
    return writing(this::publish);
  }

  /** Writes the list if it is a day old or lacks a revocation, and forgets expired invitations. */
  public void keepUp() {
    var unused =
        writing(
            () -> {
              dropExpiredInvitations();
              Path file = directory.resolve(CertificateFiles.CRL);
              Instant written =
                  Files.exists(file) ? Files.getLastModifiedTime(file).toInstant() : Instant.EPOCH;
              return written.isBefore(clock.instant().minus(Duration.ofDays(1)))
                      || written.isBefore(Files.getLastModifiedTime(revoked).toInstant())
                  ? publish()
                  : file;
            });
  }

  private Path publish() throws IOException {
    Map<BigInteger, Instant> serials = new TreeMap<>();
    for (SiteName site : sites(issued, ".pem")) {
      for (X509Certificate each : readable(site)) {
        if (isRevoked(each.getPublicKey())) {
          serials.put(
              each.getSerialNumber(),
              Files.getLastModifiedTime(markOf(each.getPublicKey())).toInstant());
        }
      }
    }
    Path file = directory.resolve(CertificateFiles.CRL);
    DurableFiles.write(
        file, PemFiles.pem("X509 CRL", maker().revocations(issuer(), serials, CRL_LIFE)));
    return file;
  }

  // ---- the directory ----

  private Path invitationFile(SiteName site) {
    return invitations.resolve(site + ".open");
  }

  private Path issuedFile(SiteName site) {
    return issued.resolve(site + ".pem");
  }

  private Path markOf(SiteName site) {
    return revoked.resolve(site + ".site");
  }

  private Path markOf(PublicKey key) {
    return revoked.resolve(Certificates.fingerprint(key) + ".key");
  }

  private CertificateIssuer maker() {
    return new CertificateIssuer(new SecureRandom(), clock, Validity.DEFAULT);
  }

  /** Throws a {@link UserErrorException} unless certificates can be issued now. */
  void requireIssuer() {
    var unused = writing(this::issuer);
  }

  /** {@code revoked} comes last: with it the register {@link #exists}. */
  private void createFolders() throws IOException {
    for (Path each : List.of(invitations, issued, revoked)) {
      DurableFiles.createOwnerOnlyDirectories(each);
    }
  }

  /** A key that a crash left without its certificate has signed nothing, and is replaced. */
  private void addIssuer() {
    if (Files.notExists(rootKey)) {
      throw failed(
          ("%s has no issuer of sites yet, and %s is missing: the root's key is needed once,"
                  + " by `tributary certs issue --dir %1$s --coordinator --root-key FILE`")
              .formatted(directory, rootKey));
    }
    Issued made =
        maker().issuer(Issued.read(directory.resolve(CertificateFiles.ROOT), rootKey, clock));
    try {
      DurableFiles.writeOwnerOnly(
          directory.resolve(CertificateFiles.ISSUER_KEY),
          PemFiles.pem("PRIVATE KEY", made.key().getEncoded()));
      DurableFiles.write(
          directory.resolve(CertificateFiles.ISSUER), PemFiles.pem(List.of(made.certificate())));
      issuer = made;
      var unused = publish();
    } catch (IOException e) {
      throw unwritable(e);
    }
  }

  /** Folders that root made would shut the owner's coordinator out, and so every site. */
  private void requireOwner() {
    try {
      String owner = Files.getOwner(directory.resolve(CertificateFiles.ROOT)).getName();
      if ("root".equals(System.getProperty("user.name")) && !owner.equals("root")) {
        throw failed(
            ("%s belongs to user %s, who could not read what root writes there:"
                    + " put `runuser -u %2$s --` before this command")
                .formatted(directory, owner));
      }
    } catch (IOException e) {
      throw unwritable(e);
    }
  }

  private Issued issuer() {
    if (issuer == null && awaitsIssuer()) {
      addIssuer();
    }
    if (issuer == null) {
      issuer =
          Issued.read(
              directory.resolve(CertificateFiles.ISSUER),
              directory.resolve(CertificateFiles.ISSUER_KEY),
              clock);
    }
    return issuer;
  }

  static List<SiteName> sites(Path folder, String ending) {
    return names(folder).stream()
        .filter(name -> name.endsWith(ending))
        .flatMap(
            name -> SiteName.ifValid(name.substring(0, name.length() - ending.length())).stream())
        .toList();
  }

  private static Set<String> names(Path folder) {
    try (Stream<Path> files = Files.list(folder)) {
      return files
          .map(file -> file.getFileName().toString())
          .collect(Collectors.toCollection(TreeSet::new));
    } catch (IOException | UncheckedIOException e) {
      throw failed(
          "%s cannot be read (%s): check its permissions, or restore it from a backup"
              .formatted(folder, OneLine.of(e)),
          e);
    }
  }

  private interface Change<T> {
    T make() throws IOException;
  }

  private <T> T writing(Change<T> change) {
    if (awaitsIssuer()) {
      requireOwner();
    } else if (!exists()) {
      throw failed(
          "%s has no %s: name the directory that `tributary certs init` made, by --dir"
              .formatted(directory, CertificateFiles.ISSUER));
    }
    synchronized (WRITER) {
      try (FileChannel lock =
          FileChannel.open(
              directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
        for (long waited = 0; lock.tryLock() == null; waited += LOCK_POLL_MILLIS) {
          if (waited > LOCK_WAIT_MILLIS) {
            throw failed(
                "another process has held %s for %d ms: end it, and try again"
                    .formatted(directory.resolve("lock"), LOCK_WAIT_MILLIS));
          }
          LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(LOCK_POLL_MILLIS));
        }
        if (!exists()) {
          createFolders();
        }
        return change.make();
      } catch (IOException e) {
        throw unwritable(e);
      }
    }
  }

  private UserErrorException unwritable(IOException e) {
    return failed(
        "%s cannot be written (%s): check its permissions and its disk"
            .formatted(directory, OneLine.of(e)),
        e);
  }
}
