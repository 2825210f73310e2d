package io.tributary.client.predict;

import io.tributary.common.config.ThreadsVariable;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.system.NativeDirectory;
import io.tributary.training.engine.ComputeThreads;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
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
    List<? extends I> present = inputs.stream().filter(Objects::nonNull).toList();
    Iterator<Prediction> answers = call(() -> confined.predictAll(present)).iterator();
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
