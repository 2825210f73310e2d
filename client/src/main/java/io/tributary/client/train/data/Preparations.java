package io.tributary.client.train.data;

import io.tributary.client.data.site.SiteData;
import io.tributary.client.data.site.SiteTexts;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.spill.SavedWork;
import io.tributary.common.spill.WorkScope;
import io.tributary.training.examples.RecordExamples;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Tokenizes and splits large data on another thread, so that a site's protocol never waits for
 * that. Without a {@link WorkScope}, the caller is not the protocol, and does the work itself. For
 * one thread at a time.
 */
public final class Preparations {
  private static final long WAIT_MILLIS = 1_000;

  /** After so long, one that has failed is tried again: the disk may have room by then. */
  private static final long RETRY_MILLIS = 20_000;

  /** As many as the data keeps results of. */
  private static final int MAX_JOBS = 3;

  private static final class Preparation {
    final SiteData data;
    final SavedWork work;
    final boolean saves;
    final FutureTask<?> task;
    OptionalLong takenMillis = OptionalLong.empty();

    Preparation(JobSpec job, SiteData data, WorkScope scope) {
      this.data = data;
      this.work = scope.work();
      this.saves = work.isKept();
      this.task = new FutureTask<>(() -> scope.run(() -> prepare(job, data)));
    }
  }

  private final Map<List<Object>, Preparation> byJob = new LinkedHashMap<>(4, 1, true);

  private static List<Object> key(JobSpec job) {
    return List.of(TextData.readingOf(job), job.protectsRecords());
  }

  /** Whether a job has been told to wait, and has not got its data since. */
  public boolean isAwaited(JobSpec job) {
    return !byJob.isEmpty()
        && Optional.ofNullable(byJob.get(key(job)))
            .filter(begun -> begun.takenMillis.isEmpty())
            .isPresent();
  }

  /** Refuses while the job's texts are being tokenized. That spares a look at the files. */
  public void requireNotRunning(JobSpec job) {
    if (WorkScope.current().isPresent()
        && isAwaited(job)
        && !Objects.requireNonNull(byJob.get(key(job))).task.isDone()) {
      throw notYet(null);
    }
  }

  /** Returns when the data is ready for the job, or refuses as {@link Outlook#PREPARING}. */
  public void require(JobSpec job, SiteData data) {
    WorkScope scope = WorkScope.current().orElse(null);
    if (scope == null || !(data instanceof SiteTexts texts && texts.texts().store().isLarge())) {
      return;
    }
    Preparation own = byJob.get(key(job));
    long waitMillis = 0;
    if (own == null
        || !own.data.equals(data)
        || (scope.work().isKept() && !(own.saves && own.work.equals(scope.work())))) {
      own = new Preparation(job, data, scope);
      waitMillis = WAIT_MILLIS;
      byJob.put(key(job), own);
      if (byJob.size() > MAX_JOBS) {
        byJob.remove(byJob.keySet().iterator().next());
      }
      Daemons.start("site-tokens", own.task);
    }
    long now = scope.millis().getAsLong();
    try {
      own.task.get(waitMillis, TimeUnit.MILLISECONDS);
      own.takenMillis = OptionalLong.of(now);
    } catch (TimeoutException e) {
      throw notYet(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw notYet(e);
    } catch (ExecutionException e) {
      own.takenMillis = OptionalLong.of(own.takenMillis.orElse(now));
      if (now - own.takenMillis.getAsLong() >= RETRY_MILLIS) {
        byJob.remove(key(job));
        require(job, data);
        return;
      }
      throw e.getCause() instanceof RuntimeException refusal
          ? refusal
          : new TaskRefusedException("the site ran out of memory for its tokens", e);
    }
  }

  private static Object prepare(JobSpec job, SiteData data) {
    TextData texts = (TextData) Datasets.atSite(job, data);
    WorkScope.worksOn(texts::digest);
    RecordExamples unusedButKept = texts.orRefuse(texts::byRecord);
    return job.protectsRecords()
        ? texts.privateRecords()
        : texts.split().examples().heldOutTargets();
  }

  private static TaskRefusedException notYet(@Nullable Exception cause) {
    return new TaskRefusedException(
        "this site is still tokenizing its texts: ask again in a moment",
        Outlook.PREPARING.cause(cause));
  }
}
