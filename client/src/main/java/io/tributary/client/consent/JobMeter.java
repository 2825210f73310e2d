package io.tributary.client.consent;

import com.google.protobuf.ByteString;
import io.tributary.client.config.SiteDatasets;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.home.SiteHome;
import io.tributary.client.ports.TaskExecutor;
import io.tributary.client.terms.RecentKeys;
import io.tributary.client.terms.TaskOrder;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.TaskCancelledException;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.job.JobSpec;
import io.tributary.common.program.Release;
import io.tributary.common.program.RoundProgram;
import io.tributary.common.program.Trait;
import io.tributary.common.stated.FileDigests;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.TaskId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What each job has used up of a site's {@code max-rounds}, {@code max-bytes} and {@code
 * max-hours}.
 */
public final class JobMeter {
  private static final double HOUR_MILLIS = 3_600_000;

  /** Of one job, over all its runs: {@code jobs/DIGEST.used}. */
  record Used(long updates, long millis, @Nullable Long exchanges) {}

  private final SiteDatasets datasets;
  private final @Nullable Path home;
  private final Clock clock;
  private final Map<Digest, String> pinnedFiles = RecentKeys.map();

  /** The home is null in a simulation, whose policy has no such bounds. */
  public JobMeter(SiteDatasets datasets, @Nullable Path home, Clock clock) {
    this.datasets = datasets;
    this.home = home;
    this.clock = clock;
  }

  /**
   * Notes which pin covers a task's job. The order's own job has this site's steps, and so another
   * digest.
   */
  public void admitted(TaskOrder order, ByteString offeredJob) {
    List<String> pins = datasets.policyFor(order.terms().job()).jobs();
    if (pins != null) {
      FileDigests.covering(JobSpec.fromJson(offeredJob.toByteArray())).stream()
          .filter(pins::contains)
          .findFirst()
          .ifPresent(file -> pinnedFiles.put(order.jobDigest(), file));
    }
  }

  /** The jobs that one file covers share their counts, or each cohort would start them anew. */
  private Path fileOf(Digest job) {
    Path own = Objects.requireNonNull(home).resolve("jobs").resolve(job.hex() + ".used");
    String file =
        pinnedFiles.getOrDefault(job, new ApprovalFiles(home, Audit.NONE).fileOrOwn(job.hex()));
    return Files.exists(own) ? own : own.resolveSibling(file + ".used");
  }

  /**
   * Counts work against the job's bounds, which a coordinator could else pass by asking for one
   * round again and again.
   */
  public <R> TaskExecutor.Work<R> metered(TaskOrder order, TaskExecutor.Work<R> work) {
    SitePolicy policy = datasets.policyFor(order.terms().job());
    if (policy.maxRounds() == null && policy.maxBytes() == null && policy.maxHours() == null) {
      return work;
    }
    Path file = fileOf(order.jobDigest());
    return control -> {
      Used before = used(file);
      boolean sums = order.stage().isExchange();
      long updates = before.updates() + (order.id().kind() == TaskId.Kind.TRAIN && !sums ? 1 : 0);
      long exchanges = Objects.requireNonNullElse(before.exchanges(), 0L);
      if (sums && exchanges >= maxExchanges(order.terms().job(), policy)) {
        throw new TaskRefusedException(
            "the job has used up the " + exchanges + " exchanges that may fit its head",
            Outlook.LASTING.cause(null));
      }
      PolicyChecks.objectionToUpdates(policy, order.terms().job(), updates)
          .ifPresent(why -> {
            throw new TaskRefusedException(why, Outlook.LASTING.cause(null));
          });
      long began = clock.millis();
      LongSupplier millis = () -> before.millis() + Math.max(0, clock.millis() - began);
      TaskControl timed =
          new TaskControl() {
            @Override
            public void progress(long done, long total) {
              control.progress(done, total);
              checkNotCancelled();
            }

            @Override
            public void checkNotCancelled() {
              control.checkNotCancelled();
              if (policy.maxHours() != null
                  && millis.getAsLong() > policy.maxHours() * HOUR_MILLIS) {
                throw new TaskCancelledException("the task");
              }
            }
          };
      R result = null;
      try {
        result = work.run(timed);
        return result;
      } catch (TaskCancelledException e) {
        control.checkNotCancelled();
        throw policy.maxHours() == null
            ? e
            : new TaskRefusedException(
                "the job has used up this site's policy.max-hours of " + policy.maxHours(),
                Outlook.LASTING.cause(e));
      } finally {
        DurableFiles.writeOwnerOnly(
            file,
            ConfigReader.toCanonicalJson(
                new Used(
                    result == null ? before.updates() : updates,
                    millis.getAsLong(),
                    sums && result != null ? Long.valueOf(exchanges + 1) : before.exchanges())));
      }
    };
  }

  /** A noisy head needs all its exchanges, so stored answers that are sent again get room too. */
  private static long maxExchanges(JobSpec job, SitePolicy policy) {
    RoundProgram program = RoundProgram.of(job);
    Release sums = program.headSums().filter(each -> each.payload().hasNoise()).orElse(null);
    if (sums == null) {
      return program.releases().stream()
          .filter(each -> each.payload().isExchange())
          .mapToLong(Release::maxCount)
          .sum();
    }
    long affordable =
        policy.maxBytes() == null
            ? Long.MAX_VALUE
            : (policy.maxBytes()
                    - (Trait.LOCAL_STEPS.holdsFor(job)
                        ? job.rounds() * job.sizes().updateBytes()
                        : 0))
                / sums.maxBytes();
    return Math.min(2L * sums.maxCount(), affordable);
  }

  private static Used used(Path file) throws IOException {
    if (Files.notExists(file)) {
      DurableFiles.createOwnerOnlyDirectories(file.getParent());
      SiteHome.requireRoom(file.getParent(), "counts", "*.used");
      return new Used(0, 0, null);
    }
    return ConfigReader.readJson(
        BoundedFile.read(file, ConfigReader.MAX_CONFIG_BYTES), Used.class, file.toString());
  }
}
