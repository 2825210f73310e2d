package io.tributary.client.home;

import io.tributary.client.terms.RecentKeys;
import io.tributary.common.spill.SavedWork;
import io.tributary.common.spill.WorkScope;
import io.tributary.common.store.ScratchDirectory;
import io.tributary.common.wire.TaskId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The {@link SavedWork} of each run, in {@code work/RUN} of a home. Safe on any thread. */
@NullMarked
public final class WorkDirectory {
  private static final Logger LOG = LoggerFactory.getLogger(WorkDirectory.class);

  /** A coordinator may be gone without having ended its run. */
  private static final Duration ABANDONED_AFTER = Duration.ofDays(30);

  private final Path directory;
  private final Clock clock;
  private final Map<String, SavedWork> byRun = new HashMap<>();
  private final Map<String, SavedWork> examined = RecentKeys.map(); // by the job's name

  public WorkDirectory(Path directory, Clock clock) {
    this.directory = directory;
    this.clock = clock;
  }

  /**
   * Returns the scope of a task, or of a look at a job. A run takes over what was begun before it
   * had an id.
   */
  public synchronized WorkScope scope(String job, @Nullable String run, String task) {
    SavedWork work =
        run == null ? examined.computeIfAbsent(job, any -> new SavedWork()) : byRun.get(run);
    if (work == null) {
      work = Objects.requireNonNullElseGet(examined.remove(job), SavedWork::new);
      work.keepIn(directory.resolve(run));
      byRun.put(run, work);
      deleteAbandoned();
    }
    return new WorkScope(work, task, clock::millis, null);
  }

  private void deleteAbandoned() {
    try {
      for (Path run :
          Files.isDirectory(directory) ? SiteHome.newestFirst(directory, "*") : List.<Path>of()) {
        String name = String.valueOf(run.getFileName());
        if (!byRun.containsKey(name)
            && Files.getLastModifiedTime(run)
                .toInstant()
                .isBefore(clock.instant().minus(ABANDONED_AFTER))) {
          delete(name);
        }
      }
    } catch (IOException e) {
      LOG.warn("{} cannot be listed: {}", directory, e.toString());
    }
  }

  public synchronized void delete(String run) {
    Optional.ofNullable(byRun.remove(run)).ifPresent(SavedWork::close);
    try {
      if (TaskId.isRunId(run)) {
        ScratchDirectory.deleteTree(directory.resolve(run));
      }
    } catch (IOException | UncheckedIOException e) {
      LOG.warn("run={} its saved work is not deleted: {}", run, e.toString());
    }
  }

  /** The site stops, and its files stay. */
  public synchronized void close() {
    byRun.values().forEach(SavedWork::close);
  }
}
