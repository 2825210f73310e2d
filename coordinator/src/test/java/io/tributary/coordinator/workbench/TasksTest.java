package io.tributary.coordinator.workbench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tributary.common.access.Role;
import io.tributary.common.access.Visitor;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.store.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class TasksTest {
  private static final Visitor ADA = new Visitor("operator ada", Role.OPERATOR, null, null);
  private static final Visitor BO = new Visitor("auditor bo", Role.AUDITOR, null, null);
  private static final Order ORDER = new Order.Export("a", "models", null);
  @TempDir Path directory;

  private static Task start(Tasks tasks) throws IOException {
    return tasks.find(
        ADA, Json.MAPPER.readTree(tasks.start(ADA, "a", ORDER).body()).path("id").asText());
  }

  private static WorkerProcess shell(String script) {
    return new WorkerProcess(() -> new ProcessBuilder("sh", "-c", "read order; " + script));
  }

  @Test
  void openTasksAreBoundedAndPrivate() throws Exception {
    try (Tasks tasks = new Tasks(directory.resolve("tasks"))) {
      assertThatThrownBy(() -> start(tasks)).hasMessage(Tasks.NO_WORKER);
      tasks.workBy((order, place, progress) -> new LinkedBlockingQueue<>().take());
      Task first = start(tasks);
      for (int i = 1; i < Tasks.MAX_OPEN_EACH; i++) {
        start(tasks);
      }
      assertThatThrownBy(() -> start(tasks)).hasMessageContaining("of one person");
      assertThat(tasks.start(BO, "b", ORDER).code()).isEqualTo(202);
      assertThatThrownBy(() -> tasks.find(BO, first.view().id()))
          .isInstanceOf(UserErrorException.class);
      Visitor limited = new Visitor(ADA.who(), ADA.role(), null, null, Set.of("heart"));
      assertThatThrownBy(() -> tasks.find(limited, first.view().id()))
          .isInstanceOf(UserErrorException.class);
      first.cancel();
      assertThat(start(tasks).isWorking()).isTrue();
    }
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a POSIX shell")
  void cancellingEndsTheProcessAndDeletesItsFiles() throws Exception {
    Task task = new Task("a", ADA, directory.resolve("a"), true);
    CompletableFuture<String> pid = new CompletableFuture<>();
    WorkerProcess worker = shell("echo '{\"kind\":\"PROGRESS\",\"value\":'$$'}'; read never");
    Thread runner =
        Daemons.start(
            "task",
            () ->
                task.run(
                    (order, place, progress) -> worker.perform(order, place, pid::complete),
                    ORDER));
    ProcessHandle process = ProcessHandle.of(Long.parseLong(pid.get())).orElseThrow();
    task.cancel();
    runner.join();
    assertThat(process.onExit().get().isAlive()).isFalse();
    assertThat(task.view().message()).isEqualTo("Cancelled.");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a POSIX shell")
  void aWorkerThatDiesIsExplained() {
    Task task = new Task("a", ADA, directory.resolve("a"), true);
    task.run(shell("echo a warning; exit 137"), ORDER);
    assertThat(task.view().message()).contains("ended without an answer");
    assertThatThrownBy(task::file).hasMessageContaining("no file");
  }

  @Test
  void whatAKilledCoordinatorLeftIsDeleted() throws IOException {
    Files.createDirectories(directory.resolve("tasks/old"));
    new Tasks(directory.resolve("tasks")).close();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void aJobsTasksAreDiscardedOnlyWhenNoneWorks() throws Exception {
    try (Tasks tasks = new Tasks(directory.resolve("tasks"))) {
      tasks.workBy((order, place, progress) -> new LinkedBlockingQueue<>().take());
      Task export = start(tasks);
      assertThat(tasks.discardAll(Set.of("b"))).isTrue();
      assertThat(tasks.discardAll(Set.of("a"))).isFalse();
      export.cancel();
      assertThat(tasks.discardAll(Set.of("a"))).isTrue();
      assertThatThrownBy(() -> tasks.find(ADA, export.view().id())).hasMessageContaining("expired");
    }
  }
}
