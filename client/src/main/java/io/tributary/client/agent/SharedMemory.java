package io.tributary.client.agent;

import io.tributary.client.analysis.SiteAnalysis;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.client.storage.MemoryStorage;
import io.tributary.client.terms.PrivateTerms;
import io.tributary.client.terms.UpdateTerms;
import io.tributary.client.train.LocalPlan;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.LocalUpdate;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.TrainingTask;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.program.Retreat;
import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.WireLimits;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;

/**
 * What the clients of a simulation keep, in the memory of their process: one copy of a model for
 * all of them. The first client that is offered a model downloads and verifies it, the others lack
 * no chunk of it; so a round's model is read once, whatever the number of clients.
 *
 * <p>Nothing outlives the process, so an update that waits is a client's own array, and receipts
 * are verified but not kept. On the simulation's thread only, but for the keeping of an update.
 */
public final class SharedMemory {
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
  public SharedMemory(BiFunction<TrainingTask, Retreat, Ticket> cluster) {
    this.storage =
        new MemoryStorage(
            cluster == null
                ? null
                : (order, task) -> {
                  Ticket ticket = cluster.apply(task, order.stage().retreat());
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
    if (job.method().isAnalysis()) {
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
}
