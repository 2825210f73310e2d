package io.tributary.client.storage;

import io.netty.buffer.ByteBuf;
import io.tributary.client.home.LocalState;
import io.tributary.client.home.ModelCache;
import io.tributary.client.home.ModelDownload;
import io.tributary.client.home.Outbox;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.client.terms.ReadyUpdate;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.job.JobSpec;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.FloatFile;
import io.tributary.common.store.Sha256;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.ChunkSet;
import io.tributary.common.wire.ChunkSource;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.ProtocolException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The storage behind {@code SharedMemory}, which all clients of a simulation share. Only {@link
 * #put} may be called outside the simulation's thread.
 */
public final class MemoryStorage implements ClientStorage {
  /** The model in use and the one before, as on a disk. */
  private static final int MAX_MODELS = ModelCache.MAX_MODELS;

  private final Map<Digest, Model> models = new LinkedHashMap<>();

  private final Map<SiteName, SpendAccount> accounts = new ConcurrentHashMap<>();
  private final Map<SiteName, ReadyUpdate> privateUpdates = new ConcurrentHashMap<>();
  private final @Nullable BiFunction<TaskOrder, TrainingTask, ReadyUpdate>
      cluster; // null without one
  private final Map<SiteName, LocalState> states = new ConcurrentHashMap<>();
  private @Nullable Function<SiteName, LocalState> newState;
  private byte @Nullable [] jobJson;
  private @Nullable JobSpec job;

  public MemoryStorage(@Nullable BiFunction<TaskOrder, TrainingTask, ReadyUpdate> cluster) {
    this.cluster = cluster;
  }

  @Override
  public Optional<ReadyUpdate> ticket(TaskOrder order, Supplier<TrainingTask> task) {
    return Optional.ofNullable(cluster).map(there -> there.apply(order, task.get()));
  }

  /**
   * Says, before the first task, where sites keep their state: on disk, as the ledger is.
   *
   * @param hasReceipt of a site and a round; asked on any thread
   */
  public void keepStatesIn(Path directory, BiPredicate<SiteName, Integer> hasReceipt) {
    newState =
        site ->
            new LocalState(
                directory.resolve(site.value()), round -> hasReceipt.test(site, round), false);
  }

  @Override
  public LocalState state(SiteName site, String run) {
    return states.computeIfAbsent(site, Objects.requireNonNull(newState));
  }

  /** Once for all clients. */
  @Override
  public JobSpec job(byte[] json) {
    if (job == null || !Arrays.equals(json, jobJson)) {
      job = JobSpec.fromJson(json);
      jobJson = json;
    }
    return job;
  }

  private static final class Model {
    private final Manifest manifest;
    private final ChunkSet lacking;
    private final List<Runnable> waiting = new ArrayList<>();
    private @Nullable ByteBuffer bytes; // while it is on its way
    private float @Nullable [] weights; // once it is whole

    private Model(Manifest manifest) {
      this.manifest = manifest;
      this.lacking = ChunkSet.all(manifest.chunkCount());
      this.bytes = ByteBuffer.allocate(Math.toIntExact(manifest.totalBytes()));
    }

    private boolean accept(int index, ByteBuf data) {
      if (bytes == null || !lacking.contains(index)) {
        return false;
      }
      if (!manifest.verifies(index, data)) {
        throw new ProtocolException("chunk " + index + " of the model does not match its SHA-256");
      }
      data.getBytes(
          data.readerIndex(),
          bytes.slice((int) manifest.chunkOffset(index), manifest.chunkLength(index)));
      lacking.remove(index);
      if (lacking.isEmpty()) {
        weights = FloatFile.values(bytes);
        bytes = null;
        waiting.forEach(Runnable::run);
        waiting.clear();
      }
      return true;
    }
  }

  /** One client's view of a model: it lacks all chunks, or those that another one downloads. */
  private final class Download implements ModelDownload {
    private final Model model;
    private final boolean first;

    private Download(Model model, boolean first) {
      this.model = model;
      this.first = first;
    }

    @Override
    public boolean accept(int index, ByteBuf data) {
      return model.accept(index, data);
    }

    @Override
    public ChunkSet lacking() {
      return first ? model.lacking.copy() : ChunkSet.none(model.lacking.size());
    }

    @Override
    public boolean complete() {
      return model.weights != null;
    }

    @Override
    public float @Nullable [] weights() {
      return model.weights;
    }

    @Override
    public void close() {
      if (first && !complete()) {
        models.remove(model.manifest.digest()); // who is offered it next downloads it
      }
    }
  }

  @Override
  public ModelDownload receive(Manifest manifest, boolean likeTheLast, Runnable whole) {
    Digest digest = manifest.digest();
    Model model = models.get(digest);
    boolean first = model == null;
    if (model == null) {
      model = new Model(manifest);
      models.put(digest, model);
      evict();
    }
    if (model.weights == null) {
      model.waiting.add(whole);
    }
    return new Download(model, first);
  }

  private void evict() {
    var oldest = models.keySet().iterator();
    while (models.size() > MAX_MODELS) {
      oldest.next();
      oldest.remove();
    }
  }

  @Override
  public ReadyUpdate put(TaskOrder order, DurableFiles.Content content, Map<String, Double> metrics)
      throws IOException {
    Bytes out =
        new Bytes(
            Math.toIntExact(
                (order.stage().isExchange()
                        ? order.step().bytes()
                        : order.terms().job().sizes().updateBytes())
                    + (order.masking() == null ? 0 : order.masking().members().trailerBytes())));
    content.writeTo(out);
    return ready(order, out.whole(), metrics);
  }

  /** Makes an update of bytes that are whole in memory. */
  public static ReadyUpdate ready(TaskOrder order, ByteBuffer bytes, Map<String, Double> metrics) {
    Manifest manifest = Manifest.of(bytes.duplicate(), order.terms().chunkBytes());
    return ReadyUpdate.of(order, ChunkSource.ofBytes(bytes, manifest), metrics);
  }

  @Override
  public boolean isSimulated() {
    return true;
  }

  public static byte[] splitSecret(SiteName site) {
    return Sha256.begin().digest(site.value().getBytes(StandardCharsets.UTF_8));
  }

  @Override
  public SpendAccount account(SiteName site) {
    return accounts.computeIfAbsent(
        site, any -> SpendAccount.inMemory(splitSecret(site), null, Clock.systemUTC()));
  }

  @Override
  public ReadyUpdate putPrivate(
      SiteName site, TaskOrder order, DurableFiles.Content content, Outbox.Charge charge)
      throws IOException {
    ReadyUpdate ready = put(order, content, Map.of());
    charge.charge(ready);
    privateUpdates.values().removeIf(older -> older.task().round() < order.id().round());
    privateUpdates.put(site, ready);
    return ready;
  }

  @Override
  public Optional<ReadyUpdate> again(SiteName site, TaskOrder order) {
    return Optional.ofNullable(privateUpdates.get(site)).flatMap(kept -> kept.answering(order));
  }

  @Override
  public void tidy(SiteName site, boolean counted, String sparedRun) {
    if (counted) {
      privateUpdates.remove(site);
    }
  }

  /** Gives its array away instead of a copy: an update may be large. */
  private static final class Bytes extends ByteArrayOutputStream {
    Bytes(int size) {
      super(size);
    }

    ByteBuffer whole() {
      return ByteBuffer.wrap(buf, 0, count);
    }
  }
}
