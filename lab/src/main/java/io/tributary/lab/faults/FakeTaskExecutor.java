package io.tributary.lab.faults;

import io.tributary.client.ports.TaskExecutor;
import io.tributary.client.train.TaskCancelledException;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.wire.TaskId;
import io.tributary.lab.faults.process.FakeProcess;
import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/**
 * A site's training thread in virtual time: one piece of work after another, each lasting as long
 * as it is told. The work itself is done in one instant at its end.
 */
final class FakeTaskExecutor implements TaskExecutor {
  private static final long STEP_MILLIS = 20_000;

  /** A real trainer notices a cancellation after its current batch, however much work is left. */
  private static final long BATCH_MILLIS = 200;

  private final FakeProcess process;
  private final ToLongFunction<TaskId> durationMillis;
  private final ToLongFunction<TaskId> extraMillis;
  private Piece<?> running;
  private Piece<?> waiting;

  /** During its {@code extraMillis}, a piece of work reports steady progress. */
  FakeTaskExecutor(
      FakeProcess process,
      ToLongFunction<TaskId> durationMillis,
      ToLongFunction<TaskId> extraMillis) {
    this.extraMillis = extraMillis;
    this.process = process;
    this.durationMillis = durationMillis;
  }

  @Override
  public <R> Ticket submit(
      TaskId task, Work<R> work, ProgressListener progress, Consumer<Ending<R>> whenEnded) {
    process.requireAlive();
    Piece<R> piece = new Piece<>(task, work, progress, whenEnded);
    piece.steps = extraMillis.applyAsLong(task) / STEP_MILLIS;
    Piece<?> replaced = waiting;
    waiting = piece;
    if (replaced != null) {
      process.later(0, replaced::endCancelled);
    }
    startNext();
    return piece;
  }

  private void startNext() {
    if (running == null && waiting != null) {
      Piece<?> next = waiting;
      waiting = null;
      running = next;
      process.later(durationMillis.applyAsLong(next.task), () -> next.step(0));
    }
  }

  /** One piece of work. */
  private final class Piece<R> implements Ticket, TaskControl {
    private final TaskId task;
    private final Work<R> work;
    private final ProgressListener progress;
    private final Consumer<Ending<R>> whenEnded;
    private boolean cancelled;
    private long steps;

    Piece(TaskId task, Work<R> work, ProgressListener progress, Consumer<Ending<R>> whenEnded) {
      this.task = task;
      this.work = work;
      this.progress = progress;
      this.whenEnded = whenEnded;
    }

    @Override
    public void cancel() {
      cancelled = true;
      if (this == waiting) {
        waiting = null;
        process.later(0, this::endCancelled);
      } else if (this == running) {
        process.later(BATCH_MILLIS, () -> step(steps));
      }
    }

    void endCancelled() {
      whenEnded.accept(new Ending.Cancelled<>());
    }

    void step(long done) {
      if (this != running) {
        return;
      }
      if (cancelled || done == steps) {
        run();
      } else {
        progress.progress(done, steps);
        process.later(STEP_MILLIS, () -> step(done + 1));
      }
    }

    private void run() {
      Ending<R> ending = result();
      running = null;
      startNext();
      whenEnded.accept(ending);
    }

    private Ending<R> result() {
      try {
        checkNotCancelled();
        return new Ending.Finished<>(work.run(this));
      } catch (TaskCancelledException e) {
        return new Ending.Cancelled<>();
      } catch (TaskRefusedException e) {
        return new Ending.Refused<>(e.getMessage());
      } catch (IOException e) {
        return new Ending.Refused<>("training failed: " + e.getClass().getSimpleName());
      } catch (RuntimeException e) {
        process.defects().add(e);
        return new Ending.Refused<>("training failed: " + e.getClass().getSimpleName());
      } catch (Exception e) {
        throw new IllegalStateException(task + " failed", e);
      }
    }

    @Override
    public void progress(long done, long total) {
      checkNotCancelled();
      progress.progress(done, total);
    }

    @Override
    public void checkNotCancelled() {
      if (cancelled) {
        throw new TaskCancelledException(task.toString());
      }
    }
  }
}
