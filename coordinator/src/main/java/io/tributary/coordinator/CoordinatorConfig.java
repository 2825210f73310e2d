package io.tributary.coordinator;

import io.tributary.certs.HostNames;
import io.tributary.common.access.SignOnChecks;
import io.tributary.common.audit.Audit;
import io.tributary.common.audit.EventCommand;
import io.tributary.common.config.Checks;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.HttpsConfig;
import io.tributary.common.config.SignOnConfig;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.system.HostLibraries;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.CertificateRole;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.wire.Route;
import io.tributary.common.wire.TrustedProxies;
import io.tributary.common.wire.WireLimits;
import io.tributary.coordinator.job.Pace;
import io.tributary.coordinator.scheduling.CoordinatorCore;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.util.List;

/**
 * How a coordinator process runs; what it trains is the job's business. Read from YAML by the
 * strict reader, relative paths being relative to the file.
 *
 * @param listen where sites connect
 * @param home state directory
 * @param tls who the coordinator is and whom it trusts
 * @param admin where the admin API listens, always on loopback
 * @param limits bounds that deployments may change
 * @param spool what happens to updates on disk
 * @param onEvent runs when a job waits for a person, ends or fails; or null
 * @param syslog host and port that get the audit's lines too; or null
 * @param ingress where sites connect through an HTTPS reverse proxy; or null
 */
public record CoordinatorConfig(
    Listen listen,
    String home,
    TlsFiles tls,
    Admin admin,
    Limits limits,
    Spool spool,
    EventCommand onEvent,
    String syslog,
    Ingress ingress) {
  /** Where this coordinator writes down who did what. */
  public Audit audit(Clock clock) {
    return new Audit(Path.of(home), onEvent, syslog, clock);
  }

  /** Checks presence and fills defaults. */
  public CoordinatorConfig {
    listen = listen == null ? new Listen(null, null) : listen;
    required("home", home);
    required("tls", tls);
    admin = admin == null ? new Admin(null, null, null) : admin;
    limits = limits == null ? Limits.DEFAULT : limits;
    spool = spool == null ? Spool.DEFAULT : spool;
  }

  /**
   * Where sites connect.
   *
   * @param host address to listen on; default 0.0.0.0
   * @param port default 7443; 0 takes a free one, see {@code endpoint.json} in the home
   */
  public record Listen(String host, Integer port) {
    /** Fills defaults and checks the port. */
    public Listen {
      host = host == null ? "0.0.0.0" : host;
      port = port == null ? Route.USUAL_PORT : port;
      Checks.range("listen.port", port, 0, 65_535);
    }
  }

  /**
   * Where a reverse proxy hands over the WebSockets of sites, in plain HTTP.
   *
   * @param url what sites dial: {@code https://HOST[:PORT][/PATH]}
   * @param host address to listen on; default 127.0.0.1
   * @param port default 7446
   * @param proxies addresses or CIDR ranges from which the proxy connects. Loopback is the default
   *     if the host is loopback; otherwise they must be stated
   */
  public record Ingress(String url, String host, Integer port, List<String> proxies) {
    private static final int USUAL_PORT = 7446;

    /** Fills defaults and checks the values. */
    public Ingress {
      required("ingress.url", url);
      url = Route.toIngress("ingress.url", url).address();
      host = host == null ? "127.0.0.1" : host;
      port = port == null ? USUAL_PORT : port;
      Checks.range("ingress.port", port, 1, 65_535);
      if (proxies == null ? !HostNames.LOCAL.cover(host) : proxies.isEmpty()) {
        throw new IllegalArgumentException(
            "ingress.proxies is missing: list the addresses from which the reverse proxy connects to %s, because only it may say who calls"
                .formatted(host));
      }
      proxies = proxies == null ? TrustedProxies.LOOPBACK : proxies;
      var unusedChecked = new TrustedProxies(proxies);
      proxies = List.copyOf(proxies);
    }

    /** Inside the WebSocket, sites check the coordinator's certificate against the URL's host. */
    void requireHostIn(X509Certificate certificate) {
      String dialled = Route.to(url).host();
      HostNames named = new HostNames(Certificates.hosts(certificate));
      if (!named.cover(dialled)) {
        throw UserErrorException.usage(
            "ingress.url has the host %s, but the coordinator's certificate is for %s: add it by `tributary certs issue --coordinator --host %1$s`"
                .formatted(dialled, String.join(", ", named.values())));
      }
    }
  }

  /**
   * TLS files: either a directory of {@code tributary certs init}, or three files and, if they do
   * not stand beside the certificate, those of the receipt signer.
   *
   * @param directory with the certificates and keys of coordinator and receipt signer and the root
   * @param certificate the coordinator's certificate chain, PEM
   * @param key its private key, PEM
   * @param ca the root that sites' certificates must come from, PEM
   * @param receiptsCertificate the receipt signer's certificate, PEM; default: {@code receipts.pem}
   *     beside the certificate
   * @param receiptsKey its private key, PEM; default: {@code receipts-key.pem} beside the
   *     certificate
   * @param requirePostQuantum whether a site without the hybrid key exchange is refused; default
   *     false
   */
  public record TlsFiles(
      String directory,
      String certificate,
      String key,
      String ca,
      String receiptsCertificate,
      String receiptsKey,
      Boolean requirePostQuantum) {
    /** The files of a directory that {@code tributary certs init} made. */
    public static TlsFiles in(String directory) {
      return new TlsFiles(directory, null, null, null, null, null, null);
    }

    /** Checks that exactly one form is stated, and whole. */
    public TlsFiles {
      requirePostQuantum = Boolean.TRUE.equals(requirePostQuantum);
      boolean any = certificate != null || key != null || ca != null;
      boolean all = certificate != null && key != null && ca != null;
      if (directory == null ? !all : any) {
        throw new IllegalArgumentException(
            "tls needs either tls.directory, or tls.certificate, tls.key and tls.ca");
      }
      if ((receiptsCertificate == null) != (receiptsKey == null)
          || (directory != null && receiptsKey != null)) {
        throw new IllegalArgumentException(
            "tls.receipts-certificate and tls.receipts-key go together, with tls.certificate: leave"
                + " both out if receipts.pem and receipts-key.pem stand beside the certificate, and"
                + " with tls.directory");
      }
    }

    /** What they prove of the coordinator, or of its receipt signer. */
    TlsMaterial load(CertificateRole role, Clock clock) {
      return role == CertificateRole.RECEIPTS
          ? TlsMaterial.load(role, receiptsCertificateFile(), receiptsKeyFile(), rootFile(), clock)
          : TlsMaterial.load(
              role,
              file(certificate, CertificateFiles.COORDINATOR),
              file(key, CertificateFiles.COORDINATOR_KEY),
              rootFile(),
              clock);
    }

    /** The receipt signer's certificate. */
    Path receiptsCertificateFile() {
      return file(receiptsCertificate, CertificateFiles.RECEIPTS);
    }

    /** The receipt signer's private key. */
    Path receiptsKeyFile() {
      return file(receiptsKey, CertificateFiles.RECEIPTS_KEY);
    }

    /** Where invitations and revocations are: beside the coordinator's certificate. */
    public Path authority() {
      return file(certificate, CertificateFiles.COORDINATOR).toAbsolutePath().getParent();
    }

    /** The federation's root. */
    public Path rootFile() {
      return file(ca, CertificateFiles.ROOT);
    }

    /** As stated, or by its usual name in the directory or beside the certificate. */
    private Path file(String stated, String name) {
      if (stated != null) {
        return Path.of(stated);
      }
      return directory != null
          ? Path.of(directory).resolve(name)
          : Path.of(certificate).resolveSibling(name);
    }
  }

  /**
   * The admin API.
   *
   * @param port on loopback; default 7444; 0 takes a free one
   * @param https the page for other machines; or null
   * @param signOn single sign-on at the page; or null
   */
  public record Admin(Integer port, HttpsConfig https, SignOnConfig signOn) {

    Admin resolvedAgainst(Path directory) {
      return new Admin(
          port,
          https == null ? null : https.resolvedAgainst(directory),
          signOn == null ? null : signOn.resolvedAgainst(directory));
    }

    /** Fills the default and checks the port. */
    public Admin {
      port = port == null ? 7444 : port;
      Checks.range("admin.port", port, 0, 65_535);
      if (signOn != null) {
        SignOnChecks.atCoordinator(signOn, port, https);
      }
    }
  }

  /**
   * Bounds.
   *
   * @param maxConnections most sites connected at once; default 4096
   * @param maxBlobBytes largest model or update; default 8 GiB
   * @param idleTimeoutMillis a site that sends nothing for so long is gone; default 30 seconds
   * @param retryPauseMillis pause before an aborted round's next attempt; default 1 second
   * @param aggregationLimitMillis longest time to fold and publish; default 1 hour
   * @param maxRunningJobs most jobs that run side by side; default 1
   * @param maxQueuedJobs most jobs that wait; default 100
   */
  public record Limits(
      Integer maxConnections,
      Long maxBlobBytes,
      Long idleTimeoutMillis,
      Long retryPauseMillis,
      Long aggregationLimitMillis,
      Integer maxRunningJobs,
      Integer maxQueuedJobs) {
    /** Most jobs side by side: each holds a model's accumulators while it folds. */
    public static final int MOST_RUNNING_JOBS = 8;

    private static final int MOST_QUEUED_JOBS = 10_000;

    /** Nothing stated. */
    public static final Limits DEFAULT = new Limits(null, null, null, null, null, null, null);

    private static final int HEARTBEATS_PER_TIMEOUT = 6;

    /** Fills defaults and checks every bound. */
    public Limits {
      WireLimits wire = WireLimits.DEFAULT;
      maxConnections = maxConnections == null ? wire.maxConnections() : maxConnections;
      Checks.range("limits.max-connections", maxConnections, 1, 65_536);
      maxBlobBytes = maxBlobBytes == null ? wire.maxBlobBytes() : maxBlobBytes;
      Checks.range("limits.max-blob-bytes", maxBlobBytes, 1, 1L << 40);
      idleTimeoutMillis = idleTimeoutMillis == null ? wire.idleTimeoutMillis() : idleTimeoutMillis;
      Checks.range("limits.idle-timeout-millis", idleTimeoutMillis, 1_000, 600_000);
      retryPauseMillis =
          retryPauseMillis == null ? Pace.DEFAULT.retryPauseMillis() : retryPauseMillis;
      Checks.range("limits.retry-pause-millis", retryPauseMillis, 0, 3_600_000);
      aggregationLimitMillis =
          aggregationLimitMillis == null
              ? Pace.DEFAULT.aggregationLimitMillis()
              : aggregationLimitMillis;
      Checks.range(
          "limits.aggregation-limit-millis", aggregationLimitMillis, 1_000, 7L * 86_400_000);
      CoordinatorCore.Options standard = CoordinatorCore.Options.DEFAULT;
      maxRunningJobs = maxRunningJobs == null ? standard.maxRunningJobs() : maxRunningJobs;
      Checks.range("limits.max-running-jobs", maxRunningJobs, 1, MOST_RUNNING_JOBS);
      maxQueuedJobs = maxQueuedJobs == null ? standard.maxQueuedJobs() : maxQueuedJobs;
      Checks.range("limits.max-queued-jobs", maxQueuedJobs, 1, MOST_QUEUED_JOBS);
    }

    /** The wire's bounds with these in place of its own. */
    public WireLimits wire() {
      WireLimits wire = WireLimits.DEFAULT;
      return new WireLimits(
          wire.maxControlFrameBytes(),
          wire.maxHelloFrameBytes(),
          wire.chunkBytes(),
          wire.maxChunkBytes(),
          maxBlobBytes,
          wire.maxChunksPerBlob(),
          wire.handshakeTimeoutMillis(),
          Math.min(wire.heartbeatIntervalMillis(), idleTimeoutMillis / HEARTBEATS_PER_TIMEOUT),
          idleTimeoutMillis,
          wire.closeTimeoutMillis(),
          wire.outboundHighWaterBytes(),
          wire.outboundLowWaterBytes(),
          wire.maxPendingControlBytes(),
          wire.maxTransfersPerConnection(),
          maxConnections,
          Math.min(wire.maxConcurrentHandshakes(), maxConnections));
    }

    /** The job's pace with these in place of its own. */
    public Pace pace() {
      return new Pace(Pace.DEFAULT.gatherMillis(), retryPauseMillis, aggregationLimitMillis);
    }
  }

  /**
   * What happens to updates on disk.
   *
   * @param keep whether the updates of published rounds are kept, for {@code tributary log replay};
   *     default: they are erased
   * @param encrypt whether updates on disk are encrypted, with a key of their round's own that is
   *     destroyed with the round; default: they are not
   * @param wrappingKey file of the key that the rounds' keys are wrapped with; {@code tributary
   *     coordinator new-wrapping-key} makes one
   */
  public record Spool(Boolean keep, Boolean encrypt, String wrappingKey) {
    /** Erased with their round, not encrypted. */
    public static final Spool DEFAULT = new Spool(null, null, null);

    /** Fills defaults and checks that a key is stated exactly when one is needed. */
    public Spool {
      keep = keep != null && keep;
      encrypt = encrypt != null && encrypt;
      if (encrypt && wrappingKey == null) {
        throw new IllegalArgumentException(
            "spool.encrypt is true but spool.wrapping-key is missing: make one with `tributary"
                + " coordinator new-wrapping-key --out FILE` and name FILE");
      }
      if (!encrypt && wrappingKey != null) {
        throw new IllegalArgumentException(
            "spool.wrapping-key is set but spool.encrypt is not true: set both or neither");
      }
    }
  }

  /**
   * A coordinator in a program of one's own, on free ports of loopback.
   *
   * @param certificates directory that {@code tributary certs init} or its library made
   * @param home state directory
   */
  public static CoordinatorConfig local(Path certificates, Path home) {
    return builder()
        .listen(new Listen("127.0.0.1", 0))
        .home(home.toString())
        .tls(TlsFiles.in(certificates.toString()))
        .admin(new Admin(0, null, null))
        .build();
  }

  /** The same, keeping the updates of published rounds. */
  public CoordinatorConfig withKeptSpools() {
    return new CoordinatorConfig(
        listen,
        home,
        tls,
        admin,
        limits,
        new Spool(true, spool.encrypt(), spool.wrappingKey()),
        onEvent,
        syslog,
        ingress);
  }

  /**
   * Reads a configuration file.
   *
   * @throws io.tributary.common.config.UserErrorException naming file, key, value and what to do
   */
  public static CoordinatorConfig read(Path file) {
    HostLibraries.requireForCoordinator();
    Path folder = file.toAbsolutePath().getParent();
    CoordinatorConfig stated = ConfigReader.readYaml(file, CoordinatorConfig.class);
    try {
      return stated.resolvedAgainst(folder);
    } catch (IllegalArgumentException e) {
      throw new UserErrorException(UserErrorException.Kind.USAGE, file + ": " + e.getMessage(), e);
    }
  }

  private CoordinatorConfig resolvedAgainst(Path folder) {
    TlsFiles resolved =
        new TlsFiles(
            resolve("tls.directory", folder, tls.directory()),
            resolve("tls.certificate", folder, tls.certificate()),
            resolve("tls.key", folder, tls.key()),
            resolve("tls.ca", folder, tls.ca()),
            resolve("tls.receipts-certificate", folder, tls.receiptsCertificate()),
            resolve("tls.receipts-key", folder, tls.receiptsKey()),
            tls.requirePostQuantum());
    return new CoordinatorConfig(
        listen,
        resolve("home", folder, home),
        resolved,
        admin.resolvedAgainst(folder),
        limits,
        new Spool(
            spool.keep(),
            spool.encrypt(),
            resolve("spool.wrapping-key", folder, spool.wrappingKey())),
        onEvent == null ? null : onEvent.resolvedAgainst(folder),
        syslog,
        ingress);
  }

  private static String resolve(String key, Path folder, String path) {
    try {
      return path == null ? null : folder.resolve(path).normalize().toString();
    } catch (InvalidPathException e) {
      // Its own message would repeat the very characters that no path may have.
      throw new IllegalArgumentException(
          key + " is not a path (" + e.getReason() + "): give one without that", e);
    }
  }

  private static void required(String key, Object value) {
    if (value == null) {
      throw new IllegalArgumentException(key + " is missing: the configuration must set it");
    }
  }

  /** Returns a builder, whose callers need no change when this record gets another component. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Sets the components of {@link CoordinatorConfig} by name. A key that is not set gets the
   * default that it has in a file.
   */
  public static final class Builder {
    private Listen listen;
    private String home;
    private TlsFiles tls;
    private Admin admin;
    private Limits limits;
    private Spool spool;
    private EventCommand onEvent;
    private String syslog;
    private Ingress ingress;

    private Builder() {}

    public Builder listen(Listen listen) {
      this.listen = listen;
      return this;
    }

    public Builder home(String home) {
      this.home = home;
      return this;
    }

    public Builder tls(TlsFiles tls) {
      this.tls = tls;
      return this;
    }

    public Builder admin(Admin admin) {
      this.admin = admin;
      return this;
    }

    public Builder limits(Limits limits) {
      this.limits = limits;
      return this;
    }

    public Builder spool(Spool spool) {
      this.spool = spool;
      return this;
    }

    /** Sets the shell command, which runs in the working directory. */
    public Builder onEvent(String command) {
      this.onEvent = command == null ? null : EventCommand.of(command);
      return this;
    }

    public Builder syslog(String syslog) {
      this.syslog = syslog;
      return this;
    }

    public Builder ingress(Ingress ingress) {
      this.ingress = ingress;
      return this;
    }

    /** Makes the record, with the checks of its constructor. */
    public CoordinatorConfig build() {
      return new CoordinatorConfig(
          listen, home, tls, admin, limits, spool, onEvent, syslog, ingress);
    }
  }
}
