package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.client.train.ComparisonTask;
import io.tributary.client.train.TaskControl;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.simulation.virtual.SimulationOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An untrained model writes every answer to its end, so a batch of them ends together. */
@Tag("slow")
class ComparisonProgressTest implements TaskControl {
  @TempDir Path directory;
  private final AtomicInteger steps = new AtomicInteger();
  private final List<Integer> stepsBeforeAnswers = new CopyOnWriteArrayList<>();
  private int cancelledAtStep;

  @Override
  public void progress(long done, long total) {
    if (done > 0) {
      stepsBeforeAnswers.add(steps.get());
    } else if (total == 0 && steps.incrementAndGet() == cancelledAtStep) {
      throw new CancellationException();
    }
  }

  @Override
  public void checkNotCancelled() {}

  private void compare() throws IOException {
    Workspace here = new Workspace(directory);
    DataKind.CONVERSATIONS.write(here);
    SimulationOptions options =
        DataKind.prepare(
            DataKind.CONVERSATIONS.scenario(here, "iid").sites(1),
            here.write("job.yaml", "{name: which, compare: [tiny], data: {held-out-share: 1}}"),
            directory.resolve("run"),
            _ -> {});
    try (ModelTrainer trainer =
        new ModelTrainer(DataKind.sites(options).values().iterator().next())) {
      var _ = trainer.compare(new ComparisonTask(options.job(), _ -> false, false), this);
    }
  }

  @Test
  void aSiteReportsItsStepsBeforeAnyAnswerHasEnded() throws IOException {
    compare();
    assertThat(stepsBeforeAnswers.getFirst()).isGreaterThan(3);
  }

  @Test
  void aCancelledComparisonEndsAtItsNextStep() {
    cancelledAtStep = 3;
    assertThatThrownBy(this::compare).isInstanceOf(CancellationException.class);
    assertThat(stepsBeforeAnswers).isEmpty();
  }
}
