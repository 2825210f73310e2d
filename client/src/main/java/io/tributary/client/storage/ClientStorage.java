package io.tributary.client.storage;

import io.tributary.client.config.SiteDatasets;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.consent.JobRemarks;
import io.tributary.client.home.BaseCache;
import io.tributary.client.home.LocalState;
import io.tributary.client.home.ModelDownload;
import io.tributary.client.home.Outbox;
import io.tributary.client.home.StoredResults;
import io.tributary.client.home.WorkDirectory;
import io.tributary.client.log.LogFollower;
import io.tributary.client.log.ReceiptStore;
import io.tributary.client.log.SiteLog;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.client.terms.ReadyUpdate;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.TableConfig;
import io.tributary.common.spill.WorkScope;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.Manifest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Evidence;
import io.tributary.common.wire.v1.SignedStatement;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What a client keeps: on its disk in a {@link HomeStorage}, where it outlives the process, or for
 * the many clients of a simulation in their {@link MemoryStorage}. What the defaults do is enough
 * where nothing outlives the process.
 */
public interface ClientStorage {
  /**
   * The update that an earlier process left, if its receipt is not kept.
   *
   * @throws io.tributary.common.config.UserErrorException when the disk does not say what it holds
   */
  default Optional<ReadyUpdate> restore() {
    return Optional.empty();
  }

  /** Whether {@link #restore} has dropped a damaged update, which may be counted already. */
  default boolean lostAnUpdate() {
    return false;
  }

  /**
   * Starts to receive a model, or finds it received already, whole or in part.
   *
   * @param likeTheLast whether much of it stays from round to round
   * @param whole called when chunks have made it complete, on any thread; not if it was so before
   */
  ModelDownload receive(Manifest model, boolean likeTheLast, Runnable whole) throws IOException;

  /**
   * Takes an update in, in the place of any other; it is kept before its first byte leaves.
   *
   * @throws IOException if it cannot be kept; then there is none
   */
  ReadyUpdate put(TaskOrder order, DurableFiles.Content content, Map<String, Double> metrics)
      throws IOException;

  /** Forgets an update; does nothing if another has taken its place. */
  default void erase(ReadyUpdate update) throws IOException {}

  /** The same update under another task, durably. */
  default ReadyUpdate rename(ReadyUpdate update, TaskId task) throws IOException {
    return update.under(task);
  }

  /** What a site keeps of a job from round to round. */
  LocalState state(SiteName site, String run) throws IOException;

  /**
   * The update of a task does not count, though nothing was wrong with it. A simulated site that is
   * late has none yet.
   */
  default void takeBack(TaskId task) throws IOException {}

  /** The answers to a run's repeated tasks; empty in a simulation, whose seeds are not secret. */
  default Optional<StoredResults> results(String run) {
    return Optional.empty();
  }

  /** What saves long work against a restart; empty in a simulation. */
  default Optional<WorkDirectory> work() {
    return Optional.empty();
  }

  /** Does a task's work, or examines a job, where that is saved. The run is null for a check. */
  default <T, E extends Exception> T saving(
      JobSpec job, @Nullable String run, String task, WorkScope.Body<T, E> body) throws E {
    return work().isPresent() ? work().get().scope(job.name(), run, task).run(body) : body.run();
  }

  /** What the site says of its jobs; empty in a simulation. */
  default Optional<JobRemarks> remarks() {
    return Optional.empty();
  }

  /** Whether a file can be written now, and so many bytes are free. */
  default boolean hasRoom(long bytes) {
    return true;
  }

  /** A job has been deleted, so its state goes too. */
  default void forget(String run) throws IOException {}

  /** Keeps a verified receipt. */
  default ReceiptStore.Kept keepReceipt(SignedStatement receipt, TaskId task) throws IOException {
    return ReceiptStore.Kept.NEW;
  }

  /** Whether the coordinator has signed two histories of a job. */
  default boolean hasForked(String run) {
    return false;
  }

  /** What keeps the jobs' logs complete over one connection; empty if none are kept. */
  default Optional<LogFollower> followLogs() {
    return Optional.empty();
  }

  /** The newest that the coordinator has signed. */
  default Evidence evidence() {
    return Evidence.getDefaultInstance();
  }

  /** The jobs' logs; empty if none are kept. */
  default Optional<SiteLog> logs() {
    return Optional.empty();
  }

  /** Where base models are received; empty where the process has them already. */
  default Optional<BaseCache> bases() {
    return Optional.empty();
  }

  /** Reads an offered job. */
  default JobSpec job(byte[] json) {
    return JobSpec.fromJson(json);
  }

  /** The ticket of an update that a cluster trains and keeps; empty if it is trained here. */
  default Optional<ReadyUpdate> ticket(TaskOrder order, Supplier<TrainingTask> task) {
    return Optional.empty();
  }

  /** Whether updates never leave this process, so that a masked job may go without its masks. */
  default boolean isSimulated() {
    return false;
  }

  /** Notes that a task is this site's first masked exchange, although its run has had others. */
  default void joinsSolve(TaskId task) {}

  /** Refuses a masked exchange on other records than the first one of its run. */
  default void requireSameRecords(TaskOrder order, long fingerprint) throws IOException {}

  /** Holds a task of an analysis to its {@code FrozenRows}. */
  default void freeze(TaskOrder order, long rows, SitePolicy policy) throws IOException {}

  /** The scores that wait for a finished model; empty if none are kept. */
  default Optional<OwnScores> ownScores() {
    return Optional.empty();
  }

  /** What keeps the finished models; empty if none are kept. */
  default Optional<FinishedModels> finishedModels(SiteDatasets datasets, LocalTrainer trainer) {
    return Optional.empty();
  }

  /**
   * Keeps the scaling with which a job was last trained or evaluated: the table may be another one
   * when the finished model comes.
   */
  default void keepScaling(TaskId task, TableConfig scaled) throws IOException {}

  /** The account of a site's private releases. */
  SpendAccount account(SiteName site);

  /** Takes a private update in; {@link #erase} leaves it. */
  ReadyUpdate putPrivate(
      SiteName site, TaskOrder order, DurableFiles.Content content, Outbox.Charge charge)
      throws IOException;

  /** The private update that was trained for an earlier attempt of an order. */
  Optional<ReadyUpdate> again(SiteName site, TaskOrder order) throws IOException;

  /** In how many rounds of a run the signed log has an update of this site. */
  default long folded(String run) {
    return 0;
  }

  /**
   * Lets go of private updates that nobody will ask for again.
   *
   * @param counted whether the site's last update has just got its receipt
   * @param sparedRun of the task at hand; or null
   */
  void tidy(SiteName site, boolean counted, String sparedRun);
}
