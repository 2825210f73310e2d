package io.tributary.client.predict;

import io.tributary.common.config.ThreadsVariable;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.system.NativeDirectory;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.Pauses;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;

/**
 * Lets any thread call a predictor that belongs to one thread. Calls run in order, but a much
 * smaller one runs in the {@link Pauses} of a large one.
 */
final class SharedPredictor<I> implements Predictor<I, Prediction> {
  /** A call overtakes one of more than so many times its size. That also bounds their nesting. */
  private static final int OVERTAKING_RATIO = 4;

  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(Daemons.named("predictor"));
  private final Queue<Call> waiting = new ConcurrentLinkedQueue<>();
  private final Predictor<I, Prediction> confined;

  private long runningSize; // only the predictor's thread uses it

  private final class Call implements Runnable {
    private final long size;
    private final Runnable work;

    Call(long size, Runnable work) {
      this.size = size;
      this.work = work;
    }

    /** Does nothing if it has already run in a pause. */
    @Override
    public void run() {
      if (waiting.remove(this)) {
        long paused = runningSize;
        runningSize = size;
        work.run(); // its future takes what it throws
        runningSize = paused;
      }
    }
  }

  SharedPredictor(Supplier<Predictor<I, Prediction>> open) {
    try {
      this.confined =
          call(
              0,
              () -> {
                NativeDirectory.offerToNd4j();
                ComputeThreads.useOnThisThread(ThreadsVariable.orAllCores());
                Pauses.fillOnThisThread(this::overtaking);
                return open.get();
              });
    } catch (RuntimeException | Error e) {
      thread.shutdown();
      throw e;
    }
  }

  private <T> T call(long size, Supplier<T> work) {
    return Daemons.resultOf(
        CompletableFuture.supplyAsync(
            () -> MissingLibraries.explained(work), task -> enqueue(new Call(size, task))));
  }

  private synchronized void enqueue(Call call) {
    if (thread.isShutdown()) {
      throw new IllegalStateException("the predictor is closed");
    }
    waiting.add(call);
    thread.execute(call);
  }

  private List<Runnable> overtaking() {
    return waiting.stream()
        .filter(call -> OVERTAKING_RATIO * call.size < runningSize)
        .map(Runnable.class::cast)
        .toList();
  }

  private static long sizeOf(Object input) {
    if (input instanceof TextPair pair) {
      return sizeOf(pair.first()) + sizeOf(pair.second());
    }
    return input instanceof String text ? text.length() : 1;
  }

  @Override
  public List<Prediction> predictAll(List<? extends I> inputs) {
    return call(
        inputs.stream().mapToLong(SharedPredictor::sizeOf).sum(),
        () -> confined.predictAll(inputs));
  }

  @Override
  public synchronized void close() {
    try {
      if (!thread.isShutdown()) {
        Daemons.resultOf(CompletableFuture.runAsync(confined::close, thread));
      }
    } finally {
      thread.shutdown();
    }
  }
}
