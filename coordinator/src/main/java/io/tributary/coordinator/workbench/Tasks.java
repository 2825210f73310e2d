package io.tributary.coordinator.workbench;

import io.tributary.common.access.Role;
import io.tributary.common.access.Visitor;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.page.PageServer.Answer;
import io.tributary.common.page.Route;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.store.ScratchDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs the page's long work within bounds on processes, memory and disk. A task is seen only by who
 * began it.
 */
final class Tasks implements AutoCloseable {
  static final String NO_WORKER =
      "only a coordinator that `tributary coordinator start` runs can fetch, export and try models";
  private static final int MAX_OPEN = 6;
  static final int MAX_OPEN_EACH = 3;
  private static final int MAX_FILES = 3;
  private static final int MAX_ENDED = 16;
  private static final int PROCESSES = 2;
  private static final int KEPT_MINUTES = 10;
  private static final int CLOSE_SECONDS = 5;

  /** Does an order, and returns its result. */
  interface Worker {
    Object perform(Order order, Path directory, Consumer<String> progress)
        throws IOException, InterruptedException;
  }

  private final Path directory;
  private final ExecutorService pool =
      Executors.newFixedThreadPool(PROCESSES, Daemons.named("page-task"));
  private final Map<String, Task> tasks =
      new LinkedHashMap<>(); // guarded by this; the ended in the order of their ends
  private volatile @Nullable Worker worker;

  /** Deletes what a killed process left in the directory. */
  Tasks(Path directory) throws IOException {
    this.directory = directory;
    ScratchDirectory.deleteTree(directory);
  }

  void workBy(Worker next) {
    worker = next;
  }

  boolean hasWorker() {
    return worker != null;
  }

  List<Route> routes() {
    Role[] roles = {Role.OPERATOR, Role.AUDITOR};
    return List.of(
        Route.look(
            "/v1/tasks/NAME",
            call -> Answer.of(200, find(call.visitor(), call.name()).view()),
            roles),
        Route.download(
            "/v1/tasks/NAME/file", call -> find(call.visitor(), call.name()).file(), roles),
        Route.action("/v1/tasks/NAME/cancel", this::cancel, roles));
  }

  /** The purpose begins the task's id, so that the audit of a download says what it was. */
  synchronized Answer start(Visitor visitor, String purpose, Order order) {
    Worker chosen = worker;
    if (chosen == null) {
      throw UserErrorException.refused(NO_WORKER);
    }
    List<Task> open = tasks.values().stream().filter(Task::isWorking).toList();
    if (open.size() >= MAX_OPEN || countOf(visitor.who(), open) >= MAX_OPEN_EACH) {
      throw UserErrorException.refused(
          "at most %s tasks may be under way, and %s of one person: try again when one has ended"
              .formatted(MAX_OPEN, MAX_OPEN_EACH));
    }
    String unique = UUID.randomUUID().toString();
    String id = purpose + "." + unique;
    Task task = new Task(id, visitor, directory.resolve(unique), order.makesFile());
    tasks.put(id, task);
    pool.execute(() -> {
      task.run(chosen, order);
      ended(id, task);
    });
    return Answer.of(202, task.view());
  }

  synchronized Task find(Visitor visitor, String id) {
    Task task = tasks.get(id);
    if (task == null || !task.isOf(visitor)) {
      throw UserErrorException.failed(
          "this task has expired, or the coordinator was restarted: try again");
    }
    return task;
  }

  private Answer cancel(Route.Call call) {
    Task task = find(call.visitor(), call.name());
    task.cancel();
    return Answer.of(200, task.view());
  }

  private synchronized void ended(String id, Task task) {
    if (tasks.remove(id) != null) {
      tasks.put(id, task);
    }
    keepNewest(MAX_FILES, Task::hasFile);
    keepNewest(MAX_ENDED, each -> !each.isWorking());
    CompletableFuture.delayedExecutor(KEPT_MINUTES, TimeUnit.MINUTES).execute(() -> discard(id));
  }

  /** Takes from whoever has most, so that nobody pushes out the result of another. */
  private synchronized void keepNewest(int most, Predicate<Task> counted) {
    List<Task> all = new ArrayList<>(tasks.values().stream().filter(counted).toList());
    while (all.size() > most) {
      Task oldest =
          Collections.max(all, Comparator.comparingLong(task -> countOf(task.owner(), all)));
      all.remove(oldest);
      discard(oldest.view().id());
    }
  }

  private static long countOf(String owner, List<Task> tasks) {
    return tasks.stream().filter(task -> task.owner().equals(owner)).count();
  }

  private synchronized void discard(String id) {
    Optional.ofNullable(tasks.remove(id)).ifPresent(Task::deleteFiles);
  }

  @Override
  public void close() {
    pool.shutdownNow();
    try {
      boolean unusedEnded = pool.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    keepNewest(0, any -> true);
  }

  /** Discards the tasks of these purposes with their files, unless one of them is at work. */
  synchronized boolean discardAll(Set<String> purposes) {
    Predicate<Task> meant =
        task -> purposes.contains(task.view().id().substring(0, task.view().id().lastIndexOf('.')));
    if (tasks.values().stream().anyMatch(meant.and(Task::isWorking))) {
      return false;
    }
    keepNewest(0, meant);
    return true;
  }
}
