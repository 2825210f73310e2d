package io.tributary.coordinator.workbench;

import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.runtime.ChildLog;
import io.tributary.common.runtime.Daemons;
import io.tributary.common.runtime.LineReader;
import io.tributary.common.store.Json;
import io.tributary.common.time.Durations;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has a child process do one order. It reads a {@link Request} as one line of JSON, and writes each
 * {@link Event} so. Nothing that a user typed is on its command line. It ends when its input
 * closes.
 */
public final class WorkerProcess implements Tasks.Worker {
  private static final Logger LOG = LoggerFactory.getLogger(WorkerProcess.class);
  private static final int MAX_LINE_BYTES = 2 * ConfigReader.MAX_CONFIG_BYTES;
  private static final int EXIT_SECONDS = 3;

  private final Supplier<ProcessBuilder> command;

  /** An order, and an empty directory for its files. */
  public record Request(Order order, String directory) {}

  /** What a worker says: any number of times progress, then the result or an error. */
  public record Event(Kind kind, Object value) {
    /** Which of them. */
    public enum Kind {
      PROGRESS,
      RESULT,
      ERROR
    }
  }

  WorkerProcess(Supplier<ProcessBuilder> command) {
    this.command = command;
  }

  @Override
  public Object perform(Order order, Path directory, Consumer<String> progress)
      throws IOException, InterruptedException {
    Process process = command.get().start();
    try {
      ChildLog log = new ChildLog(line -> LOG.warn("worker: {}", line), System::nanoTime);
      Daemons.start("page-worker-log", () -> log.drain(process.getErrorStream()));
      // On a thread of its own, because a pipe cannot be interrupted.
      FutureTask<Object> talk =
          new FutureTask<>(() -> talk(process, new Request(order, directory.toString()), progress));
      Daemons.start("page-worker", talk);
      return talk.get(order.limit().toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof UserErrorException explained
          ? explained
          : UserErrorException.failed(
              "the worker process ended without an answer: the machine may lack memory; see the coordinator's log",
              e);
    } catch (TimeoutException e) {
      throw UserErrorException.failed(
          "it was given up after "
              + Durations.of(order.limit())
              + ": try again, or use the command line",
          e);
    } finally {
      end(process);
    }
  }

  private static Object talk(Process process, Request request, Consumer<String> progress)
      throws IOException {
    process.getOutputStream().write((Json.of(request) + "\n").getBytes(StandardCharsets.UTF_8));
    process.getOutputStream().flush();
    LineReader lines = new LineReader(process.getInputStream(), MAX_LINE_BYTES);
    for (LineReader.Line line = lines.next(); line != null; line = lines.next()) {
      if (line.bytes().length == 0 || line.bytes()[0] != '{') {
        continue; // the JVM prints its own warnings here
      }
      Event event = Json.MAPPER.readValue(line.bytes(), Event.class);
      switch (event.kind()) {
        case PROGRESS -> progress.accept(event.value().toString());
        case ERROR -> throw UserErrorException.failed(event.value().toString());
        case RESULT -> {
          return event.value();
        }
      }
    }
    throw new EOFException("no result");
  }

  /** Gently first, so that it deletes its temporary files. */
  private static void end(Process process) throws InterruptedException {
    List<ProcessHandle> children = process.descendants().toList();
    try {
      process.toHandle().destroy();
      boolean unusedEnded = process.waitFor(EXIT_SECONDS, TimeUnit.SECONDS);
    } finally {
      children.forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }
}
