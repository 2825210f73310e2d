package io.tributary.lab.faults;

import io.tributary.client.agent.AgentEnding;
import io.tributary.client.agent.ClientCore;
import io.tributary.client.config.ReconnectBounds;
import io.tributary.client.config.SessionBounds;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.config.SiteSetup;
import io.tributary.client.config.SiteTraining;
import io.tributary.client.ports.ClientPorts;
import io.tributary.common.job.Requirement;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.TaskId;
import io.tributary.lab.faults.process.FakeProcess;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/** A site: the real {@link ClientCore} on a simulated host. */
final class SimulatedClient extends SimulatedHost {
  private static final SessionBounds SESSION = new SessionBounds(20_000, 16);
  private static final ReconnectBounds RECONNECT = new ReconnectBounds(200L, 4_000L);
  private static final long SLOWEST_MILLIS = 8_000;
  private static final int STRAGGLING_ODDS = 12; // one piece of work in so many
  private static final int STRAGGLING_FACTOR = 8;

  final SiteName site;
  private final long usualMillis;
  private ClientCore core; // null while the host is down

  SimulatedClient(
      Simulation world,
      String name,
      SiteName site,
      List<Fault.Death> deaths,
      List<Integer> diskErrors) {
    super(world, name, deaths, diskErrors);
    this.site = site;
    this.usualMillis = 1 + world.events.random().nextLong(SLOWEST_MILLIS);
  }

  @Override
  void start(FakeProcess life, Path home) {
    Executor loop = life.thread();
    LongSupplier noise = world.schedule.noisy() ? () -> world.events.random().nextLong() : () -> 0;
    ClientPorts ports =
        new ClientPorts(
            life.thread(),
            life::later,
            listener ->
                world.network.dial(
                    life,
                    site,
                    loop,
                    world.masks.map(masks -> masks.watching(name, listener)).orElse(listener)),
            new FakeTaskExecutor(
                life,
                this::durationMillis,
                task -> Studies.extraMillis(world.schedule, site, task)),
            clock,
            world.notary,
            crashPoint(life),
            world.masks.map(masks -> masks.ports(this, home)));
    SiteSetup setup =
        new SiteSetup(
            site,
            SitePolicy.DEFAULT.orRequiring(Requirement.NOTHING),
            SiteTraining.AS_THE_JOB_SAYS,
            RECONNECT,
            Simulation.LIMITS,
            SESSION,
            false,
            world.schedule.seed(),
            null);
    core =
        ClientCore.open(
            setup,
            new FakeTrainer(
                site,
                noise,
                (job, own, round, base, delta) -> {
                  world.oracle(job).trained(own, round, base, delta);
                  world
                      .masks
                      .filter(any -> job.masksUpdates())
                      .ifPresent(masks -> masks.trained(own, round, delta));
                },
                job -> Studies.admit(world.schedule, site, job, world.events.nowMillis())),
            home,
            ports);
    var unused =
        core.ending()
            .thenAccept(ending -> {
              if (ending.kind() != AgentEnding.Kind.STOPPED) {
                life.defects().add(new IllegalStateException("the site ended: " + ending));
              }
            });
    core.start();
  }

  /** Mostly as usual, now and then much longer. */
  private long durationMillis(TaskId task) {
    boolean straggles = world.events.random().nextInt(STRAGGLING_ODDS) == 0;
    long factor = straggles && world.schedule.mayStraggle(task.attempt()) ? STRAGGLING_FACTOR : 1;
    return factor * usualMillis * (50 + world.events.random().nextInt(100)) / 100;
  }

  @Override
  void stop(Runnable then) {
    ClientCore stopping = core;
    if (stopping == null) {
      then.run();
      return;
    }
    var unused = stopping.ending().thenCompose(ending -> stopping.left()).thenRun(then);
    stopping.stop();
  }

  @Override
  void dropped() {
    core = null;
  }
}
