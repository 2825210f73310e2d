package io.tributary.client.task;

import io.tributary.client.train.TaskCancelledException;
import io.tributary.client.train.TaskControl;
import io.tributary.common.runtime.Daemons;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Says at a steady pace that a task goes on, and passes none of its counts on. The times of those
 * would show where a secret sample has drawn its records.
 *
 * <p>After a whole hour without a step it falls silent for good, so that the coordinator gives a
 * hanging task up. It looks only at full hours since the start, which shows no step's time.
 */
@NullMarked
final class ClockedProgress implements TaskControl, AutoCloseable {
  static final int TICKS_AN_HOUR = 3_600;

  private static final Logger LOG = LoggerFactory.getLogger(ClockedProgress.class);

  private final TaskControl control;
  private final ScheduledExecutorService clock;
  private final AtomicBoolean advanced = new AtomicBoolean(true);
  private long ticks;

  /** Ticks each second. A machine that has slept does not catch up. */
  ClockedProgress(TaskControl control) {
    this(control, Executors.newSingleThreadScheduledExecutor(Daemons.named("site-progress")));
    var unused = clock.scheduleWithFixedDelay(this::tick, 0, 1, TimeUnit.SECONDS);
  }

  /** Leaves it to the caller to {@link #tick}. */
  ClockedProgress(TaskControl control, ScheduledExecutorService clock) {
    this.control = control;
    this.clock = clock;
  }

  void tick() {
    if (++ticks % TICKS_AN_HOUR == 0 && !advanced.getAndSet(false) && !clock.isShutdown()) {
      LOG.warn("a private task has finished no step for an hour, so it reports no more progress");
      clock.shutdown();
    }
    try {
      if (!clock.isShutdown()) {
        control.progress(0, 0);
      }
    } catch (TaskCancelledException theWorkSeesItToo) {
      clock.shutdown();
    }
  }

  @Override
  public void progress(long done, long total) {
    advanced.set(true);
    control.checkNotCancelled();
  }

  @Override
  public void checkNotCancelled() {
    control.checkNotCancelled();
  }

  @Override
  public void close() {
    clock.close();
  }
}
