package io.tributary.client.task;

import io.tributary.client.train.TaskCancelledException;
import io.tributary.client.train.TaskControl;
import io.tributary.common.runtime.Daemons;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Says at a steady pace that a task goes on, and passes none of its counts on. The times of those
 * would show where a secret sample has drawn its records.
 */
@NullMarked
final class ClockedProgress implements TaskControl, AutoCloseable {
  private static final Duration PACE = Duration.ofSeconds(1);

  private final TaskControl control;
  private final ScheduledExecutorService clock =
      Executors.newSingleThreadScheduledExecutor(Daemons.named("site-progress"));

  ClockedProgress(TaskControl control) {
    this.control = control;
    var unused = clock.scheduleAtFixedRate(this::tick, 0, PACE.toMillis(), TimeUnit.MILLISECONDS);
  }

  private void tick() {
    try {
      control.progress(0, 0);
    } catch (TaskCancelledException theWorkSeesItToo) {
      clock.shutdown();
    }
  }

  @Override
  public void progress(long done, long total) {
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
