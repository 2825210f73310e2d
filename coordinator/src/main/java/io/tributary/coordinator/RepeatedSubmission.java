package io.tributary.coordinator;

import io.tributary.common.config.UserErrorException;
import io.tributary.coordinator.results.JobView;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/**
 * Submits a job until the coordinator says whether it has taken it. A request whose answer is lost
 * may still start the job. Repeating it is safe, because a home takes each name only once.
 *
 * <p>A failure of {@link AdminClient} has a cause unless it is the coordinator's own refusal.
 */
@NullMarked
final class RepeatedSubmission {
  private final Duration patience;
  private final Duration pause;

  RepeatedSubmission(Duration patience, Duration pause) {
    this.patience = patience;
    this.pause = pause;
  }

  /** If the outcome stays unknown, the failure's cause is a {@link TimeoutException}. */
  JobView submit(String name, Supplier<List<JobView>> list, Supplier<JobView> send) {
    Supplier<Optional<JobView>> find =
        () -> list.get().stream().filter(job -> job.job().equals(name)).findAny();
    if (isTaken(find)) {
      return send.get(); // for the coordinator's own refusal
    }
    try {
      return send.get();
    } catch (UserErrorException e) {
      if (e.getCause() == null) {
        throw e;
      }
      LoggerFactory.getLogger(RepeatedSubmission.class)
          .warn("The coordinator has not said whether it has taken job {}. Asking again.", name);
    }
    long begunNanos = System.nanoTime();
    while (pauses(begunNanos)) {
      try {
        return sendAgain(send, find);
      } catch (UserErrorException e) {
        if (e.getCause() == null) {
          throw e;
        }
      }
    }
    throw UserErrorException.failed(
        "the coordinator has stopped answering, and may have taken job %s: `tributary job list` tells. Submit it again only under the same name, so that it cannot run twice"
            .formatted(name),
        new TimeoutException());
  }

  private boolean isTaken(Supplier<Optional<JobView>> find) {
    long begunNanos = System.nanoTime();
    while (true) {
      try {
        return find.get().isPresent();
      } catch (UserErrorException e) {
        boolean busy =
            e.getCause() instanceof RejectedExecutionException
                || e.getCause() instanceof SocketTimeoutException;
        if (!busy || !pauses(begunNanos)) {
          throw e;
        }
      }
    }
  }

  private static JobView sendAgain(Supplier<JobView> send, Supplier<Optional<JobView>> find) {
    try {
      return send.get();
    } catch (UserErrorException e) {
      return find.get().orElseThrow(() -> e);
    }
  }

  /** Waits before the next try, and returns whether there is time for one. */
  private boolean pauses(long begunNanos) {
    LockSupport.parkNanos(pause.toNanos());
    return System.nanoTime() - begunNanos < patience.toNanos()
        && !Thread.currentThread().isInterrupted();
  }
}
