package io.tributary.coordinator.store;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Runs tasks one after the other on a shared pool, so that a lane's state needs no lock and a busy
 * lane holds at most one thread. Whoever submits bounds what waits: chunks by pausing their
 * connection, everything else by being one at a time.
 */
final class SerialExecutor implements Executor {
  /** Tasks of a lane that run in one go: waking a thread for each would cost as much as a chunk. */
  private static final int TURN_TASKS = 8;

  /** Work that may need the disk. */
  interface Work<T> {
    T run() throws IOException;
  }

  /** The same without a result. */
  interface Task {
    void run() throws IOException;
  }

  private final Executor pool;
  private final Deque<Runnable> waiting = new ArrayDeque<>(); // guarded by itself
  private boolean running; // guarded by waiting

  SerialExecutor(Executor pool) {
    this.pool = pool;
  }

  @Override
  public void execute(Runnable task) {
    synchronized (waiting) {
      waiting.addLast(task);
      if (running) {
        return;
      }
      running = true;
    }
    pool.execute(this::runNext);
  }

  private void runNext() {
    boolean more = true;
    for (int done = 1; more; done++) {
      Runnable task;
      synchronized (waiting) {
        task = waiting.pollFirst();
      }
      boolean failed = true;
      try {
        task.run();
        failed = false;
      } finally {
        synchronized (waiting) {
          more = !waiting.isEmpty();
          running = more;
        }
        if (more && (failed || done == TURN_TASKS)) {
          done = 0;
          more = !requeued();
        }
      }
    }
  }

  /** Goes to the end of the pool's queue, so that lanes take turns. */
  private boolean requeued() {
    try {
      pool.execute(this::runNext);
      return true;
    } catch (RejectedExecutionException e) {
      return false; // the pool is being shut down: what waits is still done, right here
    }
  }

  /** Does work in its turn; fails with an {@link IOException} when the disk does. */
  <T> CompletableFuture<T> submit(Work<T> work) {
    try {
      return CompletableFuture.supplyAsync(
          () -> {
            try {
              return work.run();
            } catch (IOException e) {
              throw new CompletionException(e);
            }
          },
          this);
    } catch (RejectedExecutionException e) {
      return CompletableFuture.failedFuture(new IOException("the coordinator is closing", e));
    }
  }

  CompletableFuture<Void> perform(Task task) {
    return submit(() -> {
      task.run();
      return null;
    });
  }
}
