package io.tributary.simulation.virtual;

import io.tributary.client.agent.SharedMemory;
import io.tributary.client.train.EvaluationTask;
import io.tributary.client.train.LocalEvaluation;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.algorithm.Counted;
import io.tributary.common.algorithm.FixedPointSum;
import io.tributary.common.algorithm.UpdateTiles;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.program.Exchanges;
import io.tributary.common.program.Retreat;
import io.tributary.common.program.Trait;
import io.tributary.common.store.FloatFile;
import io.tributary.common.store.Json;
import io.tributary.common.store.Sha256;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Digest;
import io.tributary.training.engine.Precision;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutionException;
import java.util.function.LongSupplier;

/**
 * An executor's side of a simulation on a cluster. It deals the data as the driver does, so that
 * any executor can take any site, and keeps one training engine for each task that runs at a time.
 */
public final class ClusterNode implements Cluster.Node {
  static final int MAX_RECIPE_BYTES = 1 << 30;

  // The exchanges of a solved head travel as evaluations of these rounds.
  static final int CENSUS = -1;
  static final int GRADIENT = -2;

  /** A recipe is this, and then its texts or a table's files; a network's file comes last. */
  record Head(
      String job,
      String partition,
      int sites,
      int threads,
      Precision precision,
      List<String> names,
      Parcel data,
      Set<String> declining,
      int leastCell) {}

  /** How a site's work ended; one of refusal, digest, evaluation and sums is there. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Report(
      int site,
      long nanos,
      String refusal,
      String digest,
      double norm,
      Map<String, Double> metrics,
      LocalEvaluation evaluation,
      long[] sums) {}

  private final JobSpec job;
  private final int threads;
  private final Precision precision;
  private final List<SiteName> names;
  private final List<SimulatedData.Site> sites;
  private final Deque<WorkerPool> idle =
      new ConcurrentLinkedDeque<>(); // engines belong to threads, and Spark's come and go

  /** A round travels negated if it trains a head that could not be solved. */
  static int trainingRound(JobSpec job, int round, boolean trainsHead) {
    return Trait.ENCODES_RECORDS.holdsFor(job) && trainsHead ? -round : round;
  }

  /** All that a node needs but a base model and images: nodes share no disk with the driver. */
  static byte[] recipe(SimulationOptions options) throws IOException {
    List<SourceText> files = new ArrayList<>();
    Parcel data = options.data().pack(files);
    Head head =
        new Head(
            new String(options.job().toJson(), StandardCharsets.UTF_8),
            options.partition().toString(),
            options.sites(),
            options.threadsPerWorker(),
            OutDirectory.precision(options),
            files.stream().map(SourceText::name).toList(),
            data,
            options.terms().declining(),
            options.terms().policy().leastCell());
    files.add(0, new SourceText("", Json.MAPPER.writeValueAsBytes(head)));
    long bytes = files.stream().mapToLong(file -> Integer.BYTES + file.bytes().length).sum();
    if (bytes > MAX_RECIPE_BYTES) {
      throw UserErrorException.usage(
          "--data has %d bytes but a cluster takes %d: name less"
              .formatted(bytes, MAX_RECIPE_BYTES));
    }
    ByteBuffer recipe = ByteBuffer.allocate((int) bytes);
    files.forEach(file -> recipe.putInt(file.bytes().length).put(file.bytes()));
    return recipe.array();
  }

  /** The count of a job's retreats travels behind its weights. */
  static float[] pack(float[] weights, Retreat retreat) {
    if (retreat.count() == 0) {
      return weights;
    }
    float[] packed = Arrays.copyOf(weights, weights.length + 1);
    packed[weights.length] = retreat.count();
    return packed;
  }

  private static byte[] next(ByteBuffer recipe) {
    byte[] bytes = new byte[recipe.getInt()];
    recipe.get(bytes);
    return bytes;
  }

  /**
   * Deals the data of a recipe.
   *
   * @param scratch an empty directory that the cluster deletes
   * @param shared the directory in which the files of {@link Cluster#share} arrive
   */
  public ClusterNode(byte[] recipe, Path scratch, Path shared) throws IOException {
    ByteBuffer parts = ByteBuffer.wrap(recipe);
    Head head = Json.MAPPER.readValue(next(parts), Head.class);
    SimulatedData data = head.data().unpack(head.names(), () -> next(parts), scratch, shared);
    this.job = JobSpec.fromJson(head.job().getBytes(StandardCharsets.UTF_8));
    if (job.model().base() != null) {
      BaseFiles.offer(job.model().base().in(shared));
    }
    this.threads = head.threads();
    this.precision = head.precision();
    SortedMap<SiteName, SimulatedData.Site> dealt =
        NamedSites.asked(
            job,
            SiteTerms.apply(
                data.deal(job, Partition.parse(head.partition()), head.sites(), threads),
                head.declining(),
                head.leastCell()));
    this.names = List.copyOf(dealt.keySet());
    this.sites = List.copyOf(dealt.values());
  }

  @Override
  public byte[][] work(int site, int round, boolean train, float[] weights)
      throws IOException, InterruptedException {
    WorkerPool worker =
        Objects.requireNonNullElseGet(idle.poll(), () -> new WorkerPool(1, threads, precision, 0));
    WorkerPool.Piece<byte[][]> piece =
        worker.submit(
            0,
            1,
            0,
            true,
            control ->
                work(
                    worker.train(sites.get(site).trainer()), site, round, train, weights, control));
    try {
      return piece.take();
    } catch (InterruptedException e) {
      piece.cancel();
      throw e;
    } catch (ExecutionException e) {
      // Without its cause: the driver's Spark does not know our classes.
      throw new IOException(
          "site "
              + names.get(site)
              + (round < 0 ? " failed" : " failed in round " + round)
              + ": "
              + e.getCause());
    } finally {
      idle.push(worker);
    }
  }

  private byte[][] work(
      LocalTrainer trainer,
      int site,
      int round,
      boolean train,
      float[] weights,
      TaskControl control)
      throws IOException {
    long began = System.nanoTime();
    byte[] kept = {};
    Report report;
    try {
      if (job.protectsRecords()) {
        long[] bits =
            Arrays.stream(ClusterPrivacy.run(job, names.get(site), trainer, weights, control))
                .mapToLong(Double::doubleToLongBits)
                .toArray();
        report = new Report(site, System.nanoTime() - began, null, null, 0, null, null, bits);
      } else if (train) {
        int count = job.modelConfig().layout().parameterCount();
        int retreats = weights.length == count ? 0 : (int) weights[count];
        LocalUpdate update =
            trainer.train(
                new TrainingTask(
                    new Retreat(retreats, retreats)
                        .slowed(round < 0 ? Exchanges.without(job) : job),
                    Math.abs(round),
                    names.get(site),
                    retreats == 0 ? weights : Arrays.copyOf(weights, count)),
                control);
        long nanos = System.nanoTime() - began;
        float[] values = SharedMemory.prepare(job, update);
        kept = FloatFile.bytes(values).array();
        report =
            new Report(
                site,
                nanos,
                null,
                Sha256.hex(kept),
                UpdateTiles.norm(values),
                update.metrics(),
                null,
                null);
      } else if (round == CENSUS || round == GRADIENT) {
        long[] sums =
            trainer.headSums(new EvaluationTask(job, 0, weights), round == CENSUS, control);
        report = new Report(site, System.nanoTime() - began, null, null, 0, null, null, sums);
      } else {
        LocalEvaluation evaluation =
            trainer.evaluate(new EvaluationTask(job, round, weights), control);
        report = new Report(site, System.nanoTime() - began, null, null, 0, null, evaluation, null);
      }
    } catch (TaskRefusedException e) {
      report = new Report(site, 0, e.getMessage(), null, 0, null, null, null);
    }
    return new byte[][] {Json.MAPPER.writeValueAsBytes(report), kept};
  }

  @Override
  public void release() {
    for (WorkerPool worker = idle.poll(); worker != null; worker = idle.poll()) {
      worker.close();
    }
  }

  /** Says for how much an update counts, and which one its ticket has promised. */
  static byte[] order(int site, int round, Counted counted, ByteBuffer digest) {
    return ByteBuffer.allocate(2 * Integer.BYTES + Long.BYTES + Double.BYTES + Digest.BYTES)
        .putInt(site)
        .putInt(round)
        .putLong(counted.weight())
        .putDouble(counted.factor())
        .put(digest)
        .array();
  }

  @Override
  public long[] add(long[] before, byte[] update, byte[] order) {
    ByteBuffer read = ByteBuffer.wrap(order);
    SiteName site = names.get(read.getInt());
    int round = read.getInt();
    long weight = read.getLong();
    double factor = read.getDouble();
    if (!read.equals(ByteBuffer.wrap(Digest.sha256(update).bytes()))) {
      throw new IllegalStateException(
          "site %s was trained twice in round %d and gave other bits: use executors with one kind of processor"
              .formatted(site, round));
    }
    float[] values = FloatFile.values(ByteBuffer.wrap(update));
    long[] sum = before == null ? new long[values.length] : before;
    if (job.masksUpdates()) {
      LongSupplier counted =
          job.maskFormat().count(values, weight, job.seed(), site.value(), round);
      Arrays.setAll(sum, i -> sum[i] + counted.getAsLong());
    } else {
      FixedPointSum.into(job.fixedPoint(), sum).addScaled(values, weight, factor);
    }
    return sum;
  }
}
