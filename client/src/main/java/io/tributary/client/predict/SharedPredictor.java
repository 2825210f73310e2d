package io.tributary.client.predict;

import io.tributary.common.config.ThreadsVariable;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.system.NativeDirectory;
import io.tributary.training.engine.ComputeThreads;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/** Lets any thread call a predictor that belongs to one thread, and checks the results' type. */
final class SharedPredictor<I, P extends Prediction> implements Predictor<I, P> {
  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(Daemons.named("predictor"));
  private final ReentrantLock turn = new ReentrantLock(true);
  private final Predictor<I, Prediction> confined;
  private final Class<P> type;

  SharedPredictor(Supplier<Predictor<I, Prediction>> open, Class<P> type) {
    this.type = type;
    try {
      this.confined =
          call(
              () -> {
                NativeDirectory.offerToNd4j();
                ComputeThreads.useOnThisThread(ThreadsVariable.orAllCores());
                return open.get();
              });
    } catch (RuntimeException | Error e) {
      thread.shutdown();
      throw e;
    }
  }

  private <T> T call(Supplier<T> work) {
    turn.lock();
    try {
      if (thread.isShutdown()) {
        throw new IllegalStateException("the predictor is closed");
      }
      return Daemons.resultOf(CompletableFuture.supplyAsync(work, thread));
    } finally {
      turn.unlock();
    }
  }

  @Override
  public List<P> predictAll(List<? extends I> inputs) {
    List<I> own = new ArrayList<>(inputs);
    if (own.contains(null)) {
      throw new NullPointerException("the input at index " + own.indexOf(null) + " is null");
    }
    List<Prediction> all = call(() -> confined.predictAll(own));
    for (int i = 0; i < all.size(); i++) {
      if (!type.isInstance(all.get(i))) {
        throw UserErrorException.usage(
            "the model has no answer to %s (%s): mend it, or ask for Prediction.class to get it as Unanswered"
                .formatted(
                    all.size() == 1 ? "the input" : "the input at index " + i, all.get(i).note()));
      }
    }
    return all.stream().map(type::cast).toList();
  }

  @Override
  public void close() {
    turn.lock();
    try {
      if (!thread.isShutdown()) {
        Daemons.resultOf(CompletableFuture.runAsync(confined::close, thread));
      }
    } finally {
      thread.shutdown();
      turn.unlock();
    }
  }
}
