package io.tributary.simulation.virtual;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.tributary.certs.CertificateAuthority;
import io.tributary.client.agent.ClientCore;
import io.tributary.client.config.Budgets;
import io.tributary.client.config.ReconnectBounds;
import io.tributary.client.config.SessionBounds;
import io.tributary.client.config.SiteBudget;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.config.SiteSetup;
import io.tributary.client.config.SiteTraining;
import io.tributary.client.ports.ClientPorts;
import io.tributary.client.ports.TaskExecutor;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.TaskControl;
import io.tributary.common.job.JobSpec;
import io.tributary.common.masks.SiteCertificates;
import io.tributary.common.receipts.CertifiedVerifier;
import io.tributary.common.receipts.Ed25519ReceiptSigner;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.store.CrashPoint;
import io.tributary.common.time.VirtualTime;
import io.tributary.common.tls.SiteName;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.wire.Caller;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireConnection;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.WireListener;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.OpenRequest;
import io.tributary.coordinator.job.Pace;
import io.tributary.coordinator.job.Timer;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import io.tributary.coordinator.ledger.SqliteLedger;
import io.tributary.coordinator.scheduling.CoordinatorCore;
import io.tributary.coordinator.store.SpoolEncryption;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Real cores with real homes and certificates, in virtual time. */
abstract class VirtualFederation {
  static final List<String> SITES = List.of("a", "b", "c", "d", "e");
  static final String COORDINATOR = "coordinator";
  private static final Map<String, TlsMaterial> MATERIALS = new HashMap<>();
  @TempDir static Path certificates;
  @TempDir Path directory;

  static final class Time extends VirtualTime implements Timer {}

  final Time time = new Time();
  SqliteLedger ledger;
  final Map<String, ClientCore> clients = new HashMap<>();
  final Map<String, WireConnection> toSite = new HashMap<>();
  final List<Envelope> said = new ArrayList<>(); // by sites
  final List<OpenRequest> requests = new ArrayList<>();
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  BiPredicate<String, Envelope.Builder> passes = (site, message) -> true;
  BiPredicate<String, CrashMoment> kills = (who, moment) -> false;
  private final Queue<Runnable> restarts = new ArrayDeque<>();
  SitePolicy policy = SitePolicy.DEFAULT;
  List<String> capabilitiesOfE = Caller.CAPABILITIES;
  Clock clock = Clock.systemUTC();
  boolean masks = true;
  boolean deployed;
  Set<SiteName> enrolled = Set.of();
  CoordinatorCore core;

  @BeforeAll
  static void certify() {
    MATERIALS.clear();
    CertificateAuthority authority = CertificateAuthority.local(certificates);
    SITES.forEach(site -> authority.issueSite(new SiteName(site), false));
    authority.issueSite(new SiteName("f"), false); // only ever late
  }

  @BeforeEach
  void listen() {
    ledger = SqliteLedger.open(directory.resolve("ledger.db"), directory.resolve("native"));
    log.start();
    ((Logger) LoggerFactory.getLogger("io.tributary")).addAppender(log);
  }

  @AfterEach
  void noDefectWasLogged() {
    ledger.close();
    ((Logger) LoggerFactory.getLogger("io.tributary")).detachAppender(log);
    assertThat(log.list)
        .noneMatch(line ->
            line.getThrowableProxy() != null
                && !ThrowableProxyUtil.asString(line.getThrowableProxy())
                    .contains(Killed.class.getName()));
  }

  String logged() {
    return log.list.stream()
        .map(ILoggingEvent::getFormattedMessage)
        .collect(Collectors.joining("\n"));
  }

  static TlsMaterial material(String site) {
    return MATERIALS.computeIfAbsent(
        site,
        name ->
            TlsMaterial.loadSite(certificates.resolve("sites").resolve(name), Clock.systemUTC()));
  }

  private static final class Killed extends Error {
    private static final long serialVersionUID = 1L;
  }

  /**
   * The threads of one process. After a kill nothing runs on them, and the process starts again.
   */
  final class Life implements Executor, Timer, CrashPoint {
    private final String who;
    private boolean killed;

    Life(String who) {
      this.who = who;
    }

    @Override
    public void reached(CrashMoment moment) {
      if (!killed && kills.test(who, moment)) {
        killed = true;
        restarts.add(this::startAgain);
      }
      if (killed) {
        throw new Killed();
      }
    }

    private void startAgain() {
      if (who.equals(COORDINATOR)) {
        core = null;
        startCoordinator();
      } else {
        start(who);
      }
    }

    private Runnable whileAlive(Runnable work) {
      return () -> {
        try {
          if (!killed) {
            work.run();
          }
        } catch (Killed expected) {
          // The process is gone.
        }
      };
    }

    @Override
    public void execute(Runnable work) {
      time.execute(whileAlive(work));
    }

    @Override
    public long nowMillis() {
      return time.nowMillis();
    }

    @Override
    public Runnable schedule(long atMillis, Runnable work) {
      return time.schedule(atMillis, whileAlive(work));
    }

    Runnable after(long millis, Runnable work) {
      return time.after(millis, whileAlive(work));
    }
  }

  record AtOnce(Life life) implements TaskExecutor, TaskControl {
    @Override
    public <R> Ticket submit(
        TaskId task, Work<R> work, ProgressListener progress, Consumer<Ending<R>> ended) {
      return life.after(
              1,
              () -> {
                try {
                  ended.accept(new Ending.Finished<>(work.run(this)));
                } catch (Exception e) {
                  ended.accept(new Ending.Refused<>(e.getMessage()));
                }
              })
          ::run;
    }

    @Override
    public void progress(long done, long total) {}

    @Override
    public void checkNotCancelled() {}
  }

  private WireListener tapped(String site, WireListener real, boolean atCoordinator) {
    return new WireListener() {
      @Override
      public void opened(WireConnection connection) {
        if (atCoordinator) {
          toSite.put(site, connection);
        }
        real.opened(connection);
      }

      @Override
      public void control(WireConnection connection, Envelope message) {
        if (atCoordinator) {
          said.add(message);
        } else if (message.hasOpenRequest()) {
          requests.add(message.getOpenRequest());
        }
        Envelope.Builder changed = message.toBuilder();
        if (passes.test(site, changed)) {
          real.control(connection, changed.build());
        }
      }

      @Override
      public void chunk(WireConnection connection, TaskId task, int index, ByteBuf data) {
        real.chunk(connection, task, index, data);
      }

      @Override
      public void closed(WireConnection connection, String reason) {
        real.closed(connection, reason);
      }
    };
  }

  void startCoordinator() {
    if (core != null) {
      core.suspend("test");
      time.advance(0);
    }
    TlsMaterial receipts = TlsMaterial.loadReceipts(certificates, Clock.systemUTC());
    Life life = new Life(COORDINATOR);
    core =
        new CoordinatorCore(
            directory,
            ledger,
            WireLimits.DEFAULT,
            Pace.DEFAULT,
            new CoordinatorCore.Options(
                2, 9, true, SpoolEncryption.NONE, true, () -> Long.MAX_VALUE),
            new CoordinatorCore.Ports(
                life,
                life,
                life,
                Clock.systemUTC(),
                new Ed25519ReceiptSigner(receipts),
                life,
                new SecureRandom(),
                masks ? Optional.of(new SiteCertificates(receipts.root())) : Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty()));
    if (deployed) {
      core.start(() -> enrolled);
    } else {
      core.start();
    }
    List.copyOf(clients.keySet()).forEach(this::start);
  }

  void start(String site) {
    Optional.ofNullable(clients.get(site)).ifPresent(ClientCore::stop);
    time.advance(0);
    SiteName name = new SiteName(site);
    TlsMaterial material = material(site);
    Path home = directory.resolve(site);
    Life life = new Life(site);
    clients.put(
        site,
        ClientCore.open(
            new SiteSetup(
                name,
                policy,
                SiteTraining.AS_THE_JOB_SAYS,
                ReconnectBounds.DEFAULT,
                WireLimits.DEFAULT,
                deployed ? SessionBounds.DEFAULT : SessionBounds.PATIENT,
                false,
                0,
                null),
            trainer(site),
            home,
            new ClientPorts(
                life,
                life::after,
                listener ->
                    core.admit(new Caller(name, ByteString.EMPTY, site, capabilities(site)))
                        .thenApply(far ->
                            MemoryConnection.open(
                                time,
                                name,
                                tapped(site, listener, false),
                                tapped(site, far, true))),
                new AtOnce(life),
                clock,
                new CertifiedVerifier(material.root()),
                life,
                Optional.of(ClientPorts.Masks.of(home.resolve("masks"), () -> material)))));
    clients.get(site).start();
    time.advance(0);
  }

  List<String> capabilities(String site) {
    return site.equals("e") ? capabilitiesOfE : Caller.CAPABILITIES;
  }

  void submit(JobSpec job, int sites) {
    if (core == null) {
      startCoordinator();
      SITES.subList(0, sites).forEach(this::start);
    }
    var unused = core.jobs().submit(job);
    time.advance(0);
  }

  SpendAccount account(String site) {
    return SpendAccount.open(
        directory.resolve(site), Budgets.single(new SiteBudget(100.0, 1e-5, false)), clock);
  }

  JobRow row() {
    return ledger.jobs().get(ledger.jobs().size() - 1);
  }

  /** Until the newest job has ended or is paused. */
  String play() {
    time.advance(0);
    while (time.runUntil(() -> !restarts.isEmpty() || row().state() != JobState.RUNNING)
        && !restarts.isEmpty()) {
      restarts.remove().run();
    }
    assertThat(time.runUntil(() -> row().state() != JobState.RUNNING)).isTrue();
    time.advance(0);
    return row().state() + " " + row().reason();
  }

  String play(JobSpec job, int sites) {
    submit(job, sites);
    return play();
  }

  String resume() {
    passes = (site, message) -> true;
    var unused = core.jobs().resume("job");
    return play();
  }

  /** Opens the trainer of a site that starts. */
  abstract LocalTrainer trainer(String site);
}
