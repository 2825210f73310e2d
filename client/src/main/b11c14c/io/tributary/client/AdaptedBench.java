package io.tributary.client;

import io.tributary.common.wire.TaskId;
import java.util.function.Consumer;

/**
 * A user's {@link WorkBench} under the current interface.
 *
 * @deprecated Kept for release b11c14c. It joins the old names to the new.
 */
@Deprecated
record AdaptedBench(WorkBench bench) implements TaskExecutor {
  @Override
  public <R> Ticket submit(
      TaskId task, Work<R> work, ProgressListener progress, Consumer<Ending<R>> whenEnded) {
    WorkBench.Ticket ticket =
        bench.<R>submit(
            task.toString(),
            work::run,
            progress::progress,
            ending -> whenEnded.accept(current(ending)));
    return ticket::cancel;
  }

  private static <R> Ending<R> current(WorkBench.Ending<R> ending) {
    if (ending instanceof WorkBench.Ending.Finished<R> finished) {
      return new Ending.Finished<>(finished.result());
    }
    return ending instanceof WorkBench.Ending.Refused<R> refused
        ? new Ending.Refused<>(refused.reason())
        : new Ending.Cancelled<>();
  }
}
