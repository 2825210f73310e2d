package io.tributary.coordinator.job;

import io.tributary.common.tls.SiteName;
import io.tributary.common.wire.TaskId;
import io.tributary.coordinator.round.RoundEffect.Outcome;
import io.tributary.coordinator.round.SiteTask.Patience;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * Finds open tasks that make no progress, and remembers how each site has behaved. Progress is a
 * finished step, or a transfer of at least {@link #LEAST_BYTES_A_SECOND}; a connection that is
 * merely alive is none. A site that computes long steps gets time accordingly: {@link
 * #PAUSES_IN_LIMIT} times its longest pause so far. Confined to the owner's thread.
 */
final class ProgressWatch {
  /** Least time without progress after which a task counts as stalled, unless the job says it. */
  static final long LEAST_LIMIT_MILLIS = 60_000;

  /** The same for a site that nobody can replace. It doubles with each of its stalls. */
  private static final long NEEDED_LIMIT_MILLIS = 600_000;

  private static final int PAUSES_IN_LIMIT = 10;
  private static final long LEAST_BYTES_A_SECOND = 1_000;
  private static final int MILLIS = 1_000;

  /** How often tasks are looked at within the least limit: a transfer shows only then. */
  private static final int LOOKS_IN_LIMIT = 4;

  /** A site that stalls for the n-th time is the last choice for 4ⁿ evaluations, n at most this. */
  private static final int MAX_STALLS = 5;

  /** An open task of a connected site. */
  private static final class Task {
    private long sinceMillis;
    private long movedBytes;
    private long done;
    private boolean held;
    private long begunMillis;
    private long begunBytes;
    private long firstDone = -1; // by its first report on this connection
    private long firstDoneMillis;
    private long doneMillis;
  }

  /** What a site has shown so far. */
  private static final class Conduct {
    private long longestPauseMillis;
    private int stalls; // less accepted updates
    private int owedEvaluations; // until it is selected like the others again
    private int misses; // evaluations in a row that closed without it
  }

  private final long fixedLimitMillis; // 0: by what the site has shown
  private final long lookMillis;
  private final Timer timer;
  private final ToLongFunction<SiteName> movedBytes;
  private final Map<SiteName, Task> tasks = new HashMap<>();
  private final Map<SiteName, Long> idleBeforeMillis = new HashMap<>(); // on earlier connections
  private final Map<SiteName, Conduct> sites = new HashMap<>();
  private Consumer<SortedMap<SiteName, Long>> stalled = pauses -> {};
  private Predicate<SiteName> needed = site -> false;
  private boolean looking;
  private long lookedMillis;

  /**
   * Watches no site yet.
   *
   * @param limitMillis of the job; null for one by what each site has shown
   * @param movedBytes chunk bytes that a site's connection has carried so far, either way
   */
  ProgressWatch(Long limitMillis, Timer timer, ToLongFunction<SiteName> movedBytes) {
    this.fixedLimitMillis = limitMillis == null ? 0 : limitMillis;
    this.lookMillis =
        Math.max(1, (limitMillis == null ? LEAST_LIMIT_MILLIS : limitMillis) / LOOKS_IN_LIMIT);
    this.timer = timer;
    this.movedBytes = movedBytes;
  }

  /** A phase begins; it is given those of its tasks that have stalled, and for how long. */
  void begin(Consumer<SortedMap<SiteName, Long>> phase) {
    tasks.clear();
    idleBeforeMillis.clear();
    stalled = phase;
    needed = site -> false;
  }

  /** Gives longer to the sites that the open phase cannot do without. */
  void bearWith(Predicate<SiteName> neededSites) {
    needed = neededSites;
  }

  /** The phase is over, or nothing may move it any more. */
  void end() {
    begin(pauses -> {});
  }

  /** The coordinator waits for the site from now on. */
  void awaits(SiteName site) {
    Task task = new Task();
    mark(site, task);
    task.begunMillis = task.sinceMillis;
    task.begunBytes = task.movedBytes;
    tasks.put(site, task);
    if (!looking) {
      looking = true;
      lookedMillis = timer.nowMillis();
      lookLater();
    }
  }

  /** The site waits for the coordinator, which checks its update. */
  void holds(SiteName site) {
    Task task = tasks.get(site);
    if (task != null) {
      task.held = true;
    }
  }

  /** The site says how far it is; a total of 0 says that it works and cannot count its steps. */
  void worked(SiteName site, long done, long total) {
    Task task = tasks.get(site);
    if (task != null && task.firstDone < 0 && total > 0) {
      task.firstDone = done;
      task.firstDoneMillis = timer.nowMillis();
    }
    if (task != null && (total == 0 || (done > task.done && done <= total))) {
      Conduct conduct = conduct(site);
      conduct.longestPauseMillis =
          Math.max(conduct.longestPauseMillis, timer.nowMillis() - task.sinceMillis);
      task.done = done;
      task.doneMillis = timer.nowMillis();
      progressed(site, task);
    }
  }

  /** Estimates the time for so many more steps, at the pace of the site's open task. */
  OptionalLong millisForSteps(SiteName site, long steps) {
    Task task = tasks.get(site);
    return task == null
        ? OptionalLong.empty()
        : atPace(steps, task.done - task.firstDone, task.doneMillis - task.firstDoneMillis);
  }

  /** Estimates the time for so many more bytes, at the pace of the site's open transfer. */
  OptionalLong millisForBytes(SiteName site, long bytes) {
    Task task = tasks.get(site);
    return task == null
        ? OptionalLong.empty()
        : atPace(bytes, bytesMoved(site), timer.nowMillis() - task.begunMillis);
  }

  /** Returns the bytes that the site's open transfer has moved. */
  long bytesMoved(SiteName site) {
    Task task = tasks.get(site);
    return task == null ? 0 : movedBytes.applyAsLong(site) - task.begunBytes;
  }

  private static OptionalLong atPace(long lacking, long done, long millis) {
    return lacking > 0 && done > 0 && millis > 0
        ? OptionalLong.of((long) ((double) lacking * millis / done))
        : OptionalLong.empty();
  }

  /** Nothing is expected from the site any more, or it is away. To connect again is no progress. */
  void forget(SiteName site) {
    Task task = tasks.remove(site);
    if (task != null && !task.held) {
      idleBeforeMillis.merge(site, timer.nowMillis() - task.sinceMillis, Long::sum);
    }
  }

  /** The site is told how its task ended. */
  void concluded(SiteName site, TaskId.Kind kind, Outcome outcome) {
    idleBeforeMillis.remove(site);
    if (tasks.remove(site) == null) {
      return; // it is told again
    }
    Conduct conduct = conduct(site);
    if (kind == TaskId.Kind.EVALUATE) {
      conduct.misses = outcome == Outcome.LATE ? conduct.misses + 1 : 0;
      conduct.owedEvaluations -= outcome == Outcome.ACCEPTED && isOwing(conduct) ? 1 : 0;
    } else if (outcome == Outcome.ACCEPTED) {
      conduct.owedEvaluations = 0;
      conduct.stalls = Math.max(0, conduct.stalls - 1);
    }
  }

  /** Sites whose tasks have stalled or were overdue lately. */
  Set<SiteName> unresponsive() {
    return sites.keySet().stream()
        .filter(site -> isOwing(sites.get(site)))
        .collect(Collectors.toSet());
  }

  /** Gives less patience to sites that have stalled, or without which evaluations have closed. */
  void lessen(Map<SiteName, Patience> patience, Patience others) {
    sites.forEach((site, conduct) -> {
      if (isOwing(conduct)) {
        patience.put(site, Patience.NONE);
      } else if (conduct.misses > 0) {
        patience.put(site, patience.getOrDefault(site, others).less(conduct.misses));
      }
    });
  }

  /** What a restarted coordinator, and its operator, should know of the sites; null if nothing. */
  List<RoundRecord.SitePace> pace() {
    List<RoundRecord.SitePace> pace = new ArrayList<>();
    new TreeMap<>(sites)
        .forEach((site, conduct) -> {
          boolean slow = conduct.longestPauseMillis * PAUSES_IN_LIMIT > LEAST_LIMIT_MILLIS;
          if (slow || conduct.stalls + conduct.owedEvaluations + conduct.misses > 0) {
            pace.add(
                new RoundRecord.SitePace(
                    site.value(),
                    conduct.longestPauseMillis,
                    conduct.stalls,
                    conduct.owedEvaluations,
                    conduct.misses,
                    reason(site).orElse(null)));
          }
        });
    return pace.isEmpty() ? null : pace;
  }

  /** Takes up what a record of an earlier life of the job says; a later one replaces it. */
  void restore(List<RoundRecord.SitePace> pace) {
    sites.clear();
    if (pace != null) {
      for (RoundRecord.SitePace known : pace) {
        Conduct conduct = conduct(new SiteName(known.site()));
        conduct.longestPauseMillis = known.longestPauseMillis();
        conduct.stalls = known.stalls();
        conduct.owedEvaluations = known.owedEvaluations();
        conduct.misses = known.misses();
      }
    }
  }

  /** Why the site is selected last, if it is. */
  Optional<String> reason(SiteName site) {
    return Optional.ofNullable(sites.get(site))
        .filter(ProgressWatch::isOwing)
        .map(conduct ->
            ("selected last, because tasks of it stalled or were overdue (%d): until an update"
                    + " of it counts or it has answered %d more evaluations")
                .formatted(conduct.stalls, conduct.owedEvaluations));
  }

  private static boolean isOwing(Conduct conduct) {
    return conduct.owedEvaluations > 0;
  }

  private Conduct conduct(SiteName site) {
    return sites.computeIfAbsent(site, name -> new Conduct());
  }

  private void progressed(SiteName site, Task task) {
    idleBeforeMillis.remove(site);
    mark(site, task);
  }

  private void mark(SiteName site, Task task) {
    task.sinceMillis = timer.nowMillis();
    task.movedBytes = movedBytes.applyAsLong(site);
  }

  private void lookLater() {
    Runnable unusedCancel = timer.schedule(timer.nowMillis() + lookMillis, this::look);
  }

  private void look() {
    long now = timer.nowMillis();
    // When this process itself was stopped, what sites sent meanwhile is still to be read.
    long stoppedMillis = Math.max(0, now - lookedMillis - 2 * lookMillis);
    lookedMillis = now;
    SortedMap<SiteName, Long> pauses = new TreeMap<>();
    tasks.forEach((site, task) -> {
      task.sinceMillis += stoppedMillis;
      long pauseMillis = now - task.sinceMillis;
      long moved = movedBytes.applyAsLong(site) - task.movedBytes;
      long idleMillis = pauseMillis + idleBeforeMillis.getOrDefault(site, 0L);
      if (task.held || moved * MILLIS >= LEAST_BYTES_A_SECOND * Math.max(1, pauseMillis)) {
        progressed(site, task);
      } else if (idleMillis >= limitMillis(site)
          && (idleMillis >= neededLimitMillis(site) || !needed.test(site))) {
        pauses.put(site, idleMillis);
      }
    });
    pauses.keySet().forEach(this::stalled);
    if (!pauses.isEmpty()) {
      stalled.accept(pauses);
    }
    looking = !tasks.isEmpty();
    if (looking) {
      lookLater();
    }
  }

  /** The site has held its phase up: by standing still, or until the deadline. */
  void stalled(SiteName site) {
    tasks.remove(site);
    Conduct conduct = conduct(site);
    conduct.stalls++;
    conduct.owedEvaluations = 1 << (2 * Math.min(MAX_STALLS, conduct.stalls));
  }

  private long neededLimitMillis(SiteName site) {
    Conduct conduct = conduct(site);
    return Math.max(
        NEEDED_LIMIT_MILLIS << Math.min(MAX_STALLS, conduct.stalls),
        PAUSES_IN_LIMIT * conduct.longestPauseMillis);
  }

  private long limitMillis(SiteName site) {
    return fixedLimitMillis > 0
        ? fixedLimitMillis
        : Math.max(LEAST_LIMIT_MILLIS, PAUSES_IN_LIMIT * conduct(site).longestPauseMillis);
  }
}
