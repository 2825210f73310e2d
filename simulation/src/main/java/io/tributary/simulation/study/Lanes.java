package io.tributary.simulation.study;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.tables.Table;
import io.tributary.common.config.UserErrorException;
import io.tributary.simulation.run.RunListener;
import io.tributary.simulation.run.RunOutcome;
import io.tributary.simulation.run.ScenarioRun;
import io.tributary.simulation.virtual.SimulationListener;
import io.tributary.simulation.virtual.SimulationOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Does the runs of a study side by side. They share the tables that they read. */
final class Lanes {
  private static final long LOOK_MILLIS = 1_000;
  private static final long STOP_SECONDS = 10;

  /** Heap that one simulation is expected to need, and more for each parameter of its model. */
  private static final long RUN_BYTES = 32 << 20;

  private static final long PARAMETER_BYTES = 128;

  /** The run of a smaller model waits for the disk half of its time: two share a core. */
  private static final long TINY_PARAMETERS = 1_000;

  private final Path folder;
  private final @Nullable Integer allWorkers;
  private final boolean cluster;
  private final int threadsOfSite;
  private final Consumer<String> warnings;
  private final Map<DataSource, Table> tables = new ConcurrentHashMap<>();
  private final Set<String> said = ConcurrentHashMap.newKeySet();

  Lanes(
      Path folder,
      @Nullable Integer allWorkers,
      boolean cluster,
      int threadsOfSite,
      Consumer<String> warnings) {
    this.folder = folder;
    this.allWorkers = allWorkers;
    this.cluster = cluster;
    this.threadsOfSite = threadsOfSite;
    this.warnings = warnings;
  }

  /**
   * Runs stand side by side, as many as cores and heap allow: one alone leaves cores idle between
   * its rounds. Each has two workers at least, so that the last one is not left with a single core.
   */
  void work(List<StudyRun> open) throws InterruptedException {
    Runtime machine = Runtime.getRuntime();
    int cores =
        allWorkers != null
            ? allWorkers
            : Math.max(1, machine.availableProcessors() / Math.max(1, threadsOfSite));
    long parameters =
        open.stream()
            .mapToLong(run -> run.job.modelConfig().layout().parameterCount())
            .max()
            .orElseThrow();
    long room = machine.maxMemory() / (RUN_BYTES + PARAMETER_BYTES * parameters);
    int wanted = parameters < TINY_PARAMETERS && allWorkers == null ? 2 * cores : cores;
    // A run on a base model plans its workers for all the memory.
    boolean alone = cluster || open.stream().anyMatch(run -> run.job.model().base() != null);
    int lanes = alone ? 1 : (int) Math.max(1, Math.min(room, Math.min(wanted, open.size())));
    Integer workers =
        alone
            ? allWorkers
            : Integer.valueOf(Math.min(cores, Math.max(2, (cores + lanes - 1) / lanes)));
    Queue<StudyRun> queue = new ConcurrentLinkedQueue<>(open);
    Callable<Void> lane =
        () -> {
          for (StudyRun run = queue.poll(); run != null; run = queue.poll()) {
            if (!simulate(run, workers)) {
              queue.add(run);
              if (queue.stream().allMatch(each -> each.elsewhere)) {
                TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
              }
            }
          }
          return null;
        };
    // The log is set up by its first user, and complains if a second one comes meanwhile.
    LoggerFactory.getLogger(Lanes.class)
        .debug("{} runs at a time, {} workers each", lanes, workers);
    ExecutorService threads = Executors.newFixedThreadPool(lanes);
    try {
      CompletionService<Void> ends = new ExecutorCompletionService<>(threads);
      for (int i = 0; i < lanes; i++) {
        var unusedTakenBelow = ends.submit(lane);
      }
      for (int i = 0; i < lanes; i++) {
        ends.take().get();
      }
    } catch (ExecutionException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof UserErrorException error
          ? error
          : new IllegalStateException("a run of " + folder + " failed", e.getCause());
    } finally {
      queue.clear();
      threads.shutdownNow();
      boolean unusedInTime = threads.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS);
    }
  }

  private boolean simulate(StudyRun run, @Nullable Integer workers) {
    try {
      run.ended =
          StudyFolder.take(
              run.file,
              job -> {
                RunOutcome outcome =
                    new ScenarioRun(run.setting.scenario(), job, listener(run))
                        .run(StudyFolder.out(job), workers);
                outcome.writeReport();
                StudyFolder.markEnded(job, outcome);
              });
    } catch (UserErrorException e) {
      throw new UserErrorException(e.kind(), run.setting.name() + ": " + e.getMessage(), e);
    } catch (IOException e) {
      throw UserErrorException.failed(run.file + " is left undone: " + StudyFolder.whyNot(e), e);
    }
    run.elsewhere = !run.ended;
    return run.ended;
  }

  private RunListener listener(StudyRun run) {
    return new RunListener() {
      @Override
      public void warning(String text) {
        if (said.add(text)) { // all runs read the same files
          warnings.accept(text);
        }
      }

      @Override
      public Table read(DataSource source) {
        return tables.computeIfAbsent(source, RunListener.super::read);
      }

      @Override
      public SimulationListener begins(SimulationOptions options) {
        return run;
      }
    };
  }
}
