package io.tributary.training.engine;

import io.tributary.common.runtime.Daemons;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;

/**
 * The parts of a loop, taken by its caller and by assisting threads. Those wait a moment for the
 * next loop: a generated token has hundreds, each about as short as waking a thread. The caller
 * takes every part that nobody has begun, so a busy core delays little.
 */
final class SharedLoop {
  private static final long PATIENCE_NANOS = 100_000;
  private static final Queue<SharedLoop> OPEN = new ConcurrentLinkedQueue<>();
  private static final AtomicInteger IDLE = new AtomicInteger();

  /** The common pool belongs to the host, and erases its threads' buffers after every task. */
  private static final Executor ASSISTANTS = assistants();

  private final int parts;
  private final IntConsumer work;
  private final AtomicInteger begun = new AtomicInteger();
  private final Semaphore done = new Semaphore(0);
  private volatile Throwable failure;

  private SharedLoop(int parts, IntConsumer work) {
    this.parts = parts;
    this.work = work;
  }

  /**
   * Returns or throws only when all parts have ended, since the caller may then free their memory.
   */
  static void run(int parts, IntConsumer work) {
    SharedLoop loop = new SharedLoop(parts, work);
    OPEN.add(loop);
    for (int missing = parts - 1 - IDLE.get(); missing > 0; missing--) {
      IDLE.incrementAndGet();
      ASSISTANTS.execute(SharedLoop::assist);
    }
    loop.takeParts();
    long since = System.nanoTime();
    while (loop.done.availablePermits() < parts && System.nanoTime() - since < PATIENCE_NANOS) {
      Thread.onSpinWait();
    }
    loop.done.acquireUninterruptibly(parts);
    if (loop.failure instanceof RuntimeException e) {
      throw e;
    } else if (loop.failure instanceof Error e) {
      throw e;
    }
  }

  private static Executor assistants() {
    int count = Math.max(1, Runtime.getRuntime().availableProcessors() - 1);
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            count,
            count,
            1,
            TimeUnit.MINUTES,
            new LinkedBlockingQueue<>(),
            Daemons.named("compute"));
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  private static void assist() {
    long since = System.nanoTime();
    while (System.nanoTime() - since < PATIENCE_NANOS) {
      SharedLoop loop = OPEN.peek();
      if (loop == null) {
        Thread.onSpinWait();
      } else {
        IDLE.decrementAndGet();
        loop.takeParts();
        IDLE.incrementAndGet();
        since = System.nanoTime();
      }
    }
    IDLE.decrementAndGet();
  }

  private void takeParts() {
    for (int part = begun.getAndIncrement(); part < parts; part = begun.getAndIncrement()) {
      try {
        work.accept(part);
      } catch (RuntimeException | Error e) {
        failure = e;
      } finally {
        done.release();
      }
    }
    OPEN.remove(this);
  }
}
