package io.tributary.coordinator;

import io.netty.handler.ssl.SslContext;
import io.tributary.certs.HostNames;
import io.tributary.certs.page.PageCertificate;
import io.tributary.common.access.CertifiedPeople;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.masks.SiteCertificates;
import io.tributary.common.page.Https;
import io.tributary.common.page.PageServer;
import io.tributary.common.receipts.CertifiedVerifier;
import io.tributary.common.receipts.Ed25519ReceiptSigner;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.system.HostLibraries;
import io.tributary.common.time.Durations;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.CertificateRole;
import io.tributary.common.tls.TlsContexts;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.tls.TlsProvider;
import io.tributary.common.wire.AuditedWire;
import io.tributary.common.wire.Caller;
import io.tributary.common.wire.ProtocolException;
import io.tributary.common.wire.TrustedProxies;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.WireListener;
import io.tributary.common.wire.WireServer;
import io.tributary.common.wire.v1.RefusalCode;
import io.tributary.coordinator.admin.AdminServer;
import io.tributary.coordinator.admin.ServedFederation;
import io.tributary.coordinator.deletion.JobEraser;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.coordinator.ledger.LedgerException;
import io.tributary.coordinator.ledger.SqliteLedger;
import io.tributary.coordinator.page.LiveSheet;
import io.tributary.coordinator.scheduling.CoordinatorCore;
import io.tributary.coordinator.scheduling.FatalErrors;
import io.tributary.coordinator.scheduling.Jobs;
import io.tributary.coordinator.scheduling.Membership;
import io.tributary.coordinator.scheduling.OwnerThread;
import io.tributary.coordinator.scheduling.ServedJobs;
import io.tributary.coordinator.sites.CertificateDesk;
import io.tributary.coordinator.store.CoordinatorHome;
import io.tributary.coordinator.store.SpoolEncryption;
import io.tributary.coordinator.workbench.Workbench;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A coordinator process: {@link CoordinatorCore} with a home, a ledger in SQLite, mutual TLS,
 * threads and the admin API. The façade of this module; the command line and tests start it.
 *
 * <pre>
 * event loops ──messages──► owner's thread (the core) ◄── timers, admin API, signals
 *      └───────chunks────► disk pool (spools, checks, folds, models) ──results──┘
 * </pre>
 */
public final class CoordinatorServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CoordinatorServer.class);

  /** Longest time that {@link #close} waits until where every job stands is written. */
  public static final long STOP_TIMEOUT_MILLIS = 10_000;

  private static final String SOFTWARE = "tributary-coordinator";
  private static final int DISK_THREADS = 4;

  private final Deque<AutoCloseable> parts = new ArrayDeque<>();
  private final CoordinatorHome home;
  private final CoordinatorCore core;
  private final WireServer wire;
  private final PageServer admin;
  private final Workbench workbench;
  private volatile boolean serving;
  private boolean closed; // guarded by this

  /**
   * How a process is started, beyond its configuration.
   *
   * @param discardDamaged see {@link CoordinatorCore.Options}
   * @param crash {@link CrashPoint#NONE} but in the crash campaign
   */
  public record StartOptions(boolean discardDamaged, CrashPoint crash) {
    /** As in production: damaged updates stop the start. */
    public static final StartOptions DEFAULT = new StartOptions(false, CrashPoint.NONE);
  }

  private CoordinatorServer(
      CoordinatorConfig config, StartOptions start, Clock clock, Membership.Mode mode)
      throws IOException {
    boolean started = false;
    try {
      TlsMaterial own = config.tls().load(CertificateRole.COORDINATOR, clock);
      TlsMaterial receipts = config.tls().load(CertificateRole.RECEIPTS, clock);
      SslContext tls =
          TlsContexts.forCoordinator(
              own, TlsProvider.preferred(), config.tls().requirePostQuantum());
      Optional<CoordinatorConfig.Ingress> ingress = Optional.ofNullable(config.ingress());
      ingress.ifPresent(stated -> stated.requireHostIn(own.chain().get(0)));
      Ed25519ReceiptSigner signer = new Ed25519ReceiptSigner(receipts);
      Audit audit = part(config.audit(clock));
      CertificateDesk desk =
          part(
              new CertificateDesk(
                  config.tls().authority(),
                  List.of(own.root(), own.chain().get(0), receipts.chain().get(0)),
                  clock,
                  audit));
      Path rootKey = config.tls().authority().resolve(CertificateFiles.ROOT_KEY);
      if (Files.exists(rootKey)
          && (ingress.isPresent() || !HostNames.LOCAL.cover(config.listen().host()))) {
        LOG.warn(
            "the root's key is on this machine and is not needed: move {} to a safe place",
            rootKey);
      }
      WireLimits limits = config.limits().wire();
      home = part(CoordinatorHome.open(Path.of(config.home())));
      SqliteLedger ledger = part(SqliteLedger.examine(home.ledger(), home.path()));
      home.requireJobsIn(ledger);
      RestoreGuard restores =
          new RestoreGuard(home.path(), ledger, new CertifiedVerifier(own.root()), audit);
      restores.requireCurrent();
      ExecutorService disk = diskPool();
      OwnerThread owner = part(new OwnerThread());
      core =
          new CoordinatorCore(
              home.path(),
              ledger,
              limits,
              config.limits().pace(),
              options(config, start),
              new CoordinatorCore.Ports(
                  owner,
                  owner,
                  disk,
                  clock,
                  signer,
                  start.crash(),
                  new SecureRandom(),
                  Optional.of(new SiteCertificates(own.root())),
                  Optional.empty(),
                  Optional.empty(),
                  Optional.empty()));
      owner.onFailure(core::fail);
      examine(core);
      Optional<Https> https =
          Optional.ofNullable(config.admin().https())
              .map(page ->
                  PageCertificate.load(
                      page, home.path(), config.tls().requirePostQuantum(), clock));
      ledger.beginWriting(); // from here on the home is changed
      audit.note(Audit.user(), "started");
      parts.push(() -> audit.note("coordinator", "stopped"));
      core.auditBy(audit);
      new JobEraser(home.path(), ledger, audit).finishInterrupted();
      AdminServer api =
          part(
              new AdminServer(
                  core.jobs(),
                  (job, who) ->
                      core.sites()
                          .requireTakers(job)
                          .thenCompose(_ -> servedJobs().submit(job, who)),
                  core.sites(),
                  name -> new LiveSheet(ledger, name, own.root()),
                  () -> serving && !core.failed().isDone(),
                  new AdminServer.Books(
                      audit,
                      ledger,
                      home.path(),
                      config.tls().authority(),
                      new CertifiedPeople(home.path(), own.root(), desk::isRevoked, clock))));
      workbench =
          part(
              new Workbench(
                  new ServedFederation(
                      core.jobs(), core.sites(), () -> serving ? port() : config.listen().port()),
                  home.path(),
                  config.tls().authority(),
                  config.tls().rootFile(),
                  audit,
                  clock));
      api.add(workbench.routes());
      api.addHousekeeping(core.servedJobs(), workbench::releaseModel);
      admin =
          part(
              PageServer.start(
                  home.path(),
                  config.admin().port(),
                  https,
                  Optional.ofNullable(config.admin().signOn()),
                  api));
      wire =
          part(
              WireServer.start(
                  new InetSocketAddress(config.listen().host(), config.listen().port()),
                  tls,
                  limits,
                  SOFTWARE,
                  caller ->
                      OwnerThread.ask(owner, () -> admit(caller, restores))
                          .thenApply(
                              listener -> new AuditedWire(audit, caller.site(), false, listener)),
                  desk,
                  clock));
      wire.serve(api::remote);
      ingress.ifPresent(this::listenBehind);
      desk.watch(wire, core.sites()::revoked);
      home.publishEndpoint(wire.port(), admin.port());
      core.readExpiriesFrom(desk::expired);
      core.start(mode, desk::enrolled);
      serving = true;
      started = true;
    } finally {
      if (!started) {
        closeParts();
      }
    }
    LOG.info(
        "listening on port {}, admin API on loopback port {}, state directory {}",
        wire.port(),
        admin.port(),
        home.path());
  }

  private void listenBehind(CoordinatorConfig.Ingress ingress) {
    int port =
        wire.listenBehind(
            new TrustedProxies(ingress.proxies()),
            new InetSocketAddress(ingress.host(), ingress.port()));
    workbench.inviteTo(ingress.url());
    LOG.info("taking the WebSockets of {} on port {} of {}", ingress.url(), port, ingress.host());
  }

  /** A site that knows more than the ledger is told nothing of any job. */
  private CompletableFuture<WireListener> admit(Caller caller, RestoreGuard restores) {
    Optional<UserErrorException> restored = restores.objection(caller);
    if (restored.isEmpty() && !caller.capabilities().contains(Caller.PRIVATE_RELEASES)) {
      return core.admit(caller); // so old a site shows no evidence, and cannot confirm a backup
    } else if (restored.isEmpty()) {
      return core.admit(caller)
          .thenCompose(
              listener -> core.servedJobs().confirmedBy(caller.site()).thenApply(any -> listener));
    }
    core.fail(restored.get());
    return CompletableFuture.failedFuture(
        new ProtocolException(
            RefusalCode.REFUSAL_CODE_SHUTTING_DOWN,
            "the coordinator was restored from an older backup, and waits for its operator"));
  }

  private static void examine(CoordinatorCore core) {
    try {
      core.examine().join();
    } catch (CompletionException e) {
      throw FatalErrors.explained(e);
    }
  }

  /**
   * Starts a coordinator: it goes on with the jobs of its home and takes new ones until {@link
   * #close}.
   *
   * @param clock for certificates and time stamps
   * @throws UserErrorException for everything that a user can put right: a port or home in use,
   *     unusable certificates, a damaged ledger
   */
  public static CoordinatorServer start(
      CoordinatorConfig config, StartOptions options, Clock clock) {
    return start(config, options, clock, Membership.Mode.SERVING);
  }

  static CoordinatorServer start(
      CoordinatorConfig config, StartOptions options, Clock clock, Membership.Mode mode) {
    HostLibraries.requireForCoordinator();
    try {
      return new CoordinatorServer(config, options, clock, mode);
    } catch (IOException e) {
      throw new UserErrorException(
          UserErrorException.Kind.FAILED,
          "the coordinator cannot use its state directory " + config.home() + ": " + OneLine.of(e),
          e);
    } catch (LedgerException e) {
      throw new UserErrorException(UserErrorException.Kind.FAILED, e.getMessage(), e);
    }
  }

  /** Starts a coordinator as in production, by the system's clock. */
  public static CoordinatorServer start(CoordinatorConfig config) {
    return start(config, StartOptions.DEFAULT, Clock.systemUTC());
  }

  /**
   * Submits a job.
   *
   * @return completes when the job has ended, however it did
   */
  public CompletableFuture<JobSummary> run(JobSpec job) {
    return jobs().submit(job).thenCompose(view -> jobs().ended(view.job()));
  }

  private CoordinatorCore.Options options(CoordinatorConfig config, StartOptions start) {
    return new CoordinatorCore.Options(
        config.limits().maxRunningJobs(),
        config.limits().maxQueuedJobs(),
        config.spool().keep(),
        config.spool().encrypt()
            ? SpoolEncryption.withWrappingKey(
                Path.of(config.spool().wrappingKey()), new SecureRandom())
            : SpoolEncryption.NONE,
        start.discardDamaged(),
        this::usableBytes);
  }

  private long usableBytes() {
    try {
      return home.usableBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private ExecutorService diskPool() {
    ExecutorService pool =
        Executors.newFixedThreadPool(DISK_THREADS, Daemons.named("coordinator-disk"));
    parts.push(() -> {
      pool.shutdown(); // records and erasures that are under way are finished
      if (!pool.awaitTermination(STOP_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)) {
        LOG.warn(
            "disk work did not end within {} and is cut off",
            Durations.ofMillis(STOP_TIMEOUT_MILLIS));
        var unused = pool.shutdownNow(); // a fold, most likely: the next start repeats it
        var unusedEnded = pool.awaitTermination(STOP_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
      }
    });
    return pool;
  }

  private <T extends AutoCloseable> T part(T part) {
    parts.push(part);
    return part;
  }

  /**
   * Lets the page fetch, export and try models, each time in a new process. The command line calls
   * this.
   *
   * @param worker starts such a process; its protocol is internal
   * @param withTextEngines whether that can run models of texts
   */
  public void delegateTo(Supplier<ProcessBuilder> worker, boolean withTextEngines) {
    workbench.delegateTo(worker, withTextEngines);
  }

  /** Returns the port that sites connect to. */
  public int port() {
    return wire.port();
  }

  /** Returns the loopback port of the admin API. */
  public int adminPort() {
    return admin.port();
  }

  /** Returns the home. */
  public Path home() {
    return home.path();
  }

  /** Who is there now. */
  public CompletableFuture<CoordinatorCore.Presence> presence() {
    return core.presence();
  }

  /** Where jobs are submitted and asked about. */
  public Jobs jobs() {
    return core.jobs();
  }

  ServedJobs servedJobs() {
    return core.servedJobs();
  }

  /**
   * Completes when no job is left to do, counted from now on, or the coordinator has stopped; fails
   * with a {@link UserErrorException} that says what to do when no job can go on.
   */
  public CompletableFuture<Void> idle() {
    return core.idle()
        .exceptionally(failure -> {
          throw FatalErrors.explained(failure);
        });
  }

  /** Completes with what to tell the user when no job can go on; {@link #close} is to be called. */
  public CompletableFuture<UserErrorException> failed() {
    return core.failed().thenApply(FatalErrors::explained);
  }

  /**
   * Stops in order, within {@link #STOP_TIMEOUT_MILLIS} for each of its parts: where every job
   * stands is written, sites are told that the coordinator shuts down, everything is freed. The
   * next start goes on. Idempotent.
   */
  @Override
  public void close() {
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
    }
    serving = false;
    core.suspend("the coordinator is stopping");
    try {
      var unused = core.idle().get(STOP_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      LOG.warn("the jobs did not come to rest within {}", Durations.ofMillis(STOP_TIMEOUT_MILLIS));
    } catch (ExecutionException e) {
      LOG.debug("stopped after a failure that was reported already", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    closeParts();
  }

  /** Newest first: wire, admin, owner, disk, ledger, home. */
  private void closeParts() {
    while (!parts.isEmpty()) {
      AutoCloseable part = parts.pop();
      try {
        part.close();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } catch (Exception e) {
        LOG.warn("{} did not close in order", part, e);
      }
    }
  }
}
