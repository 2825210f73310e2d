package io.tributary.simulation.virtual;

import io.tributary.client.agent.SharedMemory;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.ports.ClientPorts;
import io.tributary.client.ports.TaskExecutor;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.algorithm.Algorithm;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Objective;
import io.tributary.common.receipts.StatementVerifier;
import io.tributary.common.time.VirtualTime;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireListener;
import io.tributary.coordinator.job.Forecast;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/** All virtual clients of a simulation, and what they share: engines, memory, time and fates. */
final class VirtualFleet {
  final VirtualTime time;
  final Clock clock;
  final WorkerPool workers;
  final SimulationListener audience;
  final StatementVerifier verifier;
  final Function<SiteName, WireListener> coordinator;
  final SharedMemory memory;
  final Optional<ClusterDriver> cluster;
  final DropoutModel fate;
  final Liars liars;
  final SitePolicy policy;
  final long records;
  final Function<SiteName, Optional<ClientPorts.Masks>> masks;
  final List<VirtualClient> away = new ArrayList<>();
  final JobSpec job;
  private final long updateBytes;
  private final Forecast forecast;
  private final long busiestWorker; // its predictions in an evaluation

  private final List<VirtualClient> clients = new ArrayList<>();

  /**
   * Makes the clients.
   *
   * @param plans of the job at each site, by {@link #plans}
   * @param coordinator makes the coordinator's end of a site's connection
   */
  VirtualFleet(
      SimulationOptions options,
      SortedMap<SiteName, SimulatedData.Site> sites,
      SortedMap<SiteName, LocalPlan> plans,
      VirtualTime time,
      WorkerPool workers,
      SimulationListener audience,
      StatementVerifier verifier,
      Function<SiteName, WireListener> coordinator,
      Function<SiteName, Optional<ClientPorts.Masks>> masks,
      Optional<ClusterDriver> cluster) {
    this.masks = masks;
    this.cluster = cluster;
    this.memory = cluster.map(there -> new SharedMemory(there::train)).orElseGet(SharedMemory::new);
    this.job = options.job();
    this.time = time;
    // Key statements are dated, and certificates know no virtual time.
    this.clock = options.masks() ? Clock.systemUTC() : time.clock();
    this.workers = workers;
    this.audience = audience;
    this.verifier = verifier;
    this.coordinator = coordinator;
    this.updateBytes = job.sizes().updateBytes();
    this.records =
        plans.values().stream()
            .mapToLong(
                plan -> plan.exampleCount() + (job.protectsRecords() ? 0 : heldOutRecords(plan)))
            .sum();
    this.forecast = new Forecast(job);
    var predictions =
        plans.values().stream().mapToLong(LocalPlan::evaluationExamples).summaryStatistics();
    this.busiestWorker = Math.max(predictions.getMax(), predictions.getSum() / options.workers());
    this.liars = options.liars();
    this.policy = options.terms().policy();
    this.fate =
        new DropoutModel(
            job.seed(),
            options.dropout(),
            job.round(),
            plans.values().stream().mapToLong(LocalPlan::steps).max().orElse(1),
            // Late work goes on meanwhile, so evaluations take no time: they must not decide who is
            // late.
            job.needs(Algorithm.Need.LATE_WORK)
                ? Long.MAX_VALUE
                : plans.values().stream().mapToLong(LocalPlan::evaluationExamples).max().orElse(1));
    sites.forEach((name, site) ->
        clients.add(
            new VirtualClient(name, site, plans.get(name), clients.size() < liars.sites(), this)));
  }

  /**
   * What the job means at each site.
   *
   * @throws UserErrorException of kind USAGE if a site has too little text to take part
   */
  static SortedMap<SiteName, LocalPlan> plans(
      JobSpec job, String unit, SortedMap<SiteName, SimulatedData.Site> sites) {
    SortedMap<SiteName, LocalPlan> plans = new TreeMap<>();
    int refusals = 0;
    String first = null;
    for (var entry : sites.entrySet()) {
      try {
        plans.put(
            entry.getKey(),
            SharedMemory.plan(entry.getKey(), job, entry.getValue().trainer().apply(null)));
      } catch (TaskRefusedException e) {
        refusals++;
        if (first == null) {
          first =
              entry.getKey()
                  + " has "
                  + entry.getValue().size()
                  + " "
                  + unit
                  + ": "
                  + e.getMessage();
        }
      }
    }
    if (refusals > 0) {
      // More data does not help a trainer that cannot correct its gradients.
      boolean ofTrainer = job.correctsExternally() && plans.isEmpty();
      throw new UserErrorException(
          Kind.USAGE,
          refusals
              + " of "
              + sites.size()
              + " sites could not train ("
              + first
              + (ofTrainer
                  ? ")"
                  : "): lower --sites, choose another --partition or give more by --data"));
    }
    return plans;
  }

  /** A tagger's plan counts words, so its texts are estimated. */
  private long heldOutRecords(LocalPlan plan) {
    double share = job.data().heldOutShare();
    return job.objective() == Objective.TOKEN_CLASSIFICATION && share < 1
        ? Math.round(plan.exampleCount() * share / (1 - share))
        : plan.evaluationExamples();
  }

  /** Times the first evaluation of a site, for the job's forecast. */
  TaskControl timing(SiteName site, TaskControl control) {
    return new TaskControl() {
      @Override
      public void progress(long done, long total) {
        control.progress(done, total);
        forecast
            .heard(site.value(), done, busiestWorker, System.nanoTime() / 1_000_000)
            .ifPresent(audience::willTake);
      }

      @Override
      public void checkNotCancelled() {
        control.checkNotCancelled();
      }
    };
  }

  /** Starts every client, in the order of their names. */
  void startAll() {
    clients.forEach(VirtualClient::start);
  }

  /** Brings every client back that has dropped out. */
  void bringBack() {
    List<VirtualClient> returning = List.copyOf(away);
    away.clear();
    returning.forEach(client -> time.execute(client::start));
  }

  /**
   * Hands a client's work to the workers.
   *
   * @param amount of steps or bytes
   * @param delayMillis until its result is asked for
   */
  <R> WorkerPool.Piece<R> submit(
      TaskId task, long amount, long delayMillis, TaskExecutor.Work<R> work) {
    boolean training = task.kind() == TaskId.Kind.TRAIN;
    // With over-selection the slowest are not wanted: they must not be trained first.
    boolean ahead = !training || job.round().selectedSites() <= job.round().cohort();
    return workers.submit(
        time.nowMillis() + delayMillis,
        training ? amount * job.local().batchSize() : amount,
        training ? updateBytes : 0,
        ahead,
        work);
  }
}
