package io.tributary.certs;

import static io.tributary.common.config.UserErrorException.failed;

import io.tributary.certs.CertificateIssuer.Issued;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.DurableFiles.Access;
import io.tributary.common.store.DurableFiles.Entry;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.PemFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsMaterial;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/**
 * A federation's own certificate authority, kept in one directory: what {@code tributary certs}
 * runs and what the demo uses.
 *
 * <pre>
 * DIRECTORY/ca.pem  ca-key.pem               the root; its key may be kept elsewhere
 *           issuer.pem -key.pem            issues for sites: see {@link SiteRegister}
 *           coordinator.pem  -key.pem        the coordinator's TLS identity
 *           receipts.pem  -key.pem           what the coordinator signs receipts with
 *           sites/NAME/site.pem  -key.pem  ca.pem   all that site NAME gets
 * </pre>
 *
 * <p>Every call checks all its targets before it writes the first, and writes all temporary files
 * before it renames the first: it takes effect whole or, short of a crash between two renames, not
 * at all. Keys are unencrypted PKCS#8, created with mode 0600; directories made here have 0700.
 */
public final class CertificateAuthority {
  /** More would make a certificate too long for a handshake. */
  private static final int MAX_STUDIES = 64;

  private final Path directory;
  private final Clock clock;
  private final CertificateIssuer issuer;
  private final Validity validity;
  private final Path rootKey;
  private final SiteRegister register;

  /**
   * Names an authority; nothing is read or written yet.
   *
   * @param directory where it lives
   * @param clock gives the validity periods
   * @param validity how long what it issues lives
   */
  public CertificateAuthority(Path directory, Clock clock, Validity validity) {
    this(directory, directory.resolve(CertificateFiles.ROOT_KEY), clock, validity);
  }

  /**
   * The same with the root's key in another place; only {@link #init} and {@link #renewCoordinator}
   * need it, and an authority that has no issuer yet.
   */
  public CertificateAuthority(Path directory, Path rootKey, Clock clock, Validity validity) {
    this.directory = directory;
    this.rootKey = rootKey;
    this.validity = validity;
    this.register = new SiteRegister(directory, rootKey, clock);
    this.clock = clock;
    this.issuer = new CertificateIssuer(new SecureRandom(), clock, validity);
  }

  /**
   * Makes an authority for a coordinator on this machine, by the system's clock and with the usual
   * validity: see {@link #init}.
   *
   * @param directory where it lives; must not hold one yet
   */
  public static CertificateAuthority local(Path directory) {
    CertificateAuthority authority =
        new CertificateAuthority(directory, Clock.systemUTC(), Validity.DEFAULT);
    var unused = authority.init(HostNames.LOCAL, false);
    return authority;
  }

  /**
   * Makes a root, the issuer of sites, a coordinator certificate and a receipt-signing certificate.
   *
   * @param hosts the names and addresses sites will dial
   * @param force whether existing files may be replaced; every certificate the old root issued
   *     becomes worthless then
   * @return the files written
   * @throws UserErrorException REFUSED when a file exists and {@code force} is false; FAILED when
   *     the directory cannot be written
   */
  public List<Path> init(HostNames hosts, boolean force) {
    List<Path> targets =
        under(
            directory,
            CertificateFiles.COORDINATOR_KEY,
            CertificateFiles.RECEIPTS_KEY,
            CertificateFiles.ROOT,
            CertificateFiles.COORDINATOR,
            CertificateFiles.RECEIPTS,
            CertificateFiles.ISSUER_KEY,
            CertificateFiles.ISSUER);
    targets.add(0, rootKey);
    requireWritable(
        targets,
        force,
        "--force would replace the root, and every certificate that it has issued would be"
            + " worthless: each site would need new files. To renew the coordinator's alone, or for"
            + " another host, use `tributary certs issue --coordinator`; for another federation"
            + " choose another directory");
    Issued root = issuer.root();
    Issued coordinator = issuer.coordinator(root, hosts);
    Issued receipts = issuer.receipts(root);
    Issued intermediate = issuer.issuer(root);
    List<Path> written =
        write(
            List.of(
                key(targets.get(0), root.key()),
                key(targets.get(1), coordinator.key()),
                key(targets.get(2), receipts.key()),
                certificate(targets.get(3), root.certificate()),
                certificate(targets.get(4), coordinator.certificate()),
                certificate(targets.get(5), receipts.certificate()),
                key(targets.get(6), intermediate.key()),
                certificate(targets.get(7), intermediate.certificate())));
    register.begin(intermediate);
    return written;
  }

  /**
   * Renews what the coordinator uses, each with a new key: its TLS certificate and the receipt
   * signer's, which expire together. The root stays, and so does what every site has.
   *
   * @param hosts the names and addresses sites will dial
   * @return the files written
   * @throws UserErrorException FAILED when the authority is missing, unreadable or out of date, or
   *     the directory cannot be written
   */
  public List<Path> renewCoordinator(HostNames hosts) {
    List<Path> targets =
        under(
            directory,
            CertificateFiles.COORDINATOR_KEY,
            CertificateFiles.RECEIPTS_KEY,
            CertificateFiles.COORDINATOR,
            CertificateFiles.RECEIPTS);
    Issued root = readRoot();
    requireWritable(targets, true, "");
    if (register.awaitsIssuer()) {
      register.requireIssuer(); // while the root's key is at hand
    }
    Issued coordinator = issuer.coordinator(root, hosts);
    Issued receipts = issuer.receipts(root);
    return write(
        List.of(
            key(targets.get(0), coordinator.key()),
            key(targets.get(1), receipts.key()),
            certificate(targets.get(2), coordinator.certificate()),
            certificate(targets.get(3), receipts.certificate())));
  }

  /**
   * Returns the names and addresses in the coordinator's present certificate.
   *
   * @throws UserErrorException FAILED when there is none that can be read
   */
  public HostNames coordinatorHosts() {
    return HostNames.of(
        PemFiles.certificates(directory.resolve(CertificateFiles.COORDINATOR)).get(0));
  }

  /**
   * Issues a site's certificate into {@code DIRECTORY/sites/NAME}.
   *
   * @throws UserErrorException as {@link #issueSite(SiteName, Path, boolean)}
   */
  public List<Path> issueSite(SiteName site, boolean force) {
    return issueSite(site, siteDirectory(site), force);
  }

  /**
   * Issues a site's certificate. The directory holds all that the site needs and nothing that it
   * must not have.
   *
   * @param outDirectory where the files go; made if missing
   * @param force whether existing files may be replaced; the site's earlier key is revoked
   * @return the files written
   * @throws UserErrorException REFUSED when a file exists and {@code force} is false; FAILED when
   *     the authority is missing, unreadable or out of date, or the directory cannot be written
   */
  public List<Path> issueSite(SiteName site, Path outDirectory, boolean force) {
    // An inherited authority keeps its usual life: its sites may run clients that cannot renew.
    Duration life =
        validity.equals(Validity.DEFAULT) && register.isInherited()
            ? validity.leaf()
            : validity.site();
    return issue(
        outDirectory,
        CertificateFiles.SITE_KEY,
        CertificateFiles.SITE,
        force,
        key -> register.sign(site, key, life));
  }

  /**
   * Makes a person's directory. Nothing renews it, so it lives as long as the coordinator's
   * certificate.
   *
   * @param kind {@code operator}, {@code auditor} or {@code steward/SITE}
   */
  public List<Path> issuePerson(String kind, SiteName name, Path outDirectory, boolean force) {
    return issuePersonWith(kind, name, Set.of(), outDirectory, force);
  }

  /** The same for a person who may touch only the jobs of some studies, at least one. */
  public List<Path> issuePerson(
      String kind, SiteName name, Set<String> studies, Path outDirectory, boolean force) {
    if (studies.isEmpty() || studies.size() > MAX_STUDIES) {
      throw UserErrorException.usage(
          "%d studies are named, but a limit has 1 to %d".formatted(studies.size(), MAX_STUDIES));
    }
    for (String study : studies) {
      if (SiteName.ifValid(study).isEmpty()) {
        throw UserErrorException.usage(
            "the study \"%s\" is not valid: use 1 to 63 of a-z 0-9 . _ - and begin with a letter or a digit"
                .formatted(OneLine.of(study)));
      }
    }
    return issuePersonWith(kind, name, studies, outDirectory, force);
  }

  private List<Path> issuePersonWith(
      String kind, SiteName name, Set<String> studies, Path outDirectory, boolean force) {
    return issue(
        outDirectory,
        CertificateFiles.PERSON_KEY,
        CertificateFiles.PERSON,
        force,
        key -> register.signPerson(kind, name, studies, key, validity.leaf()));
  }

  private List<Path> issue(
      Path outDirectory,
      String keyFile,
      String chainFile,
      boolean force,
      Function<PublicKey, List<X509Certificate>> sign) {
    List<Path> targets = under(outDirectory, keyFile, chainFile, CertificateFiles.ROOT);
    requireElsewhere(outDirectory);
    requireWritable(targets, force, "choose another directory, or pass --force to replace them");
    X509Certificate root = TlsMaterial.loadRoot(directory.resolve(CertificateFiles.ROOT));
    KeyPair pair = CertificateIssuer.siteKey();
    // Signed when its file is open: a directory that cannot be written must not cost a site its
    // key.
    Entry chain =
        new Entry(
            targets.get(1),
            Access.SHARED,
            out -> out.write(PemFiles.pem(sign.apply(pair.getPublic()))));
    register.requireIssuer();
    return write(
        List.of(key(targets.get(0), pair.getPrivate()), chain, certificate(targets.get(2), root)));
  }

  /** Returns where {@link #issueSite(SiteName, boolean)} puts a site's files. */
  public Path siteDirectory(SiteName site) {
    return directory.resolve(CertificateFiles.SITES_DIRECTORY).resolve(site.value());
  }

  private Issued readRoot() {
    Path file = directory.resolve(CertificateFiles.ROOT);
    if (Files.exists(file) && Files.notExists(rootKey)) {
      throw failed(rootKey + " is missing: this needs the root's key; name its file by --root-key");
    }
    return Issued.read(file, rootKey, clock);
  }

  private static List<Path> under(Path directory, String... names) {
    List<Path> paths = new ArrayList<>();
    for (String name : names) {
      paths.add(directory.resolve(name));
    }
    return paths;
  }

  /** Whoever hands that directory to a site would hand it the root's key. */
  private void requireElsewhere(Path outDirectory) {
    if (real(outDirectory).equals(real(directory))) {
      throw new UserErrorException(
          Kind.REFUSED,
          "site files would go into the authority's own directory "
              + directory
              + ": choose another directory for the site");
    }
  }

  /** The same path for the same directory, also behind links; as written while there is none. */
  private static Path real(Path directory) {
    try {
      return directory.toRealPath();
    } catch (IOException e) {
      return directory.toAbsolutePath().normalize();
    }
  }

  private static void requireWritable(List<Path> targets, boolean force, String advice) {
    List<String> existing = new ArrayList<>();
    for (Path target : targets) {
      if (Files.exists(target, LinkOption.NOFOLLOW_LINKS)) {
        if (!force) {
          existing.add(target.toString());
        } else if (!Files.isRegularFile(target, LinkOption.NOFOLLOW_LINKS)) {
          throw new UserErrorException(
              Kind.REFUSED, target + " is not a regular file: remove it or choose another place");
        }
      }
    }
    if (!existing.isEmpty()) {
      throw new UserErrorException(
          Kind.REFUSED, "would overwrite " + String.join(", ", existing) + ": " + advice);
    }
  }

  private static List<Path> write(List<Entry> entries) {
    List<Path> written = new ArrayList<>();
    try {
      for (Entry entry : entries) {
        DurableFiles.createOwnerOnlyDirectories(entry.target().toAbsolutePath().getParent());
        written.add(entry.target());
      }
      DurableFiles.writeAll(entries);
    } catch (IOException e) {
      throw failed(
          "certificates cannot be written ("
              + OneLine.of(e)
              + "): choose a directory that you may write to",
          e);
    }
    return written;
  }

  private static Entry key(Path target, PrivateKey key) {
    byte[] pem = PemFiles.pem("PRIVATE KEY", key.getEncoded());
    return new Entry(target, Access.OWNER_ONLY, out -> out.write(pem));
  }

  private static Entry certificate(Path target, X509Certificate certificate) {
    return new Entry(target, Access.SHARED, out -> out.write(PemFiles.pem(List.of(certificate))));
  }
}
