package io.tributary.training.finetune;

import io.tributary.common.runtime.Daemons;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.ForwardQueue;
import io.tributary.training.engine.LanguageModelEngine;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Further engines on the same base, each of which computes whole batches on its own thread. That is
 * faster than splitting every small operation. A batch has the same bits on any replica, however
 * many of them run.
 */
@NullMarked
final class Replicas implements AutoCloseable {
  /** So many results may wait for an earlier one. */
  private static final int MAX_WAITING = 32;

  private static final ExecutorService THREADS =
      Executors.newCachedThreadPool(Daemons.named("forward"));

  private final Supplier<LanguageModelEngine> open;
  private final Deque<LanguageModelEngine> idle = new ConcurrentLinkedDeque<>();

  Replicas(Supplier<LanguageModelEngine> open) {
    this.open = open;
  }

  /**
   * Opens a queue.
   *
   * @param original computes where a replica would gain nothing
   * @param atOnce how many passes may run at this moment
   */
  ForwardQueue queue(LanguageModelEngine original, int threadsEach, IntSupplier atOnce) {
    return new Passes(original, threadsEach, atOnce);
  }

  private final class Passes implements ForwardQueue {
    private final LanguageModelEngine original;
    private final int threadsEach;
    private final IntSupplier atOnce;
    private final Deque<CompletableFuture<Runnable>> callbacks = new ArrayDeque<>();
    private final Semaphore ended = new Semaphore(0);
    private int running;

    Passes(LanguageModelEngine original, int threadsEach, IntSupplier atOnce) {
      this.original = original;
      this.threadsEach = threadsEach;
      this.atOnce = atOnce;
    }

    @Override
    public <R> void submit(Function<LanguageModelEngine, R> pass, Consumer<R> callback) {
      int limit = atOnce.getAsInt();
      if (limit == 1 && threadsEach == ComputeThreads.count()) {
        finish();
        callback.accept(pass.apply(original));
        return;
      }
      awaitFewerThan(limit);
      callbacks.add(
          CompletableFuture.supplyAsync(
              () -> {
                try {
                  R result = onReplica(pass);
                  return () -> callback.accept(result);
                } finally {
                  ended.release();
                }
              },
              THREADS));
      running++;
      deliver(MAX_WAITING);
    }

    private <R> R onReplica(Function<LanguageModelEngine, R> pass) {
      ComputeThreads.useOnThisThread(threadsEach);
      LanguageModelEngine replica = Objects.requireNonNullElseGet(idle.poll(), open);
      try {
        return pass.apply(replica);
      } finally {
        idle.push(replica);
      }
    }

    private void awaitFewerThan(int limit) {
      for (; running >= limit; running--) {
        ended.acquireUninterruptibly();
      }
    }

    private void deliver(int mayWait) {
      while (!callbacks.isEmpty()
          && (callbacks.size() > mayWait || callbacks.getFirst().isDone())) {
        Daemons.resultOf(callbacks.removeFirst()).run();
      }
    }

    @Override
    public void then(Runnable callback) {
      callbacks.add(CompletableFuture.completedFuture(callback));
      deliver(MAX_WAITING);
    }

    @Override
    public void finish() {
      deliver(0);
    }

    @Override
    public void close() {
      awaitFewerThan(1);
    }
  }

  /** Frees the replicas. A later queue opens new ones. */
  @Override
  public void close() {
    idle.forEach(LanguageModelEngine::close);
    idle.clear();
  }
}
