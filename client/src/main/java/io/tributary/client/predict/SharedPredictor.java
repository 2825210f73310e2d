package io.tributary.client.predict;

import io.tributary.common.config.ThreadsVariable;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.system.NativeDirectory;
import io.tributary.training.engine.ComputeThreads;
import io.tributary.training.engine.Pauses;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;

/**
 * Lets any thread call a predictor that belongs to one thread, and checks the results' type. Calls
 * run in order, but a much smaller one runs in the {@link Pauses} of a large one.
 */
final class SharedPredictor<I, P extends Prediction> implements Predictor<I, P> {
  /** A call overtakes one of more than so many times its size. That also bounds their nesting. */
  private static final int OVERTAKING_RATIO = 4;

  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(Daemons.named("predictor"));
  private final Queue<Call> waiting = new ConcurrentLinkedQueue<>();
  private final Predictor<I, Prediction> confined;
  private final Class<P> type;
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

  SharedPredictor(Supplier<Predictor<I, Prediction>> open, Class<P> type) {
    this.type = type;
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
  public List<P> predictAll(List<? extends I> inputs) {
    List<? extends I> present = inputs.stream().filter(Objects::nonNull).toList();
    long size = present.stream().mapToLong(SharedPredictor::sizeOf).sum();
    Iterator<Prediction> answers = call(size, () -> confined.predictAll(present)).iterator();
    List<Prediction> all =
        inputs.stream()
            .map(input -> input == null ? new Prediction.Unanswered("it is null") : answers.next())
            .toList();
    for (int i = 0; i < all.size(); i++) {
      if (!type.isInstance(all.get(i))) {
        throw UserErrorException.usage(
            "the model has no answer to %s: %s. With Prediction.class, it is Unanswered and throws nothing"
                .formatted(
                    all.size() == 1 ? "the input" : "the input at index " + i, all.get(i).note()));
      }
    }
    return all.stream().map(type::cast).toList();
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
