package io.tributary.simulation.virtual;

import io.tributary.client.agent.SharedMemory;
import io.tributary.client.task.PrivateWork;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.algorithm.Aggregator;
import io.tributary.common.algorithm.CheckedMean;
import io.tributary.common.algorithm.Counted;
import io.tributary.common.algorithm.FoldCounts;
import io.tributary.common.algorithm.FoldInput;
import io.tributary.common.algorithm.NormClippedMean;
import io.tributary.common.algorithm.UnweightedMean;
import io.tributary.common.algorithm.UpdateReader;
import io.tributary.common.algorithm.UpdateTiles;
import io.tributary.common.algorithm.WeightedMean;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.program.CountingProgram;
import io.tributary.common.program.Payload;
import io.tributary.common.program.Retreat;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.Stage;
import io.tributary.common.program.Trait;
import io.tributary.common.store.FloatFile;
import io.tributary.common.store.Json;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Digest;
import io.tributary.coordinator.job.ModelReference;
import io.tributary.coordinator.job.RemoteSum;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;

/**
 * The driver's side of a simulation on a cluster. Coordinator and clients stay here and decide all
 * that they decide without one. When the first task's result is due, all open tasks go to the
 * cluster at once. Only reports and sums come back. Confined to the thread of virtual time.
 */
final class ClusterDriver implements RemoteSum {
  private static final int NO_ROUND = Integer.MIN_VALUE;

  private final Cluster cluster;
  private final JobSpec job;
  private final SimulationListener audience;
  private final List<SiteName> names;
  private final List<LocalPlan> plans;
  private final Set<Integer> open = new TreeSet<>();
  private final Map<Integer, ClusterNode.Report> reports = new HashMap<>(); // of the phase
  private int round = NO_ROUND;
  private int exchange; // the sequence of the last one

  private boolean train;
  private long trainingNanos;

  // Of one step of a private job. Sites that have missed evaluations ask for other noise.
  private final Map<PrivateWork, Map<Integer, ClusterNode.Report>> noisy = new HashMap<>();

  /** Refuses what only one machine can simulate. */
  static void requireFit(SimulationOptions options) {
    Aggregator rule = options.job().aggregator();
    String why = null;
    if (options.job().method().isAnalysis()) {
      why = "an analysis only adds, and needs no cluster";
    } else if (!(rule instanceof WeightedMean
        || rule instanceof UnweightedMean
        || rule instanceof NormClippedMean)) {
      why =
          "the rule "
              + rule.name()
              + " needs single updates side by side, and a cluster only adds them: use one of the"
              + " three means";
    } else if (options.job().algorithm() != null || options.job().keepsStateAtSites()) {
      why =
          "a cluster keeps no state for sites and only adds their updates: leave out algorithm, model.personal and the encodings int8 and top-k";
    } else if (options.data().objectionToCluster().isPresent()) {
      why = options.data().objectionToCluster().orElseThrow();
    } else if (options.job().protectsRecords()
        && !RoundProgram.of(options.job()).sends(Payload.NOISY_HEAD_SUMS)) {
      why =
          "a cluster takes privacy.protect record only with local.head: noisy, since other jobs choose each round's noise by the site's account: leave it out";
    } else if (CountingProgram.runs(options.job())) {
      why = "a cluster leaves out no small classes: leave out privacy.least-cell";
    } else if (options.masks() || options.liars().sites() > 0) {
      why =
          "a cluster plays neither secure aggregation nor attackers: leave out --masks (the model is the same)";
    }
    if (why != null) {
      throw UserErrorException.usage(why + ", or simulate without a cluster");
    }
  }

  ClusterDriver(
      Cluster cluster,
      JobSpec job,
      SortedMap<SiteName, LocalPlan> plans,
      SimulationListener audience) {
    this.cluster = cluster;
    this.job = job;
    this.audience = audience;
    this.names = List.copyOf(plans.keySet());
    this.plans = List.copyOf(plans.values());
  }

  /** A site has taken a task, or has none any more. */
  void works(SiteName site, boolean works) {
    int number = Collections.binarySearch(names, site);
    boolean unusedChanged = works ? open.add(number) : open.remove(number);
  }

  SharedMemory.Ticket train(TrainingTask task, Retreat retreat) {
    ClusterNode.Report report =
        report(
            task.site(),
            ClusterNode.trainingRound(
                job, task.round(), !Trait.ENCODES_RECORDS.holdsFor(task.job())),
            true,
            ClusterNode.pack(task.weights(), retreat));
    return new SharedMemory.Ticket(
        ByteBuffer.allocate(TICKET_BYTES)
            .putInt(report.site())
            .putDouble(report.norm())
            .put(Digest.fromHex(report.digest()).bytes())
            .clear(),
        report.metrics());
  }

  LocalEvaluation evaluate(SiteName site, EvaluationTask task) {
    return report(site, task.round(), false, task.weights()).evaluation();
  }

  long[] headSums(SiteName site, EvaluationTask task, boolean census) {
    if (exchange != task.round()) {
      exchange = task.round();
      round = NO_ROUND;
    }
    return report(site, census ? ClusterNode.CENSUS : ClusterNode.GRADIENT, false, task.weights())
        .sums();
  }

  /** Noisy results come back whole, since one that an executor lost could not be made again. */
  double[] privately(SiteName site, PrivateWork work, float[] weights) {
    int number = Collections.binarySearch(names, site);
    PrivateWork ofAll = work.trains() ? new PrivateWork(work.sequence(), work.stage(), 0, 0) : work;
    noisy.keySet().removeIf(older -> older.sequence() != work.sequence());
    Map<Integer, ClusterNode.Report> known = noisy.computeIfAbsent(ofAll, any -> new HashMap<>());
    if (!known.containsKey(number)) {
      try {
        begin(work.sequence(), work.trains(), ClusterPrivacy.pack(ofAll, weights));
        reports.putAll(known);
        work(open);
        known.putAll(reports);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    ClusterNode.Report report = known.remove(number);
    if (report.refusal() != null) {
      throw new TaskRefusedException(report.refusal());
    }
    return Arrays.stream(report.sums()).mapToDouble(Double::longBitsToDouble).toArray();
  }

  private ClusterNode.Report report(SiteName site, int ofRound, boolean training, float[] weights) {
    int number = Collections.binarySearch(names, site);
    try {
      if (ofRound != round || training != train) {
        begin(ofRound, training, weights);
      }
      if (!reports.containsKey(number)) {
        work(open);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    ClusterNode.Report report = reports.get(number);
    if (report.refusal() != null) {
      throw new TaskRefusedException(report.refusal());
    }
    return report;
  }

  private void begin(int ofRound, boolean training, float[] weights) throws IOException {
    round = ofRound;
    train = training;
    reports.clear();
    cluster.begin(round, weights);
  }

  private void work(Set<Integer> wanted) throws IOException {
    List<Integer> sites =
        wanted.stream()
            .filter(site -> !reports.containsKey(site))
            .sorted(
                Comparator.comparingLong(site ->
                    -(train ? plans.get(site).steps() : plans.get(site).evaluationExamples())))
            .toList();
    if (sites.isEmpty()) {
      return;
    }
    long steps = train ? sites.stream().mapToLong(site -> plans.get(site).steps()).sum() : 0;
    long[] told = {0};
    for (byte[] json :
        cluster.work(
            sites,
            train,
            done -> {
              for (; told[0] < steps * done / sites.size(); told[0]++) {
                audience.stepDone();
              }
            })) {
      ClusterNode.Report report = Json.MAPPER.readValue(json, ClusterNode.Report.class);
      reports.put(report.site(), report);
      trainingNanos += report.nanos();
    }
  }

  /** The norms are on the tickets. To check the claims of large sites takes two more sums. */
  @Override
  public Sum of(ModelReference base, List<FoldInput> inputs) throws IOException {
    Map<Digest, ByteBuffer> tickets = new HashMap<>();
    Map<Digest, Double> norms = new HashMap<>();
    for (FoldInput input : inputs) {
      ByteBuffer ticket = ByteBuffer.allocate(TICKET_BYTES);
      try (UpdateReader reader = input.update().open()) {
        reader.read(0, ticket);
      }
      tickets.put(input.digest(), ticket);
      norms.put(input.digest(), ticket.getDouble(Integer.BYTES));
    }

    int next =
        ClusterNode.trainingRound(
            job, base.next().round(), base.next().stage().kind() == Stage.Kind.TRAINING);
    if (round != next || !train) { // the tickets are of a driver that was killed
      float[] weights = FloatFile.values(ByteBuffer.wrap(Files.readAllBytes(base.weights())));
      begin(next, true, ClusterNode.pack(weights, base.next().stage().retreat()));
    }
    FoldCounts counts =
        UpdateTiles.countsByNorms(
            CheckedMean.of(job.aggregator(), job.local()),
            job.fixedPoint(),
            inputs,
            norms,
            (all, counted) -> mean(tickets, all, counted));
    double[] mean =
        mean(
            tickets,
            inputs,
            inputs.stream()
                .map(input -> counts.of(input.digest(), input.weight()).orElseThrow())
                .toArray(Counted[]::new));
    return new Sum((at, length, into) -> System.arraycopy(mean, (int) at, into, 0, length), counts);
  }

  private double[] mean(Map<Digest, ByteBuffer> tickets, List<FoldInput> inputs, Counted[] counts)
      throws IOException {
    Map<Integer, byte[]> orders = new HashMap<>();
    long weight = 0;
    for (int i = 0; i < counts.length; i++) {
      ByteBuffer ticket = tickets.get(inputs.get(i).digest());
      Counted counted = counts[i];
      weight += counted.weight();
      orders.put(
          ticket.getInt(0),
          ClusterNode.order(
              ticket.getInt(0),
              Math.abs(round),
              counted,
              ticket.slice(Integer.BYTES + Double.BYTES, Digest.BYTES)));
    }
    work(orders.keySet());
    long[] sum = cluster.sum(orders);
    long totalWeight = weight;
    double unit =
        Math.scalb(
            1.0,
            -(job.masksUpdates() ? job.maskFormat().scaleBits() : job.fixedPoint().scaleBits()));
    return Arrays.stream(sum).mapToDouble(value -> value * unit / totalWeight).toArray();
  }

  long trainingNanos() {
    return trainingNanos;
  }
}
