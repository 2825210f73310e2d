package io.tributary.client.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.client.config.ReconnectBounds;
import io.tributary.client.config.SessionBounds;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.config.SiteSetup;
import io.tributary.client.config.SiteTraining;
import io.tributary.client.ports.ClientPorts;
import io.tributary.client.ports.TaskExecutor;
import io.tributary.client.train.TaskCancelledException;
import io.tributary.client.train.TaskControl;
import io.tributary.common.receipts.CertifiedVerifier;
import io.tributary.common.store.CrashMoment;
import io.tributary.common.time.VirtualTime;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireConnection;
import io.tributary.common.wire.WireLimits;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * One {@link ClientCore} and one {@link ScriptedCoordinator} without threads, sockets or real time:
 * everything happens in {@link #run}, in one order. A killed site is started again on its home.
 */
public final class SiteWorld {
  public static final SiteName SITE = new SiteName("north");

  private static final int MAX_STEPS = 200_000;

  /** What a crash point throws: nothing catches it but this world. */
  static final class Killed extends Error {
    private static final long serialVersionUID = 1L;

    Killed(CrashMoment moment) {
      super("killed at " + moment);
    }
  }

  final VirtualTime time = new VirtualTime();
  public final Clock clock = time.clock();
  public final FakeTrainer trainer = new FakeTrainer();
  final List<CrashMoment> reached = new ArrayList<>();
  public final ScriptedCoordinator coordinator;

  private final Path home;
  private final WireLimits limits;
  private final TestFederation federation;
  private final Queue<Runnable> network = new ArrayDeque<>();
  private Incarnation site;
  private Optional<CrashMoment> fatal = Optional.empty();
  private boolean untilDone;
  private int starts;

  public SiteWorld(Path directory) {
    this(directory, TestJobs.LIMITS);
  }

  SiteWorld(Path directory, WireLimits limits) {
    this.home = directory.resolve("home");
    this.limits = limits;
    this.federation = new TestFederation(directory.resolve("certificates"));
    this.coordinator = new ScriptedCoordinator(federation.notary(), limits, network::add);
  }

  public Path home() {
    return home;
  }

  public int starts() {
    return starts;
  }

  public ClientCore core() {
    return site.core;
  }

  public CertifiedVerifier verifier() {
    return new CertifiedVerifier(federation.root());
  }

  public void untilDone() {
    untilDone = true;
  }

  /** The next time this moment comes, the site dies. */
  public void killAt(CrashMoment moment) {
    fatal = Optional.of(moment);
  }

  /** Starts the site; one that runs already is killed. */
  public void start() {
    if (site != null) {
      coordinator.siteIsGone();
    }
    starts++;
    site = new Incarnation();
    site.open();
  }

  /** Goes on until the condition holds. */
  public void run(BooleanSupplier until) {
    for (int step = 0; !until.getAsBoolean(); step++) {
      assertThat(step).as("steps without an end; last moments %s", reached).isLessThan(MAX_STEPS);
      try {
        step();
      } catch (Killed killed) {
        start();
      }
    }
  }

  /** Goes on until nothing is left but waiting. */
  public void settle() {
    while (site.hasWork() || !network.isEmpty()) {
      try {
        step();
      } catch (Killed killed) {
        start();
      }
    }
  }

  private void step() {
    if (!site.agent.isEmpty()) {
      site.agent.remove().run();
    } else if (!network.isEmpty()) {
      network.remove().run();
    } else if (!site.bench.isEmpty()) {
      site.bench.remove().run();
    } else {
      assertThat(time.step()).as("something is left to happen").isTrue();
    }
  }

  /** One process of the site: what dies with it. */
  private final class Incarnation {
    private final Queue<Runnable> agent = new ArrayDeque<>();
    private final Queue<Runnable> bench = new ArrayDeque<>();
    private ClientCore core;

    void open() {
      SiteSetup setup =
          new SiteSetup(
              SITE,
              SitePolicy.DEFAULT,
              SiteTraining.AS_THE_JOB_SAYS,
              new ReconnectBounds(10L, 100L),
              limits,
              new SessionBounds(2_000, 64),
              untilDone,
              1,
              null);
      ClientPorts ports =
          new ClientPorts(
              agent::add,
              this::schedule,
              listener -> {
                CompletableFuture<WireConnection> dialed = new CompletableFuture<>();
                network.add(() -> {
                  if (site == this && !dialed.isDone()) {
                    FakeWire wire = coordinator.accept(listener);
                    listener.opened(wire);
                    dialed.complete(wire);
                  }
                });
                return dialed;
              },
              new Bench(),
              clock,
              verifier(),
              this::reached,
              Optional.empty());
      core = ClientCore.open(setup, trainer, home, ports);
      core.start();
    }

    boolean hasWork() {
      return !agent.isEmpty() || !bench.isEmpty();
    }

    private void reached(CrashMoment moment) {
      reached.add(moment);
      if (fatal.filter(moment::equals).isPresent()) {
        fatal = Optional.empty();
        throw new Killed(moment);
      }
    }

    private Runnable schedule(long delayMillis, Runnable action) {
      return time.after(
          delayMillis,
          () -> {
            if (site == this) { // it dies with its process
              action.run();
            }
          });
    }

    /** Runs work in its own turn, to its end at once. */
    private final class Bench implements TaskExecutor {
      @Override
      public <R> Ticket submit(
          TaskId task, Work<R> work, ProgressListener progress, Consumer<Ending<R>> whenEnded) {
        boolean[] cancelled = new boolean[1];
        TaskControl control =
            new TaskControl() {
              @Override
              public void progress(long done, long total) {
                checkNotCancelled();
                progress.progress(done, total);
              }

              @Override
              public void checkNotCancelled() {
                if (cancelled[0]) {
                  throw new TaskCancelledException(task.toString());
                }
              }
            };
        bench.add(() -> whenEnded.accept(ending(work, control)));
        return () -> cancelled[0] = true;
      }

      private <R> TaskExecutor.Ending<R> ending(Work<R> work, TaskControl control) {
        try {
          control.checkNotCancelled();
          return new Ending.Finished<>(work.run(control));
        } catch (TaskCancelledException e) {
          return new Ending.Cancelled<>();
        } catch (Exception e) {
          return new Ending.Refused<>(e.toString());
        }
      }
    }
  }
}
