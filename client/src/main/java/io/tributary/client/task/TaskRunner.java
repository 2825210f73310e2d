package io.tributary.client.task;

import io.tributary.client.ports.TaskExecutor;
import io.tributary.client.train.TaskCancelledException;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.time.Durations;
import io.tributary.common.wire.TaskId;
import io.tributary.training.backend.GpuFullException;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one site's local work on the process's {@link #trainingThread}, so that neither the network
 * nor the agent ever waits for a training step; used by {@link ClientTasks}.
 *
 * <p>The sites of a process share the thread. Each asks for one turn at a time, so none can keep
 * the others from theirs for longer than one piece of work.
 *
 * <p>One piece of work runs, at most one waits (for the running one to notice that it was
 * cancelled); a newer one takes the place of the waiting one. Every submitted piece ends exactly
 * once. Cancelling is cooperative, because native code cannot be stopped: work that has not ended
 * {@code cancelBoundMillis} after its cancellation is interrupted, and until it ends new work is
 * refused with that reason instead of waiting for it.
 *
 * <pre>
 *   submitted ──► waiting ──► running ──► Finished | Refused | Cancelled
 *                    │  └─ cancelled, or replaced by newer work ─► Cancelled
 *                    └─ the running one does not stop in time ───► Refused
 * </pre>
 */
public final class TaskRunner implements TaskExecutor {
  /** What the operator of a site does about a task that its disk has ended. */
  public static final String MEND_DISK = "make room, or check permissions; this site then goes on";

  private static final Logger LOG = LoggerFactory.getLogger(TaskRunner.class);

  private final long cancelBoundMillis;
  private final ScheduledExecutorService timer;
  private final Executor thread;

  // Guarded by this.
  private Piece<?> running;
  private Piece<?> waiting;
  private boolean turnAsked;
  private boolean stuck;
  private boolean closed;

  /**
   * Starts the one thread of a process on which models are trained and evaluated: native engines
   * belong to a thread, and two trainings at once would only slow each other down. Shut it down
   * after the runners: then it ends after what runs now.
   */
  public static ThreadPoolExecutor trainingThread() {
    return new ThreadPoolExecutor(
        1,
        1,
        0,
        TimeUnit.MILLISECONDS,
        new LinkedBlockingQueue<>(),
        Daemons.named("site-training"),
        new ThreadPoolExecutor.DiscardPolicy());
  }

  /**
   * Nothing to do yet.
   *
   * @param cancelBoundMillis how long cancelled work may go on before new work is refused
   * @param timer watches that bound
   * @param thread the {@link #trainingThread}, shared with other sites or not
   */
  public TaskRunner(long cancelBoundMillis, ScheduledExecutorService timer, Executor thread) {
    this.cancelBoundMillis = cancelBoundMillis;
    this.timer = timer;
    this.thread = thread;
  }

  /**
   * Runs work after what runs now.
   *
   * @param whenEnded called exactly once, on the training thread or the thread that ends it early
   */
  @Override
  public <R> Ticket submit(
      TaskId task, Work<R> work, ProgressListener progress, Consumer<Ending<R>> whenEnded) {
    Piece<R> ticket = new Piece<>(task.toString(), work, progress, whenEnded);
    Piece<?> replaced = null;
    String refusal = null;
    synchronized (this) {
      if (closed) {
        refusal = "the site is shutting down";
      } else if (stuck) {
        refusal = stuckReason();
      } else {
        replaced = waiting;
        waiting = ticket;
        askForTurn();
      }
    }
    if (replaced != null) {
      replaced.end(new Ending.Cancelled<>());
    }
    if (refusal != null) {
      ticket.end(new Ending.Refused<>(refusal));
    }
    return ticket;
  }

  /**
   * Cancels everything and waits for the running work, at most the bound.
   *
   * @return whether it has ended
   */
  public boolean close() {
    Piece<?> dropped;
    Piece<?> current;
    synchronized (this) {
      closed = true;
      dropped = waiting;
      waiting = null;
      current = running;
    }
    if (dropped != null) {
      dropped.end(new Ending.Cancelled<>());
    }
    if (current == null) {
      return true;
    }
    current.cancelled = true;
    try {
      if (current.over.await(cancelBoundMillis, TimeUnit.MILLISECONDS)) {
        return true;
      }
      overdue(current);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }

  /** One turn at a time is asked for: a site's next work comes after that of the others. */
  private void askForTurn() {
    if (!turnAsked && running == null && waiting != null) {
      turnAsked = true;
      thread.execute(this::takeTurn);
    }
  }

  private void takeTurn() {
    Piece<?> next;
    synchronized (this) {
      turnAsked = false;
      next = waiting;
      waiting = null;
      running = next;
      if (next != null) {
        next.thread = Thread.currentThread();
      }
    }
    if (next != null) { // not cancelled meanwhile
      next.run();
    }
  }

  private void overdue(Piece<?> ticket) {
    Piece<?> dropped;
    synchronized (this) {
      if (running != ticket) {
        return;
      }
      stuck = true;
      dropped = waiting;
      waiting = null;
      ticket.thread.interrupt();
    }
    LOG.error(
        "{} did not stop within {} of its cancellation",
        ticket.name,
        Durations.ofMillis(cancelBoundMillis));
    if (dropped != null) {
      dropped.end(new Ending.Refused<>(stuckReason()));
    }
  }

  private String stuckReason() {
    return "the previous task's training did not stop within "
        + Durations.ofMillis(cancelBoundMillis);
  }

  /** One piece of work, from submission to its end. */
  private final class Piece<R> implements Ticket, TaskControl {
    private final String name;
    private final Work<R> work;
    private final ProgressListener progress;
    private final Consumer<Ending<R>> whenEnded;
    private final CountDownLatch over = new CountDownLatch(1);
    private volatile boolean cancelled;
    private Thread thread; // while it runs; guarded by the runner

    private Piece(
        String name, Work<R> work, ProgressListener progress, Consumer<Ending<R>> whenEnded) {
      this.name = name;
      this.work = work;
      this.progress = progress;
      this.whenEnded = whenEnded;
    }

    @Override
    public void cancel() {
      cancelled = true;
      boolean waited;
      synchronized (TaskRunner.this) {
        waited = waiting == this;
        if (waited) {
          waiting = null;
        } else if (running == this && !timer.isShutdown()) {
          var unused =
              timer.schedule(() -> overdue(this), cancelBoundMillis, TimeUnit.MILLISECONDS);
        }
      }
      if (waited) {
        end(new Ending.Cancelled<>());
      }
    }

    @Override
    public boolean isWaiting() {
      synchronized (TaskRunner.this) {
        return waiting == this;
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
        throw new TaskCancelledException(name);
      }
    }

    // Whatever the work throws must end the task and not the thread: the next task needs it.
    private void run() {
      Ending<R> ending;
      try {
        checkNotCancelled();
        // A result that comes after the cancellation is still handed over, so that it is deleted.
        ending = new Ending.Finished<>(work.run(this));
      } catch (TaskCancelledException e) {
        ending = new Ending.Cancelled<>();
      } catch (TaskRefusedException e) {
        ending = new Ending.Refused<>(e.getMessage());
      } catch (OutOfMemoryError e) {
        LOG.error("{} ran out of memory: give the site more, or a smaller job", name, e);
        ending = new Ending.Refused<>("the site ran out of memory");
      } catch (Throwable e) {
        if (cancelled) {
          ending = new Ending.Cancelled<>();
        } else if (e instanceof IOException) {
          LOG.error("{} failed ({}): {}", name, OneLine.of(e), MEND_DISK);
          ending = new Ending.Refused<>("this site cannot read or write its disk");
        } else if (e instanceof UserErrorException && e.getCause() instanceof GpuFullException) {
          ending = new Ending.Refused<>(String.valueOf(e.getMessage()));
        } else {
          // The message may name a path or quote data: it goes to this site's log only.
          if (e instanceof UserErrorException) {
            LOG.error("{} failed: {}", name, e.getMessage());
          } else {
            LOG.error("{} failed", name, e);
          }
          ending = new Ending.Refused<>("training failed: " + e.getClass().getSimpleName());
        }
      }
      // Before anybody hears of the end: who then submits the next work must not find this running.
      synchronized (TaskRunner.this) {
        running = null;
        stuck = false;
        askForTurn();
      }
      over.countDown();
      end(ending);
    }

    private void end(Ending<R> ending) {
      whenEnded.accept(ending);
    }
  }
}
