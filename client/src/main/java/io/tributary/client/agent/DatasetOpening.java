package io.tributary.client.agent;

import io.tributary.client.config.DatasetNames;
import io.tributary.client.train.Outlook;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.runtime.Daemons;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens one data set. If that fails, it tries again whenever a job needs the data set, so the site
 * serves its others meanwhile and needs no restart. Safe on any thread.
 */
final class DatasetOpening<T> {
  private static final Logger LOG = LoggerFactory.getLogger(DatasetOpening.class);

  /** The agent's thread asks, and must not wait for large data. */
  private static final long WAIT_MILLIS = 1_000;

  private final String key;
  private final Supplier<T> open;
  private volatile @Nullable T opened;
  private @Nullable FutureTask<T> attempt; // guarded by this

  public DatasetOpening(String name, Supplier<T> open) {
    this.key = DatasetNames.keyOf(name);
    this.open = open;
  }

  /**
   * Makes the first attempt, however long it takes.
   *
   * @throws io.tributary.common.config.UserErrorException if the data set cannot be used
   */
  public void openNow() {
    opened = open.get();
  }

  public Optional<T> ifOpen() {
    return Optional.ofNullable(opened);
  }

  /**
   * Returns the open data set.
   *
   * @throws TaskRefusedException if it is still unusable, or is being read
   */
  public synchronized T get() {
    if (opened != null) {
      return opened;
    }
    long waitMillis = 0;
    if (attempt == null) {
      attempt = new FutureTask<>(open::get);
      Daemons.named("site-data").newThread(attempt).start();
      waitMillis = WAIT_MILLIS;
    }
    try {
      T found = attempt.get(waitMillis, TimeUnit.MILLISECONDS);
      LOG.info("{} can be used now", key);
      opened = found;
      return found;
    } catch (ExecutionException e) {
      attempt = null;
      LOG.warn(
          "{} cannot be used: {}", key, Objects.requireNonNullElse(e.getCause(), e).getMessage());
      throw new TaskRefusedException(
          "this site's data is gone or cannot be read now: its log says why",
          Outlook.UNSUITED.cause(e));
    } catch (TimeoutException e) {
      throw new TaskRefusedException(
          "this site is still reading its data: ask again in a moment", Outlook.READING.cause(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TaskRefusedException("this site is stopping", Outlook.PASSING.cause(e));
    }
  }

  /** Stops an attempt that is under way. */
  public synchronized void cancel() {
    if (attempt != null) {
      attempt.cancel(true);
      attempt = null;
    }
  }
}
