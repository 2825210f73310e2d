package io.tributary.simulation.experiment;

import java.io.IOException;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** What both experiments need. */
final class Experiments {
  private Experiments() {}

  /** Does all work on all cores, and gives the results in order. */
  static <T> List<T> all(Progress progress, List<Callable<T>> work)
      throws IOException, InterruptedException {
    return all(progress, work, Runtime.getRuntime().availableProcessors());
  }

  /** The same on so many threads. */
  static <T> List<T> all(Progress progress, List<Callable<T>> work, int threads)
      throws IOException, InterruptedException {
    progress.at(0, work.size());
    ExecutorService pool = Executors.newFixedThreadPool(threads);
    try {
      List<T> results = new ArrayList<>();
      for (Future<T> each : work.stream().map(pool::submit).toList()) {
        results.add(each.get());
        progress.at(results.size(), work.size());
      }
      return results;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException disk) {
        throw disk;
      }
      throw e.getCause() instanceof RuntimeException failure
          ? failure
          : new IllegalStateException(e.getCause());
    } finally {
      pool.shutdownNow();
      boolean unusedEnded = pool.awaitTermination(30, TimeUnit.SECONDS);
    }
  }

  static String fileName(String text) {
    return text.replaceAll("\\W+", "-");
  }

  static @Nullable BigDecimal rounded(@Nullable Double value) {
    return value == null ? null : BigDecimal.valueOf(value).setScale(3, RoundingMode.HALF_EVEN);
  }
}
