package io.tributary.client;

import io.tributary.client.internal.analysis.SiteAnalysis;
import io.tributary.client.internal.home.Outbox;
import io.tributary.client.internal.log.ReceiptStore;
import io.tributary.client.internal.privacy.SpendAccount;
import io.tributary.client.internal.storage.MemoryStorage;
import io.tributary.client.internal.terms.PrivateTerms;
import io.tributary.client.internal.terms.UpdateTerms;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TableConfig;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.WireLimits;
import io.tributary.common.wire.v1.Evidence;
import io.tributary.common.wire.v1.SignedStatement;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * What the clients of a simulation keep, in the memory of their process: one copy of a model for
 * all of them. The first client that is offered a model downloads and verifies it, the others lack
 * no chunk of it; so a round's model is read once, whatever the number of clients.
 *
 * <p>Nothing outlives the process, so an update that waits is a client's own array, and receipts
 * are verified but not kept. On the simulation's thread only, but for {@link #put}.
 */
public final class SharedMemory implements ClientStorage {
  private final MemoryStorage storage;

  /**
   * What a site uploads in place of an update that stays on a cluster, and the training's metrics.
   */
  public record Ticket(ByteBuffer bytes, Map<String, Double> metrics) {}

  /** For clients that train themselves. */
  public SharedMemory() {
    this(null);
  }

  /** For clients whose trainings a cluster does, with {@link #prepare}. */
  public SharedMemory(Function<TrainingTask, Ticket> cluster) {
    this.storage =
        new MemoryStorage(
            cluster == null
                ? null
                : (order, task) -> {
                  Ticket ticket = cluster.apply(task);
                  return MemoryStorage.ready(
                      order, ticket.bytes(), order.terms().declared(ticket.metrics()));
                });
  }

  /**
   * The values that a client would send of an update.
   *
   * @throws TaskRefusedException if it would send none
   */
  public static float[] prepare(JobSpec job, LocalUpdate update) {
    return new UpdateTerms(job, null, WireLimits.DEFAULT).prepare(update);
  }

  /**
   * Says, before the first task, where sites keep their state: on disk, as the ledger is.
   *
   * @param hasReceipt of a site and a round; asked on any thread
   */
  public void keepStatesIn(Path directory, BiPredicate<SiteName, Integer> hasReceipt) {
    storage.keepStatesIn(directory, hasReceipt);
  }

  /** What stands for a simulated site's secret: with the job's seed, its split can be repeated. */
  public static byte[] splitSecret(SiteName site) {
    return MemoryStorage.splitSecret(site);
  }

  /**
   * What a job means at a simulated site; throws a {@link TaskRefusedException} if the site would
   * refuse it.
   */
  public static LocalPlan plan(SiteName site, JobSpec job, LocalTrainer trainer) {
    if (job.analysis() != null) {
      return SiteAnalysis.PLAN;
    }
    if (!job.protectsRecords()) {
      return trainer.plan(job);
    }
    try {
      SpendAccount account = new MemoryStorage(null).account(site);
      PrivateTerms terms = account.terms(job, () -> trainer.records(job));
      account.check(null, 0, terms);
      return new UpdateTerms(terms, WireLimits.DEFAULT).plan();
    } catch (UserErrorException e) {
      throw new TaskRefusedException(e.getMessage(), e);
    }
  }

  MemoryStorage storage() {
    return storage;
  }

  // Releases b3dad301 and e71cf6d4 offered the storage's own methods here, so they stay.

  public JobSpec job(byte[] json) {
    return storage.job(json);
  }

  public boolean isSimulated() {
    return storage.isSimulated();
  }

  public PrivacyAccount account(SiteName site) {
    return new PrivacyAccount(storage.account(site));
  }

  public void tidy(SiteName site, boolean counted, String sparedRun) {
    storage.tidy(site, counted, sparedRun);
  }

  public LocalState state(SiteName site, String run) {
    return new LocalState(storage.state(site, run));
  }

  public ModelDownload receive(Manifest manifest, boolean likeTheLast, Runnable whole) {
    return storage.receive(manifest, likeTheLast, whole)::close;
  }

  public Optional<ReadyUpdate> ticket(TaskOrder order, Supplier<TrainingTask> task) {
    return storage.ticket(order.value(), task).map(ReadyUpdate::new);
  }

  public ReadyUpdate put(TaskOrder order, DurableFiles.Content content, Map<String, Double> metrics)
      throws IOException {
    return new ReadyUpdate(storage.put(order.value(), content, metrics));
  }

  public ReadyUpdate putPrivate(
      SiteName site, TaskOrder order, DurableFiles.Content content, Charge charge)
      throws IOException {
    return new ReadyUpdate(storage.putPrivate(site, order.value(), content, charge));
  }

  public Optional<ReadyUpdate> again(SiteName site, TaskOrder order) {
    return storage.again(site, order.value()).map(ReadyUpdate::new);
  }
}

// The released signatures above name these five types in this package, though no program can name
// them. They are in this file so that the compiler refuses their use in any other.

record TaskOrder(io.tributary.client.internal.terms.TaskOrder value) {}

record ReadyUpdate(io.tributary.client.internal.terms.ReadyUpdate value) {}

record LocalState(io.tributary.client.internal.home.LocalState value) {}

interface ModelDownload extends Closeable {}

/** The methods that a program could call on a released {@link SharedMemory} by inheritance. */
interface ClientStorage {
  interface Charge extends Outbox.Charge {}

  default Optional<?> restore() {
    return Optional.empty();
  }

  default boolean lostAnUpdate() {
    return false;
  }

  default void takeBack(TaskId task) throws IOException {}

  default void forget(String run) throws IOException {}

  default ReceiptStore.Kept keepReceipt(SignedStatement receipt, TaskId task) throws IOException {
    return ReceiptStore.Kept.NEW;
  }

  default boolean hasForked(String run) {
    return false;
  }

  default Optional<?> followLogs() {
    return Optional.empty();
  }

  default Evidence evidence() {
    return Evidence.getDefaultInstance();
  }

  default Optional<?> logs() {
    return Optional.empty();
  }

  default Optional<?> bases() {
    return Optional.empty();
  }

  default Optional<?> finishedModels(SitePolicy policy, LocalTrainer trainer) {
    return Optional.empty();
  }

  default void keepScaling(TaskId task, TableConfig scaled) throws IOException {}

  default long folded(String run) {
    return 0;
  }
}
