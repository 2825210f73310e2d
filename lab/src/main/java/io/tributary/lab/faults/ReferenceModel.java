package io.tributary.lab.faults;

import io.tributary.common.algorithm.ServerRules;
import io.tributary.common.algorithm.Yogi;
import io.tributary.common.job.JobSpec;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.store.FloatFile;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Manifest;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.IntStream;

/**
 * Knows what every site has trained, and computes the model of any set of participants naively:
 * against this the published models are held.
 */
final class ReferenceModel {
  private final JobSpec job;
  private final int chunkBytes;
  private final Map<SiteName, List<Trained>> trained = new HashMap<>();

  /** What a site computed; its digest when it is first asked for. */
  @SuppressWarnings("ArrayRecordComponent") // compared by nobody
  private record Trained(int round, float[] base, float[] delta) {}

  ReferenceModel(JobSpec job, int chunkBytes) {
    this.job = job;
    this.chunkBytes = chunkBytes;
  }

  void trained(SiteName site, int round, float[] base, float[] delta) {
    List<Trained> ofSite = trained.computeIfAbsent(site, name -> new ArrayList<>());
    for (Trained earlier : ofSite) {
      if (earlier.round() == round && Arrays.equals(earlier.delta(), delta)) {
        return;
      }
    }
    ofSite.add(new Trained(round, base.clone(), delta.clone()));
  }

  /** The update of a site for a round that has this digest and was trained from this base. */
  Optional<float[]> update(SiteName site, int round, float[] base, String digest) {
    for (Trained candidate : trained.getOrDefault(site, List.of())) {
      if (candidate.round() == round
          && Arrays.equals(candidate.base(), base)
          && (job.masksUpdates() || digestOf(candidate.delta()).equals(digest))) {
        return Optional.of(candidate.delta());
      }
    }
    return Optional.empty();
  }

  private String digestOf(float[] delta) {
    return Manifest.of(FloatFile.bytes(delta), chunkBytes).digest().hex();
  }

  /**
   * A published model and what the server's optimizer remembers after it.
   *
   * @param weights of the model
   * @param first m of FedYogi; empty if the job keeps no state, and in round 0
   * @param second v of FedYogi
   */
  @SuppressWarnings("ArrayRecordComponent") // compared by nobody
  record Model(float[] weights, float[] first, float[] second) {
    /** As it lies on the disk; empty if there is none. */
    ByteBuffer state() {
      return ByteBuffer.allocate((first.length + second.length) * Float.BYTES)
          .put(FloatFile.bytes(first))
          .put(FloatFile.bytes(second))
          .flip();
    }
  }

  /** The initial model: no step was made yet. */
  static Model initial(float[] weights) {
    return new Model(weights, new float[0], new float[0]);
  }

  /**
   * The model after one round: the mean of the updates, one value a time, added to the base or
   * taken as FedYogi's pseudo-gradient, which are the optimizers that {@link Schedule} draws.
   *
   * @param factors what was left of each update's length; see {@link #factor}
   */
  Model next(
      Model base, int round, SortedMap<SiteName, float[]> deltas, Map<SiteName, Double> factors) {
    double[] mean = mean(base.weights().length, round, deltas, factors);
    ServerRules rules = job.server();
    double rate = rules.learningRate(round, job.rounds());
    float[] weights = base.weights().clone();
    if (!(rules.optimizer() instanceof Yogi yogi)) {
      for (int i = 0; i < weights.length; i++) {
        weights[i] = (float) (weights[i] + rate * mean[i]);
      }
      return initial(weights);
    }
    float[] first = new float[weights.length];
    float[] second = new float[weights.length];
    for (int i = 0; i < weights.length; i++) {
      double square = mean[i] * mean[i];
      float m0 = round == 1 ? 0 : base.first()[i];
      float v0 = round == 1 ? (float) (yogi.tau() * yogi.tau()) : base.second()[i];
      double m = yogi.beta1() * m0 + (1 - yogi.beta1()) * mean[i];
      double v = v0 - (1 - yogi.beta2()) * square * Math.signum(v0 - square);
      first[i] = (float) m;
      second[i] = (float) v;
      weights[i] = (float) (weights[i] + rate * m / (Math.sqrt(v) + yogi.tau()));
    }
    return new Model(weights, first, second);
  }

  /** Σ weight · delta / Σ weight, as the fixed point of docs/design/aggregation.md says. */
  private double[] mean(
      int values, int round, SortedMap<SiteName, float[]> deltas, Map<SiteName, Double> factors) {
    if (job.masksUpdates()) {
      List<long[]> all =
          deltas.keySet().stream().map(site -> counted(site, round, deltas.get(site))).toList();
      double unit = 1 / maskScale();
      long weight = sum(deltas.keySet(), Long.MAX_VALUE);
      return IntStream.range(0, values)
          .mapToDouble(i -> all.stream().mapToLong(each -> each[i]).sum() * unit / weight)
          .toArray();
    }
    double scale = Math.pow(2, job.fixedPoint().scaleBits());
    long most = mostWeight(deltas.keySet());
    long totalWeight = sum(deltas.keySet(), most);
    double[] mean = new double[values];
    for (int i = 0; i < values; i++) {
      long sum = 0;
      for (Map.Entry<SiteName, float[]> update : deltas.entrySet()) {
        long weight = Math.min(FakeTrainer.weight(update.getKey()), most);
        double weighted = update.getValue()[i] * (weight * factors.get(update.getKey()));
        sum += (long) Math.rint(weighted * scale);
      }
      mean[i] = sum / scale / totalWeight;
    }
    return mean;
  }

  /**
   * Most that a site counts for, when the job says nothing of it: a third of what all then count
   * for, or of two sites a half.
   */
  long mostWeight(Set<SiteName> sites) {
    long most = FakeTrainer.MOST_EXAMPLES;
    while (isBounded() && Math.min(3, sites.size()) * most > sum(sites, most)) {
      most--;
    }
    return most;
  }

  /**
   * What should be left of an update's length, but for the last digits: of two the longer one is as
   * long as the other. Of more none is shortened, as they are about equally long here.
   */
  double factor(SiteName site, SortedMap<SiteName, float[]> deltas) {
    double shortest =
        deltas.values().stream().mapToDouble(ReferenceModel::norm).min().orElseThrow();
    return isBounded() && deltas.size() == 2 ? shortest / norm(deltas.get(site)) : 1;
  }

  private boolean isBounded() {
    return job.round().cohort() >= 4 && !job.masksUpdates();
  }

  private static double norm(float[] delta) {
    double squares = 0;
    for (float value : delta) {
      squares += (double) value * value;
    }
    return Math.sqrt(squares);
  }

  private static long sum(Set<SiteName> sites, long most) {
    return sites.stream().mapToLong(site -> Math.min(FakeTrainer.weight(site), most)).sum();
  }

  /** Mixes values into one, for fingerprints. */
  static long mix(long before, long value) {
    return CounterRandom.deriveSeed(before, value);
  }

  /** The whole numbers of a masked update, by the formula of docs/design/protocol.md. */
  long[] counted(SiteName site, int round, float[] delta) {
    CounterRandom dice =
        new CounterRandom(
            CounterRandom.deriveSeed(job.seed(), CounterRandom.streamOf(site.value()), round),
            "mask rounding");
    double factor = FakeTrainer.weight(site) * maskScale();
    return IntStream.range(0, delta.length)
        .mapToLong(i -> (long) Math.floor(delta[i] * factor + dice.nextDouble()))
        .toArray();
  }

  private double maskScale() {
    long sites = job.round().selectedSites();
    return Math.pow(
        2,
        48
            - BigInteger.valueOf(1152 * sites).bitLength()
            - BigInteger.valueOf(
                    (long) (sites * job.update().maxWeight() * job.update().maxAbs()) - 1)
                .bitLength());
  }
}
