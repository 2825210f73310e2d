package io.tributary.client;

import static io.tributary.common.config.UserErrorException.failed;

import com.google.protobuf.ByteString;
import io.netty.handler.ssl.SslContext;
import io.tributary.certs.page.PageCertificate;
import io.tributary.client.agent.AgentEnding;
import io.tributary.client.agent.ClientCore;
import io.tributary.client.agent.SiteCertificate;
import io.tributary.client.agent.SiteTrainers;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.config.SiteSetup;
import io.tributary.client.home.SiteHome;
import io.tributary.client.page.SitePage;
import io.tributary.client.ports.ClientPorts;
import io.tributary.client.task.ClientStatus;
import io.tributary.client.task.TaskRunner;
import io.tributary.client.train.LocalTrainer;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.page.PageServer;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.store.HomeLock;
import io.tributary.common.store.Sha256;
import io.tributary.common.system.HostLibraries;
import io.tributary.common.time.Durations;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.wire.AuditedWire;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.Route;
import io.tributary.common.wire.WireClient;
import io.tributary.common.wire.WireConnectException;
import io.tributary.common.wire.WireConnection;
import io.tributary.common.wire.WireListener;
import io.tributary.common.wire.v1.CertificateAnswer;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One site at work: a {@link ClientCore} with threads, sockets and a locked home. {@code tributary
 * client start} runs one or, in a {@link io.tributary.client.agent.ClientHost}, several.
 *
 * <p>Three threads: the wire's event loop, the agent's own, which owns all state of the core, and
 * the {@link TaskRunner#trainingThread}, which several sites of a process share.
 */
public final class ClientAgent implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClientAgent.class);

  /** What coordinators are told of this program. */
  private final Route route;

  private final Audit audit;
  private final SiteName site;
  private final SiteCertificate certificate;
  private final AgentOptions options;
  private final HomeLock home;
  private final LocalTrainer trainer;
  private final ScheduledThreadPoolExecutor agentThread;
  private final WireClient wire;
  private final ExecutorService training;
  private final boolean ownsTraining;
  private final TaskRunner runner;
  private final ClientCore core;
  private final ByteString homeId;

  private PageServer page; // guarded by this; null without one
  private boolean closed; // guarded by this

  private ClientAgent(
      SiteConfig config,
      AgentOptions options,
      TlsMaterial identity,
      LocalTrainer trainer,
      HomeLock home,
      Optional<ExecutorService> shared) {
    this.route = config.coordinator().route();
    this.site = identity.site();
    this.audit = config.audit(options.clock());
    this.certificate =
        new SiteCertificate(identity, config.tls(), options.clock(), this::schedule, this::renew);
    this.options = options;
    this.trainer = trainer;
    this.home = home;
    this.agentThread = new ScheduledThreadPoolExecutor(1, Daemons.named("site-agent"));
    agentThread.setRemoveOnCancelPolicy(true);
    agentThread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    this.wire = new WireClient(options.clock());
    this.ownsTraining = shared.isEmpty();
    this.training = shared.orElseGet(TaskRunner::trainingThread);
    this.runner = new TaskRunner(options.cancelBoundMillis(), agentThread, training);
    try {
      this.core =
          ClientCore.open(
              new SiteSetup(
                  site,
                  config.policy(),
                  config.training(),
                  config.reconnect(),
                  options.limits(),
                  options.sessionBounds(),
                  options.untilDone(),
                  options.jitterSeed(),
                  config.privacy()),
              config.offeredDatasets(),
              trainer,
              home.home(),
              new ClientPorts(
                  agentThread,
                  this::schedule,
                  this::dial,
                  runner,
                  options.clock(),
                  options.verifiers().of(identity.root()),
                  options.crash(),
                  Optional.of(
                      ClientPorts.Masks.of(home.home().resolve("masks"), certificate::material))),
              audit);
      this.homeId = SiteHome.id(home.home(), new SecureRandom());
      audit.require(
          Audit.user(),
          "started",
          "site",
          site,
          "policy",
          policyDigest(config),
          "approval",
          config.policy().approval());
    } catch (RuntimeException | Error e) {
      closeRunner();
      wire.close();
      agentThread.shutdownNow();
      throw e;
    }
  }

  /**
   * Reads and checks everything, takes the home, and stands ready; nothing is connected yet.
   *
   * @throws io.tributary.common.config.UserErrorException if a certificate, the data or the home is
   *     not usable, saying which and why
   */
  public static ClientAgent open(SiteConfig config, AgentOptions options) {
    return open(config, options, Optional.empty());
  }

  /**
   * The same beside other sites in this process.
   *
   * @param shared where they all train; empty for a thread of its own
   */
  public static ClientAgent open(
      SiteConfig config, AgentOptions options, Optional<ExecutorService> shared) {
    HostLibraries.requireForSite();
    TlsMaterial identity = config.tls().load(options.clock());
    int threads = SiteHome.threads(config.homePath(), config.training());
    LocalTrainer trainer =
        options
            .trainers()
            .open(
                Kinds.with(config, "training", Kinds.with(config.training(), "threads", threads)));
    if (!config.datasets().isEmpty() && !(trainer instanceof SiteTrainers)) {
      trainer.close();
      throw UserErrorException.usage(
          "datasets is set, but this program's own trainer could use another data set than a job names: leave datasets out, or open the site with SiteTrainers");
    }
    HomeLock home = HomeLock.acquire(config.homePath());
    try {
      SiteHome.keepThreads(home.home(), threads);
      int cores = Runtime.getRuntime().availableProcessors();
      LOG.info("site={} threads={} cores={}", identity.site(), threads, cores);
      return new ClientAgent(config, options, identity, trainer, home, shared);
    } catch (RuntimeException | Error e) {
      home.close();
      throw e;
    }
  }

  private static String policyDigest(SiteConfig config) {
    Map<String, SitePolicy> byDataset = new TreeMap<>();
    config.offeredDatasets().byName().forEach((name, entry) -> byDataset.put(name, entry.policy()));
    return Sha256.hex(
        ConfigReader.toCanonicalJson(config.datasets().isEmpty() ? config.policy() : byDataset));
  }

  /** This site's name, as its certificate says. */
  public SiteName site() {
    return site;
  }

  /** Serves the site's page, metrics and health until it is closed. */
  public synchronized void servePage(SiteConfig config) {
    try {
      page =
          PageServer.start(
              home.home(),
              config.admin() == null ? 0 : config.admin().port(),
              Optional.ofNullable(config.admin())
                  .map(SiteConfig.Admin::https)
                  .map(https ->
                      PageCertificate.load(
                          https, home.home(), config.tls().requirePostQuantum(), options.clock())),
              Optional.ofNullable(config.admin()).map(SiteConfig.Admin::signOn),
              page(config));
    } catch (IOException e) {
      throw failed(
          "the state directory %s cannot be written (%s): check its disk"
              .formatted(home.home(), OneLine.of(e)),
          e);
    }
  }

  public SitePage page(SiteConfig config) {
    return new SitePage(config, core, core::look, site, certificate::end, audit, trainer, options);
  }

  /** See {@link ClientCore#whenFinished}. */
  public void whenFinished(Consumer<Path> audience) {
    core.whenFinished(audience);
  }

  /** See {@link ClientCore#status}. */
  public CompletableFuture<ClientStatus> status() {
    return core.status();
  }

  /** Connects and goes on until {@link #ending} is complete. Once. */
  public void start() {
    core.start();
    Runnable unusedCancel = schedule(0, certificate::look);
  }

  /** {@link #start}s, and waits for the end; then everything is closed. */
  public AgentEnding run() {
    start();
    AgentEnding how = ending().join();
    close();
    return how;
  }

  /** Completes when the agent has ended, before it is closed; never exceptionally. */
  public CompletableFuture<AgentEnding> ending() {
    return core.ending();
  }

  /** Closes the agent when the JVM shuts down. */
  public void closeAtShutdown() {
    Runtime.getRuntime().addShutdownHook(new Thread(this::close, "site-agent-shutdown"));
  }

  /**
   * Stops, in order and within a bound: gives the work at hand up, takes leave of the coordinator,
   * ends all threads, leaves the home. An update that waits to be sent stays in the outbox.
   * Callable from any thread, at any time, more than once.
   */
  @Override
  public synchronized void close() {
    if (closed) {
      return;
    }
    closed = true;
    if (page != null) {
      page.close();
    }
    core.stop();
    boolean answered = awaitEnd();
    boolean workEnded = closeRunner();
    awaitLeave();
    wire.close();
    agentThread.shutdownNow();
    if (workEnded && answered) {
      trainer.close();
    }
    AgentEnding how = core.ending().join();
    audit.note("site " + site, "stopped", "reason", how.message());
    if (how.kind().exitCode() != 0 && !options.untilDone()) {
      audit.event("failed", "", "The client has stopped: " + how.message());
    }
    audit.close();
    home.close();
    LOG.info("site={} stopped", site);
  }

  private boolean closeRunner() {
    boolean ended = runner.close();
    if (ownsTraining) {
      training.shutdown();
    }
    return ended;
  }

  /**
   * Waits for the agent's own thread, no longer than for a training that does not stop: a trainer
   * that hangs in {@link LocalTrainer#plan} must not keep the process from ending.
   */
  private boolean awaitEnd() {
    try {
      core.ending().get(options.cancelBoundMillis(), TimeUnit.MILLISECONDS);
      return true;
    } catch (TimeoutException e) {
      LOG.warn(
          "site={} the agent's thread did not answer within {}: leaving it behind",
          site,
          Durations.ofMillis(options.cancelBoundMillis()));
    } catch (ExecutionException e) {
      throw new IllegalStateException("an ending never fails", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    core.leaveBehind();
    return false;
  }

  /** Ending the event loop at once could cut the last word off. */
  private void awaitLeave() {
    try {
      core.left().get(2 * options.limits().closeTimeoutMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException e) {
      LOG.debug("site={} the coordinator did not take leave", site, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  // ---- the core's ports ----

  private CompletableFuture<WireConnection> dial(WireListener listener) {
    CompletableFuture<WireConnection> dialing =
        wire.connect(
            route,
            certificate.context(),
            options.limits(),
            site,
            options.software(),
            homeId,
            new AuditedWire(audit, site, true, listener));
    var unusedNote =
        dialing.whenComplete((connection, failure) -> {
          if (failure instanceof WireConnectException && audit.isDue(failure.getMessage())) {
            audit.note("site " + site, "not-connected", "reason", failure.getMessage());
          }
        });
    var unused =
        dialing.thenAcceptAsync(
            connection -> certificate.connected(connection.peer()), agentThread);
    return dialing;
  }

  private CompletableFuture<CertificateAnswer> renew(SslContext tls) {
    return wire.ask(
        route,
        tls,
        ClientMessages.certificate(true),
        session -> audit.note("site " + site, "asked-renewal"));
  }

  private Runnable schedule(long delayMillis, Runnable action) {
    try {
      Future<?> due = agentThread.schedule(action, delayMillis, TimeUnit.MILLISECONDS);
      return () -> due.cancel(false);
    } catch (RejectedExecutionException e) {
      return () -> {}; // it has stopped: there is nothing to wake
    }
  }
}
