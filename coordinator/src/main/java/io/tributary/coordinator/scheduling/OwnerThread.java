package io.tributary.coordinator.scheduling;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.time.Durations;
import io.tributary.coordinator.job.Timer;
import io.tributary.coordinator.ledger.LedgerException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The one thread that owns a job's state, and its queue. What waits in it is bounded by those who
 * fill it: a few messages per connection ({@code ReadingBudget}), one timer and one piece of disk
 * work per task.
 */
public final class OwnerThread implements Executor, Timer, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(OwnerThread.class);
  private static final long CLOSE_TIMEOUT_MILLIS = 5_000;

  private final ScheduledThreadPoolExecutor thread;
  private volatile Consumer<Throwable> onFailure = failure -> {};

  public OwnerThread() {
    thread = new ScheduledThreadPoolExecutor(1, Daemons.named("coordinator-owner"));
    thread.setRemoveOnCancelPolicy(true);
  }

  /** Sets what is called on a defect: a task that threw. The thread itself goes on. */
  public void onFailure(Consumer<Throwable> handler) {
    onFailure = handler;
  }

  @Override
  public void execute(Runnable task) {
    try {
      thread.execute(() -> runGuarded(task));
    } catch (RejectedExecutionException e) {
      LOG.debug("dropped after the end: {}", task);
    }
  }

  @Override
  public long nowMillis() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }

  @Override
  public Runnable schedule(long atMillis, Runnable task) {
    long delay = Math.max(0, atMillis - nowMillis());
    try {
      ScheduledFuture<?> timer =
          thread.schedule(() -> runGuarded(task), delay, TimeUnit.MILLISECONDS);
      return () -> timer.cancel(false);
    } catch (RejectedExecutionException e) {
      LOG.debug("no timer after the end: {}", task);
      return () -> {};
    }
  }

  private void runGuarded(Runnable task) {
    try {
      task.run();
    } catch (LedgerException | UncheckedIOException | UserErrorException e) {
      // The machine's fault, not the program's.
      LOG.error("the coordinator cannot go on: {}", e.getMessage());
      onFailure.accept(e);
    } catch (RuntimeException | Error e) {
      LOG.error("the owner's thread met a defect", e);
      onFailure.accept(e);
    }
  }

  @Override
  public void close() {
    thread.shutdownNow();
    try {
      if (!thread.awaitTermination(CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)) {
        LOG.warn(
            "the owner's thread did not end within {}", Durations.ofMillis(CLOSE_TIMEOUT_MILLIS));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Asks on an owner's thread and brings the answer back; what the asker cannot put right is thrown
   * there too.
   */
  public static <T> CompletableFuture<T> ask(
      Executor owner, Supplier<CompletableFuture<T>> question) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    owner.execute(() -> {
      try {
        var unused =
            question
                .get()
                .whenComplete((value, failure) -> {
                  if (failure == null) {
                    answer.complete(value);
                  } else {
                    answer.completeExceptionally(failure);
                  }
                });
      } catch (UserErrorException e) {
        answer.completeExceptionally(e);
      } catch (RuntimeException | Error e) {
        answer.completeExceptionally(e);
        throw e; // a defect, or the ledger: the owner's thread must hear of it
      }
    });
    return answer;
  }
}
