package io.tributary.coordinator.workbench;

import com.fasterxml.jackson.annotation.JsonValue;
import io.tributary.common.access.Visitor;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.model.KebabCase;
import io.tributary.common.page.Download;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.ScratchDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One order on its way, with a directory that holds its file until it is discarded. Safe on any
 * thread.
 */
final class Task {
  private static final Logger LOG = LoggerFactory.getLogger(Task.class);

  enum State {
    WORKING,
    DONE,
    FAILED;

    @JsonValue
    @Override
    public String toString() {
      return KebabCase.of(this);
    }
  }

  /** What the browser is told. The message is the progress, or why it failed. */
  record View(String id, State state, String message, @Nullable Object result) {}

  private final Visitor owner;
  private final Path directory;
  private final boolean makesFile;
  private View view;
  private @Nullable Thread runner;

  Task(String id, Visitor owner, Path directory, boolean makesFile) {
    this.owner = owner;
    this.directory = directory;
    this.makesFile = makesFile;
    this.view = new View(id, State.WORKING, "Waiting for its turn…", null);
  }

  synchronized View view() {
    return view;
  }

  String owner() {
    return owner.who();
  }

  /** Somebody whose limit has changed since may have lost the task's job. */
  boolean isOf(Visitor visitor) {
    return owner().equals(visitor.who()) && Objects.equals(owner.studies(), visitor.studies());
  }

  boolean isWorking() {
    return view().state() == State.WORKING;
  }

  boolean hasFile() {
    return makesFile && view().state() == State.DONE;
  }

  void run(Tasks.Worker worker, Order order) {
    if (!begin()) {
      return;
    }
    try {
      DurableFiles.createOwnerOnlyDirectories(directory);
      advance(
          State.DONE,
          "",
          worker.perform(order, directory, line -> advance(State.WORKING, line, null)));
    } catch (UserErrorException e) {
      advance(State.FAILED, String.valueOf(e.getMessage()), null);
    } catch (IOException | RuntimeException e) {
      LOG.warn("a task of the page failed", e);
      advance(
          State.FAILED,
          "it failed (" + OneLine.of(e.toString()) + "): see the coordinator's log",
          null);
    } catch (InterruptedException e) {
      cancel();
    } finally {
      if (!hasFile()) {
        deleteFiles();
      }
    }
  }

  private synchronized boolean begin() {
    runner = Thread.currentThread();
    advance(State.WORKING, "Starting…", null);
    return isWorking();
  }

  /** An ended task stays as it ended. */
  private synchronized void advance(State state, String message, @Nullable Object result) {
    if (isWorking()) {
      view = new View(view.id(), state, message, result);
    }
  }

  synchronized void cancel() {
    if (isWorking() && runner != null) {
      runner.interrupt();
    }
    advance(State.FAILED, "Cancelled.", null);
  }

  Download file() throws IOException {
    if (!hasFile()) {
      throw UserErrorException.refused("this task has no file: wait for an export to end");
    }
    String name = String.valueOf(view().result());
    Path file = directory.resolve(name);
    return new Download(
        name, "application/octet-stream", Files.size(file), out -> Files.copy(file, out));
  }

  void deleteFiles() {
    try {
      ScratchDirectory.deleteTree(directory);
    } catch (IOException | UncheckedIOException e) {
      LOG.debug("{} stays until the next start", directory, e);
    }
  }
}
