package io.tributary.coordinator.sites;

import com.google.protobuf.ByteString;
import io.tributary.certs.SigningRequest;
import io.tributary.certs.SiteRegister;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.PeerIdentity;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.Registrar;
import io.tributary.common.wire.WireServer;
import io.tributary.common.wire.v1.CertificateAnswer;
import io.tributary.common.wire.v1.CertificateRequest;
import io.tributary.common.wire.v1.RefusalCode;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the {@link SiteRegister} to the wire: enrols, renews, cuts off what is revoked, and warns
 * of expiries. Signing has a thread of its own, so that it holds up neither a round nor a
 * revocation.
 */
public final class CertificateDesk implements Registrar, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CertificateDesk.class);
  private static final long STOP_TIMEOUT_MILLIS = 10_000;

  /** How often the register is asked for new revocations. */
  private static final long WATCH_MILLIS = 200;

  private static final long UPKEEP_HOURS = 12;
  private static final int MAX_WAITING_REQUESTS = 256;
  private static final ThreadFactory THREADS = Daemons.named("coordinator-certificates");

  private final SiteRegister register;
  private volatile boolean registered;
  private final List<X509Certificate> own;
  private final Clock clock;
  private final Audit audit;
  private final AtomicLong untold = new AtomicLong(); // strangers
  private final ScheduledExecutorService watching = Executors.newScheduledThreadPool(2, THREADS);
  private final ExecutorService signing =
      new ThreadPoolExecutor(
          1, 1, 0, TimeUnit.SECONDS, new ArrayBlockingQueue<>(MAX_WAITING_REQUESTS), THREADS);
  private final AtomicReference<String> lastTrouble = new AtomicReference<>();
  private Set<String> revocations; // the watching task's

  /**
   * Opens the register of a directory, if it has one.
   *
   * @param own certificates of whose expiry the operator is warned
   * @throws UserErrorException when it is not known who is revoked
   */
  public CertificateDesk(Path directory, List<X509Certificate> own, Clock clock, Audit audit) {
    this.audit = audit;
    this.register = new SiteRegister(directory, clock);
    this.registered = register.exists();
    this.revocations = registered ? register.revocations() : Set.of();
    this.own = own;
    this.clock = clock;
    if (!register.canIssue()) {
      LOG.warn(
          "{} has no {}: sites can neither join nor renew their certificates here",
          directory,
          CertificateFiles.ISSUER_KEY);
    }
  }

  /** Begins to watch; {@code cut} hears of each site whose connection is closed. */
  public void watch(WireServer wire, Consumer<SiteName> cut) {
    var unused =
        watching.scheduleWithFixedDelay(
            () -> guarded(this::keepUp), 0, UPKEEP_HOURS, TimeUnit.HOURS);
    if (registered || register.isInherited()) {
      Runnable look =
          () -> {
            Set<String> now = registered() ? register.revocations() : Set.of();
            if (!now.equals(revocations)) {
              wire.checkAgain().forEach(cut);
              revocations = now;
            }
          };
      var unusedToo =
          watching.scheduleWithFixedDelay(
              () -> guarded(look), 0, WATCH_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  /** A register may be begun while the coordinator runs. One that vanishes still counts. */
  private boolean registered() {
    if (!registered && register.exists()) {
      registered = true;
    }
    return registered;
  }

  /**
   * Returns the sites with a certificate or an invitation; none if the register cannot name all.
   */
  public Set<SiteName> enrolled() {
    try {
      return !registered() || register.isInherited()
          ? Set.of()
          : register.listUnverified().stream()
              .filter(entry -> !entry.state().equals("revoked"))
              .filter(entry ->
                  entry.certificate() == null
                      || PeerIdentity.Person.of(entry.certificate()).isEmpty())
              .map(SiteRegister.Entry::site)
              .collect(Collectors.toSet());
    } catch (UserErrorException e) {
      var unused = trouble(e);
      return Set.of();
    }
  }

  /** Returns when each site's newest certificate expired, if it has. */
  public Map<SiteName, Instant> expired() {
    try {
      return !registered()
          ? Map.of()
          : register.listUnverified().stream()
              .filter(entry -> entry.state().equals("expired"))
              .collect(Collectors.toMap(SiteRegister.Entry::site, SiteRegister.Entry::until));
    } catch (UserErrorException e) {
      var unused = trouble(e);
      return Map.of();
    }
  }

  private void keepUp() {
    own.forEach(this::warn);
    if (registered()) {
      register.list().stream()
          .filter(entry -> entry.state().equals("valid"))
          .forEach(entry -> warn(entry.certificate()));
    }
    if (register.canIssue()) {
      register.keepUp();
    }
  }

  private void warn(X509Certificate certificate) {
    Certificates.warning(certificate, clock.instant()).ifPresent(LOG::warn);
  }

  @Override
  public boolean invites() {
    try {
      return registered() && register.invites();
    } catch (UserErrorException e) {
      var unused = trouble(e);
      return false;
    }
  }

  @Override
  public void check(PeerIdentity.Site site) {
    try {
      if (registered() && register.isRevoked(site)) {
        throw revoked();
      }
      if (register.isUnlisted(site)) {
        signing.execute(() -> guarded(() -> register.enlist(site)));
      }
      if (register.isUnconfirmed(site)) {
        signing.execute(() -> guarded(() -> register.confirm(site)));
      }
    } catch (UserErrorException e) {
      throw trouble(e);
    } catch (RejectedExecutionException e) {
      LOG.debug("site={} the register hears of it at its next connection", site.name());
    }
  }

  @Override
  public CompletableFuture<CertificateAnswer> answer(
      Optional<PeerIdentity.Site> site, CertificateRequest request) {
    try {
      return CompletableFuture.supplyAsync(
          () ->
              CertificateAnswer.newBuilder()
                  .addAllChain(
                      chain(site, request).stream()
                          .map(Certificates::der)
                          .map(ByteString::copyFrom)
                          .toList())
                  .setNowMillis(clock.millis())
                  .build(),
          signing);
    } catch (RejectedExecutionException e) {
      throw new ProtocolException(
          RefusalCode.REFUSAL_CODE_LIMIT_EXCEEDED,
          MAX_WAITING_REQUESTS + " requests for certificates wait already: try again");
    }
  }

  private List<X509Certificate> chain(
      Optional<PeerIdentity.Site> site, CertificateRequest request) {
    if (site.isPresent() && !request.getRenew()) {
      return List.of();
    }
    if (!register.canIssue()) {
      throw new ProtocolException(
          "this coordinator issues no certificates: ask its operator, with `tributary certs"
              + " request`");
    }
    try {
      List<X509Certificate> chain = site.map(register::renew).orElseGet(() -> enrol(request));
      X509Certificate given = chain.get(0);
      audit.note(
          "site " + Certificates.owner(given),
          site.isPresent() ? "renewed" : "enrolled",
          "site",
          Certificates.owner(given),
          "key",
          Certificates.fingerprint(given.getPublicKey()));
      LOG.info(
          "site={} {}: key {}, valid until {}",
          Certificates.owner(given),
          site.isPresent() ? "renewed" : "enrolled",
          Certificates.fingerprint(given.getPublicKey()),
          Certificates.end(given));
      return chain;
    } catch (UserErrorException e) {
      throw e.kind() == UserErrorException.Kind.REFUSED
          ? new ProtocolException(RefusalCode.REFUSAL_CODE_IDENTITY, e.getMessage())
          : trouble(e);
    }
  }

  private List<X509Certificate> enrol(CertificateRequest request) {
    SigningRequest signed = new SigningRequest(request.getPkcs10().toByteArray());
    if (register.isRevoked(signed.key())) {
      throw revoked();
    }
    return register.enrol(signed, request.getSecret().toByteArray());
  }

  private static ProtocolException revoked() {
    return new ProtocolException(
        RefusalCode.REFUSAL_CODE_REVOKED,
        "this site's key is revoked: ask the coordinator's operator for a new invitation, and join"
            + " with it");
  }

  /** Logs what is wrong here, once; returns what a peer may know of it. */
  private ProtocolException trouble(RuntimeException failure) {
    String what = failure instanceof UserErrorException ? failure.getMessage() : failure.toString();
    if (!what.equals(lastTrouble.getAndSet(what))) {
      LOG.error("certificates: {}", what);
    }
    return new ProtocolException(
        RefusalCode.REFUSAL_CODE_UNSPECIFIED,
        "the coordinator cannot use its register of certificates: its log says why");
  }

  private void guarded(Runnable work) {
    try {
      work.run();
    } catch (RuntimeException e) {
      var unused = trouble(e);
    }
  }

  @Override
  public void close() {
    try {
      for (ExecutorService each : List.of(watching, signing)) {
        each.shutdown();
        var unused = each.awaitTermination(STOP_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Once a minute for each name, and once for all who have none: anybody can knock. */
  @Override
  public void refused(PeerIdentity identity, String peer, String reason, RefusalCode code) {
    boolean stranger = identity == null;
    String site = identity instanceof PeerIdentity.Site known ? known.name().value() : null;
    String who = site == null ? Objects.toString(identity, "peer") : "site " + site;
    untold.addAndGet(stranger ? 1 : 0);
    if (audit.isDue(stranger ? who : who + Objects.toString(code, reason))) {
      audit.note(
          stranger ? "stranger" : who,
          "was-refused",
          "site",
          site,
          "peer",
          peer,
          "reason",
          reason,
          "times",
          stranger ? untold.getAndSet(0) : 1);
    }
  }

  /** Whether a person's key does not count any more. */
  public boolean isRevoked(PeerIdentity.Person person) {
    return registered()
        && register.isRevoked(new PeerIdentity.Site(person.name(), person.certificate()));
  }
}
