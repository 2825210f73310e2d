package io.tributary.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.wire.TaskId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

@SuppressWarnings("deprecation")
class AdaptedBenchTest {
  @Test
  void progressAndEveryEndingOfAnOldBenchArrive() {
    WorkBench bench =
        new WorkBench() {
          @Override
          public <R> Ticket submit(
              String name, Work<R> work, ProgressListener progress, Consumer<Ending<R>> ended) {
            progress.progress(1, 2);
            try {
              ended.accept(new Ending.Finished<>(work.run(null)));
            } catch (Exception e) {
              ended.accept(new Ending.Refused<>(e.getMessage()));
            }
            return () -> ended.accept(new Ending.Cancelled<>());
          }
        };
    List<Object> heard = new ArrayList<>();
    TaskId task = new TaskId("a", 1, 1, TaskId.Kind.TRAIN);
    TaskExecutor executor = new AdaptedBench(bench);

    executor.submit(task, control -> "done", (done, total) -> heard.add(done), heard::add).cancel();
    executor.submit(
        task,
        control -> {
          throw new IllegalStateException("no");
        },
        (done, total) -> {},
        heard::add);

    assertThat(heard)
        .containsExactly(
            1L,
            new TaskExecutor.Ending.Finished<>("done"),
            new TaskExecutor.Ending.Cancelled<>(),
            new TaskExecutor.Ending.Refused<>("no"));
  }
}
