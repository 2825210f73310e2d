package io.tributary.client.task;

import static io.tributary.client.task.ClientTasks.LOG;

import io.tributary.client.ports.TaskExecutor.Ending;
import io.tributary.client.storage.ClientStorage;
import io.tributary.client.task.ClientTask.State;
import io.tributary.client.terms.ReadyUpdate;
import io.tributary.common.config.OneLine;
import io.tributary.common.runtime.Logs;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.TaskId;
import java.io.IOException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * The task at hand, the late work that goes on beside it, and how the last tasks ended. Whatever
 * ends a task here also cancels its work and erases its update.
 */
final class HeldTasks {
  private final ClientStorage storage;
  private @Nullable ClientTask current;
  private @Nullable ClientTask late; // work that goes on without an open task

  /** Takes up the update that an earlier process left, if there is one. */
  HeldTasks(ClientStorage storage) {
    this.storage = storage;
    this.current = storage.restore().map(ClientTask::restored).orElse(null);
  }

  @Nullable ClientTask current() {
    return current;
  }

  /** Returns the new task at hand: an offered one, or the late work that goes on in its name. */
  ClientTask open(TaskId id, Digest job, Digest model) {
    if (late != null && id.kind() == TaskId.Kind.TRAIN) {
      LOG.info("task={} goes on as {}", late.id, id);
      current = late;
      late = null;
      current.goOnAs(id, model);
      renameUpdate(current);
    } else {
      current = new ClientTask(id, job, model);
      if (late != null) {
        current.state =
            new State.Refused("this site's update from an earlier model is still to come");
      }
    }
    return current;
  }

  /** Makes the task at hand the late one. */
  void putAside(ClientTask task) {
    LOG.info("task={} is late: it goes on, for a later round", task.id);
    late = task;
    current = null;
  }

  /** Takes the end of a task's work, and returns whether that is news for the coordinator. */
  boolean worked(ClientTask task, Ending<State> ending) {
    State result = ending instanceof Ending.Finished<State> finished ? finished.result() : null;
    ReadyUpdate update = result instanceof State.UpdateReady ready ? ready.update() : null;
    if (task == late) {
      if (result instanceof State.UpdateReady) {
        task.state = result;
      } else {
        drop(task, Level.INFO, "it gave no update");
      }
      return false;
    }
    if (update != null && current == null && !task.unwanted) {
      current = task; // let go of, but done before it noticed: it need not be done again
    }
    if (task != current) {
      LOG.info("task={} stopped", task.id);
      if (update != null) {
        erase(update);
      }
      return false;
    }
    if (update != null) {
      LOG.info(
          "task={} trained: update {}, weight {}", task.id, update.manifest(), update.weight());
    }
    if (result != null) {
      task.state = result;
      renameUpdate(task);
    } else if (ending instanceof Ending.Refused<State> refused) {
      refuse(task, refused.reason());
    } else {
      refuse(task, "this site stopped the task");
    }
    return true;
  }

  /**
   * The outbox must name the task before its update is offered: a restart asks for that receipt.
   */
  private void renameUpdate(ClientTask task) {
    if (task.state instanceof State.UpdateReady(var update) && !update.task().equals(task.id)) {
      try {
        task.state = new State.UpdateReady(storage.rename(update, task.id));
      } catch (IOException e) {
        LOG.error("task={} cannot keep its update", task.id, e);
        erase(update);
        refuse(task, "this site cannot keep its update");
      }
    }
  }

  /** Adds an update that is sound, but will not count, to what the encoding leaves over. */
  void takeBack(ClientTask task) {
    try {
      if (task.state instanceof State.UpdateReady) {
        storage.takeBack(task.id);
      }
    } catch (IOException e) {
      LOG.warn("task={} its update is not added to the next one: {}", task.id, e.toString());
    }
  }

  void refuse(ClientTask task, String reason) {
    LOG.warn("task={} refused: {}", task.id, OneLine.of(reason)); // may quote the job
    task.state = new State.Refused(reason);
  }

  void dropLateIf(Predicate<ClientTask> isUseless, String reason) {
    if (late != null && isUseless.test(late)) {
      drop(late, Level.INFO, reason);
    }
  }

  /** Ends the task at hand or the late one, whatever its state. */
  void drop(ClientTask task, Level level, String reason) {
    task.unwanted = true;
    letGo(task);
    State last = task.state;
    // The task may have grown old in memory, and would keep its update there though nothing asks
    // for it: a simulation of many clients needed half as much memory again.
    task.state = new State.Over();
    if (last instanceof State.UpdateReady ready) {
      Logs.at(LOG, level, "task={} update leaves the outbox: {}", task.id, reason);
      erase(ready.update());
    } else {
      Logs.at(LOG, level, "task={} ended: {}", task.id, reason);
    }
  }

  /** See {@link ClientTasks#release}. */
  void release() {
    dropLateIf(task -> task.state instanceof State.Working, "this client lets go of its work");
    if (current != null && !(current.state instanceof State.UpdateReady)) {
      letGo(current);
    }
  }

  private void letGo(ClientTask task) {
    if (task == late) {
      late = null;
    } else {
      current = null;
    }
    task.closeDownload();
    if (task.state instanceof State.Working working) {
      working.ticket().cancel();
    }
  }

  void erase(ReadyUpdate update) {
    try {
      storage.erase(update);
    } catch (IOException e) {
      // It is found again at the next start, and the coordinator is asked what became of it.
      LOG.error("task={} cannot empty the outbox", update.task(), e);
    }
  }
}
